//! The development kinds from governance: their guards decide which account may act, and when.

use super::component::{ALICE, BOB, Component, DEPLOYER, Kind, actor};
use rand_chacha::ChaCha8Rng;

pub const KINDS: &[Kind] = &[
    ("role-handover", role_handover),
    ("quorum", quorum),
    ("commit-reveal", commit_reveal),
    ("timelock", timelock),
    ("deadline-window", deadline_window),
];

/// Ownership moves in two steps to new accounts, and the last owner appoints an operator.
fn role_handover(rng: &mut ChaCha8Rng) -> Component {
    let mut component = Component::new(
        "address public $owner = msg.sender; address public $pending; uint256 public $term; uint256 public $acted;
        mapping(address => bool) public $former;
        mapping(address => mapping(uint256 => uint256)) public $roles;
        function $offer(address to) external { require(msg.sender == $owner && to != $owner); $pending = to; }
        function $accept() external {
            require(msg.sender == $pending && !$former[msg.sender]);
            $former[$owner] = true; $owner = msg.sender; delete $pending; $term++;
        }
        function $appoint(address to, uint8 role) external {
            require(msg.sender == $owner && to != $owner);
            $roles[to][role] = $term;
        }
        function $operate() external { require($roles[msg.sender][#ROLE] == $term); $acted = $term; }",
        "function $renounce() external { delete $roles[msg.sender][#ROLE]; delete $pending; }",
        "$acted >= #COUNT",
    );
    component.draw(rng, "ROLE", 1..=40);
    let mut owner = DEPLOYER;
    for turn in 0..component.draw(rng, "COUNT", 1..=2) {
        component.call(owner, format!("main.$offer({})", actor(turn)));
        owner = actor(turn);
        component.call(owner, "main.$accept()");
    }
    component.call(owner, "main.$appoint(DEPLOYER, #ROLE)");
    component.call(DEPLOYER, "main.$operate()");
    component
}

/// Distinct members vote for the same proposal, which is then executed.
fn quorum(rng: &mut ChaCha8Rng) -> Component {
    let mut component = Component::new(
        "address public $chair = msg.sender; uint256 public $round; uint256 public $setting;
        mapping(address => bool) public $members;
        mapping(bytes32 => uint256) $votes;
        mapping(bytes32 => mapping(address => bool)) $voted;
        function $admit(address who) external { require(msg.sender == $chair); $members[who] = true; }
        function $vote(uint256 proposal, bool support) external {
            bytes32 key = keccak256(abi.encode($round, proposal));
            require(($members[msg.sender] || msg.sender == $chair) && !$voted[key][msg.sender]);
            $voted[key][msg.sender] = true;
            if (support) $votes[key]++;
        }
        function $execute(uint256 proposal) external {
            require($votes[keccak256(abi.encode($round, proposal))] >= #QUORUM);
            $setting = proposal; $round++;
        }",
        "function $veto() external { require(msg.sender == $chair); $round++; }",
        "$setting / 100 == #BAND",
    );
    component.draw(rng, "BAND", 2..=900);
    for turn in 0..component.draw(rng, "QUORUM", 2..=3) - 1 {
        component.call(DEPLOYER, format!("main.$admit({})", actor(turn)));
        component.call(actor(turn), "main.$vote(#BAND * 100, true)");
    }
    component.call(DEPLOYER, "main.$vote(#BAND * 100, true)");
    component.call(BOB, "main.$execute(#BAND * 100)");
    component
}

/// Users commit to a hash that a view function computes, and reveal its inputs after a delay.
fn commit_reveal(rng: &mut ChaCha8Rng) -> Component {
    let mut component = Component::new(
        "mapping(address => bytes32) public $commits;
        mapping(address => uint256) public $times;
        uint256 public $revealed;
        function $digest(address who, uint256 choice) public pure returns (bytes32 hash) {
            hash = keccak256(abi.encode(who, choice));
        }
        function $commit(bytes32 hash) external { $commits[msg.sender] = hash; $times[msg.sender] = block.timestamp; }
        function $reveal(uint256 choice) external {
            require(block.timestamp >= $times[msg.sender] + #DELAY minutes);
            require(choice >= #MIN && $commits[msg.sender] == $digest(msg.sender, choice));
            delete $commits[msg.sender]; $revealed++;
        }",
        "function $abandon() external { delete $commits[msg.sender]; }",
        "$revealed >= #COUNT",
    );
    component.draw(rng, "DELAY", 1..=600);
    component.draw(rng, "MIN", 1..=5_000);
    for sender in (0..component.draw(rng, "COUNT", 1..=3)).map(actor) {
        component.call(sender, format!("main.$commit(main.$digest({sender}, #MIN))"));
        component.wait("#DELAY minutes");
        component.call(sender, "main.$reveal(#MIN)");
    }
    component
}

/// Bounded changes are queued with a date, and executed with the same arguments before they expire.
fn timelock(rng: &mut ChaCha8Rng) -> Component {
    let mut component = Component::new(
        "address public $admin = msg.sender;
        mapping(bytes32 => bool) public $queued;
        function $queue(uint256 step, uint256 eta) external {
            require(msg.sender == $admin && eta >= block.timestamp + #DELAY days);
            $queued[keccak256(abi.encode(step, eta))] = true;
        }
        function $execute(uint256 step, uint256 eta) external {
            require($queued[keccak256(abi.encode(step, eta))]);
            require(block.timestamp >= eta && block.timestamp <= eta + #GRACE hours);
            delete $queued[keccak256(abi.encode(step, eta))]; $config.$raise(step);
        }",
        "function $cancel(uint256 step, uint256 eta) external { delete $queued[keccak256(abi.encode(step, eta))]; }",
        "$config.$rate() > #TARGET",
    );
    component.deploy(
        "$config",
        "address public $governor = msg.sender; uint256 public $rate;
        function $raise(uint256 step) external { require(msg.sender == $governor && step <= #STEP); $rate += step; }",
    );
    component.draw(rng, "DELAY", 1..=14);
    component.draw(rng, "GRACE", 2..=120);
    let step = component.draw(rng, "STEP", 20..=2_000);
    let count = component.draw(rng, "COUNT", 1..=3);
    component.set("TARGET", step * count - step / 2);
    for _ in 0..count {
        component.call(DEPLOYER, "main.$queue(#STEP, time + #DELAY days)");
        component.wait("#DELAY days");
        component.call(ALICE, "main.$execute(#STEP, time)");
    }
    component
}

/// Distinct users enter during a short window, and the round is closed before a deadline.
fn deadline_window(rng: &mut ChaCha8Rng) -> Component {
    let mut component = Component::new(
        "uint256 public $opens; uint256 public $entries; uint256 public $closed;
        mapping(address => uint256) public $entered;
        function $announce() external { $opens = block.timestamp + #NOTICE hours; $entries = 0; }
        function $enter() external {
            require(block.timestamp >= $opens && block.timestamp < $opens + #WINDOW minutes);
            require($entered[msg.sender] != $opens);
            $entered[msg.sender] = $opens; $entries++;
        }
        function $close() external {
            require(block.timestamp >= $opens + #WINDOW minutes && block.timestamp < $opens + #DEADLINE days);
            $closed = $entries;
        }",
        "function $abort() external { delete $opens; }",
        "$closed >= #COUNT",
    );
    component.draw(rng, "NOTICE", 5..=400);
    component.draw(rng, "WINDOW", 10..=600);
    component.draw(rng, "DEADLINE", 1..=5);
    component.call(BOB, "main.$announce()");
    component.wait("#NOTICE hours");
    for turn in 0..component.draw(rng, "COUNT", 1..=3) {
        component.call(actor(turn), "main.$enter()");
    }
    component.wait("#WINDOW minutes");
    component.call(BOB, "main.$close()");
    component
}
