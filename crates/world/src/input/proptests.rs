//! Property tests on random types and values: encoding agrees with alloy, calldata and JSON round-trip, a mutation
//! changes one position, and a word reads back as it was set.

use super::{
    adapt::Adaptation,
    calls::{CallId, CallTable, InstanceId},
    dictionary::Dictionary,
    encode,
    env::{BlockWords, EnvStep},
    interface::{FunctionId, Interface},
    mutate::mutate,
    print::solidity_literal,
    sequence::Sequence,
    setup::{Deployment, Setup},
    text,
    transaction::Transaction,
    types::{Parameter, Type},
    value::{Value, ValueSource},
    words::{Position, ValuePart, locate, set_word, shape, word, words},
};
use alloy_dyn_abi::DynSolType;
use alloy_primitives::{Address, U256};
use proptest::prelude::*;
use rand::{Rng, RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;

fn any_type() -> impl Strategy<Value = Type> {
    let leaf = prop_oneof![
        Just(Type::Bool),
        Just(Type::Address),
        Just(Type::Function),
        Just(Type::Bytes),
        Just(Type::String),
        (1..=32usize).prop_map(|bytes| Type::Uint(8 * bytes)),
        (1..=32usize).prop_map(|bytes| Type::Int(8 * bytes)),
        (1..=32usize).prop_map(Type::FixedBytes),
        (1..=256u16).prop_map(|members| Type::Enum { name: "Vault.State".to_owned(), members }),
    ];
    leaf.prop_recursive(3, 12, 4, |inner| {
        prop_oneof![
            inner.clone().prop_map(|ty| Type::Array(Box::new(ty))),
            (inner.clone(), 1..4usize).prop_map(|(ty, n)| Type::FixedArray(Box::new(ty), n)),
            prop::collection::vec(inner, 1..4)
                .prop_map(|types| Type::Tuple { name: "Vault.Order".to_owned(), fields: parameters(types) }),
        ]
    })
}

fn parameters(types: Vec<Type>) -> Vec<Parameter> {
    (0..).zip(types).map(|(i, ty): (u32, _)| Parameter { name: format!("p{i}"), ty }).collect()
}

fn world() -> (Dictionary, [Address; 3]) {
    let mut dictionary = Dictionary::from_words([41, 1_000_003, 0xdead_beef_u32].map(U256::from));
    dictionary.insert_string("open sesame");
    dictionary.insert_bytes([1, 2, 3]);
    (dictionary, [0x11, 0x22, 0x33].map(Address::repeat_byte))
}

/// An interface of one function with these parameters, built directly so that enums and names need no ABI.
fn interface(inputs: Vec<Parameter>) -> CallTable {
    let mut interface = Interface::sample(&["constructor()", "function f()"]);
    let types: Vec<_> = inputs.iter().map(|p| p.ty.to_string()).collect();
    interface.constructor.signature = format!("constructor({})", types.join(","));
    interface.constructor.inputs = inputs.clone();
    interface.functions[0].signature = format!("f({})", types.join(","));
    interface.functions[0].inputs = inputs;
    CallTable::of("Vault", interface)
}

fn draw<R: Rng + RngExt>(types: &[Parameter], rng: &mut R) -> Vec<Value> {
    let (dictionary, accounts) = world();
    super::value::arguments(types, rng, &ValueSource::sample(&dictionary, &accounts))
}

/// Restores the position that a mutation reported.
fn undone(mut after: Value, before: &Value, ty: &Type, at: &Position) -> Value {
    let mut before = before.clone();
    let (there, _) = locate(&mut before, ty, &at.path).expect("the path exists before");
    let (here, inner) = locate(&mut after, ty, &at.path).expect("the path exists after");
    match at.part {
        // Restore only the length, so that a change in the common elements still shows.
        ValuePart::Length => match (&mut *here, &*there) {
            (Value::Array(new), Value::Array(old)) if new.len() > old.len() => new.truncate(old.len()),
            (Value::Array(new), Value::Array(old)) => new.extend_from_slice(&old[new.len()..]),
            (Value::Bytes(new), Value::Bytes(old)) if new.len() > old.len() => new.truncate(old.len()),
            (Value::Bytes(new), Value::Bytes(old)) => new.extend_from_slice(&old[new.len()..]),
            (Value::String(new), Value::String(old)) if new.len() > old.len() => new.truncate(old.len()),
            (Value::String(new), Value::String(old)) => new.push_str(&old[new.len()..]),
            _ => panic!("no length here"),
        },
        ValuePart::Word | ValuePart::Chunk(_) => {
            let part = Position { path: vec![], part: at.part };
            let old = word(there, &part).expect("a word");
            let new = word(here, &part).expect("a word");
            assert_ne!(old, new);
            // Setting one chunk of a string may give invalid UTF-8. Restore the whole value then.
            if !set_word(here, inner, &part, old) {
                std::assert_matches!(inner, Type::String | Type::Enum { .. });
                here.clone_from(there);
            }
        }
        ValuePart::Content => here.clone_from(there),
    }
    after
}

proptest! {
    #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn generated_values_are_of_their_type(ty in any_type(), seed: u64) {
        let (dictionary, accounts) = world();
        let source = ValueSource::sample(&dictionary, &accounts);
        let value = ty.generate(&mut ChaCha8Rng::seed_from_u64(seed), &source);
        prop_assert!(ty.accepts(&value), "{value:?}");
        prop_assert!(DynSolType::from(&ty).matches(&value));
        prop_assert!(ty.accepts(&ty.zero()));
        let array = matches!(ty, Type::Array(_) | Type::FixedArray(..) | Type::Tuple { .. });
        prop_assert_eq!(solidity_literal(&value, &ty, &|_| None).is_none(), array);
    }

    #[test]
    fn encoding_agrees_with_alloy_and_decodes(types in prop::collection::vec(any_type(), 0..5), seed: u64) {
        let inputs = parameters(types);
        let values = draw(&inputs, &mut ChaCha8Rng::seed_from_u64(seed));
        let mut ours = vec![0xee; 7];
        encode::encode(&values, &mut ours);
        prop_assert_eq!(&ours[7..], Value::Tuple(values.clone()).abi_encode_params());
        prop_assert_eq!(encode::decode(&inputs, &ours[7..]), values.clone());

        let interface = interface(inputs);
        let transaction = Transaction {
            call: CallId::main(FunctionId(0)),
            arguments: values,
            sender: Address::ZERO,
            value: U256::ZERO,
            env: EnvStep::default(),
            at: None,
            gas_limit: None, callback: None,
        };
        prop_assert_eq!(Transaction::decode(&transaction.calldata(&interface), InstanceId::MAIN, &interface), Ok(transaction));
    }

    #[test]
    fn any_bytes_decode_to_typed_values(
        types in prop::collection::vec(any_type(), 1..4),
        words in prop::collection::vec(prop_oneof![0..200u64, any::<u64>()], 0..40),
        cut in 0..32usize,
    ) {
        let mut data: Vec<u8> = words.iter().flat_map(|word| U256::from(*word).to_be_bytes::<32>()).collect();
        data.truncate(data.len().saturating_sub(cut));
        let inputs = parameters(types);
        let values = encode::decode(&inputs, &data);
        for (value, input) in values.iter().zip(&inputs) {
            prop_assert!(input.ty.accepts(value), "{value:?}");
        }
        let mut encoded = Vec::new();
        encode::encode(&values, &mut encoded);
        prop_assert_eq!(encode::decode(&inputs, &encoded), values);
    }

    #[test]
    fn json_and_text_read_back(types in prop::collection::vec(any_type(), 0..4), seed: u64) {
        let inputs = parameters(types);
        let interface = interface(inputs.clone());
        let sequence = any_sequence(&interface, seed);
        for (value, input) in sequence.setup.main().unwrap().arguments.iter().zip(&inputs) {
            prop_assert_eq!(text::parse(&text::to_text(value), &input.ty), Ok(value.clone()));
        }
        let json = sequence.to_json(&interface).to_string();
        let json = serde_json::from_str(&json).expect("JSON");
        prop_assert_eq!(Sequence::from_json(&json, &interface), Ok(sequence));
    }

    #[test]
    fn a_mutation_changes_exactly_one_place(ty in any_type(), seed: u64) {
        let (dictionary, accounts) = world();
        let source = ValueSource::sample(&dictionary, &accounts);
        let mut rng = ChaCha8Rng::seed_from_u64(seed);
        let mut before = ty.generate(&mut rng, &source);
        for _ in 0..20 {
            let mut after = before.clone();
            let at = mutate(&mut after, &ty, &mut rng, &source).expect("a type with several values");
            prop_assert!(ty.accepts(&after), "{after:?}");
            prop_assert_ne!(&after, &before);
            prop_assert_eq!(undone(after.clone(), &before, &ty, &at), before);
            before = after;
        }
    }

    #[test]
    fn set_word_round_trips(ty in any_type(), seed: u64) {
        let (dictionary, accounts) = world();
        let source = ValueSource::sample(&dictionary, &accounts);
        let mut rng = ChaCha8Rng::seed_from_u64(seed);
        let value = ty.generate(&mut rng, &source);
        let donor = ty.generate(&mut rng, &source);
        for (at, old) in words(&value, &ty) {
            prop_assert_eq!(word(&value, &at), Some(old));
            prop_assert!(shape(&ty, &at).is_some());
            let random = U256::from_limbs(rng.random());
            for new in [old, U256::ZERO, U256::ONE, U256::MAX, random, word(&donor, &at).unwrap_or(old)] {
                let mut changed = value.clone();
                if set_word(&mut changed, &ty, &at, new) {
                    prop_assert_eq!(word(&changed, &at), Some(new));
                    prop_assert!(ty.accepts(&changed), "{changed:?}");
                    let same = words(&changed, &ty).into_iter().filter(|other| words(&value, &ty).contains(other));
                    // A new length adds or removes words; any other change affects one word.
                    if at.part != ValuePart::Length {
                        let expected = words(&value, &ty).len() - usize::from(new != old);
                        prop_assert_eq!(same.count(), expected);
                    }
                } else {
                    prop_assert_eq!(&changed, &value);
                    prop_assert_ne!(new, old);
                }
            }
        }
    }

    #[test]
    fn adapting_to_the_same_interface_changes_nothing(types in prop::collection::vec(any_type(), 0..4), seed: u64) {
        let interface = interface(parameters(types));
        let sequence = any_sequence(&interface, seed);
        prop_assert_eq!(Adaptation::between(&interface, &interface).sequence(&sequence), sequence);
    }

    #[test]
    fn adapted_calls_are_well_typed_and_in_order(
        before in prop::collection::vec(any_type(), 0..4),
        after in prop::collection::vec(any_type(), 0..4),
        names in prop::collection::vec(0..5_u32, 4),
        seed: u64,
    ) {
        let mut inputs = parameters(after);
        for (input, name) in inputs.iter_mut().zip(names) {
            input.name = format!("p{name}");
        }
        let (from, to) = (interface(parameters(before)), interface(inputs.clone()));
        let sequence = any_sequence(&from, seed);
        let adapted = Adaptation::between(&from, &to).sequence(&sequence);
        let calls = adapted.transactions.iter().map(|call| &call.arguments).chain([&adapted.setup.main().unwrap().arguments]);
        for arguments in calls {
            prop_assert_eq!(arguments.len(), inputs.len());
            prop_assert!(inputs.iter().zip(arguments).all(|(input, value)| input.ty.accepts(value)), "{arguments:?}");
            let mut encoded = Vec::new();
            encode::encode(arguments, &mut encoded);
            prop_assert_eq!(&encode::decode(&inputs, &encoded), arguments);
        }
        let order = |sequence: &Sequence| sequence.transactions.iter().map(|call| call.env).collect::<Vec<_>>();
        prop_assert_eq!(order(&adapted), order(&sequence), "the function has its name still");
    }
}

