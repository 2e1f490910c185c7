//! Failures that come from the fuzzer's world or from the call's own arguments, and not from the contract.

use crate::{
    exploits::reported,
    given,
    support::{campaign::fuzz_with_errors, exploits::signed, sandbox::Sandbox, sequences, told},
};
use bellwether_source::project::Level;
use bellwether_world::{
    input::{Callback, CallbackAction, Transaction},
    world::ACTORS,
};
use std::cell::OnceCell;

#[test]
fn a_division_by_an_empty_list_only_rejects_the_call() {
    let sale = |divisor: &str| {
        let source = format!(
            "pragma solidity ^0.8.0; contract A {{ uint stock = 2; uint price;
            function open() external {{ price = 5; }}
            function close() external {{ stock = 0; }}
            function buy(uint[] calldata ids) external {{ require(price > 0 && ids.length <= stock); price = price / {divisor}; }} }}"
        );
        reported(&source, "open(); close(); alice: buy([])")
    };
    assert!(sale("ids.length").starts_with("information[compiler-check]"));
    assert!(sale("stock").starts_with("warning[compiler-check]"));
}

#[test]
fn a_token_is_not_blamed_for_balances_that_a_mock_should_change() {
    let token = |balance: &str| {
        let source = format!(
            "pragma solidity ^0.8.0; contract MockBank {{ uint moves; function move(address, address, uint) external {{ moves++; }} }}
            contract A {{ MockBank bank; mapping(address => uint) held; mapping(address => mapping(address => uint)) public allowance;
                event Transfer(address indexed from, address indexed to, uint n);
                constructor(MockBank it) {{ bank = it; held[msg.sender] = 1e24; }}
                function balanceOf(address it) external view returns (uint) {{ return {balance}; }}
                function transfer(address to, uint n) external returns (bool) {{
                    bank.move(msg.sender, to, n); emit Transfer(msg.sender, to, n); return true; }} }}"
        );
        reported(&source, "transfer(alice, 5000000)")
    };
    assert!(token("it.balance").starts_with("information[token-standard]"));
    assert!(token("held[it]").starts_with("warning[token-standard]"));
}

#[test]
fn a_token_is_not_blamed_for_other_code_at_its_address() {
    // That code returns 1 for every call.
    let source = "pragma solidity ^0.8.0;
        contract A { mapping(address => uint) public balanceOf; mapping(address => mapping(address => uint)) public allowance;
            event Transfer(address indexed from, address indexed to, uint n);
            constructor() { if (msg.sender != address(0)) assembly { mstore(0, 0x60015f5260205ff3) return(24, 8) } }
            function transfer(address to, uint n) external returns (bool) {
                balanceOf[msg.sender] -= n; balanceOf[to] += n; emit Transfer(msg.sender, to, n); return true; } }";
    assert_eq!(reported(source, "transfer(alice, 1)"), "");
}

#[test]
fn any_account_that_makes_up_its_balances_is_a_lying_token() {
    let source = "contract A { mapping(address => uint) seen; mapping(address => uint) fresh;
        function sync(address it, uint) external {
            (, bytes memory said) = it.staticcall(abi.encodeWithSelector(0x70a08231, this)); uint held = abi.decode(said, (uint));
            unchecked { fresh[it] = held - seen[it]; } seen[it] = held; } }";
    let calls = format!("alice: sync({0:#042x}, 2); alice: sync({0:#042x}, 1)", 0x12345);
    let (balance_of, transfer_from) = ("0x70a08231", "0x23b872dd");
    for (selector, is_token) in [(balance_of, true), (transfer_from, true), ("0x12345678", false)] {
        let build = Sandbox::single(&source.replace(balance_of, selector)).build();
        let found = told::text(&given::findings_after(&build, "A", &calls, |call| {
            let (account, answer) =
                (call.arguments[0].as_address().unwrap(), call.arguments[1].as_uint().map(|it| it.0));
            Transaction {
                callback: Some(Box::new(Callback { account, action: CallbackAction::Answer, answer })),
                ..call
            }
        }));
        assert!(found.starts_with(if is_token { "information[overflow]" } else { "warning[overflow]" }), "{found}");
        assert_eq!(found.contains("misreports its balances"), is_token, "{found}");
    }
}

#[test]
fn ether_that_was_sent_past_the_proxy_is_no_theft() {
    let source = "pragma solidity ^0.8.0; contract A { bool ready = true; address admin; receive() external payable {}
        function initialize() external { require(!ready); (ready, admin) = (true, msg.sender); }
        function sweep() external { require(admin == address(0) || admin == msg.sender); payable(msg.sender).transfer(address(this).balance); } }";
    let found = reported(source, "a2.receive{value: 90000}(); alice: a2.sweep()");
    assert_eq!(found, "");
    let open = source.replace("admin == address(0) ||", "ready ||");
    let found = reported(&open, "a2.receive{value: 90000}(); alice: a2.sweep()");
    assert!(found.starts_with("warning[ether-theft]") && !found.contains("a2."), "{found}");
}

