//! Writes an inferred world as a test contract with a `setUp()`, for the user to correct. It is not compiled here.

use super::{
    draft::{Draft, Functions, Target},
    model::{Item, Statement, code_of, uses},
    plan::pinned,
    replay::Replayed,
    script::{Needs, Script, mentions},
    write::{
        Writer,
        pranks::{ACCOUNTS, looped},
    },
};
use bellwether_evm::evm::Status;
use bellwether_world::{
    harness::Harness,
    input::{InstanceId, Origin, Sequence, Setup, SetupStep},
    world::{ACTORS, World},
};

/// The contract for a setup of a harness. `None` if the project's compiler is too old for it.
pub(super) fn draft(target: Target<'_>, harness: &Harness, setup: &Setup) -> Option<Draft> {
    let sequence = runnable(harness, setup)?;
    let (script, replay) = (Script::of(harness, &sequence), Replayed::of(harness, None, &sequence)?);
    let frame = target.frame(harness, &script).ok()?;
    // The fuzzer goes on to use its own accounts in this world.
    let mut needs = Needs { contract_addresses: false, ..Needs::everything(harness, &script, replay.before(0)) };
    loop {
        let mut writer =
            Writer::new((harness, target.project, &frame.framework), (&script, &needs), frame.types(harness), None);
        writer.is_set_up = true;
        let steps = Vec::from_iter(script.steps.iter().zip(&replay.steps));
        let body = looped(&writer.steps(&steps));
        let code = code_of(&body);
        if let Some(pinned) = pinned(harness, (&script, &needs), &replay, &code) {
            needs = pinned;
            continue;
        }
        let funds = writer.fund(|name| ACTORS.iter().any(|it| it.name == name) || uses(&code, name));
        let set_up = [writer.start(), funds, vec![Statement::Blank], body].concat();
        let mut draft = frame.draft(
            &writer,
            &script,
            Functions { parameter: String::new(), attributes: String::new(), set_up, test: None, message: "" },
        );
        let list = format!("    address[] {ACCOUNTS} = [{}];\n", ACTORS.map(|it| it.name).join(", "));
        draft.variables.extend(uses(&code, ACCOUNTS).then(|| Item { name: ACCOUNTS.to_owned(), text: list }));
        let name = &harness.compiled().name;
        draft.contract = format!("{name}World");
        draft.comment = vec![
            format!(
                "Bellwether fuzzes {name} in the state that setUp() leaves. This is the deployment that it inferred:"
            ),
            "correct the contracts, arguments and calls to match yours.".to_owned(),
        ];
        return Some(draft);
    }
}

/// A setup up to its first failing deployment, without spare instances and calls that revert.
fn runnable(harness: &Harness, setup: &Setup) -> Option<Sequence> {
    let planned = Sequence { setup: setup.clone(), transactions: Vec::new() };
    let (mut all, mut kept) = (setup.steps().iter(), Vec::new());
    harness.run(&mut harness.executor(), &planned, |step| {
        let is_kept = step.outcome.status == Status::Success || step.action.transaction().is_none();
        kept.extend(all.next().filter(|_| is_kept).cloned());
    });
    kept.retain(|step| match step {
        SetupStep::Deploy(deployment) => !is_spare(harness, setup, deployment.instance),
        SetupStep::Call(call) => !is_spare(harness, setup, call.call.target),
    });
    Some(Sequence { setup: Setup::new(kept)?, ..planned })
}

/// Whether an instance is a stub that only variations of the setup use, since a mock has replaced it.
fn is_spare(harness: &Harness, setup: &Setup, id: InstanceId) -> bool {
    let (calls, instance) = (&harness.calls, harness.calls.instance(id));
    instance.origin == Origin::StandIn
        && !World::is_at_fixed_address(id, calls)
        && calls.fitting().values().all(|fitting| fitting.first() != Some(&instance.address))
        && setup.steps().iter().all(|step| match step {
            SetupStep::Call(call) if call.call.target == id => true,
            _ => !mentions(harness, step, instance.address),
        })
}
