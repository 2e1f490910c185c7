//! A [`Plan`] is the content of a test before it is written: a shrunk script, and what its last call must not do.

mod edited;
mod fuzz;
mod upgrade;
mod wording;

pub(super) use wording::failure_message;

use super::{
    assertion::Assertion,
    check,
    draft::{Draft, Functions, Target},
    effects::Effects,
    error::RegressionError,
    fuzzed_amount::FuzzedAmount,
    inheriting,
    law::{Derivation, compares_blocks},
    model::{Check, Statement, TestStep, code_of, simple, uses},
    nearest::{Edit, Line},
    observed::Observed,
    replay::Replayed,
    restate::restated,
    script::{Needs, Script, is_hard_coded, transaction},
    shrink::{Freedom, shrink},
    write::{Writer, pranks, quotes},
};
use alloy_primitives::{Address, U256};
use bellwether_evm::{
    code::Clash,
    evm::{SlotAccess, Status},
};
use bellwether_finding::Finding;
use bellwether_oracle::{
    experiment::{CheckFailure, Effect, Law, Term},
    oracle::{Grounds, is_attack},
    proof::ProxyFault,
};
use bellwether_source::project::Project;
use bellwether_upgrade::{SlotProbe, probes};
use bellwether_world::{
    harness::Harness,
    input::{PropertyKind, Sequence, SetupStep, Transaction},
    world::users,
};
use std::{
    cell::RefCell,
    collections::{BTreeMap, BTreeSet},
    ops::Range,
};
use wording::{name, rule_lines};

/// The message with which a test that pins a behaviour fails.
pub(super) const PIN_MESSAGE: &str = "the pinned behaviour changed";

/// A test that is decided, apart from its style.
#[derive(Clone)]
pub(super) struct Plan<'a> {
    harness: &'a Harness,
    script: Script,
    needs: Needs,
    replay: Replayed<'a>,
    purpose: Purpose<'a>,
    /// The law of a finding, or those of the pinned balances and slots.
    laws: Vec<Law>,
    name: String,
    comment: Vec<String>,
    /// The parameter of a fuzz test.
    fuzzed: Option<FuzzedAmount>,
    /// The number of steps at the end of the setup that a fuzz test makes itself.
    funding: usize,
    /// The statements of the project's tests that stand for its steps.
    edit: Option<std::sync::Arc<Edit>>,
}

struct Bodies {
    set_up: Vec<Statement>,
    test: Vec<Statement>,
    /// The number of the test's last statements at which it may fail.
    checked: Option<usize>,
}