#[test]
fn an_optional_or_logged_signature_may_be_anyones() {
    for use_of_it in ["if (it == address(9)) count += 5;", "emit Seen(it);"] {
        let source = format!(
            "pragma solidity ^0.8.0; contract A {{ uint count; event Seen(address it);
            function visit(uint8 v, bytes32 r, bytes32 s) external {{
                address it = ecrecover(keccak256(abi.encode(this, count++)), v, r, s); {use_of_it} }} }}"
        );
        assert_eq!(reported(&source, &signed("alice: visit(VRS)")), "", "{use_of_it}");
    }
}

#[test]
fn a_signature_with_another_v_is_not_used_twice() {
    // The parity of a signature depends on its digest, so several are tried.
    let source =
        "pragma solidity ^0.8.0; contract A { mapping(address => uint) nonces; mapping(address => address) delegates;
        function delegate(address to, uint nonce, uint8 v, bytes32 r, bytes32 s) external {
            address signer = ecrecover(keccak256(abi.encode(this, to, nonce)), v, r, s);
            require(signer != address(0) && nonce == nonces[signer]++);
            delegates[signer] = to; } }";
    for to in ["alice", "bob", "carol", "owner"] {
        let valid = signed(&format!("delegate({to}, 0, VRS)"));
        let garbled = valid.replace(" 27,", " 28,");
        assert_eq!(reported(source, &format!("{garbled}; {valid}")), "", "{to}");
    }
}

#[test]
fn the_deadline_of_an_entry_that_a_batch_skips_needs_no_signature() {
    let batch = |signed_fields: &str| {
        let source = format!(
            "pragma solidity ^0.8.0; contract A {{ mapping(address => mapping(uint => bool)) used;
            function run(uint[] memory nonces, uint[] memory deadlines, uint8 v, bytes32 r, bytes32 s) external {{
                for (uint i; i < nonces.length; i++) {{
                    require(block.timestamp < deadlines[i]);
                    if (nonces[i] == 0) continue;
                    address signer = ecrecover(keccak256(abi.encode(this, {signed_fields})), v, r, s);
                    require(signer != address(0) && !used[signer][nonces[i]]);
                    used[signer][nonces[i]] = true; }} }} }}"
        );
        reported(&source, &signed("alice: run([0, 1], [4000000000, 4000000000], VRS)"))
    };
    assert_eq!(batch("nonces[i], deadlines[i]"), "");
    assert!(batch("nonces[i]").starts_with("warning[signature-replay]"));
}

#[test]
fn a_constructor_may_assert_that_its_dependencies_fit() {
    let levels = |condition: &str| {
        let mut sandbox = Sandbox::single(&format!(
            "pragma solidity ^0.8.0; contract Registry {{ address public vault; }}
            contract A {{ uint count;
                constructor(Registry registry, address vault, uint8 fee) {{ assert({condition}); }}
                function add() external {{ count++; }} }}"
        ));
        let ended = fuzz_with_errors(&sandbox.build(), &sandbox.project().config, 1, 2_000, &["A"]);
        let assertions = ended.findings.iter().filter(|finding| finding.violation.oracle == "assertion");
        Vec::from_iter(assertions.map(|finding| finding.level))
    };
    assert_eq!(levels("vault == registry.vault()"), [Level::Information]);
    assert_eq!(levels("fee != 77"), [Level::Error]);
}

#[test]
fn a_setter_with_a_price_is_for_sale_even_at_zero() {
    let board = |check: &str| {
        let source = format!(
            "pragma solidity ^0.8.0; contract A {{ address admin = msg.sender; uint price; uint text;
            function sweep(address to) external {{ require(msg.sender == admin); payable(to).transfer(address(this).balance); }}
            function post(uint n) external payable {{ {check} text = n; }} }}"
        );
        reported(&source, "alice: post(7)")
    };
    assert_eq!(board("require(msg.value >= price);"), "");
    assert!(board("").starts_with("warning[access-control]"));
}

#[test]
fn an_overflow_of_the_owners_setting_is_a_pattern() {
    let source = "pragma solidity ^0.8.0;
        contract A { address admin = msg.sender; address feed; uint discount; uint price;
            function set(address it, uint n) external { require(msg.sender == admin); (feed, discount) = (it, n); }
            function pass(address it) external { require(msg.sender == admin); admin = it; }
            function quote() external { unchecked { price = 10000 - discount; } } }";
    for calls in ["set(owner, 10001); alice: quote()", "pass(bob); bob: set(owner, 10001); alice: quote()"] {
        assert!(reported(source, calls).starts_with("warning[overflow]"), "{calls}");
    }
}

