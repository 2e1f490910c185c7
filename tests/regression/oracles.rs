//! A test for each kind of finding that plain calls show.

use crate::{
    batch::Batch,
    support::{recordings, token::TOKEN},
    workplace::{FOUNDRY, SOLC, Workplace, address, deployed, step, take_twin, write},
};
use alloy_primitives::{B256, U256, keccak256};
use bellwether_finding::Finding;
use bellwether_oracle::oracle::SENTINEL_SLOT;

#[test]
fn several_findings_of_one_contract_share_a_file() {
    let checks = Workplace::of_fixture("checks");
    let of = |contract, last| checks.finding(contract, deployed([]), [last]);
    let splitter = |last| checks.finding("Splitter", deployed([]), [step("owner", "removeMember()", []), last]);
    let findings = [
        splitter(step("alice", "share(uint256)", ["0"])),
        splitter(step("alice", "left(uint256)", ["0"])),
        of("Board", step("alice", "scoreAt(uint256)", ["0"])),
        of("Proposal", step("alice", "moveTo(uint8)", ["3"])),
        of("Notebook", step("alice", "undo()", [])),
        of("Calculator", step("alice", "compute(uint256)", ["0"])),
    ];
    checks.check(&findings, &[SOLC], &[], |root| take_twin(&root.join("src"), "Checks"));
    let text = std::fs::read_to_string(checks.project.root.join("test/Splitter.bellwether.t.sol")).unwrap();
    let names: Vec<_> = text.split("function test_").skip(1).map(|it| it.split('(').next().unwrap()).collect();
    assert_eq!(names, ["share_doesNotPanic", "left_doesNotPanic"]);
}

#[test]
fn arbitrary_writes() {
    let wallet = Workplace::of_fixture("wallet");
    // In both the array is the second variable.
    let index = |size: u64| {
        let start = U256::from_be_bytes(keccak256(U256::ONE.to_be_bytes::<32>()).0);
        (SENTINEL_SLOT.wrapping_sub(start) / U256::from(size)).to_string()
    };
    let findings = [
        wallet.finding(
            "BonusWallet",
            deployed([]),
            [step("bob", "removeLast()", []), step("bob", "replace(uint256,uint256)", [&index(1), "7"])],
        ),
        wallet.finding("Cabinet", deployed([]), [step("bob", "put(uint256,uint256)", [&index(2), "7"])]),
        wallet.finding(
            "Preferences",
            deployed([]),
            [step("bob", "set(bytes32,uint256)", [&B256::from(SENTINEL_SLOT).to_string(), "7"])],
        ),
    ];
    wallet.check(&findings, &["0.4.26", SOLC], &["--contracts", "."], |root| {
        for contract in ["BonusWallet", "Cabinet", "Preferences"] {
            take_twin(root, contract);
        }
    });
}

#[test]
fn takeovers() {
    let takeover = Workplace::of_fixture("takeover");
    let alice = address("alice");
    let findings = [
        takeover.finding(
            "Plugins",
            deployed([]),
            // The test uses an unprivileged sender, whichever account sent these.
            [step("owner", "use(address)", [&alice]), step("bob", "run(bytes)", ["0x"])],
        ),
        takeover.finding(
            "Till",
            deployed([]),
            [step("bob", "handTo(address)", [&address("bob")]), step("bob", "close(address)", [&alice])],
        ),
        takeover.finding("Kiosk", deployed([]), [step("bob", "serve(address,bytes)", [&alice, "0x"])]),
        takeover.finding(
            "Kiosk",
            deployed([]),
            [step("bob", "serve(address,bytes)", [&address("bob"), "0x"]), step("bob", "giveUp()", [])],
        ),
    ];
    takeover.check(&findings, &["0.4.26", SOLC], &["--contracts", "."], |root| {
        for contract in ["Plugins", "Till", "Kiosk"] {
            take_twin(root, contract);
        }
    });
}

