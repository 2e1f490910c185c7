//! Tests that check an annotation under plain forge.

use crate::workplace::{FOUNDRY, SOLC, Workplace, write};

/// Each contract with its bug and the fix.
const CASES: [(&str, &str, &str); 21] = [
    (
        "contract A { mapping(address => uint256) held;
            function put() external payable { held[msg.sender] += 2 * msg.value; }
            /// #if_succeeds $received(msg.sender) <= $paid(msg.sender);
            function take() external { uint256 all = held[msg.sender]; held[msg.sender] = 0; payable(msg.sender).transfer(all); } }",
        "2 * ",
        "",
    ),
    (
        "/// #ghost uint256 asked;
        /// #invariant queued == asked;
        contract A { uint256 public queued;
            /// #update asked := asked + n;
            function ask(uint8 n) external { queued = n; } }",
        "queued = n",
        "queued += n",
    ),
    (
        "/// #invariant sum(staked) == sum(stakes.amount);
        contract A { struct Stake { uint64 since; uint128 amount; }
            mapping(address => mapping(address => Stake)) public stakes; mapping(address => uint256) public staked;
            function stake(address on, uint8 n) external { stakes[msg.sender][on].amount += n; staked[msg.sender] += 0; } }",
        "+= 0",
        "+= n",
    ),
    (
        "/// #invariant sum(locks.amount) == sum(added);
        contract A { struct Lock { uint64 end; uint256 amount; } mapping(address => Lock[]) public locks; uint256[] added;
            function lock(uint8 n) external { locks[msg.sender].push(Lock(1, n)); added.push(0); } }",
        "push(0)",
        "push(n)",
    ),
    (
        "/// #invariant sum(positions.held) == issued;
        contract A { struct Position { uint64 since; uint128 held; } mapping(address => Position) positions; uint256 issued;
            function earn(uint8 n) external { positions[msg.sender].held += n; issued += n; }
            function spend(uint8 n) external { positions[msg.sender].held -= n; issued -= 0; } }",
        "issued -= 0",
        "issued -= n",
    ),
    (
        "contract A { mapping(address => uint256) public points; uint256 constant BONUS = 2;
            /// #if_succeeds to != address(0) ==> let gain := n * BONUS in points[to] == old(points[to]) + gain && $result;
            function give(address to, uint32 n) external returns (bool) { require(n < 1e6); points[to] += n > 9 ? n : 2 * n; return true; } }",
        "n > 9 ? n : ",
        "",
    ),
    (
        "/// #invariant forall (address a in credit) credit[a] <= address(this).balance;
        contract A { mapping(address => uint256) credit;
            function pay() external payable { credit[msg.sender] += 2 * msg.value; } }",
        "2 * ",
        "",
    ),
    (
        "/// #invariant address(this).balance == booked;
        contract A { uint256 booked; function pay() external payable { booked += msg.value; } }",
        "+= msg.value",
        "= address(this).balance",
    ),
    (
        "contract A {
            /// #if_updated msg.sender == old(owner);
            address owner = msg.sender;
            function take() external { owner = msg.sender; } }",
        "{ owner",
        "{ if (msg.sender == owner) owner",
    ),
    (
        "contract A { uint256 held;
            /// #succeeds_if n <= held;
            function spend(uint8 n) external { require(n < held); held -= n; } }",
        "n < held",
        "n <= held",
    ),
    (
        "contract A { address owner = msg.sender; uint256 fee;
            /// #reverts_iff msg.sender != owner;
            function set(uint8 n) external { fee = n; } }",
        "fee = n",
        "require(msg.sender == owner); fee = n",
    ),
    (
        "contract A { address[] roll;
            /// #if_succeeds exists (uint256 i in roll) roll[i] == msg.sender;
            function join() external { roll.push(address(this)); } }",
        "address(this)",
        "msg.sender",
    ),
    (
        "abstract contract Base {
            /// @custom:storage-location erc7201:example.main
            struct Main { mapping(address => uint256) held; uint256 total; }
            function earn(uint8 n) external { Main storage $;
                assembly { $.slot := 0x183a6125c38840424c4a85fa12bab2ab606c4b6d0e7cc73c0c06ba5300eab500 }
                $.held[msg.sender] += n; $.total += n; } }
        /// #invariant sum(address a in held, 2 * held[a]) == Base.total;
        contract A is Base {}",
        "total += n",
        "total += 2 * uint256(n)",
    ),
    (
        "/// #if_succeeds forall (address a in credit) a != msg.sender ==> credit[a] == old(credit[a]);
        contract A { mapping(address => uint256) credit; function earn(address to) external { credit[to] += 1; } }",
        "credit[to]",
        "credit[msg.sender]",
    ),
    (
        "contract A { uint256 held = 9;
            /// #if_succeeds held - old(held) >= 0 - n;
            function spend(uint8 n) external { held -= 2 * n; } }",
        "2 * n",
        "n",
    ),
    // These are false inside another call.
    (
        "contract A { mapping(address => uint256) public held; uint256 total;
            /// #if_succeeds total == old(total) + n && held[msg.sender] == old(held[msg.sender]) + n;
            function _add(uint256 n) internal { held[msg.sender] += n; total += 0; }
            function twice(uint8 n) external { _add(n); _add(n); } }",
        "+= 0",
        "+= n",
    ),
    (
        "contract A { uint256 public rate;
            /// #if_succeeds n > 0;
            function _set(uint256 n) internal { rate = n + 1; }
            function open(uint8 n) external { _set(n); } }",
        "rate = n",
        "require(n > 0); rate = n",
    ),
    (
        "contract A { function fee(uint8 n) external pure returns (uint256 due) {
            due = uint256(n) + 1;
            /// #assert due <= n;
            return due; } }",
        " + 1",
        " / 2",
    ),
    (
        "/// #invariant _isSound();
        contract A { uint128 low; uint128 high; function _isSound() internal view returns (bool) { return low <= high; }
            function raise() external { low += 1; high += 0; } }",
        "+= 0",
        "+= 1",
    ),
    (
        "contract A { uint256 open; uint256 sold;
            function list() external { open = 1; (bool ok,) = msg.sender.call(''); require(ok); open = 0; }
            /// #if_succeeds open == 0;
            function buy() external { sold = 7; } }",
        "sold = 7",
        "require(open == 0); sold = 7",
    ),
    (
        "contract A { uint256 fee = 3; uint256 minted;
            function mint(uint8 n) external {
                uint256 gross = n + fee; uint256 net = gross - 2;
                /// #assert net + fee == gross;
                minted = net;
            } }",
        "gross - 2",
        "gross - fee",
    ),
];