#[test]
fn a_loan_that_is_repaid_by_minting_a_test_token_is_no_gain() {
    let source = "interface IBorrower { function use() external; }
        contract Coin { mapping(address => uint) public balanceOf; event Transfer(address indexed, address indexed, uint);
            function approve(address, uint) external {}
            function mint(address to, uint64 n) external { balanceOf[to] += n; emit Transfer(address(0), to, n); }
            function transfer(address to, uint n) external { balanceOf[msg.sender] -= n; balanceOf[to] += n; emit Transfer(msg.sender, to, n); } }
        contract A { Coin coin; constructor(Coin it) { coin = it; }
            function lend(uint n) external { uint had = coin.balanceOf(address(this));
                coin.transfer(msg.sender, n); IBorrower(msg.sender).use(); require(coin.balanceOf(address(this)) >= had); } }";
    let repaid_by = |source: &str, calls: &str| {
        let first = OnceCell::new();
        told::text(&given::findings_after(&Sandbox::single(source).build(), "A", calls, |call| {
            let first = first.get_or_init(|| call.clone());
            let callback =
                Callback { account: call.sender, action: CallbackAction::Call(Box::new(first.clone())), answer: None };
            Transaction { callback: (*first != call).then(|| Box::new(callback)), ..call }
        }))
    };
    assert_eq!(repaid_by(source, "alice: coin.mint(this, 5); alice: lend(5)"), "");
    let with_faucet =
        source.replace("function lend", "function refill() external { coin.mint(address(this), 5); } function lend");
    assert!(repaid_by(&with_faucet, "alice: refill(); alice: lend(5)").contains("[reentrancy]"));
}

#[test]
fn withdrawals_that_a_callback_requests_and_collects_are_no_gain() {
    let vault = |withdraw: &str| {
        let build = Sandbox::single(&format!(
            "contract A {{ mapping(address => uint) shares; mapping(address => uint) queued;
            function deposit() external payable {{ shares[msg.sender] += msg.value; }}
            function request(uint n) external {{ shares[msg.sender] -= n; queued[msg.sender] += n; }}
            function withdraw() external {{ uint n = queued[msg.sender]; require(n > 0); {withdraw} }}
            function pay(uint n) private {{ (bool ok,) = msg.sender.call{{value: n}}(''); require(ok); }} }}"
        ))
        .build();
        // If only the first request leaves the callback, the withdrawal after it reverts, and the rest never runs.
        let inner = "request(100); withdraw(); request(100); withdraw()";
        let inner = sequences::parse(&sequences::harness(&build, "A"), inner).transactions;
        let calls = "bob: deposit{value: 900}(); alice: deposit{value: 300}(); alice: request(100); alice: withdraw()";
        let found = given::findings_after(&build, "A", calls, |call| {
            if call.call != inner[1].call {
                return call;
            }
            let callback = Some(Box::new(Callback::new(call.sender, CallbackAction::Answer)));
            Transaction { callback, ..call }.with_callback_calls(inner.iter().cloned())
        });
        told::text(&found)
    };
    assert_eq!(vault("queued[msg.sender] = 0; pay(n);"), "");
    let found = vault("pay(n); queued[msg.sender] = 0;");
    assert!(found.starts_with("warning[reentrancy]"), "{found}");
}

#[test]
fn an_account_that_was_granted_a_role_is_no_attacker() {
    let wallet = |guard: &str| {
        format!(
            "pragma solidity ^0.8.0; contract A {{ address admin = msg.sender; mapping(address => bool) may; address logic;
            constructor() {{ may[admin] = true; }}
            function grant(address it) external {{ require(msg.sender == admin); may[it] = true; }}
            function relay(bytes calldata it) external {{ require(msg.sender == admin); may[address(bytes20(it))] = true; }}
            function point(address it) external payable {{ {guard} logic = it; }}
            function run() external {{ (bool ok,) = logic.delegatecall(''); require(ok); }} }}"
        )
    };
    for calls in [
        "grant(alice); grant(bob); grant(carol); alice: point(owner); alice: run()",
        "relay(0x00000000000000000000000000000000000a11ce00); grant(bob); grant(carol); alice: point(owner); alice: run()",
        // The deployer must not make this payment in the attacker's favour.
        "grant(alice); alice: point{value: 1}(alice); alice: run()",
    ] {
        assert_eq!(reported(&wallet("require(may[msg.sender]);"), calls), "", "{calls}");
        assert!(reported(&wallet(""), calls).contains("warning[delegatecall]"), "{calls}");
    }
}

#[test]
fn an_initializer_that_the_deployer_cannot_call_still_works_only_once() {
    let found = |once: &str| {
        let source = format!(
            "pragma solidity ^0.8.0; contract A {{ address immutable proxyAdmin = msg.sender; address public owner = address(1); bool ready;
            function initialize(address it) external {{ require(msg.sender != proxyAdmin); {once} (ready, owner) = (true, it); }} }}"
        );
        reported(&source, "alice: initialize(alice)")
    };
    for (once, level) in [("require(!ready);", "information"), ("", "warning")] {
        let found = found(once);
        assert!(found.starts_with(&format!("{level}[access-control]")), "{once}: {found}");
    }
}