#[test]
fn reentered_unchecked_block_dependent_and_stolen_payments() {
    let payments = Workplace::of_fixture("payments");
    let bob = address("bob");
    let deposit = || step("bob", "deposit()", []).value("1");
    let join = |player| step(player, "join()", []).value("1000000000");
    let answer = keccak256(U256::from(7).to_be_bytes::<32>()).to_string();
    let findings = [
        payments.finding("Bank", deployed([]), [deposit(), step("bob", "withdraw()", [])]),
        payments.finding("Safe", deployed([]), [deposit(), step("bob", "withdraw()", [])]),
        payments.finding("Fund", deployed([]), [deposit(), step("bob", "withdraw(uint256)", ["1"])]),
        payments.finding(
            "Wages",
            deployed([]),
            [step("carol", "add(address)", [&bob]).value("1"), step("bob", "collect()", [])],
        ),
        payments.finding(
            "Wheel",
            deployed([]).value("1000000000"),
            [step("bob", "turn()", []).value("1000000000").after(4)],
        ),
        payments.finding("Raffle", deployed([]), [join("alice"), join("bob"), step("bob", "draw()", [])]),
        payments.finding(
            "Jar",
            deployed([]),
            [step("carol", "receive()", []).value("5"), step("bob", "setUpJar()", []), step("bob", "empty()", [])],
        ),
        payments.finding("Drop", deployed([]), [step("bob", "take()", []).accepted_by("bob")]),
        payments.finding(
            "Puzzle",
            deployed([&answer]).value("1000000000000000000"),
            [step("bob", "solve(uint256)", ["7"])],
        ),
    ];
    payments.check(&findings, &["0.4.26", SOLC], &["--contracts", "."], |root| {
        for contract in ["Bank", "Safe", "Fund", "Wages", "Wheel", "Raffle", "Drop", "Puzzle"] {
            take_twin(root, contract);
        }
        // The twin of `Jar` has no `setUpJar`, so a test that calls it would not compile.
        let guarded =
            "constructor() { keeper = msg.sender; } function setUpJar() external { require(msg.sender == keeper);";
        let jar = std::fs::read_to_string(root.join("Jar.sol")).unwrap();
        std::fs::write(root.join("Jar.sol"), jar.replace("function setUpJar() external {", guarded)).unwrap();
    });
}

/// A project with a token, and a contract beside it.
fn beside_token(name: &str, contract: &str) -> Workplace {
    let token = format!("pragma solidity ^0.8.20;\n{TOKEN}");
    let path = format!("src/{name}.sol");
    Workplace::of_files([("foundry.toml", "[profile.default]\n"), ("src/Token.sol", &token), (&path, contract)])
}

#[test]
fn token_theft() {
    let vault = "pragma solidity ^0.8.20;
import \"./Token.sol\";
contract Vault {
    Token public immutable token;
    mapping(address => uint256) public deposits;
    constructor(Token coin) { token = coin; }
    function deposit(uint256 amount) external { token.transferFrom(msg.sender, address(this), amount); deposits[msg.sender] += amount; }
    function withdraw(uint256 amount) external { token.transfer(msg.sender, amount); }
}
";
    let bank = beside_token("Vault", vault);
    let found = recordings::findings(&bank.build, &bank.project.config, &["Vault"]);
    let found: Vec<Finding> = found.iter().map(|finding| Finding::clone(finding)).collect();
    assert_eq!(found.iter().map(|finding| &*finding.what).collect::<Vec<_>>(), ["anyone can take tokens"]);
    bank.check(&found, &[SOLC], &[], |root| {
        write(
            &root.join("src/Vault.sol"),
            &vault.replace("{ token.transfer(", "{ deposits[msg.sender] -= amount; token.transfer("),
        );
    });
}

#[test]
fn timestamp_lottery_for_tokens() {
    let wheel = "pragma solidity ^0.8.20;
import \"./Token.sol\";
contract Wheel {
    Token public immutable token;
    constructor(Token coin) { token = coin; }
    function spin() external {
        token.transferFrom(msg.sender, address(this), 10);
        if (block.timestamp % 3 == 0) token.transfer(msg.sender, 20);
    }
}
";
    let place = beside_token("Wheel", wheel);
    let found = recordings::findings(&place.build, &place.project.config, &["Wheel"]);
    let found: Vec<Finding> = found.iter().map(|finding| Finding::clone(finding)).collect();
    let told: Vec<_> = found.iter().map(|finding| &*finding.what).collect();
    assert_eq!(told, ["the time of the block decides who gets tokens here"]);
    place.check(&found, &[SOLC], &[], |root| {
        write(&root.join("src/Wheel.sol"), &wheel.replace("if (block.timestamp % 3 == 0) ", ""));
    });
}

