//! A [`WorldFile`] is an inferred world as a test contract with a `setUp()`, for the user to correct. It is not
//! compiled here.

mod pranks;
mod steps;

use super::{
    artifacts,
    calls::Writer,
    layout::{Lines, path_string},
    plan::{check_compiler, import_path, importing, of_code},
    replay::Replayed,
    source_types::Provider,
    style::Style,
    support::{CHEATCODES, MOCKS, Support},
    support_file,
    write::{
        Suite,
        body::{LOCALS, etch_stranger},
        constant, name_of, set_up_body, uses,
    },
};
use crate::{
    evm::{CHEATCODE_ADDRESS, Status},
    harness::Harness,
    input::{InstanceId, Origin, Sequence, Setup, SetupStep},
    project::{Project, read_text},
    world::{ACTORS, World},
};
use pranks::ACCOUNTS;
use semver::Version;
use std::{collections::BTreeMap, fmt::Write, path::Path};
use steps::Steps;

/// The oldest compiler whose contracts are imported: the first with `type(uint256).max`.
const OLDEST_IMPORTED: Version = Version::new(0, 6, 8);

/// The cheatcodes that only these files use.
const OWN_CHEATCODES: [&str; 4] = [
    "computeCreateAddress(address deployer, uint256 nonce) external pure returns (address)",
    "getNonce(address account) external view returns (uint64)",
    "startPrank(address sender) external",
    "startPrank(address sender, address origin) external",
];

/// A generated file.
pub(super) struct WorldFile {
    pub(super) text: String,
    /// The names that it imports from the support file.
    pub(super) mocks: Vec<String>,
}

impl WorldFile {
    /// A setup of a harness, for the file at `path`. `None` if the project's compiler is too old for it.
    pub(super) fn of(path: &Path, harness: &Harness, setup: &Setup, project: &Project) -> Option<Self> {
        let mut suite = suite(path, harness, project)?;
        let sequence = runnable(harness, setup)?;
        let replay = Replayed::of(harness, None, &sequence)?;
        let write = |suite: &Suite| {
            Self::write(path, Steps::of(Writer::new(harness, suite), &sequence.setup, &replay, project), project)
        };
        let file = write(&suite);
        // An address that could only be written as a literal is right only if every contract keeps its address.
        let text = file.text.to_lowercase();
        let mut deployed = (0..).map(|nonce| ACTORS[0].address.create(nonce)).take(harness.calls.instances().len());
        let mut created = replay.last.after.created();
        let is_literal = |address| text.contains(&format!("{address:x}"));
        suite.style.frees_addresses = !deployed.any(is_literal) && !created.any(is_literal);
        Some(if suite.style.frees_addresses { file } else { write(&suite) })
    }

    fn write(path: &Path, steps: Steps<'_>, project: &Project) -> Self {
        let Writer { harness, suite, .. } = steps.writer;
        let members = members(&steps);
        let all = CHEATCODES.into_iter().chain(MOCKS).chain(OWN_CHEATCODES);
        let cheatcodes = Vec::from_iter(all.filter(|it| members.contains(&format!("vm.{}(", name_of(it)))));
        let has_forge_std = harness.compiled().solc.minor >= 8 && forge_std_has(&cheatcodes, project);

        let mut text = String::from("// SPDX-License-Identifier: UNLICENSED\n");
        for pragma in &suite.pragmas {
            let _ = writeln!(text, "pragma {pragma};");
        }
        text += if has_forge_std { "\nimport {Test} from \"forge-std/Test.sol\";\n" } else { "\n" };
        let mut imports = imports(path, &steps.writer, &members);
        for (path, names) in &imports {
            let _ = writeln!(text, "import {{{}}} from {};", names.join(", "), path_string(path));
        }
        for (number, id) in (1..).zip(artifacts::sources(harness)).filter(|_| members.contains("vm.getCode(")) {
            let path = path_string(&import_path(path, &harness.build.source(id).path));
            let _ = writeln!(text, "import {path} as Artifacts{number}; // For vm.getCode.");
        }
        text.truncate(text.trim_end().len());
        let name = &suite.contract;
        let _ = writeln!(
            text,
            "\n\n// Bellwether fuzzes {name} in the state that setUp() leaves. This is the deployment that it inferred:"
        );
        text += "// correct the contracts, arguments and calls to match yours.\n";
        if has_forge_std {
            let _ = writeln!(text, "contract {name}World is Test {{\n{members}}}");
        } else {
            let vm = format!("    Vm constant vm = Vm({CHEATCODE_ADDRESS});\n");
            let functions = String::from_iter(cheatcodes.iter().map(|it| format!("    function {it};\n")));
            let _ = writeln!(text, "contract {name}World {{\n{vm}\n{members}}}\n\ninterface Vm {{\n{functions}}}");
        }
        text.extend(steps.writer.abi.borrow().declarations().iter().map(|it| format!("\n{}", it.text())));
        Self { text, mocks: imports.remove(&suite.support).unwrap_or_default() }
    }
}

