//! Shrinks the arguments of calldata passed as `bytes`, so that it still decodes as a call.

use super::attempt::{Attempt, Toward};
use bellwether_world::input::{CallTable, Field, Sequence, Transaction, Value};

impl Attempt<'_> {
    /// Simplifies the nested calls in a call's arguments.
    pub(super) fn simplify_nested(&mut self, index: usize) {
        let calls = &self.harness.calls;
        for argument in 0..self.best.transactions[index].arguments.len() {
            let read = |best: &Sequence| nested(best.transactions.get(index)?.arguments.get(argument)?, calls);
            let write = |best: &mut Sequence, call: &Transaction| {
                best.transactions[index].arguments[argument] = Value::Bytes(call.calldata(calls));
            };
            // Try removing one level of nesting.
            for inner in read(&self.best).iter().flat_map(|call| &call.arguments).filter_map(|it| nested(it, calls)) {
                let mut candidate = self.best.clone();
                write(&mut candidate, &inner);
                self.keep(candidate);
            }
            let Some(call) = read(&self.best) else { continue };
            let function = calls.function(call.call);
            for (field, _) in call.words(calls) {
                let Field::Argument { index: at, position } = &field else { continue };
                let ty = &function.inputs[usize::from(*at)].ty;
                if call.is_nested_call(&field, calls) || ty.leaf(&position.path).is_some_and(|it| it.is_contract()) {
                    continue;
                }
                self.descend(
                    Toward::of(ty, position),
                    |best| read(best)?.word(&field),
                    |best, word| {
                        let Some(mut call) = read(best) else { return false };
                        let is_set = call.set_word(function, &field, word);
                        write(best, &call);
                        is_set
                    },
                );
            }
        }
    }
}

fn nested(value: &Value, calls: &CallTable) -> Option<Transaction> {
    Transaction::encoded_by(value.as_bytes()?, calls)
}