#[test]
fn repeated_refund() {
    let tickets = "pragma solidity ^0.8.20;
contract Tickets {
    mapping(address => uint256) public count;
    mapping(address => uint256) public paid;
    function buy(uint256 n) external payable {
        require(n > 0 && n < 100 && msg.value == n * 100);
        count[msg.sender] += n;
        paid[msg.sender] += msg.value;
    }
    function giveBack(uint256 n) external {
        require(n > 0 && n < 100 && paid[msg.sender] >= n * 100);
        count[msg.sender] -= count[msg.sender] < n ? count[msg.sender] : n;
        payable(msg.sender).transfer(n * 100);
    }
}
";
    let shop = Workplace::of_files([("foundry.toml", "[profile.default]\n"), ("src/Tickets.sol", tickets)]);
    let found = recordings::findings(&shop.build, &shop.project.config, &["Tickets"]);
    let found: Vec<Finding> = found.iter().map(|finding| Finding::clone(finding)).collect();
    assert_eq!(found.iter().map(|finding| &*finding.what).collect::<Vec<_>>(), ["anyone can take ether"]);
    shop.check(&found, &[SOLC], &[], |root| {
        let fixed = tickets.replace(
            "payable(msg.sender).transfer",
            "paid[msg.sender] -= n * 100;\n        payable(msg.sender).transfer",
        );
        write(&root.join("src/Tickets.sol"), &fixed);
    });
}

#[test]
fn stored_overflows() {
    let overflow = Workplace::of_fixture("overflow");
    let (alice, carol) = (address("alice"), address("carol"));
    let half = (U256::ONE << 255_usize).to_string();
    let findings = [
        overflow.finding(
            "Coupons",
            deployed([]),
            [step("bob", "hand(address[],uint256)", [&format!("[{alice}, {carol}]"), &half])],
        ),
        overflow.finding(
            "Locker",
            deployed([]),
            [
                step("bob", "put()", []).value("1"),
                step("bob", "lockLonger(uint256)", [&(U256::MAX - U256::from(1_700_000_000)).to_string()]),
            ],
        ),
        overflow.finding("Ledger", deployed([]), [step("bob", "spend(uint256)", ["1"])]),
        overflow.finding("Ledger", deployed([]), [step("bob", "power(uint256)", ["78"])]),
    ];
    overflow.check(&findings, &["0.4.26", "0.5.17", SOLC], &["--contracts", "."], |root| {
        for contract in ["Coupons", "Locker", "Ledger"] {
            take_twin(root, contract);
        }
    });
}

#[test]
fn overflow_in_a_payment_check() {
    let shop = "pragma solidity ^0.8.20;
contract Shop {
    mapping(address => uint256) public items;

    function buy(uint256 count) external payable {
        unchecked {
            require(msg.value == count * 1 ether);
        }
        items[msg.sender] += count;
    }
}
";
    let place = Workplace::of_files([FOUNDRY, ("src/Shop.sol", shop)]);
    let count = (U256::ONE << 238_usize).to_string();
    let finding = place.finding("Shop", deployed([]), [step("bob", "buy(uint256)", [&count])]);
    place.check(&[finding], &[SOLC], &[], |root| write(&root.join("src/Shop.sol"), &shop.replace("unchecked", "")));
}

#[test]
fn slot_collisions() {
    let slots = Workplace::of_fixture("slots");
    let found = [
        slots.finding("Vault", deployed([]), [step("alice", "setFee(uint256)", ["7"])]),
        slots.finding("PointLedger", deployed([]), [step("alice", "begin(uint256)", ["5"])]),
        slots.finding("PointLedger", deployed([]), [step("alice", "mark(address)", [&address("bob")])]),
        slots.finding("Switch", deployed([]), [step("alice", "stop()", [])]),
    ];
    slots.check(&found, &[SOLC, "0.5.17"], &["--contracts", "."], |root| {
        ["Vault", "PointLedger", "Switch"].iter().for_each(|name| take_twin(root, name));
    });
    let text = std::fs::read_to_string(slots.project.root.join("test/PointLedger.bellwether.t.sol")).unwrap();
    assert!(!text.contains("vm.load("), "the variable is read through its getter, since a fix may move it\n{text}");
}

#[test]
fn moving_a_variable_fixes_a_slot_collision() {
    let stop = "pragma solidity ^0.8.20;
        contract A { address public owner = msg.sender; uint256 private constant STOPPED = 0;
            function stop() external { assembly { sstore(STOPPED, 1) } } }";
    let contract = Workplace::of_files([FOUNDRY, ("src/A.sol", stop)]);
    let finding = contract.finding("A", deployed([]), [step("alice", "stop()", [])]);
    contract.check(&[finding], &[SOLC], &[], |root| {
        write(
            &root.join("src/A.sol"),
            &stop.replace("address public owner", "uint256 private stopped; address public owner"),
        );
    });
}

