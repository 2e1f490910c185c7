//! A [`Row`] is one finding, with the size of its test and forge's verdicts.

use crate::statistics::median;
use bellwether_testgen::GeneratedTest;
use std::{
    collections::{BTreeMap, BTreeSet},
    fmt,
};

/// The most hex digits in a row that do not count as bytecode: a signature has 130.
const MAX_DIGITS: usize = 200;

pub(crate) struct Row {
    pub(crate) patch: String,
    pub(crate) oracle: &'static str,
    /// The transactions of the counterexample, without its setup.
    pub(crate) calls: usize,
    /// The test, or why there is none.
    pub(crate) test: Result<Test, String>,
}

pub(crate) struct Test {
    pub(crate) name: String,
    /// The test function, from its head to its closing brace.
    pub(crate) function: String,
    /// Whether it joins a test contract of the project.
    pub(crate) is_hosted: bool,
    /// Whether it is the draft that the editor writes at once.
    pub(crate) is_first_draft: bool,
    /// The lines that it adds to its test file, as the only generated test.
    pub(crate) added: usize,
    /// The lines of its support file, if it needs one.
    pub(crate) support: Option<usize>,
    pub(crate) has_bytecode: bool,
    /// What is wrong under forge with each version of the code that it ran on.
    pub(crate) faults: BTreeMap<Version, Option<String>>,
}

/// The code on which a test runs.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Version {
    Bug,
    Original,
    SecondFix,
    HalfFix,
}

impl Version {
    pub(crate) fn is_correct(self) -> bool {
        matches!(self, Self::Original | Self::SecondFix)
    }
}

impl Test {
    /// Measures a test that was generated for a project without other generated tests.
    pub(crate) fn of(test: &GeneratedTest, is_hosted: bool, is_first_draft: bool) -> Option<Self> {
        let (file, lines) = (test.changes.first()?, |text: &str| text.lines().count());
        let function = &file.after[file.after.find(&format!("    function {}(", test.name))?..];
        let hex =
            |text: &str| text.split(|it: char| !it.is_ascii_hexdigit()).filter(|it| it.len() > MAX_DIGITS).count();
        Some(Self {
            name: test.name.clone(),
            function: function[..function.find("\n    }")? + "\n    }".len()].to_owned(),
            is_hosted,
            is_first_draft,
            added: lines(&file.after) - file.before.as_deref().map_or(0, lines),
            support: test.changes.get(1).map(|it| lines(&it.after)),
            has_bytecode: test.changes.iter().any(|it| hex(&it.after) > it.before.as_deref().map_or(0, hex)),
            faults: Default::default(),
        })
    }

    /// Whether it ran on each of these versions, and ended as it should.
    fn is_right_on(&self, versions: &[Version]) -> bool {
        versions.iter().all(|version| self.faults.get(version) == Some(&None))
    }

    fn lines(&self) -> usize {
        self.function.lines().count()
    }
}

impl fmt::Display for Row {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} [{}] {} calls: ", self.patch, self.oracle, self.calls)?;
        let test = match &self.test {
            Ok(test) => test,
            Err(why) => return write!(f, "NO TEST ({why})"),
        };
        write!(
            f,
            "{}, {} lines, {} added, {} of support",
            test.name,
            test.lines(),
            test.added,
            test.support.unwrap_or(0)
        )?;
        let notes =
            [(test.is_hosted, ", hosted"), (!test.is_first_draft, ", later draft"), (test.has_bytecode, ", BYTECODE")];
        notes.iter().filter(|(holds, _)| *holds).try_for_each(|(_, note)| f.write_str(note))?;
        for (version, fault) in &test.faults {
            let colour = if version.is_correct() { "GREEN" } else { "RED" };
            fault.iter().try_for_each(|why| write!(f, ", NOT {colour} on {version:?} ({why})"))?;
        }
        Ok(())
    }
}

pub(crate) fn summary(rows: &[Row]) -> String {
    let tests = Vec::from_iter(rows.iter().filter_map(|row| Some((row.calls, row.test.as_ref().ok()?))));
    let count = |holds: fn(&Test) -> bool| tests.iter().filter(|(_, test)| holds(test)).count();
    let middle = |value: fn(usize, &Test) -> Option<f64>| {
        let values = Vec::from_iter(tests.iter().filter_map(|(calls, test)| value(*calls, test)));
        if values.is_empty() { "none".to_owned() } else { median(values).to_string() }
    };
    let oracles = Vec::from_iter(BTreeSet::from_iter(rows.iter().map(|it| it.oracle)));
    [
        format!("{} findings of {} oracles: {}", rows.len(), oracles.len(), oracles.join(", ")),
        format!("{} tests, {} of them first drafts", tests.len(), count(|it| it.is_first_draft)),
        format!("{} red with the patch", count(|it| it.is_right_on(&[Version::Bug]))),
        format!("{} red, and green without it", count(|it| it.is_right_on(&[Version::Bug, Version::Original]))),
        format!(
            "{} of {} green on a second fix too",
            count(|it| it.is_right_on(&[Version::Bug, Version::Original, Version::SecondFix])),
            count(|it| it.faults.contains_key(&Version::SecondFix))
        ),
        format!(
            "{} of {} still red on a half fix",
            count(|it| it.is_right_on(&[Version::Bug, Version::HalfFix])),
            count(|it| it.faults.contains_key(&Version::HalfFix))
        ),
        format!("median calls: {}", middle(|calls, _| Some(calls as f64))),
        format!("median lines of the function: {}", middle(|_, it| Some(it.lines() as f64))),
        format!(
            "median lines beyond 2 × calls + 6: {}",
            middle(|calls, it| Some(it.lines() as f64 - (2 * calls + 6) as f64))
        ),
        format!("{} within that limit", tests.iter().filter(|(calls, it)| it.lines() <= 2 * calls + 6).count()),
        format!("median lines added to the test file: {}", middle(|_, it| Some(it.added as f64))),
        format!(
            "{} hosted, {} of them with a support file",
            count(|it| it.is_hosted),
            count(|it| it.is_hosted && it.support.is_some())
        ),
        format!(
            "{} support files, median lines: {}",
            count(|it| it.support.is_some()),
            middle(|_, it| Some(it.support? as f64))
        ),
        format!("{} with bytecode", count(|it| it.has_bytecode)),
    ]
    .join("\n")
}
