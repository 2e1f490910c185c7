use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;

use super::*;
use crate::input::transaction::Callback;

fn bank() -> Generator {
    let calls = CallTable::sample(&[
        "constructor(address owner)",
        "function deposit() payable",
        "function transfer(address to, uint256 amount)",
        "function total() view returns (uint256)",
        "receive() external payable",
    ]);
    let senders = [0x11, 0x22, 0x33].map(Address::repeat_byte).to_vec();
    Generator::new(Arc::new(calls), senders.clone(), senders)
}

#[test]
fn ether_is_mostly_sent_to_payable_functions() {
    let (bank, mut rng) = (bank(), ChaCha8Rng::seed_from_u64(1));
    let mut paid = |signature| {
        let function = bank.calls.main().interface.by_signature(signature).expect("a function").id;
        let calls = (0..1_000).map(|_| bank.transaction(&mut rng, CallId::main(function)));
        calls.filter(|call| call.value > U256::ZERO && call.value <= bank.max_value).count()
    };
    let (deposit, transfer) = (paid("deposit()"), paid("transfer(address,uint256)"));
    assert!((400..600).contains(&deposit) && transfer < 30, "{deposit} {transfer}");
}

#[test]
fn delays_are_mostly_zero_and_include_code_constants() {
    let (mut bank, mut rng) = (bank(), ChaCha8Rng::seed_from_u64(1));
    bank.dictionary = Dictionary::from_words([U256::from(1_234_567), U256::MAX]);
    let delays: Vec<_> = (0..2_000).filter_map(|_| bank.any_transaction(&mut rng)).map(|t| t.env).collect();
    let none = delays.iter().filter(|delay| **delay == EnvStep::default()).count();
    assert!((1_600..1_850).contains(&none), "{none}");
    assert!(delays.contains(&EnvStep::of_seconds(1_234_567)));
    assert!(delays.iter().all(|delay| delay.seconds <= MAX_SECONDS && delay.is_possible()));
}

#[test]
fn a_mutation_changes_one_field() {
    let (bank, mut rng) = (bank(), ChaCha8Rng::seed_from_u64(1));
    for _ in 0..5_000 {
        let before = bank.any_transaction(&mut rng).expect("a call");
        let mut after = before.clone();
        let field = bank.mutate_transaction(&mut rng, &mut after).expect("nobody reacts");
        assert!(after.env.is_possible(), "{after:?}");
        let mut changed = before.words(&bank.calls);
        changed.retain(|(field, word)| after.word(field) != Some(*word));
        let is_time = |field: &Field| matches!(field, Field::Seconds | Field::Blocks);
        // Seconds and blocks are both zero or both nonzero.
        let together =
            |other: &Field| is_time(other) && is_time(&field) && before.env.blocks.min(after.env.blocks) == 0;
        assert!(changed.iter().any(|(changed, _)| *changed == field), "{before:?} {after:?}");
        assert!(changed.iter().all(|(other, _)| *other == field || together(other)), "{before:?} {after:?}");
        let word = before.word(&field).expect("a word");
        assert!(bank.set_word(&mut after, &field, word) || before.value != U256::ZERO);
        assert!(field == Field::Value || is_time(&field) || after == before);
        assert!(after.env.is_possible(), "{after:?}");
    }
}

#[test]
fn the_same_seed_draws_the_same_calls() {
    let draw = || {
        let (bank, mut rng) = (bank(), ChaCha8Rng::seed_from_u64(7));
        let mut call = bank.any_transaction(&mut rng).expect("a call");
        (0..50).for_each(|_| drop(bank.mutate_transaction(&mut rng, &mut call)));
        (bank.deployment(&mut rng), call)
    };
    assert_eq!(draw(), draw());
}

#[test]
fn set_word_respects_the_limits_of_the_world() {
    let (bank, mut rng) = (bank(), ChaCha8Rng::seed_from_u64(1));
    let deposit = CallId::main(bank.calls.main().interface.by_signature("deposit()").expect("a function").id);
    let mut call = bank.transaction(&mut rng, deposit);
    let cases = [
        (Field::Sender, U256::from(0x44), false),
        (Field::Sender, bank.senders[1].into_word().into(), true),
        (Field::Value, bank.max_value, true),
        (Field::Value, bank.max_value + U256::ONE, false),
        (Field::Seconds, U256::MAX, false),
    ];
    for (field, word, allowed) in cases {
        assert_eq!(bank.set_word(&mut call, &field, word), allowed, "{field:?} {word}");
    }
}

#[test]
fn callbacks_are_sometimes_mutated() {
    let calls = CallTable::sample(&["function lend()", "function settle(uint256 code) payable"]);
    let bank = Generator::new(Arc::new(calls), vec![Address::repeat_byte(1), Address::repeat_byte(2)], vec![]);
    let [lend, settle] = [0, 1].map(|index| CallId::main(bank.calls.main().interface.functions[index].id));
    let account = Address::repeat_byte(3);
    let callback_call = Transaction { value: U256::ONE, ..Transaction::with_nothing(settle, account, &bank.calls) };
    let reacting = |action: CallbackAction| {
        let callback = Some(Box::new(Callback::new(account, action)));
        Transaction { callback, ..Transaction::with_nothing(lend, Address::repeat_byte(1), &bank.calls) }
    };
    let mut rng = ChaCha8Rng::seed_from_u64(1);
    let mut changed = |before: &Transaction| {
        let mut after = before.clone();
        let field = bank.mutate_transaction(&mut rng, &mut after);
        assert_eq!(field.is_none(), after.callback != before.callback, "one thing changes");
        assert_eq!(
            field.is_none(),
            Transaction { gas_limit: None, callback: None, ..after.clone() }
                == Transaction { gas_limit: None, callback: None, ..before.clone() }
        );
        after
    };
    let calling = reacting(CallbackAction::Call(Box::new(callback_call.clone())));
    let all: Vec<Transaction> = (0..300)
        .filter_map(|_| changed(&calling).callback_call().cloned())
        .filter(|call| *call != callback_call)
        .collect();
    assert!(all.iter().all(|call| call.sender == account));
    assert!(all.iter().any(|call| call.call == lend));
    assert!(all.iter().any(|call| call.call == settle && call.arguments != callback_call.arguments));
    assert!(all.iter().any(|call| call.call == settle && call.value > U256::ONE));
    let answering = reacting(CallbackAction::Answer);
    let answers = (0..30).filter_map(|_| changed(&answering).callback?.answer);
    assert!(answers.count() > 3);
    let refusing = reacting(CallbackAction::Revert);
    assert!((0..30).all(|_| changed(&refusing).callback == refusing.callback));
}