#[test]
fn reverting_callees_and_arbitrary_jumps() {
    let calls = Workplace::of_fixture("calls");
    let findings = [
        calls.finding("Relay", deployed([]), [step("bob", "send(uint256)", ["11"])]),
        calls.finding("Agent", deployed([]), [step("bob", "hire(uint256)", ["0"])]),
        calls.finding("Menu", deployed([]), [step("bob", "serve(uint256)", ["1"])]),
        calls.finding("Scale", deployed([]), [step("bob", "readEmpty()", [])]),
    ];
    calls.check(&findings, &["0.4.26", SOLC], &["--contracts", "."], |root| {
        for contract in ["Relay", "Agent", "Menu", "Scale"] {
            take_twin(root, contract);
        }
    });
}

/// Expects the finding `told` in a contract. Its regression test must fail until `fixed` replaces the contract.
pub(super) fn add_case(batch: &mut Batch, told: &str, contract: &str, fixed: &str) {
    let text = |contract: &str| format!("pragma solidity ^0.8.20;\n{contract}");
    let place = Workplace::of_files([FOUNDRY, ("src/A.sol", &text(contract))]);
    let found = recordings::findings(&place.build, &place.project.config, &[]);
    assert_eq!(found.iter().map(|finding| &*finding.what).collect::<Vec<_>>(), [told], "{contract}");
    batch.add(&place, &found[0], text(fixed));
}

#[test]
fn a_lower_maximum_fixes_a_rejected_withdrawal() {
    let vault = |most: &str| {
        format!(
            "{TOKEN} contract A {{ Token public asset; uint256 public totalSupply; mapping(address => uint256) public balanceOf;
                constructor(Token token) {{ asset = token; }}
                function totalAssets() external view returns (uint256) {{ return totalSupply; }}
                function maxWithdraw(address owner) external view returns (uint256) {{ return {most}; }}
                function deposit(uint256 amount, address to) external returns (uint256) {{
                    require(asset.transferFrom(msg.sender, address(this), amount));
                    balanceOf[to] += amount; totalSupply += amount; return amount; }}
                function withdraw(uint256 amount, address to, address owner) external returns (uint256) {{
                    require(owner == msg.sender && amount <= balanceOf[owner], \"too much\");
                    balanceOf[owner] -= amount; totalSupply -= amount; require(asset.transfer(to, amount)); return amount; }} }}"
        )
    };
    let text = |most| format!("pragma solidity ^0.8.20;\n{}", vault(most));
    let place = Workplace::of_files([FOUNDRY, ("src/A.sol", &text("balanceOf[owner] + 1"))]);
    let finding = place.first_found("A", |it| it.what.contains("maxWithdraw")).unwrap();
    place.check(&[finding], &[SOLC], &[], |root| write(&root.join("src/A.sol"), &text("balanceOf[owner]")));
}

#[test]
fn locked_ether() {
    let chest =
        "contract A { uint256 public count; function pay() external payable { require(msg.value > 9); count++; } }";
    let give_back =
        "function take() external { require(count > 0); payable(msg.sender).transfer(address(this).balance); } }";
    Batch::check(|batch| {
        add_case(batch, "ether is frozen", chest, &chest.replace("count++; } }", &format!("count++; }} {give_back}")));
        add_case(batch, "ether is frozen", chest, &chest.replace("payable { require(msg.value > 9);", "{"));
        // A call without value does not unlock ether.
        let noting = "contract Book { uint256 public count; function note() external { count++; } }
        contract A { Book public book = new Book(); function pay() external payable { require(msg.value > 9); book.note(); } }";
        let give_back = format!("book.note(); }} {}", give_back.replace("count", "book.count()"));
        add_case(batch, "ether is frozen", noting, &noting.replace("book.note(); } }", &give_back));
        // Neither does a creation without value.
        let making = "contract Book {}
        contract A { Book public book; function pay() external payable { require(msg.value > 9); book = new Book(); } }";
        let take = "function take() external { payable(msg.sender).transfer(address(this).balance); } }";
        add_case(
            batch,
            "ether is frozen",
            making,
            &making.replace("new Book(); } }", &format!("new Book(); }} {take}")),
        );
    });
}

