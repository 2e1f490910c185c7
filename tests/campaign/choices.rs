//! Checks that break only with a choice that is no plain argument: a member of a payload, a length, a callee's return value,
//! or a part of the setup.

use crate::{
    deep::{broken, broken_with_seed, calls},
    support::search::assert_rate,
};
use bellwether_oracle::proof::Reason;

#[track_caller]
fn needs_another_setup(source: &str) {
    let finding = assert_rate(2, 3, |seed| broken_with_seed(seed, source)).remove(0);
    assert!(finding.proof.assumes(Reason::OtherSetup), "{:?}", calls(&finding));
    assert!(finding.because.contains("It needs this setup"), "{}", finding.because);
}

#[test]
fn a_signed_payload_with_a_struct_is_decoded_in_a_library() {
    let finding = broken(
        r#"enum Side { Buy, Sell }
        struct Order { Side side; address maker; uint64[] sizes; string venue; }
        library Codec { function order(bytes memory data) internal pure returns (uint, Order memory) { return abi.decode(data, (uint, Order)); } }
        contract A {
            using Codec for bytes;
            address signer = msg.sender; uint total;
            function fill(bytes calldata signedData, uint8 v, bytes32 r, bytes32 s) external {
                require(ecrecover(keccak256(signedData), v, r, s) == signer);
                (uint expiry, Order memory order) = signedData.order();
                require(expiry > block.timestamp && order.maker == msg.sender && order.side == Side.Sell);
                require(keccak256(bytes(order.venue)) == keccak256("EXPRESS"));
                require(order.sizes[0] / 7 == 123456789);
                total++;
                assert(total == 0);
            } }"#,
    );
    assert_eq!(calls(&finding).len(), 1);
}

#[test]
fn a_payload_that_is_nested_without_end_does_not_stop_the_search() {
    let finding = broken(
        "contract A {
            uint deepest;
            function open(bytes memory parcel, uint8 depth) internal {
                if (depth > deepest) deepest = depth;
                (bool isLast, bytes memory inner) = abi.decode(parcel, (bool, bytes));
                if (!isLast) open(inner, depth + 1);
            }
            function post(bytes calldata parcel) external { open(parcel, 0); assert(deepest < 2); } }",
    );
    assert_eq!(calls(&finding).len(), 1);
}

#[test]
fn words_that_assembly_reads_from_calldata_are_solved() {
    let finding = broken(
        "contract A { bool done;
            function swap(bytes calldata data) external {
                bytes4 selector; address recipient; uint amount;
                assembly { selector := calldataload(data.offset) recipient := calldataload(add(data.offset, 68)) amount := calldataload(add(data.offset, 164)) }
                require(selector == 0x415565b0); require(recipient == address(this)); require(amount / 3 == 1e20);
                done = true; assert(!done);
            } }",
    );
    assert!(finding.sequence.transactions[0].arguments[0].as_bytes().unwrap().starts_with(&[0x41, 0x55, 0x65, 0xb0]));
}

#[test]
fn the_length_of_a_list_is_solved() {
    let finding = broken(
        "contract A { uint8 size; function load(address[] calldata all) external { size = uint8(all.length); assert(size == all.length); } }",
    );
    assert_eq!(finding.sequence.transactions[0].arguments[0].as_array().unwrap().len(), 256);
}

#[test]
fn a_call_is_repeated_for_an_assertion() {
    let finding = broken(
        "contract A { uint count; function enter() external { require(count <= 100); count++; assert(count <= 100); } }",
    );
    assert_eq!(calls(&finding).len(), 101);
}

#[test]
fn the_words_that_a_callback_returns_are_solved_and_stored() {
    let finding = broken(
        "interface IBorrower { function onLoan() external returns (uint, uint); }
        contract A { uint longest;
            function borrow() external {
                (uint fee, uint term) = IBorrower(msg.sender).onLoan();
                require(fee == 7); longest = term; assert(longest <= 1000);
            } }",
    );
    let [call] = &finding.sequence.transactions[..] else { panic!("{:?}", calls(&finding)) };
    assert_eq!(call.returned_words().unwrap(), [7, 1001].map(alloy_primitives::U256::from));
    let table = &finding.harness.calls;
    assert_eq!(bellwether_world::input::Transaction::from_json(&call.to_json(table), table).unwrap(), *call);
}

