//! The held-out kinds measure whether the search generalises. Stop reading here if you work on the search: a kind
//! that has influenced it no longer measures that.

use super::component::{ALICE, BOB, Component, DEPLOYER, Kind, actor};
use rand_chacha::ChaCha8Rng;

pub const KINDS: &[Kind] = &[
    ("allowance", allowance),
    ("state-ticket", state_ticket),
    ("block-epochs", block_epochs),
    ("second-contract", second_contract),
    ("rising-price", rising_price),
    ("referral-chain", referral_chain),
    ("batch-arrays", batch_arrays),
    ("user-balances", user_balances),
];

/// A spender uses up an allowance in capped transfers to a third account.
fn allowance(rng: &mut ChaCha8Rng) -> Component {
    let mut component = Component::new(
        "mapping(address => uint256) public $balances;
        mapping(address => mapping(address => uint256)) public $allowed;
        uint256 public $moved; uint256 public $exhausted;
        function $mint() external { $balances[msg.sender] = 8 * #CAP; }
        function $approve(address to, uint256 amount) external { $allowed[msg.sender][to] = amount; $moved = 0; }
        function $pull(address from, address to, uint256 amount) external {
            require(from != msg.sender && to != from && to != msg.sender && amount > 0 && amount <= #CAP);
            $allowed[from][msg.sender] -= amount; $balances[from] -= amount; $balances[to] += amount; $moved += amount;
            if ($allowed[from][msg.sender] == 0) $exhausted = $moved;
        }",
        "function $burn() external { delete $balances[msg.sender]; }",
        "$exhausted > #TARGET",
    );
    let cap = component.draw(rng, "CAP", 100..=900_000);
    let count = component.draw(rng, "COUNT", 1..=4);
    component.set("TARGET", cap * count - cap / 2);
    component.call(ALICE, "main.$mint()");
    component.call(ALICE, "main.$approve(BOB, #COUNT * #CAP)");
    for _ in 0..count {
        component.call(BOB, "main.$pull(ALICE, DEPLOYER, #CAP)");
    }
    component
}

/// Each call presents a ticket that follows from the previous one and a per-user nonce.
fn state_ticket(rng: &mut ChaCha8Rng) -> Component {
    let mut component = Component::new(
        "uint256 public $previous = #FIRST; uint256 public $accepted;
        mapping(address => uint256) public $nonces;
        function $present(uint256 nonce, uint256 ticket) external {
            require(nonce == $nonces[msg.sender]++);
            require(ticket - nonce == ($previous * #FACTOR + $accepted) % 1000003);
            $previous = ticket; $accepted++;
        }",
        "function $rewind() external { $accepted /= 2; }",
        "$accepted >= #COUNT",
    );
    component.draw(rng, "FIRST", 100..=99_999);
    component.draw(rng, "FACTOR", 3..=999);
    for nonce in 0..component.draw(rng, "COUNT", 2..=8) {
        component.read("numbers[0] = (main.$previous() * #FACTOR + main.$accepted()) % 1000003");
        component.call(ALICE, format!("main.$present({nonce}, numbers[0] + {nonce})"));
    }
    component
}

/// Consecutive epochs of blocks are each reported in their first half and sealed in their second.
fn block_epochs(rng: &mut ChaCha8Rng) -> Component {
    let mut component = Component::new(
        "mapping(uint256 => bool) public $reported;
        uint256 public $latest; uint256 public $run;
        function $report(uint256 epoch) external {
            require(epoch == block.number / (2 * #HALF) && block.number % (2 * #HALF) < #HALF);
            $reported[epoch] = true;
        }
        function $seal() external {
            uint256 epoch = block.number / (2 * #HALF);
            require($reported[epoch] && epoch > $latest && block.number % (2 * #HALF) >= #HALF);
            $run = epoch == $latest + 1 ? $run + 1 : 1; $latest = epoch;
        }",
        "function $dispute() external { delete $reported[block.number / (2 * #HALF)]; }",
        "$run >= #COUNT",
    );
    component.draw(rng, "HALF", 50..=7_200);
    for _ in 0..component.draw(rng, "COUNT", 1..=4) {
        component.wait("12 * (2 * #HALF - height % (2 * #HALF))");
        component.call(ALICE, "main.$report(height / (2 * #HALF))");
        component.wait("12 * #HALF");
        component.call(BOB, "main.$seal()");
    }
    component
}

/// A loan near its limit is liquidated after bounded updates of a separate price feed.
fn second_contract(rng: &mut ChaCha8Rng) -> Component {
    let mut component = Component::new(
        "mapping(address => uint256) public $debts;
        bool public $liquidated;
        function $borrow(uint256 amount) external {
            require($registry.$listed(msg.sender) && amount <= $feed.$price() * #RATIO);
            $debts[msg.sender] = amount;
        }
        function $liquidate(address who) external {
            require(who != msg.sender && $debts[who] > $feed.$price() * 100);
            delete $debts[who]; $liquidated = true;
        }",
        "function $repay() external { delete $debts[msg.sender]; }",
        "$liquidated",
    );
    component.deploy(
        "$registry",
        "mapping(address => bool) public $listed;
        function $enlist(bool listed) external { $listed[msg.sender] = listed; }",
    );
    component.deploy(
        "$feed",
        "uint256 public $price = #PRICE;
        function $post(uint256 next) external { require(next >= $price * 4 / 5 && next < $price * 2); $price = next; }",
    );
    component.draw(rng, "PRICE", 10_000..=9_000_000);
    component.call(ALICE, "main.$registry().$enlist(true)");
    component.call(ALICE, "main.$borrow(#PRICE * #RATIO)");
    let mut ratio = 115;
    for _ in 0..component.draw(rng, "COUNT", 1..=4) {
        ratio = ratio * 4 / 5;
        component.call(BOB, "main.$feed().$post(main.$feed().$price() * 4 / 5)");
    }
    component.set("RATIO", ratio);
    component.call(BOB, "main.$liquidate(ALICE)");
    component
}

/// Lots are bought for an exact payment, on a quadratic curve and with a fee.
fn rising_price(rng: &mut ChaCha8Rng) -> Component {
    let mut component = Component::new(
        "uint256 public $sold;
        function $buy(uint256 units) external payable {
            require(units > 0 && units <= #LOT);
            uint256 cost = units * (#BASE gwei + $sold * $sold * #SLOPE gwei);
            require(msg.value == cost + cost / #FEE);
            $sold += units;
        }",
        "function $giveBack() external { $sold--; }",
        "$sold > #TARGET",
    );
    component.draw(rng, "BASE", 100..=9_000_000);
    component.draw(rng, "SLOPE", 3..=9_000);
    component.draw(rng, "FEE", 10..=200);
    let lot = component.draw(rng, "LOT", 1..=5);
    let count = component.draw(rng, "COUNT", 2..=7);
    component.set("TARGET", lot * (count - 1));
    for turn in 0..count {
        component.read("numbers[0] = #LOT * (#BASE gwei + main.$sold() ** 2 * #SLOPE gwei)");
        component.call(actor(turn), "main.$buy{value: numbers[0] + numbers[0] / #FEE}(#LOT)");
    }
    component
}

/// Capped purchases pay a commission two levels up a chain of referrers.
fn referral_chain(rng: &mut ChaCha8Rng) -> Component {
    let mut component = Component::new(
        "mapping(address => address) public $parents;
        mapping(address => uint256) public $rewards;
        uint256 public $payout;
        function $join(address parent) external {
            require(parent != msg.sender && $parents[parent] != msg.sender);
            $parents[msg.sender] = parent;
        }
        function $spend(uint256 amount) external {
            require(amount <= #CAP * 20 && $parents[$parents[msg.sender]] != address(0));
            $rewards[$parents[$parents[msg.sender]]] += amount / 20;
        }
        function $cash() external { $payout = $rewards[msg.sender]; delete $rewards[msg.sender]; }",
        "function $quit() external { delete $parents[msg.sender]; }",
        "$payout > #TARGET",
    );
    let cap = component.draw(rng, "CAP", 100..=90_000);
    let count = component.draw(rng, "COUNT", 1..=5);
    component.set("TARGET", cap * count - cap / 2);
    component.call(ALICE, "main.$join(DEPLOYER)");
    component.call(BOB, "main.$join(ALICE)");
    for _ in 0..count {
        component.call(BOB, "main.$spend(#CAP * 20)");
    }
    component.call(DEPLOYER, "main.$cash()");
    component
}

/// Registered keys are passed in a sorted array, with a parallel array of weights of a fixed sum.
fn batch_arrays(rng: &mut ChaCha8Rng) -> Component {
    let mut component = Component::new(
        "mapping(uint256 => bool) public $known;
        uint256 public $width;
        function $register(uint256 key) external { require(key >= #MIN); $known[key] = true; }
        function $allocate(uint256[] memory keys, uint256[] memory weights) external {
            require(keys.length == weights.length);
            uint256 sum;
            for (uint256 i; i < keys.length; i++) require($known[keys[i]] && (i == 0 || keys[i] > keys[i - 1]));
            for (uint256 i; i < keys.length; i++) sum += weights[i];
            require(sum == #TOTAL);
            $width = keys.length;
        }",
        "function $retire(uint256 key) external { delete $known[key]; }",
        "$width >= #COUNT",
    );
    component.draw(rng, "MIN", 1..=9_999);
    component.draw(rng, "TOTAL", 100..=10_000);
    for key in 0..component.draw(rng, "COUNT", 1..=4) {
        component.call(ALICE, format!("main.$register(#MIN + {key})"));
        component.read(format!("scratch[0].push(#MIN + {key}); scratch[1].push()"));
    }
    component.read("scratch[1][0] = #TOTAL");
    component.call(ALICE, "main.$allocate(scratch[0], scratch[1])");
    component
}

/// Users deposit up to a personal limit and pool their balances for one withdrawal above it.
fn user_balances(rng: &mut ChaCha8Rng) -> Component {
    let mut component = Component::new(
        "mapping(address => uint256) public $balances;
        mapping(address => uint256) public $deposited;
        uint256 public $withdrawn;
        function $deposit() external payable {
            require(msg.value <= #CAP gwei && $deposited[msg.sender] + msg.value <= #TIMES * #CAP gwei);
            $deposited[msg.sender] += msg.value; $balances[msg.sender] += msg.value;
        }
        function $send(address to, uint256 amount) external {
            $balances[msg.sender] -= amount; $balances[to] += amount;
        }
        function $withdraw(uint256 amount) external {
            $balances[msg.sender] -= amount; $withdrawn = amount;
            payable(msg.sender).transfer(amount);
        }",
        "function $forfeit() external { delete $balances[msg.sender]; }",
        "$withdrawn > #TARGET gwei",
    );
    let cap = component.draw(rng, "CAP", 1_000..=900_000_000);
    let times = component.draw(rng, "TIMES", 1..=2);
    let users = component.draw(rng, "USERS", 2..=3);
    component.set("TARGET", cap * times * users - cap / 2);
    for turn in 0..users * times {
        component.call(actor(turn % users), "main.$deposit{value: #CAP gwei}()");
    }
    for turn in 1..users {
        component.call(actor(turn), "main.$send(ALICE, #TIMES * #CAP gwei)");
    }
    component.call(ALICE, "main.$withdraw(main.$balances(ALICE))");
    component
}