#[test]
fn a_contract_is_not_blamed_for_what_a_callback_does_to_another_token() {
    let found = |takes: &str, callback: &str| {
        let source = format!(
            "pragma solidity ^0.8.0; contract MockCoin {{ mapping(address => uint) public balanceOf;
                event Transfer(address indexed from, address indexed to, uint n);
                function approve(address, uint) external returns (bool) {{ return true; }}
                function transfer(address to, uint n) external returns (bool) {{
                    balanceOf[msg.sender] -= n; balanceOf[to] += n; emit Transfer(msg.sender, to, n); return true; }}
                function mint(address to, uint n) external {{ balanceOf[to] += n; emit Transfer(address(0), to, n); }}
                function burn(address from, uint n) external {{ balanceOf[from] -= n; emit Transfer(from, address(0), n); }} }}
            contract A {{ MockCoin coin; constructor(MockCoin it) {{ coin = it; it.mint(msg.sender, 9); }}
                function notify(address about, address hook) external {{ (bool ok,) = hook.call(''); require(ok); {takes} }} }}"
        );
        let (first, calls) = (OnceCell::new(), format!("alice: {callback}; bob: notify(owner, alice)"));
        told::text(&given::findings_after(&Sandbox::single(&source).build(), "A", &calls, |call| {
            let first = first.get_or_init(|| call.clone());
            let callback = Callback::new(first.sender, CallbackAction::Call(Box::new(first.clone())));
            Transaction { callback: (*first != call).then(|| Box::new(callback)), ..call }
        }))
    };
    assert!(found("coin.burn(about, 1);", "mockCoin.approve(bob, 1)").contains("another account's tokens"));
    assert_eq!(found("", "mockCoin.burn(owner, 1)"), "");
}

#[test]
fn a_mock_that_burns_without_an_allowance_breaks_no_assertion() {
    let source = "pragma solidity ^0.8.0;
        contract MockCoin { mapping(address => uint) public balanceOf; mapping(address => mapping(address => uint)) public allowance;
            function mint(address to, uint n) external { balanceOf[to] += n; }
            function approve(address to, uint n) external { allowance[msg.sender][to] = n; }
            function burnFrom(address from, uint n) external { balanceOf[from] -= n; } }
        contract A { MockCoin coin; constructor(MockCoin it) { coin = it; it.mint(msg.sender, 9); }
            address holder = msg.sender;
            function audit() external view { assert(coin.balanceOf(holder) >= 9); } }";
    assert_eq!(reported(source, "alice: mockCoin.burnFrom(owner, 1); audit()"), "");
    let allowed = reported(source, "mockCoin.approve(alice, 1); alice: mockCoin.burnFrom(owner, 1); audit()");
    assert!(allowed.starts_with("error[assertion]"), "{allowed}");
}

#[test]
fn a_reward_that_rounds_to_one_unit_or_none_is_no_lottery() {
    let found = |unit: u32| {
        let source = format!(
            "pragma solidity ^0.8.0; contract Coin {{ mapping(address => uint) public balanceOf;
                event Transfer(address indexed from, address indexed to, uint n);
                constructor() {{ balanceOf[msg.sender] = 1e18; }}
                function transfer(address to, uint n) external returns (bool) {{
                    balanceOf[msg.sender] -= n; balanceOf[to] += n; emit Transfer(msg.sender, to, n); return true; }} }}
            contract A {{ Coin coin = new Coin();
                uint start = block.timestamp;
                function claim() external {{
                    uint reward = (block.timestamp + 2 - start % 2) / 2 - (block.timestamp + 1 - start % 2) / 2;
                    if (reward > 0) coin.transfer(msg.sender, reward * {unit}); }} }}"
        );
        reported(&source, "alice: claim()").contains("[timestamp]")
    };
    assert_eq!([found(1), found(1000)], [false, true]);
}

#[test]
fn a_victim_that_passes_the_attacker_as_its_pool_is_information() {
    let found = |visit: &str| {
        let source = format!(
            "pragma solidity ^0.8.0; interface Pool {{ function trade() external; }}
            contract A {{
                function refund() public {{ payable(msg.sender).call{{value: address(this).balance}}(''); }}
                function buy(address pool) external payable {{ {visit} refund(); }} }}"
        );
        let first = OnceCell::new();
        let build = Sandbox::single(&source).build();
        let findings = given::findings_after(&build, "A", "alice: refund(); bob: buy(alice)", |call| {
            let first = first.get_or_init(|| call.clone());
            if *first == call {
                return call;
            }
            let callback = Callback::new(first.sender, CallbackAction::Call(Box::new(first.clone())));
            Transaction { callback: Some(Box::new(callback)), value: alloy_primitives::U256::from(1000), ..call }
        });
        findings.iter().filter(|it| it.violation.oracle == "reentrancy").map(|it| it.level.name()).min()
    };
    assert_eq!(found("Pool(pool).trade();"), Some("information"));
    assert_eq!(found("if (pool.code.length > 0) Pool(pool).trade();"), Some("warning"));
}

