//! Payouts that depend on block values, and legitimate uses of them.

use crate::support::{sandbox::Sandbox, token::TOKEN, told};
use expect_test::{Expect, expect};

/// Compares the level, oracle, line, message and explanation of each finding.
fn check(contract: &str, expected: Expect) {
    check_file(&format!("pragma solidity ^0.8.0;\n{contract}"), expected);
}

fn check_file(source: &str, expected: Expect) {
    let mut sandbox = Sandbox::new("");
    sandbox.write("src/A.sol", source);
    expected.assert_eq(&told::findings(&mut sandbox));
}

#[test]
fn a_timestamp_lottery_is_reported() {
    check(
        "contract A { constructor() payable {}
            function spin() external payable {
                require(msg.value == 1 ether);
                if (block.timestamp % 7 == 0) payable(msg.sender).transfer(2 ether); } }",
        expect![[r#"
            warning[timestamp] 5: the time of the block decides who is paid here: spin{value: 1 ether}(), spin{value: 1 ether}()
              owner is paid. In a block 1 second later the same call succeeds as well, and owner is not; the proposer of a block chooses its time.
        "#]],
    );
}

#[test]
fn a_prevrandao_lottery_is_reported() {
    check(
        "contract A { constructor() payable {}
            receive() external payable {}
            function spin() external payable {
                require(msg.value == 1 ether);
                uint256 seed = uint256(keccak256(abi.encode(block.prevrandao, block.number, msg.sender)));
                if (seed % 2 == 0) payable(msg.sender).transfer(2 ether); } }",
        expect![[r#"
            warning[block-number] 7: the block decides who is paid here: receive{value: 1 ether}(), spin{value: 1 ether}()
              owner is paid. 4 blocks later the same call succeeds as well, and owner is not; the sender can predict the block's values.
        "#]],
    );
}

#[test]
fn a_blockhash_guessing_game_is_reported() {
    check(
        "contract A { constructor() payable { require(msg.value == 1 ether); }
            function guess(uint8 n) external payable {
                require(msg.value == 1 ether);
                uint8 answer = uint8(uint256(keccak256(abi.encodePacked(blockhash(block.number - 1), block.timestamp))));
                if (n == answer) payable(msg.sender).transfer(2 ether); } }",
        expect![[r#"
            warning[block-number] 6: the block decides who is paid here: guess{value: 1 ether}(94)
              owner is paid. 1 block later the same call succeeds as well, and owner is not; the sender can predict the block's values.
            warning[timestamp] 6: the time of the block decides who is paid here: guess{value: 1 ether}(94)
              owner is paid. In a block 1 second later the same call succeeds as well, and owner is not; the proposer of a block chooses its time.
        "#]],
    );
}

#[test]
fn vesting_is_no_finding() {
    check(
        "contract A { address payable owner = payable(msg.sender); address payable heir = payable(address(0xa11ce));
            uint256 start = block.timestamp; uint256 total; uint256 paid; bool over;
            function fund() external payable { require(total == 0 && msg.value == 10); total = msg.value; }
            function due() public view returns (uint256) {
                uint256 passed = block.timestamp - start;
                return (passed > 100 ? total : total * passed / 100) - paid; }
            function release() external { uint256 amount = due(); paid += amount; heir.transfer(amount); }
            function revoke() external {
                require(msg.sender == owner && total > 0 && !over);
                over = true;
                uint256 amount = due();
                paid += amount;
                if (amount > 0) heir.transfer(amount);
                if (total > paid) owner.transfer(total - paid); } }",
        expect![[""]],
    );
}

#[test]
fn a_deadline_is_no_finding() {
    check(
        "contract A { uint256 immutable end = block.timestamp + 1 hours; mapping(address => uint256) paid; uint256 public since;
            function pay() external payable { paid[msg.sender] += msg.value; since = block.timestamp; }
            function back() external {
                if (block.timestamp < end) return;
                uint256 amount = paid[msg.sender];
                paid[msg.sender] = 0;
                payable(msg.sender).transfer(amount); } }",
        expect![[""]],
    );
}

#[test]
fn a_short_period_is_no_finding() {
    check(
        "contract A { mapping(address => uint256) paid; uint256 opens;
            function pay() external payable { paid[msg.sender] += msg.value; opens = block.timestamp + 1; }
            function back() external {
                if (block.timestamp < opens || block.timestamp > opens + 2) return;
                uint256 amount = paid[msg.sender];
                paid[msg.sender] = 0;
                payable(msg.sender).transfer(amount); } }",
        expect![[""]],
    );
}

