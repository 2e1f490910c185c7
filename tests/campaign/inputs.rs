//! Assertions behind inputs that random mutation does not find.

use crate::support::{
    campaign::{first_finding, fuzz_contracts},
    recordings,
    sandbox::Sandbox,
};
use bellwether_source::project::Config;

/// The calls with which the assertion of contract `A` fails.
fn found(body: &str) -> String {
    let build = Sandbox::new(&format!("//- src/A.sol\npragma solidity ^0.8.0; contract A {{ {body} }}")).build();
    let finding = first_finding(&build, &Config::default(), "A", |finding| finding.violation.oracle == "assertion");
    finding.expect("the assertion fails").message.replace("assertion can fail: ", "")
}

#[test]
fn a_sorted_multisig_is_signed_again_while_its_call_shrinks() {
    let calls = found(
        "mapping(address => bool) member; constructor(address[3] memory owners) { for (uint i; i < 3; i++) member[owners[i]] = true; }
        function run(uint n, bytes calldata signatures) external view { address last;
            for (uint at; at < 130; at += 65) { bytes calldata it = signatures[at:at + 65];
                address who = ecrecover(keccak256(abi.encode(n)), uint8(it[64]), bytes32(it[:32]), bytes32(it[32:64]));
                require(who > last && member[who]); last = who; }
            assert(n < 1234); }",
    );
    assert!(calls.contains("run(2000, <signed by signer1, signer2"), "{calls}");
}

#[test]
fn signatures_in_parallel_arrays_are_signed() {
    for (v, word) in [("uint8[]", "bytes32[]"), ("uint8[2]", "bytes32[2]")] {
        let calls = found(&format!(
            "mapping(address => bool) member; constructor(address[3] memory owners) {{ for (uint i; i < 3; i++) member[owners[i]] = true; }}
            function run({v} calldata v, {word} calldata r, {word} calldata s, uint n) external view {{ address last;
                for (uint i; i < 2; i++) {{ address who = ecrecover(keccak256(abi.encode(n)), v[i], r[i], s[i]);
                    require(who > last && member[who]); last = who; }}
                assert(n < 1234); }}"
        ));
        assert!(calls.contains("2000)"), "{calls}");
    }
}

#[test]
fn a_root_is_set_to_fit_a_merkle_proof() {
    let calls = found(
        "bytes32 root; function set(bytes32 next) external { root = next; }
        function claim(uint n, bytes32[] calldata proof) external view { bytes32 node = keccak256(abi.encode(msg.sender, n));
            for (uint i; i < proof.length; i++) node = keccak256(abi.encode(node, proof[i]));
            require(proof.length == 2 && node == root); assert(false); }",
    );
    assert!(calls.starts_with("set("), "{calls}");
}

#[test]
fn signed_remainders_are_inverted() {
    let calls = found(
        "function run(int24 lower, int24 upper) external pure {
            require(lower < upper && upper < -1000);
            require(lower % 887 == 0);
            require(upper % 887 == -13);
            assert(false); }",
    );
    assert!(calls.starts_with("run(-"), "{calls}");
}

#[test]
fn a_setter_gets_the_key_that_another_call_looks_up() {
    let calls = found(
        "mapping(uint => uint) entries; function set(uint key, uint word) external { entries[key] = word; }
        function run() external view { assert(entries[uint160(address(this)) / 1234567] != 99); }",
    );
    assert!(calls.starts_with("set(") && calls.contains(", 99)"), "{calls}");
}

#[test]
fn a_callback_pays_the_requested_amount_of_each_token() {
    let source = "//- src/A.sol\npragma solidity ^0.8.0;
        interface IERC20 { function balanceOf(address) external view returns (uint); function transfer(address, uint) external returns (bool); }
        interface Payer { function pay(uint first, uint second) external; }
        contract A { IERC20[2] tokens; uint minted; constructor(IERC20 first, IERC20 second) { tokens = [first, second]; }
            function mint() external { uint[2] memory had = [held(0), held(1)];
                Payer(msg.sender).pay(123456, 654321);
                require(held(0) >= had[0] + 123456 && held(1) >= had[1] + 654321 && tokens[0] != tokens[1]); minted++; }
            function held(uint at) internal view returns (uint) { return tokens[at].balanceOf(address(this)); }
            function check() external view { assert(minted == 0); } }";
    let ended = fuzz_contracts(&Sandbox::new(source).build(), &Config::default(), 1, 4_000, &["A"]);
    let finding = ended.findings.iter().find(|it| it.violation.oracle == "assertion").expect("`mint` succeeds");
    assert_eq!(finding.message.matches(".transfer(").count(), 2, "{}", finding.message);
}

