//! Worlds that are made of more than the project's contracts and tests: clones, dependencies and deploy scripts.

use crate::support::{campaign::fuzz_contracts, report::report, running::Running, sandbox::Sandbox};

/// The lines of the assertions that fail in a contract.
fn failing_lines(files: &str, contract: &str) -> Vec<u32> {
    failing_lines_within(files, contract, 3_000)
}

fn failing_lines_within(files: &str, contract: &str, executions: u64) -> Vec<u32> {
    let mut sandbox = Sandbox::new(files);
    let ended = fuzz_contracts(&sandbox.build(), &sandbox.project().config, 1, executions, &[contract]);
    ended.findings.iter().filter(|it| it.violation.oracle == "assertion").map(|it| it.lines.line).collect()
}

#[test]
fn a_hard_coded_address_sends_calls_in_the_world_of_a_test() {
    let files = "//- foundry.toml\n//- src/Gate.sol\npragma solidity ^0.8.20;
        contract Gate { bool isOpen;
            function open(uint word) external { isOpen = sha256(abi.encode(word)) == 0x2e3e8a4f7c6f1f0f5d0c0b0a09080706050403020100ffeeddccbbaa99887766; }
            function relay() external view { require(isOpen && msg.sender == 0x1234567890123456789012345678901234567890); assert(false); } }
        //- test/Gate.t.sol
        import 'src/Gate.sol';
        interface Vm { function store(address, bytes32, bytes32) external; }
        contract GateTest { Gate gate;
            function setUp() public { gate = new Gate(); Vm(0x7109709ECfa91a80626fF3989D68f67F5b1DD12D).store(address(gate), 0, bytes32(uint(1))); }
            function test_nothing() public {} }";
    assert_eq!(failing_lines(files, "Gate"), [4]);
}

#[test]
fn a_sender_gets_ether_in_the_world_of_a_test_unless_the_code_reads_balances() {
    let failures_after_deal = |check: &str| {
        let files = "//- foundry.toml\n//- src/Gate.sol\npragma solidity ^0.8.20;
            contract Gate { bytes32 seal; address keeper; uint256 paid;
                function pay() external payable { require(seal == sha256('x') && msg.sender == keeper); paid += msg.value; }
                function check() external view { assert(seal != sha256('x') || CHECK); }
                constructor(address keeper_) { keeper = keeper_; } }
            //- test/Gate.t.sol
            import 'src/Gate.sol';
            interface Vm { function store(address, bytes32, bytes32) external; }
            contract GateTest { Gate gate; address keeper = address(bytes20(keccak256('keeper')));
                function setUp() public { gate = new Gate(keeper);
                    Vm(0x7109709ECfa91a80626fF3989D68f67F5b1DD12D).store(address(gate), 0, sha256('x')); }
                function test_nothing() public {} }";
        let mut sandbox = Sandbox::new(&files.replace("CHECK", check));
        let ended = fuzz_contracts(&sandbox.build(), &sandbox.project().config, 1, 3_000, &["Gate"]);
        let failures = ended.findings.iter().filter(|it| it.violation.oracle == "assertion");
        failures.filter(|it| !it.harness.test_steps(&it.sequence.setup).is_empty()).count()
    };
    assert_eq!(failures_after_deal("paid < 1 ether"), 1);
    assert_eq!(failures_after_deal("paid == 0 || keeper.balance == 0"), 0);
}

#[test]
fn new_accounts_get_tokens_in_the_world_of_a_test() {
    let files = "//- foundry.toml\n//- src/Gate.sol\npragma solidity ^0.8.20;
        contract Gate { bytes32 seal; Token token; uint256 count; mapping(address => bool) hasJoined;
            function join() external { require(seal == sha256('x') && !hasJoined[msg.sender]); hasJoined[msg.sender] = true;
                token.transferFrom(msg.sender, address(this), 5); assert(++count < 30); }
            constructor(Token token_) { token = token_; } }
        contract Token { mapping(address => uint256) public balanceOf; mapping(address => mapping(address => uint256)) allowed;
            constructor(address holder) { balanceOf[holder] = 1000; }
            function approve(address spender, uint256 amount) external { allowed[msg.sender][spender] = amount; }
            function transfer(address to, uint256 amount) external { balanceOf[msg.sender] -= amount; balanceOf[to] += amount; }
            function transferFrom(address from, address to, uint256 amount) external {
                allowed[from][msg.sender] -= amount; balanceOf[from] -= amount; balanceOf[to] += amount; } }
        //- test/Gate.t.sol
        import 'src/Gate.sol';
        interface Vm { function store(address, bytes32, bytes32) external; function prank(address) external; }
        contract GateTest { Gate gate; Token token; address user = address(bytes20(keccak256('user')));
            function setUp() public { Vm vm = Vm(0x7109709ECfa91a80626fF3989D68f67F5b1DD12D);
                token = new Token(user); gate = new Gate(token); vm.store(address(gate), 0, sha256('x'));
                vm.prank(user); token.approve(address(gate), 1000); }
            function test_nothing() public {} }";
    assert_eq!(failing_lines_within(files, "Gate", 20_000), [4]);
}