fn suite(path: &Path, harness: &Harness, project: &Project) -> Option<Suite> {
    let solc = &harness.compiled().solc;
    let imports_types = *solc >= OLDEST_IMPORTED;
    let mut suite = match imports_types {
        true => importing(path, harness),
        false => check_compiler(project).ok().map(|()| of_code(harness, String::new()))?,
    };
    if imports_types && solc.minor < 8 {
        suite.pragmas =
            vec![format!("solidity ^0.{}.{}", solc.minor, solc.patch), "experimental ABIEncoderV2".to_owned()];
    }
    suite.style = Style { imports_types, frees_addresses: true, ..Style::default() };
    suite.support = import_path(path, &support_file::path(path, project));
    Some(suite)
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
        && setup.steps().iter().all(|step| {
            let data = match step {
                SetupStep::Deploy(deployment) => deployment.encoded_arguments(),
                SetupStep::Call(call) => call.calldata(calls),
            };
            !data.windows(20).any(|it| it == instance.address.as_slice())
        })
}

/// The accounts, variables and functions of the contract.
fn members(steps: &Steps<'_>) -> String {
    let suite = steps.writer.suite;
    let body = pranks::body(&steps.blocks, steps.reads_origin());
    let mut accounts = String::from_iter(suite.accounts.iter().map(constant));
    if uses(&body, ACCOUNTS) {
        let _ = writeln!(accounts, "    address[] {ACCOUNTS} = [{}];", ACTORS.map(|it| it.name).join(", "));
    }
    let variables = String::from_iter(steps.variables.iter().map(|it| format!("    {it};\n")));
    let locals = LOCALS.into_iter().filter(|(_, name)| uses(&body.replace(&format!("{name}: "), ""), name));
    let locals = String::from_iter(locals.map(|(ty, name)| format!("        {ty} {name};\n")));
    let mut start = Lines { text: set_up_body(&suite.accounts, suite.start, suite.chain_id), indent: "" };
    etch_stranger(&body, &mut start);
    let start = start.text;
    let mut members =
        vec![accounts, variables, format!("    function setUp() public {{\n{locals}{start}\n{body}    }}\n")];
    let support =
        [Support::Deploy, Support::AddressFrom, Support::Sign].into_iter().filter(|it| uses(&body, it.name()));
    members.extend(support.map(|it| it.text().to_owned()));
    members.extend(steps.writer.abi.borrow().helpers.values().cloned());
    members.join("\n")
}

/// The names that the members use, by import path.
fn imports(path: &Path, writer: &Writer<'_>, members: &str) -> BTreeMap<String, Vec<String>> {
    let mut by_path: BTreeMap<String, Vec<String>> = BTreeMap::new();
    let imports = writer.with_types(|types, _| Some(types.imports.clone())).unwrap_or_default();
    for (name, provider) in imports.into_iter().filter(|(name, _)| uses(members, name)) {
        let from = match provider {
            Provider::Source(id) => import_path(path, &writer.harness.build.source(id).path),
            Provider::SupportFile => writer.suite.support.clone(),
        };
        by_path.entry(from).or_default().push(name);
    }
    by_path
}

/// Whether the project has a forge-std that is recent enough for these cheatcodes.
fn forge_std_has(cheatcodes: &[&str], project: &Project) -> bool {
    let mut interfaces =
        project.libraries.iter().filter_map(|folder| read_text(&folder.join("forge-std/src/Vm.sol")).ok());
    support_file::has_forge_std(None, project)
        && interfaces.any(|text| cheatcodes.iter().all(|it| text.contains(&format!("function {}(", name_of(it)))))
}
