//! A test's verdict follows the files that it reads, of which the client says nothing.

use crate::client::{Client, project::Project};
use serde_json::json;

const TEST: &str = "pragma solidity ^0.8.20;
interface Vm { function readFile(string calldata) external view returns (string memory); }
Vm constant vm = Vm(0x7109709ECfa91a80626fF3989D68f67F5b1DD12D);
contract InTest {
    function test_read() public view { require(bytes(vm.readFile('data/fee.txt')).length == 1); }
}
contract InSetUp {
    uint digits;
    function setUp() public { digits = bytes(vm.readFile('data/cap.txt')).length; }
    function test_kept() public view { require(digits == 1); }
}
";

#[test]
fn a_test_runs_again_when_a_file_that_it_has_read_changes() {
    let project = Project::files(&[
        ("foundry.toml", "[profile.default]\nfs_permissions = [{ access = 'read', path = 'data' }]"),
        ("test/Data.t.sol", TEST),
        ("data/fee.txt", "1"),
        ("data/cap.txt", "1"),
    ]);
    let mut options = project.options();
    options["trusted"] = json!(true);
    let mut client = Client::open_folder(&project.root(), options);
    client.open(&project.path("test/Data.t.sol"));
    let mut await_passes = |passed: u64| {
        client.status_with(|it| it["tests"]["passed"] == passed && it["tests"]["failed"] == 2 - passed, "the verdicts");
    };
    await_passes(2);
    project.write("data/fee.txt", "12");
    await_passes(1);
    project.write("data/cap.txt", "12");
    await_passes(0);
    std::fs::remove_file(project.path("data/fee.txt")).unwrap();
    project.write("data/cap.txt", "3");
    await_passes(1);
    project.write("data/fee.txt", "3");
    await_passes(2);
    client.shut_down_while_fuzzing();
}
