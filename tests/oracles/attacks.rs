//! Delegatecalls, self-destructs and arbitrary writes by unprivileged accounts, and intended near misses.

use crate::support::{campaign::fuzz_build, sandbox::Sandbox, told};
use expect_test::{Expect, expect};

/// Compares the level, oracle, line, message and explanation of each finding.
fn check(contract: &str, expected: Expect) {
    check_sources(&[("src/A.sol", &format!("pragma solidity ^0.8.0;\n{contract}"))], expected);
}

/// The same with a small budget, for a proxy that can delegate to itself until the gas runs out.
fn check_recursive(contract: &str, expected: Expect) {
    let ended = fuzz_build(&Sandbox::single(contract).build(), &Default::default(), 1, 2_000);
    expected.assert_eq(&told::text(&ended.findings));
}

fn check_sources(sources: &[(&str, &str)], expected: Expect) {
    let mut sandbox = Sandbox::new("");
    for (path, source) in sources {
        sandbox.write(path, source);
    }
    expected.assert_eq(&told::findings(&mut sandbox));
}

/// The finding is at the instruction, not at the check before it.
#[test]
fn calls_in_assembly_are_reported_at_the_instruction() {
    check(
        "contract A { mapping(address => uint256) public balances;
            function deposit() external payable { balances[msg.sender] += msg.value; }
            function withdraw() external {
                uint256 amount = balances[msg.sender];
                require(amount > 0);
                bool ok;
                assembly { ok := call(gas(), caller(), amount, 0, 0, 0, 0) }
                require(ok);
                balances[msg.sender] = 0; } }",
        expect![[r#"
            warning[reentrancy] 8: call can be re-entered for a gain: deposit{value: 1 wei}(), deposit{value: 1 wei}(), withdraw() (alice reenters with the same call)
              Without reentrancy, the same calls leave the attackers with 1 wei less: the re-entered function reads stale state. Update state before the external call, or add a reentrancy guard.
        "#]],
    );
    check_sources(
        &[(
            "src/A.sol",
            "pragma solidity ^0.4.24;
        contract A { uint256 public runs;
            function() public payable {}
            function run(address code, bytes data) public {
                require(data.length < 100);
                runs++;
                bool ok;
                assembly {
                    ok := delegatecall(gas, code, add(data, 32), mload(data), 0, 0)
                }
                require(ok); } }",
        )],
        expect![[r#"
            warning[delegatecall] 9: delegatecall can run anyone's code: run(owner, 0x)
              The target is owner; with another argument, it is 0xb16b…2895. Any unprivileged account can choose the target of the `delegatecall`. The target's code can overwrite all storage and take the ether.
        "#]],
    );
}

#[test]
fn a_delegatecall_to_an_argument_is_reported() {
    check(
        "contract A { uint256 public total;
            function run(address code, bytes calldata data) external { (bool ok,) = code.delegatecall(data); require(ok); } }",
        expect![[r#"
            warning[delegatecall] 3: delegatecall can run anyone's code: run(owner, 0x)
              The target is owner; with another argument, it is 0xb16b…2895. Any unprivileged account can choose the target of the `delegatecall`. The target's code can overwrite all storage and take the ether.
        "#]],
    );
}

#[test]
fn a_target_from_a_payable_owner_only_setter_is_no_finding() {
    check(
        "contract A { address owner = msg.sender; address public module; uint256 public total;
            function use(address to) external payable { require(msg.sender == owner && msg.value > 0); module = to; }
            function run(bytes calldata data) external { (bool ok,) = module.delegatecall(data); require(ok); total++; } }",
        expect![[r#""#]],
    );
}

#[test]
fn a_target_that_anyone_can_set_is_reported() {
    check(
        "contract A { address public module; uint256 public total;
            function use(address to) external { module = to; }
            function run(bytes calldata data) external { (bool ok,) = module.delegatecall(data); require(ok); } }",
        expect![[r#"
            warning[delegatecall] 4: delegatecall can run anyone's code: use(alice), run(0x)
              The target is alice; with another sender, it is bob. Any unprivileged account can choose the target of the `delegatecall`. The target's code can overwrite all storage and take the ether.
        "#]],
    );
}

#[test]
fn a_code_size_check_does_not_protect_a_delegatecall() {
    check(
        "contract A { uint256 public plugins; mapping(address => bool) public known;
            function install(address plugin) external { require(plugin.code.length > 0); known[plugin] = true; plugins++; }
            function run(address plugin, bytes calldata data) external {
                require(known[plugin]);
                (bool ok,) = plugin.delegatecall(data);
                require(ok); } }",
        expect![[r#"
            warning[delegatecall] 6: delegatecall can run anyone's code: run(alice, 0x) (alice accepts the call), install(alice), run(alice, 0x)
              The target is alice; with another sender, it is bob. Any unprivileged account can choose the target of the `delegatecall`. The target's code can overwrite all storage and take the ether.
        "#]],
    );
}

#[test]
fn an_upgrade_after_a_proxy_takeover_is_reported() {
    let mut sandbox = Sandbox::new(
        "//- src/A.sol\npragma solidity ^0.8.0;
        contract Logic { address public curator; function become() external { curator = msg.sender; } }
        contract A { address public owner = msg.sender; address public code;
            constructor(Logic logic) { code = address(logic); }
            function upgrade(address to) external { require(msg.sender == owner); require(to.code.length > 0); code = to; }
            fallback() external { (bool ok,) = code.delegatecall(msg.data); require(ok); } }",
    );
    // The seed decides whether `access-control` reports the same takeover too.
    let (config, _) =
        bellwether_source::project::Config::from_json(&serde_json::json!({ "oracles.access-control": "off" }));
    expect![[r#"
        error[layout-collision] 3: `owner` of A is written as `curator` of Logic: become()
          Code run by DELEGATECALL stores a different variable in the same slot, so each overwrites the other. Move the proxy's variables to ERC-1967 slots, or declare them first in both contracts.
        warning[delegatecall] 6: delegatecall can run anyone's code: become(), upgrade(alice) (alice accepts the call), fallback(0x)
          The target is alice; with another sender, it is bob. Any unprivileged account can choose the target of the `delegatecall`. The target's code can overwrite all storage and take the ether.
    "#]].assert_eq(&told::findings_of_recording(&mut sandbox, "proxy-takeover", &config));
}

#[test]
fn a_proxy_admin_may_upgrade() {
    check_recursive(
        "contract A { address admin; address code;
            constructor(address to, address by) { require(to.code.length > 0); code = to; admin = by; }
            function upgrade(address to) external { require(msg.sender == admin); require(to.code.length > 0); code = to; }
            fallback() external { (bool ok,) = code.delegatecall(msg.data); require(ok); } }",
        expect![[""]],
    );
}

#[test]
fn an_owners_target_that_is_also_an_argument_is_no_finding() {
    check(
        "contract A { address owner = msg.sender; address code; mapping(address => bool) public seen;
            function install(address to) external { require(msg.sender == owner && to.code.length > 0); code = to; }
            function run(address one, address two, address three) external {
                (bool ok,) = code.delegatecall(abi.encode(one, two, three)); require(ok && code != address(0)); seen[one] = true; } }",
        expect![[""]],
    );
}

#[test]
fn a_delegatecall_in_assembly_is_reported() {
    check(
        "contract A { uint256 public total;
            function run(address code) external {
                assembly { let ok := delegatecall(gas(), code, 0, 0, 0, 0)
                    if iszero(ok) { revert(0, 0) } } } }",
        expect![[r#"
            warning[delegatecall] 4: delegatecall can run anyone's code: run(owner)
              The target is owner; with another argument, it is 0xb16b…2895. Any unprivileged account can choose the target of the `delegatecall`. The target's code can overwrite all storage and take the ether.
        "#]],
    );
}

#[test]
fn an_owner_only_delegatecall_is_no_finding() {
    check(
        "contract A { address owner = msg.sender; uint256 public total;
            function run(address code, bytes calldata data) external {
                require(msg.sender == owner); (bool ok,) = code.delegatecall(data); require(ok); } }",
        expect![[""]],
    );
}

#[test]
fn a_role_restricted_delegatecall_is_no_finding() {
    check(
        "contract A { address keeper; uint256 public total;
            constructor(address keeper_) { keeper = keeper_; }
            function run(address code, bytes calldata data) external {
                require(msg.sender == keeper); (bool ok,) = code.delegatecall(data); require(ok); } }",
        expect![[""]],
    );
}

#[test]
fn a_multicall_is_no_finding() {
    check(
        "contract A { uint256 public total;
            function add() external { total++; }
            function multicall(bytes[] calldata calls) external {
                for (uint256 i; i < calls.length; i++) { (bool ok,) = address(this).delegatecall(calls[i]); require(ok); } } }",
        expect![[""]],
    );
}

#[test]
fn an_always_reverted_delegatecall_is_no_finding() {
    check(
        "contract A { uint256 public total;
            function simulate(address code, bytes calldata data) external {
                (bool ok, bytes memory result) = code.delegatecall(data);
                revert(string(abi.encode(ok, result))); } }",
        expect![[""]],
    );
}

#[test]
fn an_allowlisted_target_is_no_finding() {
    check(
        "contract A { mapping(address => bool) listed; address owner = msg.sender; uint256 public total;
            function list(address code) external { require(msg.sender == owner); listed[code] = true; }
            function run(address code, bytes calldata data) external {
                require(listed[code]); (bool ok,) = code.delegatecall(data); require(ok); } }",
        expect![[""]],
    );
}

#[test]
fn a_user_may_choose_the_code_of_their_own_wallet() {
    check_recursive(
        "contract Wallet { address code;
            constructor(address code_) { code = code_; (bool ok,) = code.delegatecall(\"\"); require(ok); }
            fallback() external payable { (bool ok,) = code.delegatecall(msg.data); require(ok); } }
         contract A { Wallet[] public wallets;
            function create(address code) external returns (address) {
                wallets.push(new Wallet(code)); return address(wallets[wallets.length - 1]); } }",
        expect![[""]],
    );
}

#[test]
fn a_target_from_a_stubbed_beacon_is_no_finding() {
    check_recursive(
        "interface Beacon { function implementation() external view returns (address); }
         contract A { Beacon beacon; uint256 public total;
            constructor(Beacon beacon_) { beacon = beacon_; }
            fallback() external payable { (bool ok,) = beacon.implementation().delegatecall(msg.data); require(ok); } }",
        expect![[""]],
    );
}

#[test]
fn a_delegatecall_only_contract_is_no_finding() {
    check(
        "contract A { address immutable SELF = address(this);
            function simulate(address code, bytes calldata data) external returns (bool ok) {
                require(address(this) != SELF, \"only by delegatecall\"); (ok,) = code.delegatecall(data); } }",
        expect![[""]],
    );
}

#[test]
fn anyone_destroys_the_contract_and_is_paid() {
    check(
        "contract A { receive() external payable {}
            function close() external { selfdestruct(payable(msg.sender)); } }",
        expect![[r#"
            warning[self-destruct] 3: contract can be destroyed by anyone: close()
              The recipient is alice; with another sender, it is bob. Any unprivileged account can do this and choose the recipient of the ether.
        "#]],
    );
}

#[test]
fn anyone_becomes_the_owner_and_destroys_the_contract() {
    check(
        "contract A { address owner;
            function claim() external { require(owner == address(0)); owner = msg.sender; }
            function close(address payable to) external { require(msg.sender == owner); selfdestruct(to); } }",
        expect![[r#"
            warning[self-destruct] 4: contract can be destroyed by anyone: claim(), close(owner)
              The recipient is owner; with another argument, it is 0xb16b…2895. Any unprivileged account can do this and choose the recipient of the ether.
        "#]],
    );
}

#[test]
fn destroying_another_users_contract_is_reported() {
    let desk = |check: &str| {
        format!(
            "contract Series {{ address immutable desk = msg.sender; address public immutable writer;
                constructor(address by) payable {{ writer = by; }}
                function retire(address payable rest) external {{ require(msg.sender == desk); selfdestruct(rest); }} }}
            contract Desk {{ Series[] public series;
                function write() external payable {{ require(msg.value > 99); series.push(new Series{{value: msg.value}}(msg.sender)); }}
                function retire(uint256 id, address payable rest) external {{
                    Series done = series[id];
                    {check}
                    done.retire(rest); }} }}"
        )
    };
    check(
        &desk(""),
        expect![[r#"
            warning[self-destruct] 4: contract can be destroyed by anyone: write{value: 100 wei}(), retire(0, alice)
              The recipient is alice; with another sender, it is bob. Any unprivileged account can do this and choose the recipient of the ether.
            information[compiler-check] 8: index can be out of bounds: retire(0, owner)
              The same call also fails right after setup, so no earlier call caused the failure.
        "#]],
    );
    check(
        &desk("require(done.writer() == msg.sender);"),
        expect![[r#"
            information[compiler-check] 8: index can be out of bounds: retire(0, owner)
              The same call also fails right after setup, so no earlier call caused the failure.
        "#]],
    );
}

/// The first member may be the owner, whose calls are no attack.
#[test]
fn a_member_has_the_contract_destroy_itself() {
    check(
        "contract A { mapping(address => bool) public isMember; uint256 public dues; uint256 public members; address public chair;
            constructor(uint256 dues_) { dues = dues_; chair = msg.sender; }
            modifier onlyAssembly() { require(msg.sender == address(this)); _; }
            function join() external payable {
                require(msg.value == dues && !isMember[msg.sender]); isMember[msg.sender] = true; members++; }
            function carryOut(bytes calldata data) external {
                require(msg.sender == chair); (bool ok,) = address(this).call(data); require(ok); }
            function callOutside(address target, bytes calldata data) external {
                require(isMember[msg.sender]); (bool ok,) = target.call(data); require(ok); }
            function setChair(address to) external onlyAssembly { chair = to; }
            function dissolve(address payable heir) external onlyAssembly { selfdestruct(heir); } }",
        expect![[r#"
            warning[self-destruct] 12: contract can be destroyed by anyone: join(), callOutside(a, dissolve(address(0)))
              The recipient is address(0); with another sender, it is the same. Any unprivileged account can do this, but cannot choose the recipient of the ether. It needs this setup, which is not the default one.
        "#]],
    );
}

#[test]
fn anyone_destroys_the_contract_for_its_owner() {
    check(
        "contract A { address payable owner = payable(msg.sender);
            function close() external { selfdestruct(owner); } }",
        expect![[r#"
            warning[self-destruct] 3: contract can be destroyed by anyone: close()
              The recipient is owner; with another sender, it is the same. Any unprivileged account can do this, but cannot choose the recipient of the ether.
        "#]],
    );
}

#[test]
fn only_the_owner_destroys_the_contract() {
    check(
        "contract A { address payable owner = payable(msg.sender);
            function give(address payable to) external { require(msg.sender == owner); owner = to; }
            function close() external { require(msg.sender == owner); selfdestruct(owner); } }",
        expect![[""]],
    );
}

#[test]
fn a_self_destruct_in_a_constructor_is_no_finding() {
    check(
        "contract Once { constructor(address payable to) payable { selfdestruct(to); } }
         contract A { function pay(address payable to) external payable { new Once{value: msg.value}(to); } }",
        expect![[""]],
    );
}

#[test]
fn only_the_owner_writes_anywhere() {
    check(
        "contract A { address owner = msg.sender;
            function set(bytes32 slot, uint256 word) external { require(msg.sender == owner); assembly { sstore(slot, word) } } }",
        expect![[""]],
    );
}

#[test]
fn callcode_and_suicide_are_reported() {
    check_sources(
        &[(
            "src/Old.sol",
            "pragma solidity ^0.4.24;
            contract Old { uint256 public total;
                function run(address code, bytes data) public { require(code.callcode(data)); }
                function close() public { suicide(msg.sender); } }",
        )],
        expect![[r#"
            warning[delegatecall] 3: delegatecall can run anyone's code: run(owner, 0x)
              The target is owner; with another argument, it is 0xb16b…2895. Any unprivileged account can choose the target of the `delegatecall`. The target's code can overwrite all storage and take the ether.
            warning[self-destruct] 4: contract can be destroyed by anyone: close()
              The recipient is alice; with another sender, it is bob. Any unprivileged account can do this and choose the recipient of the ether.
        "#]],
    );
}

/// The target is fixed at deployment, or chosen from the deployer's list.
#[test]
fn a_fixed_target_is_no_finding() {
    check(
        "library Sums { function add(uint256[] storage xs, uint256 x) public { if (xs.length < 10) xs.push(x); } }
         contract Linked { using Sums for uint256[]; uint256[] public xs;
            function add(uint256 x) external { xs.add(x); } }
         contract Code { uint256 public total; function set(uint256 to) external { total = to % 1000; } function clear() external { total = 0; } }
         contract Constant { uint256 public total; address private constant CODE = 0x00000000000000000000000000000000DeaDBeef;
            function run(bytes calldata data) external { total++; (bool ok,) = CODE.delegatecall(data); require(ok); } }
         contract Fixed { uint256 public total; address private immutable code = address(new Code());
            function run(bytes calldata data) external { (bool ok,) = code.delegatecall(data); require(ok); } }
         contract Given { uint256 public total; address private immutable code;
            constructor(Code given) { code = address(given); }
            fallback() external { (bool ok,) = code.delegatecall(msg.data); require(ok); } }
         contract Chosen { uint256 public total; address[] private codes;
            constructor() { codes.push(address(new Code())); codes.push(address(new Code())); }
            function run(uint256 which, bytes calldata data) external { (bool ok,) = codes[which % 2].delegatecall(data); require(ok); } }",
        expect![[""]],
    );
}

/// The slot is bounded, hashed with the sender, or constant.
#[test]
fn bounded_writes_are_no_finding() {
    check(
        "contract Bounded { uint256[] private scores; mapping(address => uint256) public seat;
            function enlist() external { require(seat[msg.sender] == 0); scores.push(0); seat[msg.sender] = scores.length; }
            function mark(uint256 index, uint256 value) external { require(index < scores.length); scores[index] = value; } }
         contract Masked { uint256 public total;
            function put(uint256 index, uint256 word) external { assembly { sstore(add(0x100, and(index, 0xff)), word) } } }
         contract Hashed { uint256 public total;
            function put(bytes32 key, uint256 word) external {
                bytes32 slot = keccak256(abi.encode(key, msg.sender));
                assembly { sstore(slot, word) } } }
         contract Named { bytes32 private constant SLOT = keccak256(\"named.total\");
            function put(uint256 word) external { bytes32 slot = SLOT; assembly { sstore(slot, word) } } }
         contract Ring { uint256[8] public last; uint256 public next;
            function put(uint256 word) external { unchecked { last[next++ % 8] = word; } } }
         contract Packed { mapping(uint256 => uint256) public words;
            function set(uint256 bit) external { words[bit >> 8] |= 1 << (bit & 255); } }",
        expect![[""]],
    );
}