#[test]
fn a_token_is_not_blamed_after_an_upgrade_to_an_account_of_the_fuzzer() {
    let source = "pragma solidity ^0.8.0; contract Logic { fallback() external {} }
        contract A { mapping(address => uint) public balanceOf; mapping(address => mapping(address => uint)) public allowance;
            address admin = msg.sender; address logic = address(new Logic());
            event Transfer(address indexed from, address indexed to, uint n);
            constructor() { balanceOf[admin] = 1e24; }
            function upgrade(address it) external { require(msg.sender == admin); logic = it; }
            function transfer(address, uint) external returns (bool ok) { (ok,) = logic.delegatecall(msg.data); require(ok); } }";
    assert!(reported(source, "transfer(bob, 5000000)").contains("warning[token-standard]"));
    assert_eq!(reported(source, "upgrade(alice); transfer(bob, 5000000)"), "");
}

#[test]
fn a_token_is_not_blamed_for_a_callback_that_an_earlier_transaction_set_up() {
    let found = |credit: u8, recipient: &str| {
        let source = format!(
            "pragma solidity ^0.8.0; interface Receiver {{ function onERC721Received(address, address, uint, bytes calldata) external returns (bytes4); }}
            contract A {{ mapping(uint => address) public ownerOf; mapping(address => uint) public balanceOf; uint next;
                event Transfer(address indexed from, address indexed to, uint indexed id);
                function mint() external {{ ownerOf[next] = msg.sender; balanceOf[msg.sender]++; emit Transfer(address(0), msg.sender, next++); }}
                function safeTransferFrom(address from, address to, uint id) external {{
                    require(from == msg.sender && ownerOf[id] == from && to != address(0));
                    balanceOf[from]--; balanceOf[to] += {credit}; ownerOf[id] = to; emit Transfer(from, to, id);
                    require(to.code.length == 0 || Receiver(to).onERC721Received(from, from, id, '') == Receiver.onERC721Received.selector); }} }}"
        );
        // From the owner's `mint` on, alice answers a call with a `mint` of her own.
        let (first, calls) =
            (OnceCell::new(), format!("alice: mint(); mint(); safeTransferFrom(owner, {recipient}, 1)"));
        told::text(&given::findings_after(&Sandbox::single(&source).build(), "A", &calls, |call| {
            let first = first.get_or_init(|| call.clone());
            let callback = Callback::new(first.sender, CallbackAction::Call(Box::new(first.clone())));
            Transaction { callback: (*first != call && call.arguments.is_empty()).then(|| Box::new(callback)), ..call }
        }))
    };
    assert!(found(2, "bob").contains("transfer does not credit the recipient"));
    assert_eq!(found(1, "alice"), "");
}

#[test]
fn a_setting_that_its_holders_wallet_approves_is_not_open() {
    let found = |check: &str| {
        let source = format!(
            "pragma solidity ^0.8.0; contract A {{ address admin = msg.sender; mapping(address => bool) may; mapping(address => uint) public limit;
            function grant(address it) external {{ require(msg.sender == admin); may[it] = true; }}
            function set(address holder, uint n) external {{ {check} limit[holder] = n; }} }}"
        );
        // Her answer to the first call leaves alice with code.
        told::text(&given::findings_after(
            &Sandbox::single(&source).build(),
            "A",
            "alice: set(alice, 0); bob: set(alice, 5)",
            |call| {
                let is_own = call.arguments[0] == call.sender.into();
                Transaction {
                    callback: is_own.then(|| Box::new(Callback::new(call.sender, CallbackAction::Answer))),
                    ..call
                }
            },
        ))
    };
    assert!(found("").contains("anyone can overwrite a setting"));
    assert_eq!(found("(, bytes memory it) = holder.staticcall(abi.encode(n)); require(it.length == 32);"), "");
}

#[test]
fn a_value_that_a_restricted_function_also_writes_may_be_open() {
    for (functions, calls) in [
        // Another function raises it for anyone.
        (
            "function give(uint n) external { total += n; } function add(uint n) external { total += n; }",
            "alice: give(5)",
        ),
        // It fills a new record.
        (
            "mapping(uint => uint) rates; uint next; function give(uint n) external { rates[next++] = n; }
            function adjust(uint n) external { require(msg.sender == admin); rates[0] += n; }",
            "alice: give(5)",
        ),
        // It counts calls.
        ("function give(uint) external { total++; }", "alice: give(1)"),
        // It follows the clock.
        (
            "uint last; function give() external { total += block.timestamp - last; last = block.timestamp; }",
            "alice: give()",
        ),
    ] {
        let source = format!(
            "pragma solidity ^0.8.0; contract A {{ address admin = msg.sender; uint total; {functions}
                function award(uint n) external {{ require(msg.sender == admin); total += n; }} }}"
        );
        assert_eq!(reported(&source, calls), "", "{functions}");
    }
}