#[test]
fn a_clone_has_the_immutable_arguments_that_its_factory_gives() {
    for (parameter, value) in [("", "address(new Meter())"), ("address code", "code"), ("Meter code", "address(code)")]
    {
        let files = format!(
            "//- Meter.sol\npragma solidity ^0.8.20;
            contract Meter {{
                function rate() internal view returns (uint value) {{ assembly {{ extcodecopy(address(), 0, 45, 32) value := mload(0) }} }}
                function direct() external view {{ assert(rate() == 12345); }}
                function cloned() external view {{ assert(rate() != 12345); }}
            }}
            contract Maker {{
                address immutable implementation;
                constructor({parameter}) {{ implementation = {value}; }}
                function make() external returns (address clone) {{
                    bytes memory code = abi.encodePacked(hex'3d604d80600a3d3981f3363d3d373d3d3d363d73', implementation, hex'5af43d82803e903d91602b57fd5bf3', uint(12345));
                    assembly {{ clone := create(0, add(code, 32), mload(code)) }}
                }}
            }}"
        );
        let lines = failing_lines(&files, "Meter");
        assert!(lines.contains(&5), "{parameter}: {lines:?}");
    }
}

const SHOP: &str = "//- foundry.toml\n//- src/Shop.sol\npragma solidity ^0.8.20;
    import '../lib/till/src/interfaces/ITill.sol';
    contract Shop {
        ITill till;
        constructor(ITill till_) { till = till_; }
        function sell() external { uint before = till.count(); till.ring(); require(till.count() == before + 1); assert(false); }
    }
    //- lib/till/src/interfaces/ITill.sol
    interface ITill { function ring() external; function count() external view returns (uint); }";

#[test]
fn a_library_contract_is_preferred_to_a_stub() {
    let till =
        "\n//- lib/till/src/Till.sol\ncontract Till { uint public count; function ring() external { count++; } }";
    assert_eq!(failing_lines(&format!("{SHOP}{till}"), "Shop"), [6]);
    assert_eq!(failing_lines(SHOP, "Shop"), [0; 0]);
    let aliased = SHOP.replace("ITill till", "Register till").replace("import ", "import {ITill as Register} from ");
    assert_eq!(failing_lines(&format!("{aliased}{till}"), "Shop"), [6]);
}

#[test]
fn a_dependency_that_does_not_compile_is_a_note() {
    for (till, why) in
        [("contract Till { nonsense }", "it does not compile"), ("import 'gone.sol'; contract Till {}", "an import")]
    {
        let build = Sandbox::new(&format!("{SHOP}\n//- lib/till/src/Till.sol\n{till}")).build();
        assert!(!build.has_errors() && build.failed.is_empty(), "{:?}", build.diagnostics);
        let note = format!("lib/till/src/Till.sol: not used for worlds: {why}");
        assert!(build.notes.iter().any(|it| it.starts_with(&note)), "{:?}", build.notes);
    }
}

#[test]
fn a_script_that_needs_a_number_from_the_environment_is_named() {
    let mut sandbox = Sandbox::new(
        "//- foundry.toml\n//- src/Gate.sol\ncontract Gate { function pass() external {} }
        //- script/Deploy.s.sol
        import '../src/Gate.sol';
        interface Vm { function envUint(string calldata) external returns (uint); }
        contract Deploy { function run() external { Vm(0x7109709ECfa91a80626fF3989D68f67F5b1DD12D).envUint('UNSET_FEE'); new Gate(); } }",
    );
    let running = Running::until_idle(1, &mut sandbox);
    let remarks = Vec::from_iter(running.campaign.remarks().into_iter().map(|it| it.message));
    let is_named = |it: &str| it.contains("`Deploy` is not used as a world: run() fails") && it.contains("UNSET_FEE");
    std::assert_matches!(&remarks[..], [only] if is_named(only));
    assert_eq!(running.findings(), []);
}

