//! Writes the passing of time. Via-IR takes `block.timestamp` for constant within a call, so its tests set absolute times.

use super::Writer;
use crate::{
    model::{Statement, simple},
    print::wrap::grouped,
};
use bellwether_evm::evm::Moment;
use revm::bytecode::opcode;

const UNITS: [(u64, &str); 3] = [(86_400, "days"), (3_600, "hours"), (60, "minutes")];

/// The loop that a call belongs to: its number of rounds, and the time that one takes.
#[derive(Debug, Clone, Copy)]
pub(super) struct Rounds {
    pub(super) count: u64,
    pub(super) seconds: u64,
    pub(super) blocks: u64,
}

impl Writer<'_> {
    /// Sets what the test needs of the chain on which the fuzzer starts.
    pub(crate) fn start(&self) -> Vec<Statement> {
        let (genesis, forge) = (&self.harness.world.genesis, &self.harness.build.tools().chain);
        let settings = [
            (self.needs.chain_id, "chainId", genesis.chain_id(), forge.chain_id),
            (self.needs.start_time, "warp", genesis.moment().timestamp, forge.timestamp),
            (self.needs.start_block, "roll", genesis.moment().number, forge.number),
        ];
        let needed = settings.into_iter().filter(|(is_needed, _, value, default)| *is_needed && value != default);
        // A chain id is a name, which is known by its digits.
        let literal = |cheatcode, value: u64| if cheatcode == "chainId" { value.to_string() } else { number(value) };
        needed.map(|(_, cheatcode, value, _)| simple!("vm.{cheatcode}({})", literal(cheatcode, value))).collect()
    }

    /// Moves from one block to another. In a loop, these are the blocks of its last round.
    pub(super) fn wait(&self, now: Moment, then: Moment, rounds: Option<Rounds>) -> Vec<Statement> {
        let absolute = |last: u64, step: fn(Rounds) -> u64| match rounds {
            Some(it) => format!(
                "{} + i * {}",
                number(last.saturating_sub(step(it).saturating_mul(it.count - 1))),
                number(step(it))
            ),
            None => number(last),
        };
        let (mut statements, is_absolute) = (Vec::new(), self.project.compiler.via_ir);
        if then.timestamp > now.timestamp {
            let seconds = duration(then.timestamp - now.timestamp);
            statements.push(match self.framework.has("skip") {
                _ if is_absolute => simple!("vm.warp({})", absolute(then.timestamp, |it| it.seconds)),
                true => simple!("skip({seconds})"),
                false => simple!("vm.warp(block.timestamp + {seconds})"),
            });
        }
        if then.number > now.number && self.needs.blocks {
            statements.push(match is_absolute {
                true => simple!("vm.roll({})", absolute(then.number, |it| it.blocks)),
                false => simple!("vm.roll(block.number + {})", number(then.number - now.number)),
            });
        }
        statements.extend(block_fields(now, then));
        let mut code = self.harness.code().iter().map(|id| self.harness.programs.get(*id));
        if then.base_fee != now.base_fee && code.any(|program| program.has_opcode(opcode::GASPRICE)) {
            statements.push(simple!("vm.txGasPrice({})", number(then.base_fee)));
        }
        statements
    }

    /// Sets the whole block, after the state was rolled back to `now`.
    pub(crate) fn jump(now: Moment, then: Moment) -> Vec<Statement> {
        let clock = [simple!("vm.warp({})", number(then.timestamp)), simple!("vm.roll({})", number(then.number))];
        clock.into_iter().chain(block_fields(now, then)).collect()
    }
}

fn block_fields(now: Moment, then: Moment) -> impl Iterator<Item = Statement> {
    let fields = [
        (then.prevrandao != now.prevrandao).then(|| simple!("vm.prevrandao(bytes32({:#066x}))", then.prevrandao)),
        (then.base_fee != now.base_fee).then(|| simple!("vm.fee({})", number(then.base_fee))),
        (then.coinbase != now.coinbase).then(|| simple!("vm.coinbase({})", then.coinbase)),
    ];
    fields.into_iter().flatten()
}

fn number(value: u64) -> String {
    grouped(&value.to_string())
}

/// A number of seconds in the largest unit that divides it.
fn duration(seconds: u64) -> String {
    let unit = UNITS.into_iter().find(|(unit, _)| seconds.is_multiple_of(*unit));
    unit.map_or_else(|| number(seconds), |(unit, name)| format!("{} {name}", number(seconds / unit)))
}