#[test]
fn a_restricted_function_that_counts_in_a_total_does_not_protect_it() {
    let verdict = |step: &str| {
        let source = format!(
            "pragma solidity ^0.8.0; contract A {{ address admin = msg.sender; uint total; uint toll;
                function put(uint n) external {{ total += n; }}
                function tune(uint n) external {{ require(msg.sender == admin); toll = n; total += {step}; }} }}"
        );
        reported(&source, "tune(70); alice: put(5)")
    };
    assert_eq!(verdict("1"), "");
    assert_eq!(verdict("n"), "warning[access-control] function put: anyone can raise a restricted value");
}

#[test]
fn an_id_that_equals_the_owners_address_is_not_the_owner() {
    let source = "pragma solidity ^0.8.0; contract A { address warden = msg.sender; mapping(uint => address) driver;
        function park(uint bay) external { require(driver[bay] == address(0)); driver[bay] = msg.sender; }
        function leave(uint bay) external { require(msg.sender == driver[bay] || msg.sender == warden); delete driver[bay]; } }";
    for bay in [0xf00d, 0xf0_0d00] {
        assert_eq!(reported(source, &format!("alice: park({bay}); alice: leave({bay})")), "");
    }
}

#[test]
fn a_parameter_that_a_factory_holds_for_a_constructor_is_no_role() {
    let factory = |constructor: &str, calls: &str| {
        let source = format!(
            "pragma solidity ^0.8.0; contract Pool {{ address public admin; constructor() {{ {constructor} }} }}
            contract A {{ address public owner = msg.sender; uint fee;
                function create() external {{ owner = msg.sender; new Pool(); }}
                function setFee(uint next) external {{ require(msg.sender == owner); fee = next; }} }}"
        );
        reported(&source, calls)
    };
    let reads = "admin = A(msg.sender).owner();";
    assert_eq!(factory(reads, "alice: create()"), "");
    assert!(factory("", "alice: create()").contains("anyone can change the owner"));
    assert!(factory(reads, "alice: create(); alice: setFee(7)").contains("anyone can take a privileged role"));
}

#[test]
fn a_conversion_that_is_only_tested_for_zero_picks_the_low_bits() {
    let paths = |is_refused: &str| {
        let source = format!(
            "pragma solidity ^0.8.0; contract A {{ mapping(uint64 => uint) children;
                function add(uint64 parent) external {{ if ({is_refused}) revert(); ++children[parent]; }} }}"
        );
        reported(&source, "alice: add(256)")
    };
    assert_eq!(["uint8(parent) > 0", "0 < uint8(parent)"].map(paths), ["", ""]);
    assert!(paths("uint8(parent) > 9").starts_with("warning[overflow]"));
}

#[test]
fn a_victims_wallet_does_not_accept_every_signature() {
    let withdrawal = |check: &str| {
        let build = Sandbox::single(&format!(
            "interface Wallet {{ function isValidSignature(bytes32, bytes calldata) external view returns (bytes4); }}
            contract A {{ mapping(address => uint) held;
                function deposit(address to) external payable {{ held[to] += msg.value; }}
                function withdraw(address from, uint amount) external {{
                    {check}
                    held[from] -= amount;
                    (bool ok,) = msg.sender.call{{value: amount}}(''); require(ok); }} }}"
        ))
        .build();
        // Bob's wallet keeps its code after his call.
        let bob = ACTORS[2].address;
        let wallet = Box::new(Callback::new(bob, CallbackAction::Answer));
        let findings = given::findings_after(
            &build,
            "A",
            "owner: deposit{value: 1}(bob); bob: withdraw(bob, 0); alice: withdraw(bob, 1)",
            |call| Transaction { callback: (call.sender == bob).then(|| wallet.clone()), ..call },
        );
        Vec::from_iter(findings.iter().map(|finding| finding.violation.oracle))
    };
    let check = "require(Wallet(from).isValidSignature(keccak256(abi.encode(msg.sender)), '') == 0x1626ba7e);";
    assert_eq!(withdrawal(check), [""; 0]);
    assert!(withdrawal("").contains(&"ether-theft"));
}