#[test]
fn a_subclass_that_a_test_deploys_gives_its_base_a_world() {
    let files = |folder: &str, check: &str| {
        format!(
            "//- foundry.toml\n//- src/Safe.sol\npragma solidity ^0.8.20;
            contract Safe {{
                bool isOpen; uint level;
                function open(string memory word) external {{ isOpen = keccak256(bytes(word)) == 0x{SECRET}; }}
                function add() external {{ require(isOpen); level++; assert({check}); }}
            }}
            //- {folder}/Exposed.sol
            import 'src/Safe.sol';
            contract Exposed is Safe {{
                constructor(uint[] memory pins) {{ isOpen = sha256(abi.encode(pins[0])) == sha256(abi.encode(7)); }}
                function force() external {{ level = 1e9; }}
            }}
            //- {folder}/Safe.t.sol
            import './Exposed.sol';
            contract SafeTest {{
                Exposed safe;
                function setUp() public {{ uint[] memory pins = new uint[](1); pins[0] = 7; safe = new Exposed(pins); }}
                function test_add() public {{ safe.add(); }}
            }}"
        )
    };
    const SECRET: &str = "1111111111111111111111111111111111111111111111111111111111111111";
    let serious = |folder: &str, check: &str| {
        let mut sandbox = Sandbox::new(&files(folder, check));
        let ended = fuzz_contracts(&sandbox.build(), &sandbox.project().config, 1, 3_000, &["Safe"]);
        Vec::from_iter(ended.findings.iter().filter(|it| it.is_serious()).map(|it| it.lines.line))
    };
    for folder in ["test", "src/test"] {
        assert_eq!(serious(folder, "level != 3"), [5], "{folder}");
        assert_eq!(serious(folder, "level < 1e9"), [0; 0], "only the subclass's own function gets there in {folder}");
    }
}

#[test]
fn a_callee_that_a_test_wires_to_another_caller_is_no_finding() {
    let mut sandbox = Sandbox::new(
        "//- foundry.toml\n//- src/Gate.sol\npragma solidity ^0.8.20;
        contract Gate {
            address immutable keeper;
            constructor(address it) { keeper = it; }
            function pass() external view { require(msg.sender == keeper); }
        }
        contract Walker {
            Gate gate; uint steps;
            constructor(Gate it) { gate = it; }
            function walk() external { gate.pass(); steps++; }
        }
        //- test/Gate.t.sol
        import '../src/Gate.sol';
        contract WalkerTest {
            Walker walker;
            function setUp() public { walker = new Walker(new Gate(address(9))); }
            function test_nothing() public {}
        }",
    );
    let ended = fuzz_contracts(&sandbox.build(), &sandbox.project().config, 1, 2_000, &["Walker"]);
    assert_eq!(Vec::from_iter(ended.findings.iter().map(|it| &it.message)), [""; 0]);
}

#[test]
fn a_contract_that_cannot_be_deployed_names_the_subclass_that_runs_its_code() {
    let mut sandbox = Sandbox::new(
        "//- foundry.toml\n//- src/Gate.sol\npragma solidity ^0.8.20;
        contract Gate {
            uint passes;
            constructor() { require(isWired()); }
            function isWired() internal virtual returns (bool) { return false; }
            function pass() external { passes++; }
        }
        //- test/Gate.t.sol
        import '../src/Gate.sol';
        contract Exposed is Gate {
            function isWired() internal pure override returns (bool) { return true; }
            function count() external view returns (uint) { return passes; }
        }
        contract GateTest {
            Exposed gate;
            function setUp() public { gate = new Exposed(); }
            function test_pass() public { gate.pass(); }
        }",
    );
    let report = report(&mut sandbox, vec!["Gate".to_owned()], 200);
    let gate = report["contracts"].as_array().unwrap().iter().find(|contract| contract["name"] == "Gate").unwrap();
    assert!(gate["reason"].to_string().contains("runs only in the tests' subclass `Exposed`"), "{gate:#}");
}