#[test]
fn shifts_masks_and_remainders_are_inverted_across_a_call() {
    let calls = found(
        "function mix(uint x) external pure returns (uint) { return (x >> 13) % 1000003 * 7 / 3; }
        function run(uint64 x) external view { assert(this.mix(x) != 777 * 7 || x & 0xff0 != 0xa50); }",
    );
    let x: alloy_primitives::U256 = calls.trim_matches(|it: char| !it.is_ascii_digit()).parse().unwrap();
    assert_eq!((x.to::<u128>() >> 13) % 1_000_003, 2_331);
}

#[test]
fn a_constructor_argument_is_solved_with_a_later_value() {
    let calls = found(
        "uint immutable price; constructor(uint64 p) { price = p; }
        function buy() external payable { require(msg.value == price * 3); assert(msg.value % 1000003 != 7531 * 3); }",
    );
    assert!(calls.contains("buy{value: "), "{calls}");
}

#[test]
fn a_call_is_nested_in_the_bytes_of_a_call() {
    let calls = found(
        "uint depth; function ping() external { assert(depth < 2); }
        function batch(bytes[] calldata all) external { depth++;
            for (uint i; i < all.length; i++) { (bool ok,) = address(this).delegatecall(all[i]); require(ok); } depth--; }",
    );
    assert!(calls.starts_with("batch(["), "{calls}");
}

#[test]
fn a_string_holds_bytes_outside_utf8() {
    assert_eq!(
        found("function run(string calldata s) external pure { assert(bytes(s)[0] != 0xff); }"),
        r#"run("\xff")"#
    );
}

#[test]
fn a_call_sends_most_of_a_balance() {
    let calls = found("function run() external payable { assert(msg.value < 900_000 ether); }");
    assert!(calls.starts_with("run{value: 900"), "{calls}");
}

#[test]
fn a_call_gets_more_than_ten_million_gas() {
    assert_eq!(
        found("uint[600] cells; function run() external { for (uint i; i < 600; i++) cells[i] = 1; assert(false); }"),
        "run()"
    );
}

#[test]
fn a_hard_coded_owner_makes_calls() {
    let calls = found(
        "function run() external view { require(msg.sender == 0x1234567890123456789012345678901234567890); assert(false); }",
    );
    assert_eq!(calls, "run()");
}

#[test]
fn a_drawn_count_does_not_keep_the_constructor_looping() {
    let calls = found(
        "uint[] cells; constructor(uint count) { for (uint i; i < count; i++) cells.push(1); }
        function run() external view { assert(cells.length < 2); }",
    );
    assert!(calls.ends_with("run()"), "{calls}");
}

#[test]
fn the_attacker_calls_the_initializer_first() {
    let source = "//- src/A.sol\npragma solidity ^0.7.0; contract A { mapping(address => uint) index; uint count;
        function initWallet() external { require(count == 0); count = index[msg.sender] = 1; }
        function kill(address payable to) external { if (index[msg.sender] == 0) return; selfdestruct(to); } }";
    let ended = fuzz_contracts(&Sandbox::new(source).build(), &Config::default(), 1, 20, &["A"]);
    let found =
        Vec::from_iter(ended.findings.iter().map(|it| format!("{}[{}] {}", it.level, it.violation.oracle, it.message)));
    assert_eq!(found, ["warning[access-control] anyone can take a privileged role: initWallet(), kill(owner)"]);
}

#[test]
fn shrinking_keeps_the_attackers_code_at_its_own_account() {
    let source = "//- src/A.sol\npragma solidity ^0.8.0; contract A { address public owner = msg.sender;
        function give(address to) external { if (tx.origin != msg.sender) owner = to; } }";
    // The recorded finding is not shrunk, and names the attacker in its argument.
    let finding = recordings::findings(&Sandbox::new(source).build(), &Config::default(), &[]).remove(0);
    assert!(finding.shrunk);
    let callback = finding.sequence.transactions[0].callback.as_ref().unwrap();
    assert!(bellwether_world::world::is_actor(callback.account), "{}", finding.message);
}