#[test]
fn a_struct_that_the_setup_hashed_is_passed_whole() {
    let finding = broken(
        "contract A {
            struct Market { address token; uint ratio; uint fee; }
            mapping(bytes32 => bool) listed; uint supplied;
            constructor() { listed[keccak256(abi.encode(Market(address(this), block.number * 31, block.timestamp / 7)))] = true; }
            function supply(Market calldata market) external { require(listed[keccak256(abi.encode(market))]); supplied++; assert(supplied < 2); } }",
    );
    assert_eq!(calls(&finding).len(), 2);
}

const LEASE: &str = "contract A {
    uint immutable start; uint immutable slice; uint drawn;
    constructor(uint startTime, uint endTime, uint parts) {
        require(startTime == block.timestamp); start = startTime; slice = (endTime - startTime) / parts; }
    function draw() external { uint due = (block.timestamp - start) / slice; require(due > drawn); drawn = due; }
    function check() external view { assert(drawn != 3); } }";

#[test]
fn a_number_of_the_setup_that_blocks_a_function_is_changed() {
    needs_another_setup(LEASE);
}

#[test]
fn a_list_of_the_setup_grows() {
    needs_another_setup(
        "contract A {
            mapping(address => bool) mayVote; uint seats; uint votes;
            constructor(address[] memory members) { for (uint i; i < members.length; i++) mayVote[members[i]] = true; seats = members.length; }
            function vote() external { require(mayVote[msg.sender]); mayVote[msg.sender] = false; votes++; assert(votes < 4 || votes < seats); } }",
    );
}

#[test]
fn a_role_beside_the_factorys_is_an_accounts() {
    let finding = broken(
        "contract A {
            address issuer; address factory; uint grants;
            constructor(address issuer_, address factory_) { issuer = issuer_; factory = factory_; }
            function grant() external { require(msg.sender == issuer || msg.sender == factory); grants++; assert(grants < 2); } }
        contract Factory {
            function create(string calldata code) external { require(sha256(bytes(code)) == 0); new A(msg.sender, address(this)).grant(); } }",
    );
    assert_eq!(calls(&finding), ["grant()", "grant()"]);
}

#[test]
fn fifty_unrelated_functions_do_not_hide_a_deposit_for_a_stored_account() {
    let unrelated = String::from_iter((0..50).map(|index| {
        format!("mapping(address => uint) v{index}; function set{index}(uint x) external {{ if (x > {index}) v{index}[msg.sender] = x; }}")
    }));
    let source = format!(
        "contract A {{ {unrelated}
            mapping(address => uint) cash; mapping(address => uint) shares;
            address recipient = address(uint160(block.timestamp) * 0x1234567890123);
            function fund(uint64 amount) external {{ cash[msg.sender] += amount; }}
            function deposit(uint amount, address receiver) external {{ cash[msg.sender] -= amount; shares[receiver] += amount; }}
            function check() external view {{ assert(shares[recipient] == 0); }} }}"
    );
    assert_rate(3, 4, |seed| broken_with_seed(seed, &source).filter(|finding| finding.discovery.executions < 5_000));
}

#[test]
fn a_contract_that_only_a_stored_struct_names_is_deployed() {
    let finding = broken(
        "interface ICurve { function quote(uint supply) external view returns (uint); }
        contract Curve is ICurve { function quote(uint supply) external pure returns (uint) { return uint(sha256(abi.encode(supply))); } }
        contract A {
            struct Pool { address curve; uint supply; } Pool pool;
            function open(bytes calldata terms) external { (, address chosen) = abi.decode(terms, (uint, address)); pool = Pool(chosen, 1); }
            function buy() external view { assert(ICurve(pool.curve).quote(1) != uint(sha256(abi.encode(1)))); } }",
    );
    assert!(finding.harness.calls.deployed().any(|(_, instance)| instance.contract == "Curve"));
}