#[test]
fn an_appointed_owner_who_sets_their_own_hook_is_no_attacker() {
    let has_alarm = |guard: &str| {
        let build = Sandbox::single(&format!(
            "interface Hook {{ function notify() external; }}
            contract A {{ address owner = msg.sender; Hook hook; mapping(address => uint) held;
                constructor(Hook first) {{ hook = first; }}
                function appoint(address next) external {{ require(msg.sender == owner); owner = next; }}
                function setHook(Hook next) external {{ {guard} hook = next; }}
                function put() external payable {{ held[msg.sender] += msg.value; }}
                function take() external {{
                    uint amount = held[msg.sender]; hook.notify(); held[msg.sender] = 0; payable(msg.sender).transfer(amount); }} }}"
        ))
        .build();
        let alice = ACTORS[1].address;
        let reentry = Box::new(Callback::new(alice, CallbackAction::Repeat));
        let calls = "owner: appoint(alice); bob: put{value: 900}(); alice: put{value: 500}(); alice: setHook(alice); alice: take()";
        let findings = given::findings_after(&build, "A", calls, |call| {
            let is_take = call.arguments.is_empty() && call.value.is_zero();
            Transaction { callback: is_take.then(|| reentry.clone()), ..call }
        });
        findings.iter().any(|finding| finding.violation.oracle == "reentrancy" && finding.level <= Level::Warning)
    };
    assert!(!has_alarm("require(msg.sender == owner);"));
    assert!(has_alarm(""));
}

#[test]
fn a_payment_to_another_contract_is_no_stake() {
    let source = "pragma solidity ^0.8.0; contract Shop { function buy() external payable {} }
        contract A { address owner = msg.sender; mapping(address => bool) mayDraw; Shop shop;
            constructor(Shop shop_) { shop = shop_; }
            function appoint(address who) external payable { require(msg.sender == owner); mayDraw[who] = true; }
            function join() external payable { require(msg.value == 1 ether); mayDraw[msg.sender] = true; }
            function draw() external { require(mayDraw[msg.sender]); payable(msg.sender).transfer(500); } }";
    let is_repeated_claim =
        |calls: &str| reported(source, &format!("{calls}; alice: draw()")).contains("a claim can be repeated");
    assert!(!is_repeated_claim("owner: appoint{value: 5000}(alice); alice: shop.buy{value: 500}()"));
    assert!(is_repeated_claim("owner: appoint{value: 5000}(bob); alice: join{value: 1000000000000000000}()"));
}

#[test]
fn a_stand_in_wallet_does_not_accept_every_signature() {
    let build = Sandbox::single(
        "interface Wallet { function isValidSignature(bytes32, bytes calldata) external view returns (bytes4); }
        contract A { mapping(address => uint) held;
            function deposit(address to) external payable { held[to] += msg.value; }
            function withdraw(address from, uint amount) external {
                require(Wallet(from).isValidSignature(keccak256(abi.encode(msg.sender)), '') == 0x1626ba7e);
                held[from] -= amount;
                payable(msg.sender).transfer(amount); } }",
    )
    .build();
    let calls = "wallet.isValidSignature() returns 0x1626ba7e; deposit{value: 1}(wallet); alice: withdraw(wallet, 1)";
    assert_eq!(given::verdict(&build, "A", calls), "");
}

#[test]
fn a_token_may_burn_what_it_has_queued_outside_of_its_balance() {
    let burn_of = |holder: &str| {
        let build = Sandbox::single(&format!(
            "contract A {{ mapping(address => uint) public balanceOf; mapping(address => mapping(address => uint)) public allowance;
                uint public totalSupply = 9000; uint queued;
                event Transfer(address indexed from, address indexed to, uint value);
                constructor() {{ balanceOf[msg.sender] = 9000; }}
                function transfer(address, uint) external returns (bool) {{}}
                function approve(address, uint) external returns (bool) {{}}
                function transferFrom(address, address, uint) external returns (bool) {{}}
                function queue(uint n) external {{ balanceOf[msg.sender] -= n; queued += n; emit Transfer(msg.sender, address(this), n); }}
                function settle() external {{ totalSupply -= queued; emit Transfer({holder}, address(0), queued); queued = 0; }} }}"
        ))
        .build();
        given::explained(&build, "A", "queue(5000); settle()")
    };
    assert_eq!(burn_of("address(this)"), "");
    assert!(burn_of("msg.sender").starts_with("warning[token-standard] `balanceOf(owner)"));
}

#[test]
fn a_dependencys_enumeration_rejects_every_index_once_it_is_empty() {
    let verdict = |folder: &str| {
        let build = Sandbox::new(&format!(
            "//- foundry.toml\n//- {folder}/Seats.sol\npragma solidity ^0.8.0;
            abstract contract Seats {{ address[] members = [msg.sender];
                function leave() external {{ delete members; }}
                function member(uint index) external view returns (address) {{ return members[index]; }} }}
            //- src/A.sol\npragma solidity ^0.8.0; import '../{folder}/Seats.sol'; contract A is Seats {{}}"
        ))
        .build();
        given::verdict(&build, "A", "leave(); member(0)")
    };
    assert_eq!(verdict("lib/kit"), "");
    assert!(verdict("src").ends_with("[compiler-check]"));
}

#[test]
fn a_loop_that_counts_down_may_start_below_an_empty_list() {
    let source = "pragma solidity ^0.8.0; contract A { uint sum;
        function add(uint[] calldata all) external {
            unchecked { uint total; for (uint i = all.length - 1; i < all.length; --i) total ^= all[i]; sum = total; } } }";
    assert_eq!(reported(source, "add([1]); alice: add([])"), "");
}

