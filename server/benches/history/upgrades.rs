//! Compares the storage layouts of releases: as they were published, and with planted slips.

use crate::{
    Arguments,
    checkout::Checkout,
    items,
    slips::{self, KINDS, Place},
    text,
};
use bellwether::project::FileRole;
use rand::{SeedableRng, seq::SliceRandom};
use rand_chacha::ChaCha8Rng;
use std::{collections::BTreeSet, fs};

/// Slips of one kind that may fail to compile before the kind is given up.
const MAX_BROKEN: usize = 6;

/// Prints the layout findings of an upgrade that was released.
pub(crate) fn released(arguments: &Arguments, checkout: &Checkout, old: &str, new: &str) {
    switch_without_tests(checkout, new);
    match layout_findings(arguments, checkout, old) {
        Ok((findings, broken)) => {
            println!("upgrade {old} {new}: {} errors", findings.iter().filter(|it| it.starts_with("error")).count());
            println!("  {broken} files or contracts left out by errors");
            findings.iter().for_each(|finding| println!("  {finding}"));
        }
        Err(why) => println!("upgrade {old} {new}: not run: {why}"),
    }
}

/// Prints for each slip that compiles whether it brings a new layout error or warning.
pub(crate) fn planted(arguments: &Arguments, checkout: &Checkout, release: &str, places: &[Place<'_>]) {
    switch_without_tests(checkout, release);
    let (known, broken) = layout_findings(arguments, checkout, "HEAD").unwrap();
    println!("plant {release}: {broken} files or contracts left out by errors");
    let read = |file| fs::read_to_string(checkout.root.join(file)).unwrap();
    let mut slips = Vec::from_iter(places.iter().flat_map(|place| slips::at(place, &read(place.file))));
    slips.shuffle(&mut ChaCha8Rng::seed_from_u64(arguments.seed));
    for kind in KINDS {
        let results = slips.iter().filter(|it| it.kind == kind).take(arguments.slips + MAX_BROKEN).filter_map(|slip| {
            let (path, original) = (checkout.root.join(slip.file), read(slip.file));
            fs::write(&path, &slip.text).unwrap();
            let result = layout_findings(arguments, checkout, "HEAD");
            fs::write(&path, original).unwrap();
            Some((slip, result.ok().filter(|(_, now_broken)| *now_broken == broken)?.0))
        });
        for (slip, findings) in results.take(arguments.slips) {
            let severity = findings.difference(&known).find(|it| !it.starts_with("information"));
            let verdict = severity.and_then(|it| it.split(' ').next()).unwrap_or("missed");
            println!("{kind} {}:{}: {verdict}", slip.file, slip.line);
        }
    }
}

/// Tests take long to compile, and layouts are compared without them.
fn switch_without_tests(checkout: &Checkout, release: &str) {
    checkout.switch(release);
    let project = checkout.project();
    for file in project.files_and_tests().into_iter().filter(|file| project.role(file) == FileRole::Test) {
        fs::remove_file(file).unwrap();
    }
}

/// The layout findings before any search, each beginning with its severity, and the number of files that do not compile.
fn layout_findings(
    arguments: &Arguments,
    checkout: &Checkout,
    base: &str,
) -> Result<(BTreeSet<String>, usize), String> {
    let report = arguments.run(checkout, &["fuzz", "--executions=1", &format!("--new-since={base}")])?;
    let layouts = items(&report["findings"]).filter(|it| text(&it["oracle"]).starts_with("layout"));
    let findings =
        layouts.map(|it| format!("{} in {}: {}", text(&it["severity"]), text(&it["file"]), text(&it["message"])));
    Ok((findings.collect(), items(&report["errors"]).count()))
}
