contract Callee {
    function ping() external pure returns (uint256) { return 1; }
}

contract AddedTest {
    Vm constant vm = Vm(0x7109709ECfa91a80626fF3989D68f67F5b1DD12D);
    uint256 constant GX = 0x79BE667EF9DCBBAC55A06295CE870B07029BFCDB2DCE28D959F2815B16F81798;
    uint256 constant GY = 0x483ADA7726A3C4655DA4FBFC0E1108A8FD17B448A68554199C47D08FFB10D4B8;
    uint256 constant P = 2 ** 256 - 2 ** 32 - 977;

    function test_points() external {
        (uint256 x, uint256 y) = vm.ecMulAffine(GX, GY, 2);
        require(address(uint160(uint256(keccak256(abi.encode(x, y))))) == vm.addr(2));
        (uint256 a, uint256 b) = vm.ecAddAffine(GX, GY, GX, GY);
        require(a == x && b == y);
        uint256 z;
        (a, b, z) = vm.ecAddProjective(mulmod(GX, 5, P), mulmod(GY, 5, P), 5, GX, GY, 1);
        require(a == x && b == y && z == 1);
        (a, b, z) = vm.ecMulProjective(GX, GY, 1, 0);
        require(a == 0 && b == 1 && z == 0);
        (a, b) = vm.ecAddAffine(GX, GY, GX, P - GY);
        require(a == 0 && b == 0);
        try vm.ecMulAffine(1, 1, 1) { revert("not on the curve"); } catch {}
    }

    function test_delegateCall() external {
        Callee callee = new Callee();
        vm.expectDelegateCall(address(callee), abi.encodeCall(Callee.ping, ()));
        (bool ok,) = address(callee).delegatecall(abi.encodeCall(Callee.ping, ()));
        require(ok);
    }

    function test_plainCallIsNoDelegateCall() external {
        Callee callee = new Callee();
        vm.expectDelegateCall(address(callee), abi.encodeCall(Callee.ping, ()));
        callee.ping();
    }

    function test_mockWithoutCode() external {
        vm.mockCall(address(0x77), "", abi.encode(5), false);
        (, bytes memory output) = address(0x77).call("");
        require(abi.decode(output, (uint256)) == 5 && address(0x77).code.length == 0);
        vm.mockCall(address(0x77), "", "", true);
        require(address(0x77).code.length == 1);
    }

    function test_gasOfCreation() external {
        new Callee();
        uint256 used = vm.lastFrameGas().gasTotalUsed;
        require(used > 200 * type(Callee).runtimeCode.length);
        require(vm.snapshotGasLastFrame("a") == used && vm.snapshotGasLastFrame("a", "b") == used);
    }

    function test_project() external {
        require(vm.isIsolateMode() && vm.foundryVersionCmp("1.8.0") == 0);
        bytes4[] memory selectors = vm.getSelectors("Callee");
        require(selectors.length == 1 && selectors[0] == Callee.ping.selector);
        require(vm.parseJsonArrayLength('{"a":[1,2,3]}', ".a") == 3);
    }
}