/// Random block fields, each set or unset.
fn any_block<R: Rng + RngExt>(rng: &mut R) -> BlockWords {
    BlockWords {
        prevrandao: rng.random::<bool>().then(|| U256::from_limbs(rng.random())),
        base_fee: rng.random::<bool>().then(|| rng.random()),
        coinbase: rng.random::<bool>().then(|| Address::repeat_byte(rng.random())),
    }
}

/// A deployment and three calls of its one function.
fn any_sequence(calls: &CallTable, seed: u64) -> Sequence {
    let mut rng = ChaCha8Rng::seed_from_u64(seed);
    let inputs = &calls.main().interface.functions[0].inputs;
    let (instance, sender, value) = (InstanceId::MAIN, Address::ZERO, U256::ZERO);
    let deployment = Deployment { instance, arguments: draw(inputs, &mut rng), sender, value };
    let transactions = (0..3).map(|_| Transaction {
        call: CallId::main(FunctionId(0)),
        arguments: draw(inputs, &mut rng),
        sender: Address::repeat_byte(rng.random()),
        value: U256::from(rng.next_u64()),
        env: EnvStep {
            seconds: rng.next_u64(),
            blocks: rng.next_u64(),
            block: any_block(&mut rng),
            is_batched: rng.next_u64().is_multiple_of(2),
        },
        at: None,
        gas_limit: None,
        callback: None,
    });
    Sequence { transactions: transactions.collect(), setup: Setup::of(deployment) }
}
