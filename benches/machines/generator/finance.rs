//! The development kinds from finance: their guards compare amounts and times that earlier calls produced.

use super::component::{ALICE, BOB, Component, DEPLOYER, Kind, actor};
use rand_chacha::ChaCha8Rng;

pub const KINDS: &[Kind] = &[
    ("vesting", vesting),
    ("auction", auction),
    ("vault-shares", vault_shares),
    ("constant-product", constant_product),
    ("cooldown", cooldown),
];

/// A beneficiary claims tranches of a linear grant, after its cliff and before its end.
fn vesting(rng: &mut ChaCha8Rng) -> Component {
    let mut component = Component::new(
        "address public $owner = msg.sender;
        struct $Grant { uint256 total; uint256 start; uint256 claimed; uint256 claims; }
        mapping(address => $Grant) public $grants;
        uint256 public $tranches;
        function $grant(address to, uint96 total) external {
            require(msg.sender == $owner && to != $owner && total >= #MIN);
            $grants[to] = $Grant(total, block.timestamp, 0, 0);
        }
        function $claim(uint256 amount) external {
            $Grant storage g = $grants[msg.sender];
            uint256 age = block.timestamp - g.start;
            require(age >= #CLIFF days && age < 8 * #CLIFF days);
            require(amount >= g.total / 10 && g.claimed + amount <= g.total * age / (8 * #CLIFF days));
            g.claimed += amount; $tranches = ++g.claims;
        }",
        "function $revoke(address who) external { require(msg.sender == $owner); delete $grants[who]; }",
        "$tranches >= #COUNT",
    );
    component.draw(rng, "MIN", 1_000..=900_000);
    component.draw(rng, "CLIFF", 3..=30);
    component.call(DEPLOYER, "main.$grant(ALICE, 8 * #MIN)");
    for _ in 0..component.draw(rng, "COUNT", 1..=5) {
        component.wait("#CLIFF days");
        component.call(ALICE, "main.$claim(#MIN)");
    }
    component
}

/// Bidders outbid each other within bounds before the end, and the winner settles after it.
fn auction(rng: &mut ChaCha8Rng) -> Component {
    let mut component = Component::new(
        "uint256 public $end; uint256 public $highest; address public $leader;
        uint256 public $bids; uint256 public $settled;
        function $open() external {
            require(block.timestamp > $end);
            $end = block.timestamp + #SPAN hours; $highest = #RESERVE * 1e14; $bids = 0; delete $leader;
        }
        function $bid() external payable {
            require(block.timestamp < $end && msg.sender != $leader);
            require(msg.value >= $highest * #RAISE / 100 && msg.value <= 2 * $highest);
            $highest = msg.value; $leader = msg.sender; $bids++;
        }
        function $settle() external {
            require(block.timestamp >= $end && msg.sender == $leader);
            $settled = $bids; delete $leader;
        }",
        "function $retract() external { require(msg.sender == $leader); delete $leader; $bids = 0; }",
        "$settled >= #COUNT",
    );
    component.draw(rng, "SPAN", 2..=96);
    component.draw(rng, "RESERVE", 10..=5_000);
    component.draw(rng, "RAISE", 103..=130);
    let count = component.draw(rng, "COUNT", 1..=6);
    component.call(ALICE, "main.$open()");
    for turn in 1..=count {
        component.call(actor(turn), "main.$bid{value: main.$highest() * #RAISE / 100}()");
    }
    component.wait("#SPAN hours");
    component.call(actor(count), "main.$settle()");
    component
}

/// Several holders deposit, yield raises the share price, and one redeems all shares at a profit.
fn vault_shares(rng: &mut ChaCha8Rng) -> Component {
    let mut component = Component::new(
        "uint256 public $assets; uint256 public $supply; uint256 public $holders; bool public $exited;
        mapping(address => uint256) public $shares;
        function $deposit() external payable {
            uint256 minted = $supply == 0 ? msg.value / #SCALE : msg.value * $supply / $assets;
            require(msg.value >= #MIN gwei && minted > 0);
            if ($shares[msg.sender] == 0) $holders++;
            $shares[msg.sender] += minted; $supply += minted; $assets += msg.value;
        }
        function $harvest() external payable { require(msg.value <= $assets / 10); $assets += msg.value; }
        function $redeem(uint256 amount) external {
            require(amount > 0);
            uint256 paid = amount * $assets / $supply;
            $shares[msg.sender] -= amount; $supply -= amount; $assets -= paid;
            if ($shares[msg.sender] == 0) $exited = $holders-- >= #USERS && paid * 100 > amount * #SCALE * #GAIN;
            payable(msg.sender).transfer(paid);
        }",
        "function $writeOff() external { if ($assets > $supply * #SCALE) $assets = $supply * #SCALE; }",
        "$exited",
    );
    component.draw(rng, "SCALE", 3..=999);
    component.draw(rng, "MIN", 1_000..=9_000_000);
    for turn in 0..component.draw(rng, "USERS", 1..=3) {
        component.call(actor(turn), "main.$deposit{value: #MIN gwei}()");
    }
    let harvests = component.draw(rng, "HARVESTS", 1..=3);
    component.set("GAIN", 95 + 10 * harvests);
    for _ in 0..harvests {
        component.call(BOB, "main.$harvest{value: main.$assets() / 10}()");
    }
    component.call(ALICE, "main.$redeem(main.$shares(ALICE))");
    component
}

/// Swaps of bounded size move a pool's price into a band, where the main contract samples it.
fn constant_product(rng: &mut ChaCha8Rng) -> Component {
    let mut component = Component::new(
        "uint256 public $sample;
        function $observe() external { $sample = $pool.$base() * 1000 / $pool.$quote(); }",
        "function $expire() external { delete $sample; }",
        "$sample / 50 == #BAND",
    );
    component.deploy(
        "$pool",
        "uint256 public $base = #RESERVE; uint256 public $quote = #RESERVE;
        function $sell(uint256 amount, uint256 least) external {
            uint256 out = $quote * amount / ($base + amount);
            require(amount <= $base / 8 && out >= least);
            $base += amount; $quote -= out;
        }
        function $buy(uint256 amount) external {
            require(amount <= $quote / 8);
            $base -= $base * amount / ($quote + amount); $quote += amount;
        }",
    );
    let mut base = component.draw(rng, "RESERVE", 100_000..=900_000_000);
    let mut quote = base;
    for _ in 0..component.draw(rng, "COUNT", 1..=5) {
        let amount = base / 9;
        quote -= quote * amount / (base + amount);
        base += amount;
        component.call(ALICE, "main.$pool().$sell(main.$pool().$base() / 9, 0)");
    }
    component.set("BAND", base * 1000 / quote / 50);
    component.call(BOB, "main.$observe()");
    component
}

/// A user builds a streak of calls, each after a cooldown and within a grace period.
fn cooldown(rng: &mut ChaCha8Rng) -> Component {
    let mut component = Component::new(
        "mapping(address => uint256) public $last;
        mapping(address => uint256) public $streaks;
        uint256 public $best;
        function $collect() external {
            uint256 gap = block.timestamp - $last[msg.sender];
            require(gap >= #PAUSE hours);
            $streaks[msg.sender] = gap > #PAUSE hours + #GRACE minutes ? 1 : $streaks[msg.sender] + 1;
            $last[msg.sender] = block.timestamp;
            if ($streaks[msg.sender] > $best) $best = $streaks[msg.sender];
        }",
        "function $leave() external { delete $streaks[msg.sender]; }",
        "$best >= #COUNT",
    );
    component.draw(rng, "PAUSE", 1..=72);
    component.draw(rng, "GRACE", 20..=900);
    for _ in 0..component.draw(rng, "COUNT", 2..=8) {
        component.wait("#PAUSE hours");
        component.call(ALICE, "main.$collect()");
    }
    component
}
