// SPDX-License-Identifier: MIT
pragma solidity ^0.8.20;

interface Vm {
    struct SignedDelegation { uint8 v; bytes32 r; bytes32 s; uint64 nonce; address implementation; }
    function _expectCheatcodeRevert() external;
    function _expectCheatcodeRevert(bytes4) external;
    function _expectCheatcodeRevert(bytes calldata) external;
    function addr(uint256) external returns (address);
    function attachDelegation(SignedDelegation calldata) external;
    function attachDelegation(SignedDelegation calldata, bool) external;
    function createEd25519Key(bytes32) external returns (bytes32, bytes32);
    function eip712HashStruct(string calldata, bytes calldata) external returns (bytes32);
    function eip712HashStruct(string calldata, string calldata, bytes calldata) external returns (bytes32);
    function eip712HashType(string calldata) external returns (bytes32);
    function eip712HashType(string calldata, string calldata) external returns (bytes32);
    function eip712HashTypedData(string calldata) external returns (bytes32);
    function publicKeyEd25519(bytes32) external returns (bytes32);
    function publicKeyP256(uint256) external returns (uint256, uint256);
    function signAndAttachDelegation(address, uint256) external returns (SignedDelegation memory);
    function signAndAttachDelegation(address, uint256, uint64) external returns (SignedDelegation memory);
    function signAndAttachDelegation(address, uint256, bool) external returns (SignedDelegation memory);
    function signDelegation(address, uint256) external returns (SignedDelegation memory);
    function signDelegation(address, uint256, uint64) external returns (SignedDelegation memory);
    function signDelegation(address, uint256, bool) external returns (SignedDelegation memory);
    function signEd25519(bytes calldata, bytes calldata, bytes32) external returns (bytes memory);
    function signP256(uint256, bytes32) external returns (bytes32, bytes32);
    function verifyEd25519(bytes calldata, bytes calldata, bytes calldata, bytes32) external returns (bool);
}

Vm constant vm = Vm(address(uint160(uint256(keccak256("hevm cheat code")))));

contract Delegate { function self() external view returns (address) { return address(this); } }

contract SignaturesTest {
    function test_eip712() public {
        require(vm.eip712HashType("B(bool c) A(B b)") == keccak256("A(B b)B(bool c)"), "canonical");
        bytes32 message = keccak256(abi.encode(keccak256("Mail(uint256 id)"), 5));
        require(vm.eip712HashStruct("Mail(uint256 id)", abi.encode(5)) == message, "struct");
        bytes32 domain = keccak256(abi.encode(keccak256("EIP712Domain(uint256 chainId)"), 1));
        bytes32 digest = vm.eip712HashTypedData(
            '{"types":{"Mail":[{"name":"id","type":"uint256"}]},"primaryType":"Mail",'
            '"domain":{"chainId":1},"message":{"id":5}}'
        );
        require(digest == keccak256(abi.encodePacked(hex"1901", domain, message)), "digest");
    }

    function test_delegation() public {
        address signer = vm.addr(7);
        Vm.SignedDelegation memory signed = vm.signDelegation(address(new Delegate()), 7);
        vm.attachDelegation(signed);
        require(Delegate(signer).self() == signer, "delegated");
        vm._expectCheatcodeRevert(bytes("expected 1, got 0"));
        vm.attachDelegation(signed);
        require(vm.signAndAttachDelegation(address(0), 7, true).nonce == 1 && signer.code.length == 0, "cleared");
    }

    function test_p256() public {
        uint256 key = 0xC9AFA9D845BA75166B5C215767B1D6934E50C3DB36E89B127B8A622B120F6721;
        (uint256 x,) = vm.publicKeyP256(key);
        require(x == 0x60FED4BA255A9D31C961EB74C6356D68C049B8923B61FA6CE669622E60F29FB6, "x");
        (bytes32 r, bytes32 s) = vm.signP256(key, sha256("sample"));
        require(r == 0xEFD48B2AACB6A8FD1140DD9CD45E81D69D2C877B56AAF991C34D0EA84EAF3716 && s[0] < 0x80, "signature");
    }

    function test_ed25519() public {
        (bytes32 publicKey, bytes32 key) = vm.createEd25519Key("salt");
        require(vm.publicKeyEd25519(key) == publicKey, "key");
        bytes memory signature = vm.signEd25519("space", "message", key);
        require(vm.verifyEd25519(signature, "space", "message", publicKey), "valid");
        require(!vm.verifyEd25519(signature, "other", "message", publicKey), "invalid");
    }

    function test_delegation_with_a_nonce() public {
        address code = address(new Delegate());
        require(vm.signDelegation(code, 7, uint64(5)).nonce == 5, "given");
        require(vm.signAndAttachDelegation(code, 7).nonce == 0 && vm.addr(7).code.length == 23, "current");
        vm.signAndAttachDelegation(code, 8, uint64(0));
        require(vm.addr(8).code.length == 23, "attached");
    }

    function test_delegation_for_every_chain() public {
        address code = address(new Delegate());
        Vm.SignedDelegation memory signed = vm.signDelegation(code, 7, true);
        require(signed.r != vm.signDelegation(code, 7).r, "another digest");
        vm.attachDelegation(signed, true);
        require(vm.addr(7).code.length == 23, "attached");
    }
}