#[test]
fn a_fee_that_the_debited_wallet_has_accepted_is_no_theft() {
    let thefts = |check: &str| {
        let source = format!(
            "interface Wallet {{ function validate(uint fee) external; }}
            contract A {{ mapping(address => uint) deposit;
                function depositTo(Wallet wallet) external payable {{ deposit[address(wallet)] += msg.value; }}
                function handle(Wallet wallet, uint fee) external {{
                    {check} deposit[address(wallet)] -= fee; payable(msg.sender).transfer(fee); }} }}"
        );
        let mut sandbox = Sandbox::single(&source);
        let ended = fuzz_with_errors(&sandbox.build(), &sandbox.project().config, 1, 2_000, &["A"]);
        ended.findings.iter().filter(|it| it.level.is_serious()).count()
    };
    assert_eq!([thefts("wallet.validate(fee);"), thefts("").min(1)], [0, 1]);
}

/// The oracles of the errors and warnings that a short search of `A` reports.
fn alarms(mut sandbox: Sandbox) -> Vec<&'static str> {
    let config = sandbox.project().config.overlay(told::with_patterns());
    let ended = fuzz_with_errors(&sandbox.build(), &config, 1, 4_000, &["A"]);
    ended.findings.iter().filter(|it| it.level.is_serious()).map(|it| it.violation.oracle).collect()
}

#[test]
fn a_stored_token_of_the_attacker_is_no_gain_by_reentrancy() {
    let source = "interface Token { function pull(address from) external; }
        contract A { uint shelf; mapping(uint => address) tokens;
            function list(uint at, address token) external { shelf = at; Token(token).pull(msg.sender); tokens[shelf] = token; }
            function choose(uint at) external { shelf = at; } }";
    assert_eq!(alarms(Sandbox::single(source)), [""; 0]);
}

#[test]
fn a_signature_that_may_be_empty_need_not_be_checked() {
    let claims = |condition: &str| {
        alarms(Sandbox::single(&format!(
            "contract A {{ address key; uint claims;
                function claim(bytes calldata signature) external {{
                    address signer;
                    if ({condition}) signer = ecrecover(0, uint8(signature[64]), bytes32(signature[:32]), bytes32(signature[32:64]));
                    require(key == address(0) || signer == key);
                    claims++; }} }}"
        )))
    };
    assert_eq!(claims("signature.length > 0"), [""; 0]);
    assert_eq!(claims("true"), ["signature-replay"]);
}

#[test]
fn a_wrap_that_needs_a_made_up_record_is_information() {
    let source = "interface Staking { struct Stake { uint shares; uint until; } function stake(address) external view returns (Stake memory); }
        contract A { Staking staking; uint epoch; mapping(uint => uint) paid;
            constructor(Staking it) { staking = it; }
            function settle() external { if (staking.stake(address(this)).until != 0) unchecked { paid[epoch - 1] = 1; } } }";
    assert_eq!(alarms(Sandbox::single(source)), [""; 0]);
}

#[test]
fn a_number_that_a_mock_relays_is_no_users_choice() {
    let draws = |guard: &str| {
        alarms(Sandbox::new(&format!(
            "//- foundry.toml\n//- src/A.sol\npragma solidity ^0.8.20;
            contract A {{ address oracle; uint64 seed;
                constructor(address it) {{ oracle = it; }}
                function accept(uint random) external {{ {guard} seed = uint64(random); }} }}
            //- test/A.t.sol\npragma solidity ^0.8.20; import '../src/A.sol';
            contract MockOracle {{ function answer(A it, uint random) external {{ it.accept(random); }} }}
            contract ATest {{ A a; MockOracle oracle;
                function setUp() public {{ oracle = new MockOracle(); a = new A(address(oracle)); }}
                function test_nothing() public {{}} }}"
        )))
    };
    assert_eq!(draws("require(msg.sender == oracle);"), [""; 0]);
    assert_eq!(draws(""), ["overflow"]);
}

#[test]
fn a_payout_that_a_stand_in_permits_is_information() {
    let sweeps = |guard: &str| {
        alarms(Sandbox::single(&format!(
            "interface Core {{ function isGovernor(address) external view returns (bool); }}
            contract A {{ Core core; mapping(address => uint) held;
                constructor(Core it) {{ core = it; }}
                function put() external payable {{ held[msg.sender] += msg.value; }}
                function take() external {{ uint all = held[msg.sender]; held[msg.sender] = 0; payable(msg.sender).transfer(all); }}
                function sweep(uint amount) external {{ {guard} payable(msg.sender).transfer(amount); }} }}"
        )))
    };
    assert_eq!(sweeps("require(core.isGovernor(msg.sender));"), [""; 0]);
    assert!(sweeps("").contains(&"ether-theft"));
}
