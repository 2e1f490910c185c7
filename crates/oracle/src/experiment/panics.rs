//! Whether a function that was seen to panic does so in every call. The proof shows that no path of its bytecode succeeds,
//! in any state, or else while the storage that nothing can set is zero. It does not depend on the fuzzer's progress or on
//! a stand-in's answers.

mod paths;
mod word;

use alloy_primitives::{U256, U512};
use bellwether_evm::{
    code::{BlockId, Exit, Layout, Program, ProgramId, Programs, Stage},
    evm::{Failure, FailureKind},
};
use bellwether_source::compile::{Build, ContractId, ContractKind};
use parking_lot::Mutex;
use paths::{Bits, Edge, Paths};
use std::{collections::BTreeMap, sync::Arc};
use word::{Terms, namespace};

const IN_ANY_STATE: &str = "Every call of the function fails, whatever its arguments and the state.";
const NEVER_SET: &str =
    "Every call of the function fails: it needs storage that is still zero, and no successful call can set it.";

type Function = (ProgramId, [u8; 4]);

/// The cached results for the functions of one build.
#[derive(Debug, Clone, Default)]
pub(crate) struct Proofs(Arc<Mutex<BTreeMap<Function, Option<Proof>>>>);

/// The paths of a function, none of which succeeds.
#[derive(Debug)]
struct Proof {
    paths: Paths,
    explanation: &'static str,
}

impl Proofs {
    /// Why no call of the failing function can succeed, if this check is to blame.
    pub(crate) fn explain(&self, build: &Build, programs: &Programs, failure: &Failure) -> Option<&'static str> {
        let (program, selector) = (programs.find(failure.program)?, failure.selector?);
        let mut proofs = self.0.lock();
        let proof = proofs
            .entry((failure.program, selector))
            .or_insert_with(|| prove(build, programs, program, selector))
            .as_ref()?;
        // A quoter also never succeeds, but passes its checks and reverts with a result. The optimizer removes the branch of a
        // check that it can decide.
        let is_forced = last_branch(program, &failure.history).is_some_and(|it| proof.paths.forced.contains(&it));
        let is_only_error = proof.paths.errors.len() == 1 && matches!(failure.kind, FailureKind::Panic(_));
        (is_forced || is_only_error).then_some(proof.explanation)
    }
}

fn last_branch(program: &Program, history: &[BlockId]) -> Option<Edge> {
    let at = history.iter().rposition(|it| program.block(*it).exit == Exit::Branch)?;
    Some((last_source_block(program, &history[..=at]), history[at], *history.get(at + 1)?))
}

/// Via-IR code may map no jump to a source. The entry block then stands in, as in [`Paths`].
fn last_source_block(program: &Program, history: &[BlockId]) -> BlockId {
    history.iter().copied().rfind(|it| program.is_in_source(program.block(*it).last)).unwrap_or(BlockId(0))
}

fn prove(build: &Build, programs: &Programs, program: &Program, selector: [u8; 4]) -> Option<Proof> {
    let id = program.contract;
    let is_declared = build.contract(id).abi.functions().any(|function| function.selector().0 == selector);
    if program.stage != Stage::Runtime || !is_declared || !is_own(build, id) || is_template(build, id) {
        return None;
    }
    if !program.may_always_fail(selector, || fails_on_zeros(build, program, selector).is_some()) {
        return None;
    }
    let terms = &mut Terms::new(build);
    let paths = Paths::of(program, Some(selector), &Bits::new(), terms)?;
    if !paths.may_succeed {
        return Some(Proof { paths, explanation: IN_ANY_STATE });
    }
    let mut zero = bits_read(paths);
    let failing =
        |zero: &Bits, terms: &mut Terms| Paths::of(program, Some(selector), zero, terms).filter(|it| !it.may_succeed);
    let mut paths = failing(&zero, terms)?;
    let is_upgradeable = Layout::is_upgradeable(build, id);
    if is_upgradeable {
        // A variable that this version only reads was set by an earlier one.
        let all = Paths::of(program, None, &Bits::new(), terms)?;
        zero.retain(|it, _| !all.may_set(*it).is_zero());
        paths = failing(&zero, terms)?;
    }
    // By induction, the bits stay zero if nothing sets one while all are.
    'induction: loop {
        for other in [id].into_iter().chain(build.contract_ids().filter(|it| *it != id && is_own(build, *it))) {
            let is_shared = |slot: U256| other == id || shares(build, programs, [id, other], slot);
            let shared = Bits::from_iter(zero.clone().into_iter().filter(|(it, _)| it.root().is_some_and(is_shared)));
            for stage in [Stage::Creation, Stage::Runtime].into_iter().filter(|_| !shared.is_empty()) {
                let all = Paths::of(programs.find(programs.id(other, stage))?, None, &shared, terms)?;
                let left = Bits::from_iter(shared.iter().map(|(it, bits)| (*it, *bits & !all.may_set(*it))));
                if left != shared {
                    zero.extend(left);
                    // An earlier version may have set the rest of a slot.
                    zero.retain(|_, bits| if is_upgradeable { *bits == U256::MAX } else { !bits.is_zero() });
                    paths = failing(&zero, terms)?;
                    continue 'induction;
                }
            }
        }
        return Some(Proof { paths, explanation: NEVER_SET });
    }
}

/// The paths of a function while all the storage that it reads is zero, if none succeeds. Each proof needs this.
fn fails_on_zeros(build: &Build, program: &Program, selector: [u8; 4]) -> Option<Paths> {
    let terms = &mut Terms::new(build);
    match Paths::of(program, Some(selector), &Bits::new(), terms)? {
        paths if paths.may_succeed => {
            Paths::of(program, Some(selector), &bits_read(paths), terms).filter(|it| !it.may_succeed)
        }
        paths => Some(paths),
    }
}

fn bits_read(paths: Paths) -> Bits {
    paths.reads.into_iter().filter(|read| read.root().is_some()).map(|read| (read, U256::MAX)).collect()
}

/// Whether the project deploys a contract as it is, with its own storage.
fn is_own(build: &Build, id: ContractId) -> bool {
    let contract = build.contract(id);
    let source = build.source(contract.source);
    contract.is_deployable()
        && contract.kind != ContractKind::Library
        && !build.is_wrapper(id)
        && !source.foreign
        && !source.is_test
}

/// Whether a derived contract may override a function. The derived contract is judged instead.
fn is_template(build: &Build, id: ContractId) -> bool {
    let contract = build.contract(id);
    let semantics = build.semantics();
    let mut functions = semantics.definition_of(contract).definitions().filter_map(|member| member.as_function());
    semantics.heirs_of(contract).any(|(source, _)| !build.source(source).is_test)
        && functions.any(|function| function.is_virtual())
}

/// Whether the second contract may run on the first one's variable, as a derived contract, a facet or another version does.
fn shares(build: &Build, programs: &Programs, [own, other]: [ContractId; 2], slot: U256) -> bool {
    if namespace(slot).is_some() {
        let mut codes =
            [Stage::Creation, Stage::Runtime].into_iter().filter_map(|it| programs.find(programs.id(other, it)));
        return codes.any(|code| code.constants().iter().any(|constant| namespace(*constant) == namespace(slot)));
    }
    let (Some(own), Some(other)) = (programs.layout(build, own), programs.layout(build, other)) else { return true };
    let begin = U512::from(slot) * U512::from(32);
    let mut fields = own.fields.iter().filter(|field| field.begin < begin + U512::from(32) && begin < field.end);
    fields.any(|field| other.fields.iter().any(|it| it.begin == field.begin && it.name == field.name))
}