#[test]
fn each_kind_of_annotation_is_red_with_the_bug_and_green_with_the_fix() {
    let fill = |root: &std::path::Path, is_fixed: bool| {
        write(&root.join(FOUNDRY.0), FOUNDRY.1);
        for (at, (source, bug, fix)) in CASES.iter().enumerate() {
            let source = source
                .replace(bug, if is_fixed { fix } else { bug })
                .replace("contract A ", &format!("contract A{at} "));
            write(&root.join(format!("src/A{at}.sol")), &format!("pragma solidity ^0.8.20;\n{source}"));
        }
    };
    let place = Workplace::with(|root| fill(root, false));
    let found = (0..CASES.len())
        .map(|at| place.first_found(&format!("A{at}"), |it| it.violation.oracle == "annotation").unwrap());
    place.check(&Vec::from_iter(found), &[SOLC], &[], |root| fill(root, true));
    for (at, (source, ..)) in CASES.iter().enumerate() {
        let text = std::fs::read_to_string(place.project.root.join(format!("test/A{at}.bellwether.t.sol"))).unwrap();
        assert!(!text.replace("uint160(uint256(", "").contains("uint160("), "an account needs no conversion\n{text}");
        if source.contains("sum(") {
            assert!(!text.contains("The bug is inside the call"), "the test states the sum\n{text}");
        }
    }
}

#[test]
fn an_annotation_that_is_false_in_a_tests_setup_gives_that_reason() {
    let source = "contract A { uint256 x;\n/// #if_succeeds x == n;\nfunction set(uint8 n) external { x = n + 1; } }";
    let test = "import '../src/A.sol'; contract ATest { function setUp() public { new A().set(1); } function test_it() public {} }";
    let place = Workplace::of_files([FOUNDRY, ("src/A.sol", source), ("test/A.t.sol", test)]);
    let finding = place.first_found("ATest", |it| it.violation.oracle == "annotation").unwrap();
    let error = bellwether_testgen::regression_test(&finding, &place.project, None).unwrap_err();
    assert!(error.to_string().contains("false inside `setUp()`"), "{error}");
}
