//! The development kinds about stored objects: their guards need the id, position or content of an object.

use super::component::{ALICE, BOB, Component, Kind, actor};
use rand::RngExt;
use rand_chacha::ChaCha8Rng;

pub const KINDS: &[Kind] = &[
    ("packed-fields", packed_fields),
    ("counter-id-life-cycle", counter_id_life_cycle),
    ("returned-hashed-ids", returned_hashed_ids),
    ("logged-hashed-id", logged_hashed_id),
    ("swap-and-pop", swap_and_pop),
    ("fifo-queue", fifo_queue),
];

/// Fields of one storage word are written one at a time, with a packed argument.
fn packed_fields(rng: &mut ChaCha8Rng) -> Component {
    let mut component = Component::new(
        "uint256 public $word;
        function $unlock(uint8 flags) external { $word = $word >> 8 << 8 | flags; }
        function $write(uint256 packed) external {
            require($word & #MASK == #MASK && packed >> 16 == #TAG);
            uint256 shift = 8 + 8 * (packed >> 8 & 7);
            $word = $word & ~(255 << shift) | (packed & 255) << shift;
        }",
        "function $clear(uint8 field) external { $word &= ~(uint256(255) << 8 * (field % 8)); }",
        "$word >> 8 & #FIELDS == #TARGET",
    );
    component.draw(rng, "MASK", 1..=255);
    component.draw(rng, "TAG", 1..=999);
    component.call(ALICE, "main.$unlock(#MASK)");
    let count = component.draw(rng, "COUNT", 1..=4);
    let mut target = 0;
    for field in 0..count {
        let value = rng.random_range(1..=255_u64);
        target |= value << (8 * field);
        component.call(ALICE, format!("main.$write(#TAG << 16 | {field} << 8 | {value})"));
    }
    component.set("FIELDS", (1 << (8 * count)) - 1);
    component.set("TARGET", target);
    component
}

/// Orders with sequential ids pass through their states, between a seller and a buyer.
fn counter_id_life_cycle(rng: &mut ChaCha8Rng) -> Component {
    let mut component = Component::new(
        "struct $Order { address seller; address buyer; uint256 price; uint8 stage; }
        mapping(uint256 => $Order) public $orders;
        uint256 public $next = #FIRST; uint256 public $completed;
        function $list(uint256 price) external returns (uint256 id) {
            require(price >= #MIN gwei);
            id = $next++; $orders[id] = $Order(msg.sender, address(0), price, 1);
        }
        function $pay(uint256 id) external payable {
            require($orders[id].stage == 1 && msg.sender != $orders[id].seller && msg.value == $orders[id].price);
            $orders[id].buyer = msg.sender; $orders[id].stage = 2;
        }
        function $ship(uint256 id) external {
            require($orders[id].stage == 2 && msg.sender == $orders[id].seller);
            $orders[id].stage = 3;
        }
        function $confirm(uint256 id) external {
            require($orders[id].stage == 3 && msg.sender == $orders[id].buyer);
            $orders[id].stage = 4; $completed++;
        }",
        "function $cancel(uint256 id) external { require(msg.sender == $orders[id].seller); delete $orders[id]; }",
        "$completed >= #COUNT",
    );
    component.draw(rng, "FIRST", 1..=5_000);
    component.draw(rng, "MIN", 1..=900_000);
    for _ in 0..component.draw(rng, "COUNT", 1..=3) {
        component.call(ALICE, "numbers[0] = main.$list(#MIN gwei)");
        component.call(BOB, "main.$pay{value: #MIN gwei}(numbers[0])");
        component.call(ALICE, "main.$ship(numbers[0])");
        component.call(BOB, "main.$confirm(numbers[0])");
    }
    component
}

/// Positions with returned hashed ids are merged in pairs by their owner.
fn returned_hashed_ids(rng: &mut ChaCha8Rng) -> Component {
    let mut component = Component::new(
        "mapping(bytes32 => address) public $owners;
        mapping(bytes32 => uint256) public $sizes;
        uint256 $nonce; uint256 public $merged;
        function $open() external returns (bytes32 id) {
            id = keccak256(abi.encode(msg.sender, $nonce++, #SALT));
            $owners[id] = msg.sender; $sizes[id] = 1;
        }
        function $merge(bytes32 kept, bytes32 burnt) external {
            require(kept != burnt && $owners[kept] == msg.sender && $owners[burnt] == msg.sender);
            $sizes[kept] += $sizes[burnt]; $merged = $sizes[kept]; delete $owners[burnt];
        }",
        "function $burn(bytes32 id) external { require($owners[id] == msg.sender); delete $owners[id]; }",
        "$merged >= #COUNT",
    );
    component.draw(rng, "SALT", 1..=99_999);
    component.call(ALICE, "ids[0] = main.$open()");
    for _ in 1..component.draw(rng, "COUNT", 2..=5) {
        component.call(ALICE, "ids[1] = main.$open()");
        component.call(ALICE, "main.$merge(ids[0], ids[1])");
    }
    component
}

/// Requests, whose ids appear only in events, are answered by another user and then consumed.
fn logged_hashed_id(rng: &mut ChaCha8Rng) -> Component {
    let mut component = Component::new(
        "event $Requested(bytes32 id);
        mapping(bytes32 => address) $askers;
        mapping(bytes32 => uint256) $answers;
        uint256 $nonce; uint256 public $consumed;
        function $request(uint256 topic) external {
            bytes32 id = keccak256(abi.encode(topic, block.timestamp, $nonce++));
            $askers[id] = msg.sender; emit $Requested(id);
        }
        function $answer(bytes32 id, uint256 answer) external {
            require($askers[id] != address(0) && $askers[id] != msg.sender && $answers[id] == 0);
            $answers[id] = answer;
        }
        function $consume(bytes32 id) external {
            require($askers[id] == msg.sender && $answers[id] >= #MIN);
            delete $askers[id]; $consumed++;
        }",
        "function $drop(bytes32 id) external { delete $askers[id]; }",
        "$consumed >= #COUNT",
    );
    component.draw(rng, "MIN", 1..=99_999);
    for _ in 0..component.draw(rng, "COUNT", 1..=3) {
        component.call(ALICE, "main.$request(0)");
        component.read("ids[0] = logged()");
        component.call(BOB, "main.$answer(ids[0], #MIN)");
        component.call(ALICE, "main.$consume(ids[0])");
    }
    component
}

/// Removal from a long enough array leaves the moved element's index stale, and that index is used.
fn swap_and_pop(rng: &mut ChaCha8Rng) -> Component {
    let mut component = Component::new(
        "uint256[] public $items; bool public $mismatch;
        mapping(uint256 => uint256) public $positions;
        function $add(uint256 item) external {
            require(item > #MIN && $positions[item] == 0 && $items.length < #COUNT + 2);
            $items.push(item); $positions[item] = $items.length;
        }
        function $remove(uint256 item) external {
            uint256 index = $positions[item] - 1;
            if ($items[index] != item && index + 1 >= #COUNT) $mismatch = true;
            $items[index] = $items[$items.length - 1]; $items.pop(); delete $positions[item];
        }",
        "function $trim() external { delete $positions[$items[$items.length - 1]]; $items.pop(); }",
        "$mismatch",
    );
    component.draw(rng, "MIN", 10..=99_999);
    for item in 1..=component.draw(rng, "COUNT", 2..=6) {
        component.call(ALICE, format!("main.$add(#MIN + {item})"));
    }
    component.call(ALICE, "main.$remove(#MIN + 1)");
    component.call(ALICE, "main.$add(#MIN + #COUNT + 1)");
    component.call(ALICE, "main.$remove(#MIN + #COUNT)");
    component
}

/// Requests are served in order from funds, which must be used up exactly.
fn fifo_queue(rng: &mut ChaCha8Rng) -> Component {
    let mut component = Component::new(
        "uint256[] public $queue; uint256 public $head; uint256 public $funds; uint256 public $served;
        uint256 public $cleared;
        function $enqueue(uint256 amount) external {
            require(amount >= #MIN && amount <= 5 * #MIN);
            $queue.push(amount);
        }
        function $fund(uint256 amount) external { $funds = amount; $served = 0; }
        function $serve() external {
            $funds -= $queue[$head++]; $served++;
            if ($funds == 0) $cleared = $served;
        }",
        "function $flush() external { $head = $queue.length; }",
        "$cleared >= #COUNT",
    );
    component.draw(rng, "MIN", 100..=99_999);
    let count = component.draw(rng, "COUNT", 1..=4);
    for turn in 0..count {
        component.call(actor(turn), "main.$enqueue(#MIN)");
    }
    component.call(BOB, "main.$fund(#COUNT * #MIN)");
    for _ in 0..count {
        component.call(BOB, "main.$serve()");
    }
    component
}
