//! A quick form of the `gate` benchmark: the check fails if forge does, and passes a harmless edit.

#[path = "../../../benches/gate/edits.rs"]
mod edits;
#[allow(dead_code, reason = "only the benchmark reads the times")]
#[path = "../../../benches/gate/trial.rs"]
mod trial;

use super::{Repository, command};
use crate::support::{forge::forge_command, shared_solc};
use trial::Trial;

const SETTINGS: &str = "[profile.default]\nsolc = '0.8.30'\nfs_permissions = [{ access = 'read', path = 'data' }]";
const LIBRARY: &str =
    "library Cut { function of_(uint256 n) internal pure returns (uint256) { require(n > 0); return n - 1; } }";
const SOURCE: &str = "import 'cuts/Cut.sol'; contract Jar { uint256 public level;
    function fill(uint256 n) external { require(n <= 100); level = Cut.of_(n) + 2; } }";
const SCRIPT: &str = "import '../src/Jar.sol';
    contract Deploy { function go(uint256 start) external returns (Jar jar) { jar = new Jar(); jar.fill(start + 1); } }";
const TEST: &str = "import '../script/Deploy.s.sol';
    interface Vm { function readFile(string calldata) external returns (string memory);
        function parseJsonUint(string calldata, string calldata) external returns (uint256); }
    contract JarTest { Vm constant vm = Vm(0x7109709ECfa91a80626fF3989D68f67F5b1DD12D); Jar jar; uint256 id;
        function setUp() public { jar = new Deploy().go(99); id = vm.parseJsonUint(vm.readFile('data/jar.json'), '.id'); }
        function test_start() public view { require(jar.level() == 101); require(id == 12345678); require(block.timestamp == 1); } }";

#[test]
#[ignore = "a long run of random changes"]
fn seeded_edits_of_every_kind_of_file_get_forges_verdict() {
    let repository = Repository::of(&[
        ("foundry.toml", SETTINGS),
        (".gitignore", "out\ncache"),
        ("lib/cuts/src/Cut.sol", LIBRARY),
        ("src/Jar.sol", SOURCE),
        ("script/Deploy.s.sol", SCRIPT),
        ("test/Jar.t.sol", TEST),
        ("data/jar.json", r#"{"id":12345678}"#),
    ]);
    let root = repository.0.root();
    let forge = || {
        let mut forge = forge_command(&root, &["0.8.30"]);
        forge.envs(shared_solc::environment());
        forge
    };
    let mut red = 0;
    for edit in edits::draw(&root, 1, 14) {
        let trial = Trial::run(&edit, &mut command(&root, "--trust"), forge);
        assert_eq!(trial.breach(&edit), None, "{} of {:?}: {edit:?}\n{}", edit.name, edit.kind, trial.outputs());
        red += usize::from(!trial.forge.status.success());
    }
    assert!((4..=7).contains(&red), "forge fails {red} edits");
}