#[test]
fn overflows_in_logs_payments_and_external_calls() {
    let checked = |contract: &str| contract.replace("unchecked", "");
    let log = "contract A { event Told(uint256 number);
        function tell(uint256 number) external { unchecked { emit Told(number + 1); } } }";
    Batch::check(|batch| {
        add_case(batch, "sum can wrap around", log, &checked(log));
        let pay = "contract A { address payable private immutable shop = payable(msg.sender);
        receive() external payable {}
        function pay(uint256 count) external payable {
            require(msg.value > 100);
            unchecked { shop.transfer(count * 2); } } }";
        add_case(batch, "product can wrap around", pay, &checked(pay));
        let keep = "contract Book { mapping(address => uint256) public points;
            function note(address who, uint256 count) external { points[who] = count; } }
        contract A { Book private immutable book; constructor(Book it) { book = it; }
            function win(uint256 count) external { unchecked { book.note(msg.sender, count * 10); } } }";
        add_case(batch, "product can wrap around", keep, &checked(keep));
    });
}

#[test]
fn proxy_storage_collisions() {
    let proxy = |variable: &str, slot: &str| {
        format!(
            "contract CounterLogic {{ uint256 public count; function up() external {{ count += 1; }} }}
        contract CounterProxy {{ {slot} address {variable} code;
            constructor(address to) {{ code = to; }}
            fallback() external {{ (bool ok,) = code.delegatecall(msg.data); require(ok); }} }}"
        )
    };
    let told = "`code` of CounterProxy is written as `count` of CounterLogic";
    // The test observes the variable through its getter, or else through the proxy's own read.
    Batch::check(|batch| {
        add_case(batch, told, &proxy("public", ""), &proxy("public", "uint256 private count;"));
        add_case(batch, told, &proxy("private", ""), &proxy("private", "uint256 private count;"));
        // The proxy creates its implementation.
        let creating = |slot: &str| {
            let proxy = proxy("public", slot);
            proxy.replace(
                "constructor(address to) { code = to; }",
                "constructor() { code = address(new CounterLogic()); }",
            )
        };
        add_case(batch, told, &creating(""), &creating("uint256 private count;"));
    });
}

#[test]
fn checked_arithmetic_panic() {
    let visits = "pragma solidity ^0.8.20;
contract Visits {
    uint8 public count;

    function enter(uint8 people) external {
        count += people;
    }
}
";
    let place = Workplace::of_files([
        FOUNDRY,
        ("bellwether.toml", "[oracles]\nchecked-arithmetic = \"warning\"\n"),
        ("src/Visits.sol", visits),
    ]);
    let enter = || step("alice", "enter(uint8)", ["200"]);
    let finding = place.finding("Visits", deployed([]), [enter(), enter()]);
    place.check(&[finding], &[SOLC], &[], |root| {
        let guarded = "        require(people <= type(uint8).max - count, \"full\");\n        count";
        write(&root.join("src/Visits.sol"), &visits.replace("        count", guarded));
    });
}

#[test]
fn refund_of_unpaid_items() {
    let sale = "contract A { uint256 constant PRICE = 0.01 ether; mapping(address => uint256) public has;
        function buy(uint256 count) external payable {
            require(count > 0 && count < 4); require(msg.value == PRICE); has[msg.sender] += count; }
        function refund() external { has[msg.sender] -= 1; payable(msg.sender).transfer(PRICE); } }";
    Batch::check(|batch| {
        add_case(batch, "anyone can take ether", sale, &sale.replace("== PRICE", "== PRICE * count"));
    });
}

#[test]
fn a_test_sets_the_gas_limit_and_the_gas_price() {
    let source = "pragma solidity ^0.8.20;
        contract Log { uint[] lines; function add() external { for (uint i; i < 60; i++) lines.push(1); } }
        contract Relay { Log log = new Log(); uint lost;
            function send() external { lost++; try log.add() { lost--; } catch {} }
            function check() external view { assert(lost == 0); } }
        contract Meter { uint lost; function run() external { if (gasleft() < 200_000) lost++; assert(lost == 0); } }
        contract Refund { function pay() external view { uint lost = tx.gasprice; assert(lost == 0); } }";
    let place = Workplace::of_files([FOUNDRY, ("src/Gas.sol", source)]);
    let findings = ["Relay", "Meter", "Refund"]
        .map(|contract| place.first_found(contract, |finding| finding.violation.oracle == "assertion").unwrap());
    place.check(&findings, &[SOLC], &[], |root| {
        write(&root.join("src/Gas.sol"), &source.replace("lost == 0", "lost >= 0"))
    });
}