#[test]
fn a_dutch_auction_is_no_finding() {
    check_file(
        "pragma solidity ^0.5.0;
        contract A { uint256 start = now; mapping(address => uint256) public units;
            function price() public view returns (uint256) {
                uint256 elapsed = now - start;
                return elapsed >= 7 days ? 1 ether : 2 ether - 1 ether * elapsed / 7 days; }
            function buy() external payable {
                uint256 cost = price();
                require(msg.value >= cost);
                units[msg.sender]++;
                if (msg.value > cost) msg.sender.transfer(msg.value - cost); }
            address payable seller = msg.sender;
            function collect() external { seller.transfer(address(this).balance); } }",
        expect![[""]],
    );
}

#[test]
fn a_timestamp_raffle_is_reported() {
    check(
        "contract A { address payable[] players;
            function enter() external payable { require(msg.value == 1 ether); players.push(payable(msg.sender)); }
            function draw() external {
                require(players.length >= 2);
                address payable winner = players[block.timestamp % players.length];
                delete players;
                winner.transfer(address(this).balance); } }",
        expect![[r#"
            warning[timestamp] 8: the time of the block decides who is paid here: enter{value: 1 ether}(), enter{value: 1 ether}(), draw()
              owner is paid. In a block 1 second later the same call succeeds as well, and owner is not; the proposer of a block chooses its time.
        "#]],
    );
}

/// The table fills only if it has no more seats than the fuzzer has accounts.
#[test]
fn a_timestamp_raffle_with_fixed_seats_is_reported() {
    check(
        "contract A { uint256 public seats; uint256 public stake; address payable[] internal seated; mapping(address => bool) sits;
            constructor(uint256 seats_, uint256 stake_) {
                require(seats_ >= 2 && seats_ <= 12 && stake_ > 0 && stake_ <= 10 ether); seats = seats_; stake = stake_; }
            function sit() external payable {
                require(seated.length < seats && msg.value == stake && !sits[msg.sender]);
                sits[msg.sender] = true; seated.push(payable(msg.sender)); }
            function spin() external {
                require(seated.length == seats);
                address payable winner = seated[block.timestamp % seats];
                delete seated;
                winner.transfer(stake * seats); } }",
        expect![[r#"
            warning[timestamp] 12: the time of the block decides who is paid here: sit{value: 1 wei}(), sit{value: 1 wei}(), spin()
              owner is paid. In a block 1 second later the same call succeeds as well, and owner is not; the proposer of a block chooses its time. It needs this setup, which is not the default one.
        "#]],
    );
}

#[test]
fn a_bet_that_was_won_is_no_theft() {
    check(
        "contract A { constructor() payable {} receive() external payable {}
            function bet(uint256 amount) external payable {
                require(msg.value == amount);
                if (uint256(keccak256(abi.encode(block.prevrandao, msg.sender))) % 2 == 0) payable(msg.sender).transfer(2 * amount); } }",
        expect![[r#"
            warning[block-number] 5: the block decides who is paid here: bet{value: 1 wei}(1)
              owner is paid. 2 blocks later the same call succeeds as well, and owner is not; the sender can predict the block's values. It needs this setup, which is not the default one.
        "#]],
    );
}

#[test]
fn a_difficulty_lottery_is_reported() {
    check_file(
        "pragma solidity ^0.5.0;
        contract A { constructor() public payable {}
            function () external payable {}
            function spin() external payable {
                require(msg.value == 1 ether);
                if (uint256(keccak256(abi.encode(block.difficulty))) % 2 == 0) msg.sender.transfer(2 ether); } }",
        expect![[r#"
            warning[block-number] 6: the block decides who is paid here: fallback{value: 1 ether}(0x), spin{value: 1 ether}()
              owner is paid. 2 blocks later the same call succeeds as well, and owner is not; the sender can predict the block's values.
        "#]],
    );
}

#[test]
fn a_stored_blockhash_is_information() {
    check(
        "contract A { uint256 public last; uint256 public height; bytes32 public seed; mapping(address => uint256) public due; event Paid(uint256 at, uint256 number);
            function pay() external payable { due[msg.sender] += msg.value; last = block.timestamp; seed = blockhash(block.number - 1); }
            function take() external {
                uint256 amount = due[msg.sender];
                due[msg.sender] = 0;
                height = block.number;
                emit Paid(block.timestamp, block.number);
                payable(msg.sender).transfer(amount); } }",
        expect![[r#"
            information[block-number] 3: block value is a predictable source of randomness: pay()
              Over the next blocks, the result of the same call rises and falls. Anyone can predict it, so it must not serve as a secret or a random number. Reported as information: the number may only be an id or a count.
        "#]],
    );
}

#[test]
fn a_block_number_deadline_is_no_finding() {
    check(
        "contract A { uint256 immutable end = block.number + 100; mapping(address => uint256) paid; mapping(address => uint256) since;
            function pay() external payable { require(block.number < end); paid[msg.sender] += msg.value; since[msg.sender] = block.number; }
            function back() external {
                require(block.number >= end || block.number >= since[msg.sender] + 10);
                uint256 amount = paid[msg.sender];
                paid[msg.sender] = 0;
                payable(msg.sender).transfer(amount); } }",
        expect![[""]],
    );
}

/// The deciding block comes after the bet, so the bettor cannot know it. The time of settlement does not matter.
#[test]
fn a_committed_future_block_is_no_finding() {
    check(
        "contract A { struct Bet { uint128 amount; uint64 number; bool even; } mapping(address => Bet) public bets; mapping(uint256 => uint256) public drawn;
            constructor() payable {}
            receive() external payable {}
            function bet(bool even) external payable {
                require(msg.value > 0 && msg.value < 1 ether && bets[msg.sender].amount == 0);
                bets[msg.sender] = Bet(uint128(msg.value), uint64(block.number + 2), even); }
            function draw(uint256 number) external {
                require(drawn[number] == 0 && block.number > number && block.number < number + 200);
                drawn[number] = uint256(blockhash(number)) | 1 << 255; }
            function settle() external {
                Bet memory own = bets[msg.sender];
                require(own.amount > 0 && drawn[own.number] > 0);
                delete bets[msg.sender];
                if ((drawn[own.number] % 2 == 0) == own.even) payable(msg.sender).transfer(2 * uint256(own.amount)); } }",
        expect![[""]],
    );
}

#[test]
fn a_timestamp_lottery_for_tokens_is_reported() {
    check(
        &format!(
            "{TOKEN}contract Wheel {{ Token token;
                constructor(Token coin) {{ token = coin; }}
                function spin() external {{
                    token.transferFrom(msg.sender, address(this), 10);
                    if (block.timestamp % 3 == 0) token.transfer(msg.sender, 20); }} }}"
        ),
        expect![[r#"
            warning[timestamp] 18: the time of the block decides who gets tokens here: spin(), spin()
              owner gets tokens. In a block 1 second later the same call succeeds as well, and owner does not; the proposer of a block chooses its time.
        "#]],
    );
}

#[test]
fn a_prevrandao_lottery_for_tokens_is_reported() {
    check(
        &format!(
            "{TOKEN}contract Wheel {{ Token token;
                constructor(Token coin) {{ token = coin; }}
                function spin() external {{
                    token.transferFrom(msg.sender, address(this), 10);
                    if (uint256(keccak256(abi.encode(block.prevrandao, msg.sender))) % 2 == 0) token.transfer(msg.sender, 20); }} }}"
        ),
        expect![[r#"
            warning[block-number] 18: block value is a predictable source of randomness: spin(), spin()
              Over the next blocks, the result of the same call rises and falls. Anyone can predict it, so it must not serve as a secret or a random number.
            warning[block-number] 18: the block decides who gets tokens here: spin(), spin()
              alice gets tokens. 4 blocks later the same call succeeds as well, and alice does not; the sender can predict the block's values.
        "#]],
    );
}

/// A deadline, linear vesting, and a withdrawal fee that decays.
#[test]
fn locked_or_vesting_tokens_are_no_finding() {
    check(
        &format!(
            "{TOKEN}contract Till {{ Token token; uint256 immutable end = block.timestamp + 1 hours; mapping(address => uint256) public paid;
                constructor(Token coin) {{ token = coin; }}
                function pay(uint256 amount) external {{ token.transferFrom(msg.sender, address(this), amount); paid[msg.sender] += amount; }}
                function back() external {{
                    uint256 amount = block.timestamp < end ? 0 : paid[msg.sender];
                    paid[msg.sender] -= amount;
                    token.transfer(msg.sender, amount); }} }}
             contract Wages {{ Token token; uint256 immutable start = block.timestamp; uint256 total; uint256 taken; address worker;
                constructor(Token coin) {{ token = coin; }}
                function open(uint256 amount, address to) external {{
                    require(total == 0); token.transferFrom(msg.sender, address(this), amount); total = amount; worker = to; }}
                function take() external {{
                    uint256 passed = block.timestamp - start;
                    uint256 due = (passed > 100 ? total : total * passed / 100) - taken;
                    taken += due;
                    if (due > 0) token.transfer(worker, due); }} }}
             contract Stakes {{ Token token; mapping(address => uint256) public staked; mapping(address => uint256) public since;
                constructor(Token coin) {{ token = coin; }}
                function stake(uint256 amount) external {{
                    token.transferFrom(msg.sender, address(this), amount); staked[msg.sender] += amount; since[msg.sender] = block.timestamp; }}
                function leave() external {{
                    uint256 amount = staked[msg.sender]; staked[msg.sender] = 0;
                    uint256 held = block.timestamp - since[msg.sender];
                    token.transfer(msg.sender, held > 10 ? amount : amount * (90 + held) / 100); }} }}"
        ),
        expect![[""]],
    );
}
