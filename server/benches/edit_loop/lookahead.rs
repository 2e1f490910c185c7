//! Times each plant with lookahead and without, from the build to the finding. The engine runs in this process, so that
//! compiling and the editor's delays stay out of the ratio.

use crate::{copy::ProjectCopy, plants::Plant};
use bellwether::{
    compile::{Build, Compiler, CompilerEvent, IncrementalCompiler},
    finding::Finding,
    fuzz::{Campaign, Configuration, Event, Focus, Options, Techniques},
    project::Config,
};
use std::{
    io::Write,
    path::Path,
    sync::{Arc, mpsc},
    time::{Duration, Instant},
};

/// Transactions before the first edit.
const WARM_UP: u64 = 100_000;
/// A plant that is not found counts as this time.
const LIMIT: Duration = Duration::from_secs(10);
/// The seconds without lookahead above which a plant counts for the ratio.
const SLOW: f64 = 1.0;
/// Smaller seeds were used for tuning.
const FIRST_SEED: u64 = 201;

/// Prints each pair of a plant and a seed that is slow either way, and the median ratio.
pub(crate) fn run(copy: &ProjectCopy, compiler: Compiler, plants: &[&Plant], seeds: u64) {
    let mut project = copy.project();
    project.compiler.via_ir = false;
    let (send, events) = mpsc::channel();
    let mut compiler = IncrementalCompiler::new(compiler, move |event| drop(send.send(event))).unwrap();
    let mut original = Arc::new(compiler.build(&project, &|| false));
    while compiler.in_background().is_some() && events.iter().any(|event| event == CompilerEvent::Ready) {
        original = Arc::new(compiler.build(&project, &|| false));
    }
    let planted = plants.iter().filter_map(|plant| {
        let text = copy.read(&plant.site.file);
        copy.write(&plant.site.file, &plant.insert_into(&text));
        let build = compiler.build(&project, &|| false);
        copy.write(&plant.site.file, &text);
        (!build.has_errors()).then(|| (*plant, Arc::new(build)))
    });
    let planted: Vec<(&Plant, Arc<Build>)> = planted.collect();
    drop(compiler);

    let (mut out, mut pairs) = (std::io::stdout().lock(), Vec::new());
    for seed in FIRST_SEED..FIRST_SEED + seeds {
        let [off, on] = [Configuration::A, Configuration::default()].map(|lookahead| {
            let mut fuzzing = Fuzzing::warmed_up(&original, &project.config, seed, lookahead);
            Vec::from_iter(planted.iter().map(|(plant, build)| fuzzing.time(&copy.root, plant, build).as_secs_f64()))
        });
        for ((plant, _), (off, on)) in planted.iter().zip(off.into_iter().zip(on)) {
            if off.max(on) > SLOW {
                let (kind, file, line) = (plant.kind, &plant.site.file, plant.site.line + 1);
                writeln!(out, "{kind:?} {file}:{line}, seed {seed}: {off:.2} s without, {on:.2} s with").unwrap();
            }
            pairs.push((off, on));
        }
    }
    let limit = LIMIT.as_secs_f64();
    let missed = |time: fn(&(f64, f64)) -> f64| pairs.iter().filter(|pair| time(pair) >= limit).count();
    writeln!(out, "{} runs; missed: {} without, {} with", pairs.len(), missed(|it| it.0), missed(|it| it.1)).unwrap();
    let slow = pairs.iter().filter(|(off, on)| *off > SLOW && off.min(*on) < limit);
    let mut ratios: Vec<f64> = slow.map(|(off, on)| off / on).collect();
    ratios.sort_by(f64::total_cmp);
    if let Some(median) = ratios.get(ratios.len().saturating_sub(1) / 2) {
        writeln!(out, "{} slow without and found either way; median ratio {median:.1}", ratios.len()).unwrap();
    }
}

/// A campaign with one worker, paused on the original build between plants.
struct Fuzzing<'a> {
    campaign: Campaign,
    events: mpsc::Receiver<Event>,
    original: &'a Arc<Build>,
    config: &'a Config,
    generation: u64,
}

impl<'a> Fuzzing<'a> {
    fn warmed_up(original: &'a Arc<Build>, config: &'a Config, seed: u64, lookahead: Configuration) -> Self {
        let techniques = Techniques { lookahead, ..Techniques::default() };
        let options = Options { workers: 1, seed, until_quiet: true, techniques, ..Options::default() };
        let (send, events) = mpsc::channel();
        let campaign = Campaign::start(options, Arc::new(move |event| drop(send.send(event)))).unwrap();
        let mut fuzzing = Self { campaign, events, original, config, generation: 0 };
        fuzzing.rebase(original);
        while fuzzing.campaign.progress().iter().map(|it| it.executions).sum::<u64>() < WARM_UP
            && !matches!(fuzzing.events.recv_timeout(Duration::from_millis(20)), Ok(Event::Quiet { .. }))
        {}
        fuzzing.campaign.pause_and_wait();
        fuzzing
    }

    fn rebase(&mut self, build: &Arc<Build>) {
        self.generation += 1;
        self.campaign.rebase(build, self.config, self.generation);
    }

    fn time(&mut self, root: &Path, plant: &Plant, build: &Arc<Build>) -> Duration {
        let path = root.join(&plant.site.file);
        let is_planted = |finding: &Finding| {
            let place = (Some(finding.violation.place.source), finding.lines.line as usize);
            finding.violation.oracle == "assertion" && place == (build.source_at(&path), plant.site.line + 1)
        };
        self.campaign.focus(Focus { looked: Some(path.clone()), changed: Some(path.clone()) });
        self.events.try_iter().for_each(drop);
        self.campaign.set_paused(false);
        let started = Instant::now();
        self.rebase(build);
        let is_found = std::iter::from_fn(|| self.events.recv_timeout(LIMIT.checked_sub(started.elapsed())?).ok())
            .any(|event| matches!(event, Event::Found { finding, .. } if is_planted(&finding)));
        let time = if is_found { started.elapsed() } else { LIMIT };
        self.campaign.pause_and_wait();
        self.rebase(self.original);
        time
    }
}
