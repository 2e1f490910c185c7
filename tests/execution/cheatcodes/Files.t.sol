// SPDX-License-Identifier: MIT
pragma solidity ^0.8.20;

interface Vm {
    struct FsMetadata { bool isDir; bool isSymlink; uint256 length; bool readOnly; uint256 modified; uint256 accessed; uint256 created; }
    struct DirEntry { string errorMessage; string path; uint64 depth; bool isDir; bool isSymlink; }
    function _expectCheatcodeRevert() external;
    function _expectCheatcodeRevert(bytes4) external;
    function _expectCheatcodeRevert(bytes calldata) external;
    function closeFile(string calldata) external;
    function currentFilePath() external returns (string memory);
    function deployCode(string calldata) external returns (address);
    function deployCode(string calldata, bytes calldata) external returns (address);
    function deployCode(string calldata, uint256) external returns (address);
    function deployCode(string calldata, bytes calldata, uint256) external returns (address);
    function deployCode(string calldata, bytes32) external returns (address);
    function deployCode(string calldata, bytes calldata, bytes32) external returns (address);
    function deployCode(string calldata, uint256, bytes32) external returns (address);
    function deployCode(string calldata, bytes calldata, uint256, bytes32) external returns (address);
    function eip712HashStruct(string calldata, string calldata, bytes calldata) external returns (bytes32);
    function eip712HashType(string calldata) external returns (bytes32);
    function eip712HashType(string calldata, string calldata) external returns (bytes32);
    function envOr(string calldata, bool) external returns (bool);
    function envOr(string calldata, uint256) external returns (uint256);
    function envOr(string calldata, string calldata, address[] calldata) external returns (address[] memory);
    function envOr(string calldata, string calldata, bytes32[] calldata) external returns (bytes32[] memory);
    function envOr(string calldata, string calldata, string[] calldata) external returns (string[] memory);
    function envOr(string calldata, string calldata, bytes[] calldata) external returns (bytes[] memory);
    function envOr(string calldata, int256) external returns (int256);
    function envOr(string calldata, address) external returns (address);
    function envOr(string calldata, bytes32) external returns (bytes32);
    function envOr(string calldata, string calldata) external returns (string memory);
    function envOr(string calldata, bytes calldata) external returns (bytes memory);
    function envOr(string calldata, string calldata, bool[] calldata) external returns (bool[] memory);
    function envOr(string calldata, string calldata, uint256[] calldata) external returns (uint256[] memory);
    function envOr(string calldata, string calldata, int256[] calldata) external returns (int256[] memory);
    function envUint(string calldata) external returns (uint256);
    function envUint(string calldata, string calldata) external returns (uint256[] memory);
    function exists(string calldata) external returns (bool);
    function fsMetadata(string calldata) external returns (FsMetadata memory);
    function getArtifactPathByCode(bytes calldata) external returns (string memory);
    function getArtifactPathByDeployedCode(bytes calldata) external returns (string memory);
    function getCode(string calldata) external returns (bytes memory);
    function getDeployedCode(string calldata) external returns (bytes memory);
    function getEvmVersion() external returns (string memory);
    function isDir(string calldata) external returns (bool);
    function isFile(string calldata) external returns (bool);
    function loadAllocs(string calldata) external;
    function projectRoot() external returns (string memory);
    function readDir(string calldata) external returns (DirEntry[] memory);
    function readDir(string calldata, uint64) external returns (DirEntry[] memory);
    function readDir(string calldata, uint64, bool) external returns (DirEntry[] memory);
    function readFile(string calldata) external returns (string memory);
    function readFileBinary(string calldata) external returns (bytes memory);
    function readLine(string calldata) external returns (string memory);
    function readLink(string calldata) external returns (string memory);
    function resolveEnv(string calldata) external returns (string memory);
    function setEnv(string calldata, string calldata) external;
    function trim(string calldata) external returns (string memory);
}

Vm constant vm = Vm(address(uint160(uint256(keccak256("hevm cheat code")))));

function same(string memory actual, string memory expected) pure {
    require(keccak256(bytes(actual)) == keccak256(bytes(expected)), actual);
}

library Counts { function seven() external pure returns (uint256) { return 7; } }

contract UsesCounts { function seven() external pure returns (uint256) { return Counts.seven(); } }

contract Located { uint256 public located; }

/// The files are `DATA` in `tests/support/solidity_tests.rs`.
contract FilesTest {
    string constant LINES = "data/text/lines.txt";

    function test_reading() public {
        same(vm.trim(vm.readFile(string.concat(vm.projectRoot(), "/", LINES))), "one\ntwo");
        require(vm.readFileBinary(LINES).length == vm.fsMetadata(LINES).length, "size");
        same(vm.readLine(LINES), "one");
        same(vm.readLine(LINES), "two");
        same(vm.readLine(LINES), "");
        vm.closeFile(LINES);
        same(vm.readLine(LINES), "one");
        require(vm.isFile(LINES) && vm.isDir("data") && !vm.exists("data/none"), "kinds");
        require(vm.readDir("data", 2).length == vm.readDir("data").length + 1, "depth");
        require(vm.readDir("data/text", 1, true).length == 1, "following links");
    }

    function test_permissions() public {
        string[3] memory outside = [".env", "data/../.env", "data/link"];
        for (uint256 i; i < 3; i++) {
            vm._expectCheatcodeRevert(bytes("is not allowed to be accessed for read operations"));
            vm.readFile(outside[i]);
        }
        vm._expectCheatcodeRevert(bytes("is not allowed"));
        vm.readLink("data/link");
    }

    function test_environment() public {
        require(vm.envUint("BELLWETHER_FROM_FILE") == 42, ".env");
        same(vm.resolveEnv("<${BELLWETHER_FROM_FILE}>"), "<42>");
        require(vm.envOr("BELLWETHER_FROM_FILE", address(1)) == address(1), "does not parse");
        vm.setEnv("BELLWETHER_EMPTY", "");
        require(vm.envUint("BELLWETHER_EMPTY", ",").length == 0, "empty");
    }

    function test_artifacts() public {
        require(vm.getCode("data/Tiny.json").length == 1 && vm.getDeployedCode("data/Tiny.json").length == 2, "file");
        require(UsesCounts(vm.deployCode("UsesCounts")).seven() == 7, "linked");
        string memory path = string.concat(vm.projectRoot(), "/out/Files.sol/Located.json");
        same(vm.getArtifactPathByCode(type(Located).creationCode), path);
        same(vm.getArtifactPathByDeployedCode(type(Located).runtimeCode), path);
        same(vm.currentFilePath(), "src/Files.sol");
        same(vm.getEvmVersion(), "osaka");
    }

    function test_allocs_and_bindings() public {
        vm.loadAllocs("data/allocs.json");
        require(address(0x777).balance == 9 && address(0x777).code.length == 1, "allocs");
        require(vm.eip712HashType("data/bindings.txt", "Mail") == keccak256("Mail(uint256 id)"), "bindings");
        require(vm.eip712HashType("Mail") == keccak256("Mail(uint256 id)"), "bindings of foundry.toml");
        bytes32 message = keccak256(abi.encode(keccak256("Mail(uint256 id)"), 5));
        require(vm.eip712HashStruct("data/bindings.txt", "Mail", abi.encode(5)) == message, "struct");
    }
}
