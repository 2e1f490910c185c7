// SPDX-License-Identifier: MIT
pragma solidity ^0.8.20;

interface Vm {
    function _expectCheatcodeRevert() external;
    function _expectCheatcodeRevert(bytes4) external;
    function _expectCheatcodeRevert(bytes calldata) external;
    function fromRlp(bytes calldata) external returns (bytes[] memory);
    function keyExists(string calldata, string calldata) external returns (bool);
    function keyExistsJson(string calldata, string calldata) external returns (bool);
    function keyExistsToml(string calldata, string calldata) external returns (bool);
    function parseJsonAddress(string calldata, string calldata) external returns (address);
    function parseJsonAddressArray(string calldata, string calldata) external returns (address[] memory);
    function parseJsonBool(string calldata, string calldata) external returns (bool);
    function parseJsonBoolArray(string calldata, string calldata) external returns (bool[] memory);
    function parseJsonBytes(string calldata, string calldata) external returns (bytes memory);
    function parseJsonBytes32(string calldata, string calldata) external returns (bytes32);
    function parseJsonBytes32Array(string calldata, string calldata) external returns (bytes32[] memory);
    function parseJsonBytesArray(string calldata, string calldata) external returns (bytes[] memory);
    function parseJsonInt(string calldata, string calldata) external returns (int256);
    function parseJsonIntArray(string calldata, string calldata) external returns (int256[] memory);
    function parseJsonKeys(string calldata, string calldata) external returns (string[] memory);
    function parseJsonString(string calldata, string calldata) external returns (string memory);
    function parseJsonStringArray(string calldata, string calldata) external returns (string[] memory);
    function parseJsonTypeArray(string calldata, string calldata, string calldata) external returns (bytes memory);
    function parseJsonType(string calldata, string calldata) external returns (bytes memory);
    function parseJsonType(string calldata, string calldata, string calldata) external returns (bytes memory);
    function parseJsonUint(string calldata, string calldata) external returns (uint256);
    function parseJsonUintArray(string calldata, string calldata) external returns (uint256[] memory);
    function parseJson(string calldata) external returns (bytes memory);
    function parseJson(string calldata, string calldata) external returns (bytes memory);
    function parseTomlAddress(string calldata, string calldata) external returns (address);
    function parseTomlAddressArray(string calldata, string calldata) external returns (address[] memory);
    function parseTomlBool(string calldata, string calldata) external returns (bool);
    function parseTomlBoolArray(string calldata, string calldata) external returns (bool[] memory);
    function parseTomlBytes(string calldata, string calldata) external returns (bytes memory);
    function parseTomlBytes32(string calldata, string calldata) external returns (bytes32);
    function parseTomlBytes32Array(string calldata, string calldata) external returns (bytes32[] memory);
    function parseTomlBytesArray(string calldata, string calldata) external returns (bytes[] memory);
    function parseTomlInt(string calldata, string calldata) external returns (int256);
    function parseTomlIntArray(string calldata, string calldata) external returns (int256[] memory);
    function parseTomlKeys(string calldata, string calldata) external returns (string[] memory);
    function parseTomlString(string calldata, string calldata) external returns (string memory);
    function parseTomlStringArray(string calldata, string calldata) external returns (string[] memory);
    function parseTomlTypeArray(string calldata, string calldata, string calldata) external returns (bytes memory);
    function parseTomlType(string calldata, string calldata) external returns (bytes memory);
    function parseTomlType(string calldata, string calldata, string calldata) external returns (bytes memory);
    function parseTomlUint(string calldata, string calldata) external returns (uint256);
    function parseTomlUintArray(string calldata, string calldata) external returns (uint256[] memory);
    function parseToml(string calldata) external returns (bytes memory);
    function parseToml(string calldata, string calldata) external returns (bytes memory);
    function serializeAddress(string calldata, string calldata, address) external returns (string memory);
    function serializeAddress(string calldata, string calldata, address[] calldata) external returns (string memory);
    function serializeBool(string calldata, string calldata, bool) external returns (string memory);
    function serializeBool(string calldata, string calldata, bool[] calldata) external returns (string memory);
    function serializeBytes32(string calldata, string calldata, bytes32) external returns (string memory);
    function serializeBytes32(string calldata, string calldata, bytes32[] calldata) external returns (string memory);
    function serializeBytes(string calldata, string calldata, bytes calldata) external returns (string memory);
    function serializeBytes(string calldata, string calldata, bytes[] calldata) external returns (string memory);
    function serializeInt(string calldata, string calldata, int256) external returns (string memory);
    function serializeInt(string calldata, string calldata, int256[] calldata) external returns (string memory);
    function serializeJson(string calldata, string calldata) external returns (string memory);
    function serializeJsonType(string calldata, bytes calldata) external returns (string memory);
    function serializeJsonType(string calldata, string calldata, string calldata, bytes calldata) external returns (string memory);
    function serializeString(string calldata, string calldata, string calldata) external returns (string memory);
    function serializeString(string calldata, string calldata, string[] calldata) external returns (string memory);
    function serializeUintToHex(string calldata, string calldata, uint256) external returns (string memory);
    function serializeUint(string calldata, string calldata, uint256) external returns (string memory);
    function serializeUint(string calldata, string calldata, uint256[] calldata) external returns (string memory);
    function toRlp(bytes[] calldata) external returns (bytes memory);
}

