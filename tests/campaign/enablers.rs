//! Guards that need earlier calls, and calls so expensive that they could take the whole search.

use crate::{
    deep::{broken, broken_with_seed, calls},
    support::search::assert_rate,
};

#[test]
fn a_factory_with_stored_code_creates_the_contract_after_two_registrations() {
    let finding = broken(
        "contract Registry {
            address admin = msg.sender; mapping(address => bool) public isMember; mapping(address => bool) isMaker; uint made;
            function admit(address member) external { require(msg.sender == admin); isMember[member] = true; }
            function license(address maker) external { require(msg.sender == admin); isMaker[maker] = true; }
            function count() external { require(isMaker[msg.sender]); made++; } }
        interface Terms { function limit() external view returns (uint); }
        contract A {
            uint limit = Terms(msg.sender).limit();
            function draw(uint amount) external view { assert(amount != limit); } }
        contract Maker {
            Registry registry; bytes code = type(A).creationCode; uint public limit = 4242;
            constructor(Registry registry_) { registry = registry_; }
            function make() external {
                require(registry.isMember(msg.sender));
                bytes memory copy = code;
                assembly { pop(create(0, add(copy, 32), mload(copy))) }
                registry.count();
            } }",
    );
    assert_eq!(calls(&finding), ["draw(4242)"]);
    let steps = finding.harness.setup.as_calls();
    let names = Vec::from_iter(steps.iter().map(|step| finding.harness.calls.function(step.call).name.as_str()));
    assert!(names.ends_with(&["admit", "license", "make"]), "{names:?}");
}

#[test]
fn a_writer_that_resets_the_votes_does_not_hide_a_quorum() {
    let source = "contract A {
        address chair = msg.sender; uint round; mapping(address => bool) seated;
        mapping(bytes32 => uint) votes; mapping(bytes32 => mapping(address => bool)) voted;
        function seat(address member) external { require(msg.sender == chair); seated[member] = true; }
        function adjourn() external { round++; }
        function vote(uint motion) external {
            bytes32 id = keccak256(abi.encode(round, motion));
            require(seated[msg.sender] && !voted[id][msg.sender]);
            voted[id][msg.sender] = true; votes[id]++;
        }
        function enact(uint motion) external { require(votes[keccak256(abi.encode(round++, motion))] >= 3); assert(false); } }";
    assert_rate(3, 4, |seed| broken_with_seed(seed, source).filter(|finding| finding.discovery.executions < 4_000));
}

/// An assertion that takes three calls is broken beside these members.
#[track_caller]
fn check_beside(expensive: &str) {
    let finding = broken(&format!(
        "contract A {{ {expensive}
            uint dial; uint turns;
            function turn(uint64 to) external {{ require(to / 1000 == dial + 777); dial = to; turns++; assert(turns < 3); }} }}"
    ));
    assert_eq!(calls(&finding).len(), 3);
    assert!(finding.discovery.executions < 5_000, "{}", finding.discovery.executions);
}

#[test]
fn a_loop_over_elapsed_periods_does_not_stop_the_search() {
    check_beside(
        "uint last = block.timestamp; uint rate = 1e18;
        function accrue() external { for (; last + 1 minutes <= block.timestamp; last += 1 minutes) rate -= rate / 1e9; assert(rate > 0); }",
    );
}

#[test]
fn a_list_that_only_gas_limits_does_not_stop_the_search() {
    check_beside(
        "uint[] queue;
        function extend(uint count) external { for (uint i; i < count; i++) queue.push(i); assert(queue.length < 1e9); }",
    );
}