#[derive(Clone, Copy)]
enum Purpose<'a> {
    Finding(&'a Finding),
    Pin(&'a [Assertion]),
}

impl<'a> Plan<'a> {
    /// The test of a finding, in all of the fuzzer's world.
    pub(super) fn new(finding: &'a Finding) -> Result<Self, RegressionError> {
        let (harness, mut sequence) = calls(finding);
        if harness.build.source(harness.compiled().source).is_generated_test() {
            return Err(RegressionError::NotVisible {
                why: "it is the failure of a generated test, which needs no other",
            });
        }
        if harness.calls_svm(&sequence) {
            return Err(RegressionError::NotVisible {
                why: "it needs values of `svm` or `vm.random…`, which a plain `forge test` cannot choose; make them parameters",
            });
        }
        for call in sequence.transactions.iter_mut().filter(|call| call.has_svm_words()) {
            call.callback = None;
        }
        if finding.proof.flipped().is_some() {
            return Err(RegressionError::NotVisible {
                why: "it is the failure of a recorded test, which needs no other",
            });
        }
        if finding.proof.annotation().is_some() && harness.has_fixed_setup() && sequence.transactions.is_empty() {
            return Err(RegressionError::NotVisible {
                why: "the annotation is false inside `setUp()`, which ends before a test begins",
            });
        }
        let replay = Replayed::of(harness, Some(finding.violation.oracle), &sequence).ok_or(RegressionError::Gone)?;
        let is_unit_test = |call: &Transaction| harness.calls.property(call.call) == Some(PropertyKind::UnitTest);
        if matches!(&sequence.transactions[..], [only] if is_unit_test(only))
            && finding.proof.annotation().is_none()
            && (replay.last.outcome.status != Status::Success || replay.last.after.has_failed())
        {
            return Err(RegressionError::AlreadyFails {
                test: harness.calls.function(sequence.transactions[0].call).name.clone(),
            });
        }
        let law =
            Derivation { finding, replayed: &replay, first_own: Script::of(harness, &sequence).inherited }.law()?;
        let title =
            format!("Bellwether finding {}: {}, {}:{}.", finding.id, finding.what, finding.file, finding.lines.line);
        let fork = finding.proof.fork.iter().map(|block| match harness.world.genesis.forked_block() {
            Some(first) => {
                format!(
                    "Found on a fork of {block}. Run it with `--fork-url <URL> --fork-block-number {}`.",
                    first.number
                )
            }
            None => format!("Found on a fork of {block}."),
        });
        // An isolated call starts with empty transient storage.
        let is_transient = matches!(&finding.proof.grounds, Grounds::Overwrites(it) if it.write.is_transient);
        let config = (is_transient && law == Law::never(Effect::Collision) || sequence.has_batch())
            .then(|| "forge-config: default.isolate = false".to_owned());
        let rule = rule_lines(finding).unwrap_or_default();
        let comment = std::iter::once(title).chain(rule).chain(fork).chain(config).collect();
        let titles = (name(finding, (harness, &sequence), &law), comment);
        Ok(Self::of(&sequence, replay, (Purpose::Finding(finding), vec![law]), titles))
    }

    /// A test that pins what the last call of a sequence does.
    pub(super) fn pinning(
        (harness, sequence): (&'a Harness, &Sequence),
        (name, expected): (String, String),
        assertions: &'a [Assertion],
    ) -> Result<Self, RegressionError> {
        let replay = Replayed::of(harness, None, sequence).ok_or(RegressionError::Gone)?;
        Ok(Self::of(
            sequence,
            replay,
            (Purpose::Pin(assertions), assertions.iter().filter_map(Assertion::law).collect()),
            (name, vec![format!("Pins this behaviour: {expected}.")]),
        ))
    }

    fn of(
        sequence: &Sequence,
        replay: Replayed<'a>,
        (purpose, laws): (Purpose<'a>, Vec<Law>),
        (name, comment): (String, Vec<String>),
    ) -> Self {
        let harness = replay.last.harness;
        let script = Script::of(harness, sequence);
        let needs = Needs::everything(harness, &script, replay.before(script.inherited));
        Self {
            harness,
            script,
            needs,
            replay,
            purpose,
            laws: Vec::new(),
            name,
            comment,
            fuzzed: None,
            funding: 0,
            edit: None,
        }
        .asserting(laws)
    }

    fn asserting(self, laws: Vec<Law>) -> Self {
        let calls =
            self.script.calls.max(usize::from(!self.replay.last.is_deployment && !self.script.own().is_empty()));
        Self { laws: laws.into_iter().map(|law| restated(law, &self.replay, calls)).collect(), ..self }
    }

    /// The effect that the law of a finding is about.
    fn effect(&self) -> Option<&Effect> {
        Some(self.laws.first()?.effect()?.0)
    }

    /// The same plan, or one that checks the effects of the last call if a test cannot state the broken annotation.
    pub(super) fn or_by_effects(self, target: Target<'_>) -> Self {
        let is_unstated = self.effect() == Some(&Effect::BrokenAnnotation) && self.write(target).is_err();
        is_unstated.then(|| self.by_effects()).flatten().unwrap_or(self)
    }

    /// The plan that checks the effects of the last call in place of the annotation; `None` if this one states none.
    pub(super) fn by_effects(&self) -> Option<Self> {
        let (Purpose::Finding(finding), Some(Effect::BrokenAnnotation)) = (self.purpose, self.effect()) else {
            return None;
        };
        let law = Derivation { finding, replayed: &self.replay, first_own: self.script.inherited }.without_annotation();
        Some(self.clone().asserting(vec![law]))
    }

    /// Writes the test without what it does not need.
    pub(super) fn shrunk_draft(&self, target: Target<'_>) -> Result<Draft, RegressionError> {
        Ok(self.shrunk_with_plan(target)?.0)
    }

    /// The same, with the shrunk plan if there is one.
    pub(super) fn shrunk_with_plan(&self, target: Target<'_>) -> Result<(Draft, Option<Self>), RegressionError> {
        let old_slot = self.finding().and_then(|finding| finding.proof.old_slot());
        let is_fixed = old_slot.is_some_and(|it| it.has_keys) || self.effects().is_some_and(|it| it.has_hashed_slot());
        // The slot of a mapping's entry is written as a number, which follows from the key.
        let has_keys = self.moved().iter().any(|moved| !moved.before.route.is_empty());
        let mut kept = Needs {
            deployer: is_fixed,
            account_addresses: is_fixed || has_keys,
            contract_addresses: is_fixed,
            ..Needs::default()
        };
        let unshrunk_probes = self.probes();
        while let Some(plan) = self.shrunk(target.project, &kept) {
            if !plan.checks_same_slots(&unshrunk_probes) {
                // A getter may need the time. Otherwise it needs a step that was dropped.
                if std::mem::replace(&mut kept.start_time, true) {
                    break;
                }
                continue;
            }
            // A check may need values of the finding that the shrunk calls do not have.
            let Ok((draft, code)) = plan.write(target) else { break };
            // An address that could only be written as a literal must stay what it is, which takes new rehearsals.
            match pinned(self.harness, (&plan.script, &plan.needs), &plan.replay, &code) {
                Some(needs) => kept = Needs { start_time: kept.start_time, ..needs },
                None => return Ok((draft, Some(plan))),
            }
        }
        Ok((self.draft(target)?, None))
    }

    fn finding(&self) -> Option<&'a Finding> {
        match self.purpose {
            Purpose::Finding(finding) => Some(finding),
            Purpose::Pin(_) => None,
        }
    }

    /// The variables that an upgrade has moved.
    fn moved(&self) -> &'a [Clash] {
        self.finding().map_or(&[], |finding| finding.proof.moved())
    }

    /// The call that checks each moved variable. Those calls are not rehearsed.
    fn probes(&self) -> Vec<Option<SlotProbe>> {
        probes(self.harness, &self.replay.last.after, self.moved())
    }

    /// Whether this plan finds a call for each moved variable for which another plan has one.
    fn checks_same_slots(&self, other_probes: &[Option<SlotProbe>]) -> bool {
        self.probes().iter().zip(other_probes).all(|(own, other)| own.is_some() || other.is_none())
    }

    /// The plan without what its test does not need, but with the addresses of `kept`; `None` if a rehearsal cannot tell.
    fn shrunk(&self, project: &Project, kept: &Needs) -> Option<Self> {
        let (harness, last, effects) = (self.harness, &self.replay.last, self.effects());
        let has_failed = last.outcome.status != Status::Success;
        let (mut observed, mut old_slot) = (Observed { laws: &self.laws, ..Observed::default() }, Vec::new());
        let (oracle, needs_world) = match self.purpose {
            Purpose::Pin(_) if last.after.forked_block().is_some() => return None,
            Purpose::Pin(assertions) => {
                observed.pins = assertions;
                (None, has_failed)
            }
            Purpose::Finding(finding) => {
                let proof = &finding.proof;
                let mut operands = proof.annotation().into_iter().flat_map(|it| &it.operands);
                // Other addresses have other state on a fork, and a comparison of two blocks or with a block's value needs that very
                // block.
                if proof.fork.is_some()
                    || self.laws.iter().any(compares_blocks)
                    || operands
                        .any(|(operand, _)| is_copied_block_field(&operand.text, self.script.may_read_clock(project)))
                {
                    return None;
                }
                let address = harness.calls.main().address;
                old_slot.extend(proof.old_slot().into_iter().map(|old| SlotAccess { address, slot: old.used }));
                observed = match &effects {
                    Some(effects) => Observed { slots: &effects.slots, has_output: true, ..observed },
                    None => Observed { slots: &old_slot, names_accounts: true, ..observed },
                };
                if matches!(proof.proxy_fault(), Some(ProxyFault::Lost { .. })) {
                    observed.upgrade_steps = self.upgrade_steps();
                }
                let may_fail =
                    matches!(self.effect(), Some(Effect::FailedCheck(CheckFailure::Panic(_) | CheckFailure::BurntGas)));
                // The rehearsal does not write the shared slot, so its call takes another path than the test's.
                (Some(finding.violation.oracle), has_failed && !may_fail || proof.shared_slot().is_some())
            }
        };
        // A pin is run on its mutant, and replaced if it has lost too much.
        let world = !needs_world || matches!(self.purpose, Purpose::Pin(_));
        // A fix may be in any initializer of a proxy, but that of a layout is in the declarations.
        let is_of_layout = self.finding().is_some_and(|finding| finding.stored.is_some());
        let steps = !needs_world && (harness.proxied().is_none() || is_of_layout);
        let freedom = Freedom {
            world,
            steps,
            dependencies: is_of_layout,
            clock: !(kept.start_time || project.compiler.via_ir && self.script.waits()),
            kept,
        };
        let (whole, start) = ((self.script.clone(), self.needs.clone()), self.replay.before(self.script.inherited));
        let (script, needs) = shrink(harness, whole, start, observed, freedom);
        let replay = match script == self.script {
            true => self.replay.clone(),
            false => Replayed::of(harness, oracle, &script.sequence()?)?,
        };
        Some(Self {
            script,
            needs,
            replay,
            laws: self.laws.clone(),
            name: self.name.clone(),
            comment: self.comment.clone(),
            edit: None,
            ..*self
        })
    }

    /// What the test compares, if it checks the effects of its last call.
    fn effects(&self) -> Option<Effects> {
        let (Purpose::Finding(finding), Some(Effect::SameResults)) = (self.purpose, self.effect()) else { return None };
        Some(Effects::of(finding, &self.replay.last))
    }

    /// Writes the test.
    pub(super) fn draft(&self, target: Target<'_>) -> Result<Draft, RegressionError> {
        Ok(self.write(target)?.0)
    }

    /// The test, and the code of its functions.
    fn write(&self, target: Target<'_>) -> Result<(Draft, String), RegressionError> {
        let frame = target.frame(self.harness, &self.script)?;
        let context = (self.harness, target.project, &frame.framework);
        let mut writer = Writer::new(context, (&self.script, &self.needs), frame.types(self.harness), self.attacker());
        writer.has_signatures = self.replay.steps.iter().any(|step| !step.signatures.is_empty());
        writer.wrapper_path = frame.wrapper_path(self.harness);
        let fuzzed = self.fuzzed.map(|fuzzed| (fuzzed, writer.local("amount")));
        let Bodies { set_up, mut test, checked } = self.bodies(&mut writer)?;
        let code = [&set_up, &test].into_iter().chain(&writer.upgrade).map(|body| code_of(body) + ";").collect();
        let mut parameter = String::new();
        if let Some((fuzzed, name)) = fuzzed {
            (parameter, test) = (fuzzed.parameter(&name), fuzzed.body(&name, &test));
        }
        let (finding, message) = match self.purpose {
            Purpose::Finding(finding) => (Some(finding.id.clone()), failure_message(finding)),
            Purpose::Pin(_) => (None, PIN_MESSAGE.to_owned()),
        };
        let test = Some((self.name.as_str(), &self.comment[..], test));
        let model = self.edit.as_ref().and_then(|edit| edit.model.as_ref());
        let modifiers = self.edit.iter().flat_map(|edit| &edit.lines).filter_map(|line| match line {
            Line::Kept(quote) if quote.is_modifiers => Some(quote.text.as_str()),
            _ => None,
        });
        let attributes =
            Vec::from_iter([model.map_or("public", |model| model.visibility)].into_iter().chain(modifiers)).join(" ");
        let draft =
            frame.draft(&writer, &self.script, Functions { set_up, test, parameter, attributes, message: &message });
        let model = model.filter(|_| draft.is_in_place).map(|model| (model.name.clone(), model.indent.clone()));
        Ok((Draft { finding, model, checked, ..draft }, code))
    }

    fn bodies(&self, writer: &mut Writer<'_>) -> Result<Bodies, RegressionError> {
        let (script, is_hosted) = (&self.script, inheriting::parent(self.harness).is_some());
        let Some(last) = script.own().last() else {
            let test = vec![Statement::comment("setUp() fails until the bug is fixed, and this test with it.")];
            return Ok(Bodies { set_up: Vec::new(), test, checked: None });
        };
        // This check needs a recording of every step.
        let records_all = matches!(self.effect(), Some(Effect::SharedSlot(..)));
        let first_call =
            self.harness.history_start(&script.steps).unwrap_or_else(|| script.first_call() - self.funding);
        let split = if is_hosted || records_all { script.inherited } else { first_call };
        if is_hosted {
            writer.enter(self.replay.before(script.inherited));
        }
        if let Some(edit) = &self.edit {
            writer.start_edit(edit, &self.replay.last.after);
        }
        writer.is_set_up = true;
        let set_up = pranks::statements(&self.steps(writer, script.inherited..split), false);
        writer.is_set_up = false;
        let (mut steps, readings) = self.preparation(writer, split);
        let (replayed, earlier) = (&self.replay.steps[script.steps.len() - 1], RefCell::new(Vec::new()));
        let check =
            |writer: &Writer<'_>| self.check(writer).inspect(|check| earlier.borrow_mut().clone_from(&check.earlier));
        let mut helper = None;
        if let Some(edit) = &self.edit {
            steps.extend(self.edited_steps(writer, edit, script.steps.len() - 1..script.steps.len()));
            helper = self.last_helper(writer, edit)?;
        }
        let mut step = match (helper, last) {
            (Some(step), _) => step,
            (None, SetupStep::Deploy(deployment)) => writer.last_deployment(deployment, replayed, check)?,
            (None, SetupStep::Call(call)) => writer.last_call(call, replayed, check)?,
        };
        for (calls, position) in readings {
            let due =
                Vec::from_iter(earlier.borrow().iter().filter(|(own, _)| *own == calls).map(|(_, it)| it.clone()));
            steps.get_mut(position).unwrap_or(&mut step).prepare.splice(..0, due);
        }
        step.prepare.splice(..0, (!steps.is_empty()).then_some(Statement::Blank));
        let pranks_again = ["_revertsInside", "_paysOut"].iter().any(|it| uses(&code_of(&step.then), it));
        let is_code = |it: &&Statement| !matches!(it, Statement::Blank | Statement::Comment(_));
        let checked = step.act.iter().chain(&step.then).filter(is_code).count() + usize::from(pranks_again);
        steps.push(step);
        if let Some(edit) = &self.edit {
            writer.respect_open_pranks(&mut steps, edit.open_prank);
        }
        let mut test = pranks::statements(&steps, !pranks_again);
        if let Some(edit) = &self.edit {
            test = quotes::without_unused(test, edit);
        }

        let in_set_up = code_of(&set_up);
        let in_test = format!("{};{}", code_of(&test), code_of(writer.upgrade.as_deref().unwrap_or_default()));
        let start = if is_hosted { Vec::new() } else { writer.start() };
        let set_up = [start, writer.fund(|name| uses(&in_set_up, name)), set_up].concat();
        let funds = writer.fund(|name| !uses(&in_set_up, name) && (uses(&in_test, name) || name.contains('(')));
        let opening = Vec::from_iter(records_all.then(|| simple!("vm.startStateDiffRecording()")));
        let test = [opening, funds, self.fund_fuzzed_amount(writer), test].concat();
        Ok(Bodies { set_up, test, checked: Some(checked) })
    }

    /// Gives each account of a fuzz test the ether that it sends with the amount.
    fn fund_fuzzed_amount(&self, writer: &Writer<'_>) -> Vec<Statement> {
        let Some(FuzzedAmount { marker, .. }) = self.fuzzed else { return Vec::new() };
        let calls = self.script.own().iter().filter_map(transaction);
        let mut payments = BTreeMap::<String, usize>::new();
        for call in
            calls.flat_map(|call| std::iter::once(call).chain(call.callback_calls())).filter(|it| it.value == marker)
        {
            *payments.entry(writer.address(call.sender)).or_default() += 1;
        }
        let deal = |(account, count): (String, usize)| match count {
            1 => simple!("vm.deal({account}, {account}.balance + {marker})"),
            _ => simple!("vm.deal({account}, {account}.balance + {count} * uint256({marker}))"),
        };
        payments.into_iter().map(deal).collect()
    }

    /// The steps of the test function before the last one. Also returns where a law reads an earlier value: the number of calls from
    /// there on, and the index of the step.
    fn preparation(&self, writer: &mut Writer<'_>, mut start: usize) -> (Vec<TestStep>, Vec<(usize, usize)>) {
        let (end, mut earlier) = (self.script.steps.len(), BTreeSet::new());
        self.laws.iter().flat_map(|law| [&law.observed, &law.bound]).for_each(|term| add_readings(term, &mut earlier));
        let (mut steps, mut readings) = (Vec::new(), Vec::new());
        for calls in earlier.into_iter().rev() {
            steps.extend(self.steps(writer, start..end - calls));
            readings.push((calls, steps.len()));
            start = end - calls;
        }
        steps.extend(self.steps(writer, start..end - 1));
        (steps, readings)
    }

    /// The steps for a range of the script. One call of a helper stands for those of an upgrade.
    fn steps(&self, writer: &mut Writer<'_>, mut range: Range<usize>) -> Vec<TestStep> {
        if let Some(edit) = &self.edit {
            return self.edited_steps(writer, edit, range);
        }
        let Some(helper) = self.upgrade_helper() else { return self.plain_steps(writer, range) };
        if helper.deployment.is_some_and(|at| at + 1 == range.end) && writer.is_set_up {
            range.end -= 1;
        }
        if !range.contains(&helper.calls.start) {
            return self.plain_steps(writer, range);
        }
        let mut steps = self.plain_steps(writer, range.start..helper.calls.start);
        steps.push(self.write_upgrade(writer, &helper));
        steps.extend(self.plain_steps(writer, helper.calls.end..range.end));
        steps
    }

    fn plain_steps(&self, writer: &mut Writer<'_>, range: Range<usize>) -> Vec<TestStep> {
        let all = range.map(|at| (&self.script.steps[at], &self.replay.steps[at]));
        writer.steps(&Vec::from_iter(all))
    }

    fn check(&self, writer: &Writer<'_>) -> Result<Check, RegressionError> {
        match self.purpose {
            Purpose::Finding(finding) => check::of_finding(writer, (finding, &self.laws[0]), &self.replay),
            Purpose::Pin(assertions) => Ok(check::of_pins(writer, (assertions, &self.laws), &self.replay)),
        }
    }

    /// The unprivileged account that makes an exploit.
    fn attacker(&self) -> Option<Address> {
        let (Purpose::Finding(finding), Some(SetupStep::Call(last))) = (self.purpose, self.script.steps.last()) else {
            return None;
        };
        let account = last.callback.as_ref().map_or(last.sender, |it| it.account);
        let is_attack = last.callback.is_some() || is_attack(finding.violation.oracle);
        Some(account).filter(|it| is_attack && users().any(|user| user == *it))
    }
}

/// Adds the number of calls that follow each reading of a term, unless that is only the last one.
fn add_readings(term: &Term, calls: &mut BTreeSet<usize>) {
    match term {
        Term::Read(_, ago @ 2..) => drop(calls.insert(*ago)),
        Term::Sum(terms) => terms.iter().for_each(|term| add_readings(term, calls)),
        _ => {}
    }
}

/// Whether a test holds the value that this operand has in the finding's block.
fn is_copied_block_field(operand: &str, may_read_clock: bool) -> bool {
    operand.starts_with("block.") && !(may_read_clock && check::is_clock(operand))
}

/// The needs of a test whose `code` holds the address of an account or a contract that it would move; `None` if it holds none.
pub(super) fn pinned(
    harness: &Harness,
    (script, needs): (&Script, &Needs),
    replay: &Replayed<'_>,
    code: &str,
) -> Option<Needs> {
    let (code, start) = (code.to_lowercase(), replay.before(script.inherited));
    let numbers =
        BTreeSet::from_iter(code.split(|it: char| !it.is_alphanumeric() && it != '_').map(|it| it.replace('_', "")));
    let is_literal = |address: &Address| {
        code.contains(&format!("{address:x}")) || numbers.contains(&U256::from_be_slice(address.as_slice()).to_string())
    };
    let deployed = script.own().iter().filter_map(|step| match step {
        SetupStep::Deploy(it) if !is_hard_coded(harness, it.instance) => {
            Some(harness.calls.instance(it.instance).address)
        }
        _ => None,
    });
    let mut contracts = deployed.chain(replay.last.after.created().filter(|it| !start.has_code(*it)));
    if !needs.contract_addresses && contracts.any(|contract| is_literal(&contract)) {
        return Some(Needs { contract_addresses: true, account_addresses: true, deployer: true, ..needs.clone() });
    }
    let deployer = needs.deployer || script.deployer().as_ref().is_some_and(is_literal);
    let account_addresses = needs.account_addresses || script.accounts(harness).iter().any(is_literal);
    let is_changed = (deployer, account_addresses) != (needs.deployer, needs.account_addresses);
    is_changed.then(|| Needs { deployer, account_addresses, ..needs.clone() })
}

/// The world and the calls of a finding's test. Those of a shared slot call the implementation, and not its proxy.
pub(super) fn calls(finding: &Finding) -> (&Harness, Sequence) {
    match (finding.proof.shared_slot(), finding.proof.old_slot()) {
        (Some(it), _) => {
            (&it.harness, Sequence { setup: it.harness.setup.clone(), transactions: vec![it.call.clone()] })
        }
        (_, Some(it)) => (&finding.harness, it.sequence.clone()),
        _ => (&finding.harness, inheriting::sequence(finding)),
    }
}