Vm constant vm = Vm(address(uint160(uint256(keccak256("hevm cheat code")))));

function same(string memory actual, string memory expected) pure {
    require(keccak256(bytes(actual)) == keccak256(bytes(expected)), actual);
}

contract JsonTest {
    struct Pair { uint256 zeta; uint256 alpha; }

    string constant PAIR = "Pair(uint256 alpha,uint256 zeta)";
    string constant JSON = '{"n":[1,"0x10"],"i":[-2],"b":[true],"p":[{"alpha":3,"zeta":4}],'
        '"a":["0x0000000000000000000000000000000000000007"],'
        '"w":["0x0000000000000000000000000000000000000000000000000000000000000009"]}';
    string constant TOML = 'n = [1, "0x10"]\ni = [-2]\nb = [true]\np = [{ alpha = 3, zeta = 0x4 }]\n'
        'a = ["0x0000000000000000000000000000000000000007"]\n'
        'w = ["0x0000000000000000000000000000000000000000000000000000000000000009"]';

    function test_typed_json() public {
        require(vm.parseJsonUint(JSON, ".n[1]") == 16 && vm.parseJsonUintArray(JSON, ".n")[0] == 1, "uint");
        require(vm.parseJsonInt(JSON, ".i[0]") == -2 && vm.parseJsonIntArray(JSON, ".i")[0] == -2, "int");
        require(vm.parseJsonBool(JSON, ".b[0]") && vm.parseJsonBoolArray(JSON, ".b")[0], "bool");
        require(vm.parseJsonAddress(JSON, ".a[0]") == address(7) && vm.parseJsonAddressArray(JSON, ".a")[0] == address(7));
        require(vm.parseJsonBytes(JSON, ".a[0]").length == 20 && vm.parseJsonBytesArray(JSON, ".a")[0][19] == 0x07);
        require(vm.parseJsonBytes32(JSON, ".w[0]")[31] == 0x09 && vm.parseJsonBytes32Array(JSON, ".w")[0][31] == 0x09);
        same(vm.parseJsonString(JSON, ".n[1]"), "0x10");
        same(vm.parseJsonStringArray(JSON, ".n")[0], "1");
        same(vm.parseJsonKeys(JSON, "$")[0], "n");
        require(vm.keyExistsJson(JSON, ".p[0].zeta") && !vm.keyExistsJson(JSON, ".q"), "exists");
        require(abi.decode(vm.parseJson(JSON, ".p[0]"), (Pair)).zeta == 4, "declared order");
        require(abi.decode(vm.parseJsonType(JSON, ".p[0]", PAIR), (Pair)).alpha == 3, "type");
        require(abi.decode(vm.parseJsonTypeArray(JSON, ".p", PAIR), (Pair[]))[0].zeta == 4, "array");
        vm._expectCheatcodeRevert(bytes("must return exactly one JSON value"));
        vm.parseJsonUint(JSON, ".q");
    }

    function test_typed_toml() public {
        require(vm.parseTomlUint(TOML, ".n[1]") == 16 && vm.parseTomlUintArray(TOML, ".n")[0] == 1, "uint");
        require(vm.parseTomlInt(TOML, ".i[0]") == -2 && vm.parseTomlIntArray(TOML, ".i")[0] == -2, "int");
        require(vm.parseTomlBool(TOML, ".b[0]") && vm.parseTomlBoolArray(TOML, ".b")[0], "bool");
        require(vm.parseTomlAddress(TOML, ".a[0]") == address(7) && vm.parseTomlAddressArray(TOML, ".a")[0] == address(7));
        require(vm.parseTomlBytes(TOML, ".a[0]").length == 20 && vm.parseTomlBytesArray(TOML, ".a")[0][19] == 0x07);
        require(vm.parseTomlBytes32(TOML, ".w[0]")[31] == 0x09 && vm.parseTomlBytes32Array(TOML, ".w")[0][31] == 0x09);
        same(vm.parseTomlString(TOML, ".n[1]"), "0x10");
        same(vm.parseTomlStringArray(TOML, ".n")[0], "1");
        same(vm.parseTomlKeys(TOML, "$")[0], "n");
        require(vm.keyExistsToml(TOML, ".p[0].zeta") && !vm.keyExistsToml(TOML, ".q"), "exists");
        require(abi.decode(vm.parseToml(TOML, ".p[0]"), (Pair)).zeta == 4, "declared order");
        require(abi.decode(vm.parseTomlType(TOML, ".p[0]", PAIR), (Pair)).alpha == 3, "type");
        require(abi.decode(vm.parseTomlTypeArray(TOML, ".p", PAIR), (Pair[]))[0].zeta == 4, "array");
        vm._expectCheatcodeRevert(bytes("must return exactly one JSON value"));
        vm.parseTomlUint(TOML, ".q");
    }

    function test_inferred_types() public {
        (uint256 a, int256 b) = abi.decode(vm.parseJson('{"k2":-1,"k1":123456789012345678901234567890}'), (uint256, int256));
        require(a == 123456789012345678901234567890 && b == -1, "alphabetical");
        require(abi.decode(vm.parseJson("1e18"), (uint256)) == 1 ether, "exponent");
        require(vm.parseJson(JSON, ".q").length == 0 && !vm.keyExists(JSON, ".q"), "missing");
        vm._expectCheatcodeRevert(bytes("unsupported JSON number"));
        vm.parseJson("1.5");
        vm._expectCheatcodeRevert(bytes("failed parsing JSON"));
        vm.parseJson("{");
    }

    function test_serialize() public {
        vm.serializeJson("o", '{"z":null}');
        vm.serializeUint("o", "u", 2 ** 64);
        vm.serializeInt("o", "i", -1);
        vm.serializeBool("o", "b", new bool[](1));
        vm.serializeBytes("o", "d", hex"ab");
        same(
            vm.serializeString("o", "s", vm.serializeUintToHex("inner", "h", 255)),
            '{"b":[false],"d":"0xab","i":-1,"s":{"h":"0xff"},"u":"18446744073709551616","z":null}'
        );
        require(vm.parseJsonAddress(vm.serializeAddress("p", "a", address(this)), ".a") == address(this), "address");
        require(vm.parseJsonBytes32(vm.serializeBytes32("p", "w", "word"), ".w") == "word", "word");
        same(vm.serializeJsonType(PAIR, abi.encode(Pair(1, 2))), '{"zeta":1,"alpha":2}');
    }

    function test_rlp() public {
        bytes[] memory items = vm.fromRlp(hex"c50183636174");
        same(string(items[1]), "cat");
        require(keccak256(vm.toRlp(items)) == keccak256(hex"c50183636174"), "encoded");
    }

    function test_whole_documents() public {
        require(abi.decode(vm.parseJsonType('{"alpha":3,"zeta":4}', PAIR), (Pair)).alpha == 3, "JSON type");
        require(abi.decode(vm.parseTomlType("alpha = 3\nzeta = 4", PAIR), (Pair)).alpha == 3, "TOML type");
        require(abi.decode(vm.parseToml("alpha = 3\nzeta = 4"), (Pair)).zeta == 4, "TOML");
    }

    function test_serialize_overloads() public {
        same(vm.serializeBool("q", "k", true), '{"k":true}');
        same(vm.serializeUint("q", "k", new uint256[](2)), '{"k":[0,0]}');
        same(vm.serializeInt("q", "k", vm.parseJsonIntArray(JSON, ".i")), '{"k":[-2]}');
        same(vm.serializeBytes("q", "k", new bytes[](1)), '{"k":["0x"]}');
        same(vm.serializeString("q", "k", vm.parseJsonKeys('{"a":1}', "$")), '{"k":["a"]}');
        string memory json = vm.serializeAddress("q", "k", vm.parseJsonAddressArray(JSON, ".a"));
        require(vm.parseJsonAddress(json, ".k[0]") == address(7), "addresses");
        json = vm.serializeBytes32("q", "k", vm.parseJsonBytes32Array(JSON, ".w"));
        require(vm.parseJsonBytes32(json, ".k[0]")[31] == 0x09, "words");
        json = vm.serializeJsonType("q", "k", "One(uint256 only)", abi.encode(5));
        same(json, '{"k":{"only":5}}');
    }

    function test_four_bytes_of_a_cheatcode_error() public {
        vm._expectCheatcodeRevert(bytes4("JSON"));
        vm.parseJson("{");
    }
}
