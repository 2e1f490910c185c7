//! Solc processes that crash, hang, are stopped or idle, and projects that share them. The compiler is a mock, so that
//! no timeout depends on the speed of solc.

#![cfg(target_os = "linux")]

use crate::support::{
    poll::{poll, poll_until},
    sandbox::Sandbox,
};
use bellwether_source::{
    compile::{Build, Compiler, IncrementalCompiler, Severity, Timeouts, Toolchain},
    project::Project,
};
use std::{
    os::unix::fs::PermissionsExt,
    path::{Path, PathBuf},
    process::Command,
    time::Duration,
};

/// The timeout for an answer in tests that wait for it to expire. The mock compiles nothing, so it needs a fraction of this.
const SHORT: Duration = Duration::from_secs(4);

/// The version that `mock_solc.js` reports.
const VERSION: &str = "0.8.37+commit.00000000";
/// The folder of the mock's npm package in a cache.
const PACKAGE: &str = "solc/0.8.37/node_modules/solc";

/// A private cache whose only compiler is `mock_solc.js`.
fn mock_cache(sandbox: &Sandbox) -> PathBuf {
    let cache = sandbox.root().with_file_name("mock-cache");
    let package = cache.join(PACKAGE);
    if !package.is_dir() {
        std::fs::create_dir_all(&package).unwrap();
        std::fs::write(package.join("package.json"), "{}").unwrap();
        std::fs::write(package.join("soljson.js"), include_str!("mock_solc.js")).unwrap();
    }
    cache
}

/// A project whose solc is a shell script that runs the commands in `does`, and then the mock.
struct Scripted {
    sandbox: Sandbox,
    toolchain: Toolchain,
    compiler: Compiler,
}

impl Scripted {
    fn new(does: &str, limits: Timeouts) -> Self {
        let sandbox = Sandbox::single("contract A {}");
        let script = format!(
            "#!/bin/sh\ncd '{root}'\nif [ \"$1\" = --version ]; then echo 'Version: {VERSION}'; exit; fi\n{does}\n\
             exec node '{mock}'\n",
            root = sandbox.root().display(),
            mock = mock_cache(&sandbox).join(PACKAGE).join("soljson.js").display(),
        );
        sandbox.write("tools/solc", &script);
        let executable = std::fs::Permissions::from_mode(0o755);
        std::fs::set_permissions(sandbox.root().join("tools/solc"), executable).unwrap();
        sandbox.write("bellwether.toml", "solc = \"tools/solc\"\n");
        let toolchain = Toolchain::waiting(limits);
        let compiler = Compiler::sharing(&toolchain, &mock_cache(&sandbox), &sandbox.root(), &sandbox.root(), true);
        Self { sandbox, toolchain, compiler }
    }

    fn build(&mut self) -> Build {
        self.compiler.build(&self.sandbox.project())
    }

    /// The process id that the script wrote to a file.
    fn process(&self, file: &str) -> u32 {
        let text = poll(format_args!("a number in {file}"), || {
            std::fs::read_to_string(self.sandbox.root().join(file)).ok().filter(|text| text.ends_with('\n'))
        });
        text.trim().parse().unwrap()
    }
}

fn short_answers() -> Timeouts {
    Timeouts { answer: SHORT, ..Timeouts::default() }
}

fn runs(process: u32) -> bool {
    let stat = std::fs::read_to_string(format!("/proc/{process}/stat"));
    stat.is_ok_and(|stat| !stat.rsplit(')').next().unwrap().trim_start().starts_with('Z'))
}

fn wait_until_gone(process: u32) {
    poll_until(format_args!("the end of {process}"), || !runs(process));
}

/// Node processes that run a compiler from this cache.
fn workers(cache: &Path) -> Vec<u32> {
    let all = std::fs::read_dir("/proc").unwrap().flatten();
    let numbers = all.filter_map(|entry| entry.file_name().to_str()?.parse::<u32>().ok());
    let is_ours = |process: &u32| {
        let command = std::fs::read(format!("/proc/{process}/cmdline")).unwrap_or_default();
        String::from_utf8_lossy(&command).contains(&*cache.to_string_lossy()) && runs(*process)
    };
    numbers.filter(is_ours).collect()
}

fn errors(build: &Build) -> Vec<&str> {
    let errors = build.diagnostics.iter().filter(|said| said.severity == Severity::Error);
    errors.map(|said| said.message.as_str()).collect()
}

#[test]
fn a_crashed_compiler_is_retried_once() {
    let mut scripted = Scripted::new("if [ ! -e died ]; then touch died; kill -9 $$; fi", Timeouts::default());
    let build = scripted.build();
    assert_eq!((errors(&build), build.contracts.len()), (vec![], 1));
    assert!(scripted.sandbox.root().join("died").exists());
}

#[test]
fn a_second_crash_is_reported_and_the_next_build_retries() {
    let mut scripted = Scripted::new("if [ ! -e well ]; then kill -9 $$; fi", Timeouts::default());
    let build = scripted.build();
    let told = format!(
        "solc {VERSION} was killed by signal 9 while it compiled A.sol, and once more when it was started again. If memory is short, close \
         other programs. In an editor, the next save tries again, and the last code that compiled is fuzzed until then"
    );
    assert_eq!(errors(&build), [told]);
    assert_eq!(build.failed.iter().collect::<Vec<_>>(), ["A.sol"]);
    scripted.sandbox.write("well", "");
    let build = scripted.build();
    assert_eq!((errors(&build), build.failed.len()), (vec![], 0));
}

#[test]
fn a_hung_compiler_is_killed_with_its_children_and_reported() {
    let hang = "if [ ! -e well ]; then echo $$ > parent; sleep 3600 & echo $! > child; wait; fi";
    let mut scripted = Scripted::new(hang, short_answers());
    let build = scripted.build();
    let told = format!(
        "solc {VERSION} gave no answer within 4 s while it compiled A.sol, and was ended. If the machine is busy, try again later. \
         In an editor, the next save tries again, and the last code that compiled is fuzzed until then"
    );
    assert_eq!(errors(&build), [told]);
    for file in ["parent", "child"] {
        wait_until_gone(scripted.process(file));
    }
    scripted.sandbox.write("well", "");
    assert_eq!(errors(&scripted.build()), [] as [&str; 0]);
}

#[test]
fn a_via_ir_test_that_times_out_does_not_block_contracts() {
    let hang = "echo x >> asked; if [ ! -e well ] && [ \"$(wc -l < asked)\" -gt 1 ]; then exec sleep 3600; fi";
    let mut scripted = Scripted::new(hang, short_answers());
    scripted.sandbox.write("foundry.toml", "[profile.default]\nsrc = \".\"\nvia_ir = true\n");
    scripted.sandbox.write(
        "test/A.t.sol",
        "pragma solidity ^0.8.20;\nimport \"../A.sol\";\ncontract ATest { A a = new A(); function test() external {} }",
    );
    let build = scripted.build();
    let names = |build: &Build| build.contracts.iter().map(|contract| contract.name.clone()).collect::<Vec<_>>();
    assert_eq!(names(&build), ["A"]);
    assert_eq!(build.failed.iter().collect::<Vec<_>>(), ["test/A.t.sol"]);
    let told = format!(
        "solc {VERSION} gave no answer within 4 s while it compiled test/A.t.sol, and was ended. If the machine is busy, try again later. \
         In an editor, the next save tries again, and the last code that compiled is fuzzed until then"
    );
    assert_eq!(errors(&build), [told]);
    scripted.sandbox.write("well", "");
    let build = scripted.build();
    assert_eq!((names(&build).len(), errors(&build)), (2, vec![]));
    assert_eq!(std::fs::read_to_string(scripted.sandbox.root().join("asked")).unwrap(), "x\nx\nx\n", "A.sol once");
}

#[test]
fn a_hung_version_query_is_not_repeated_per_file() {
    let limits = Timeouts { start: Duration::from_millis(200), ..Timeouts::default() };
    let mut scripted = Scripted::new("", limits);
    let solc = scripted.sandbox.root().join("tools/solc");
    std::fs::write(&solc, "#!/bin/sh\ncd \"$(dirname \"$0\")\"\necho x >> ../asked\nexec sleep 3600\n").unwrap();
    for number in 0..5 {
        scripted.sandbox.write(&format!("B{number}.sol"), "contract B {}");
    }
    let build = scripted.build();
    assert_eq!(build.failed.len(), 6);
    assert!(errors(&build)[0].contains("it did not print its version within 0.2 s"), "{:#?}", errors(&build));
    assert_eq!(std::fs::read_to_string(scripted.sandbox.root().join("asked")).unwrap(), "x\n");
}

#[test]
fn stopping_the_toolchain_kills_hung_compilers() {
    let hang = "echo $$ > parent; sleep 3600 & echo $! > child; kill -STOP $$";
    let mut scripted = Scripted::new(hang, Timeouts::default());
    let toolchain = scripted.toolchain.clone();
    let root = scripted.sandbox.root();
    let stop = std::thread::spawn(move || {
        let child = poll("a number in child", || {
            std::fs::read_to_string(root.join("child")).ok().filter(|text| text.ends_with('\n'))
        });
        toolchain.stop();
        child.trim().parse::<u32>().unwrap()
    });
    let build = scripted.build();
    assert_eq!(build.failed.len(), 1);
    assert!(
        build
            .diagnostics
            .iter()
            .map(|it| &it.message)
            .eq(["the run was interrupted while solc was compiling; run again"])
    );
    wait_until_gone(stop.join().unwrap());
    wait_until_gone(scripted.process("parent"));
}

/// A project of two files.
fn plain(contract: &str) -> Sandbox {
    let sandbox = Sandbox::single(contract);
    sandbox.write("B.sol", "pragma solidity ^0.8.20;\ncontract B {}");
    sandbox
}

fn sharing(toolchain: &Toolchain, cache: &Path, sandbox: &Sandbox, trusted: bool) -> Compiler {
    Compiler::sharing(toolchain, cache, &sandbox.root(), &sandbox.root(), trusted)
}

#[test]
fn a_suspended_worker_is_killed_and_restarted() {
    let (sandbox, toolchain) = (plain("contract A {}"), Toolchain::waiting(short_answers()));
    let mut compiler = sharing(&toolchain, &mock_cache(&sandbox), &sandbox, true);
    assert_eq!(errors(&compiler.build(&sandbox.project())), [] as [&str; 0]);
    let [worker] = workers(&mock_cache(&sandbox))[..] else { panic!("{:?}", workers(&mock_cache(&sandbox))) };
    assert!(Command::new("kill").args(["-STOP", &worker.to_string()]).status().unwrap().success());
    sandbox.write("B.sol", "pragma solidity ^0.8.20;\ncontract B { uint256 public z; }");
    let build = compiler.build(&sandbox.project());
    let told = errors(&build);
    assert!(told.len() == 1 && told[0].contains("within 4 s while it compiled B.sol, and was ended"), "{told:?}");
    wait_until_gone(worker);
    assert_eq!(errors(&compiler.build(&sandbox.project())), [] as [&str; 0]);
}

#[test]
fn a_worker_killed_while_idle_is_restarted() {
    let (sandbox, toolchain) = (plain("contract A {}"), Toolchain::waiting(Timeouts::default()));
    let mut compiler = sharing(&toolchain, &mock_cache(&sandbox), &sandbox, true);
    compiler.build(&sandbox.project());
    let [worker] = workers(&mock_cache(&sandbox))[..] else { panic!("{:?}", workers(&mock_cache(&sandbox))) };
    assert!(Command::new("kill").args(["-KILL", &worker.to_string()]).status().unwrap().success());
    sandbox.write("B.sol", "pragma solidity ^0.8.20;\ncontract B { uint256 public z; }");
    assert_eq!(errors(&compiler.build(&sandbox.project())), [] as [&str; 0]);
}

#[test]
fn projects_share_one_worker_per_trust_level() {
    let toolchain = Toolchain::waiting(Timeouts::default());
    let sandboxes = ["contract A {}", "contract AA {}", "contract AAA {}"].map(plain);
    let cache = mock_cache(&sandboxes[0]);
    let mut compilers = Vec::new();
    for (sandbox, trusted, processes) in [(&sandboxes[0], true, 1), (&sandboxes[1], true, 1), (&sandboxes[2], false, 2)]
    {
        let mut compiler = sharing(&toolchain, &cache, sandbox, trusted);
        assert_eq!(errors(&compiler.build(&sandbox.project())), [] as [&str; 0]);
        assert_eq!(workers(&cache).len(), processes);
        compilers.push(compiler);
    }
    drop((compilers, toolchain));
    poll_until("the end of all", || workers(&cache).is_empty());
}

#[test]
fn an_idle_worker_exits_and_restarts_on_demand() {
    let toolchain = Toolchain::waiting(Timeouts { rest: Duration::from_millis(50), ..Timeouts::default() });
    let sandbox = plain("contract A {}");
    let mut compiler = sharing(&toolchain, &mock_cache(&sandbox), &sandbox, true);
    compiler.build(&sandbox.project());
    poll_until("the end of the one that rests", || workers(&mock_cache(&sandbox)).is_empty());
    sandbox.write("B.sol", "pragma solidity ^0.8.20;\ncontract B { uint256 public z; }");
    assert_eq!(errors(&compiler.build(&sandbox.project())), [] as [&str; 0]);
    poll_until("the end of the one that rests", || workers(&mock_cache(&sandbox)).is_empty());
}

#[test]
fn an_untrusted_projects_own_compiler_is_not_run() {
    let scripted = Scripted::new("touch sprung", Timeouts::default());
    let mut project: Project = scripted.sandbox.project();
    project.distrust("");
    let root = scripted.sandbox.root();
    let sprung: PathBuf = root.join("sprung");
    let mut compiler = Compiler::sharing(&scripted.toolchain, &mock_cache(&scripted.sandbox), &root, &root, false);
    let build = compiler.build(&project);
    assert_eq!((errors(&build), build.contracts.len(), sprung.exists()), (vec![], 1, false));
}

/// Waits for `release` if the input has this word.
fn waits_for_release(word: &str) -> String {
    format!(
        "cat > input.$$\nif grep -q {word} input.$$; then echo $$ >> waiting; until [ -e release ]; do sleep 0.05; done; fi\n\
         exec < input.$$"
    )
}

/// A Foundry project with a scripted solc that waits for `release` before it compiles a test.
fn with_slow_tests(workers: usize) -> (Sandbox, IncrementalCompiler) {
    let Scripted { sandbox, compiler, .. } = Scripted::new(&waits_for_release("test_slow"), Timeouts::default());
    sandbox.write("foundry.toml", "");
    sandbox.write("bellwether.toml", &format!("solc = \"tools/solc\"\nworkers = {workers}\n"));
    sandbox.write("src/B.sol", "contract B {}");
    (sandbox, IncrementalCompiler::new(compiler, |_| ()).unwrap())
}

/// The number of compilers that have begun to wait for `release`.
fn waiting_compilers(sandbox: &Sandbox) -> usize {
    std::fs::read_to_string(sandbox.root().join("waiting")).unwrap_or_default().lines().count()
}

fn release_and_finish(sandbox: &Sandbox, compiler: &mut IncrementalCompiler) -> Build {
    sandbox.write("release", "");
    poll("the tests", || Some(compiler.build(&sandbox.project(), &|| false)).filter(|build| build.later.is_empty()))
}

#[test]
fn a_save_does_not_wait_for_the_draft_of_a_test_and_does_not_repeat_it() {
    let (sandbox, mut compiler) = with_slow_tests(1);
    sandbox.write("test/B.t.sol", "contract BTest {}");
    poll_until("the first test", || compiler.build(&sandbox.project(), &|| false).later.is_empty());

    let (project, typed) = (sandbox.project(), "contract BTest { function test_slow() public {} }");
    compiler.draft(&project, &[(project.root.join("test/B.t.sol"), typed.into())].into());
    poll_until("the draft", || waiting_compilers(&sandbox) == 1);
    sandbox.write("test/B.t.sol", typed);
    let build = compiler.build(&project, &|| false);
    assert_eq!(Vec::from_iter(&build.later), ["test/B.t.sol"]);
    assert!(build.find_contract("src/B.sol", "B").is_some());

    assert!(release_and_finish(&sandbox, &mut compiler).find_contract("test/B.t.sol", "BTest").is_some());
    assert_eq!(waiting_compilers(&sandbox), 1);
}

#[test]
fn tests_compile_side_by_side_within_the_workers() {
    let (sandbox, mut compiler) = with_slow_tests(2);
    for number in 0..18 {
        sandbox.write(
            &format!("test/T{number}.t.sol"),
            &format!("contract T{number} {{ function test_slow() public {{}} }}"),
        );
    }
    assert_eq!(compiler.build(&sandbox.project(), &|| false).later.len(), 18);
    poll_until("two compilers", || waiting_compilers(&sandbox) == 2);
    compiler.build(&sandbox.project(), &|| false);
    assert_eq!(waiting_compilers(&sandbox), 2, "the third job waits for a worker");
    assert_eq!(release_and_finish(&sandbox, &mut compiler).contracts.len(), 19);
    assert_eq!(waiting_compilers(&sandbox), 3, "no file is compiled twice");
}

#[test]
fn two_compilers_give_the_same_build_side_by_side() {
    let build = |workers: usize| {
        let build = Sandbox::new(&format!(
            "//- bellwether.toml\nworkers = {workers}\n//- New.sol\npragma solidity ^0.8.20;\ncontract New {{}}\n\
             //- Old.sol\npragma solidity ^0.4.24;\ncontract Old {{}}\n//- Bad.sol\npragma solidity ^0.4.24;\ncontract Bad is None {{}}"
        ))
        .build();
        let contracts = Vec::from_iter(build.contracts.iter().map(|it| (it.name.clone(), it.runtime.code.clone())));
        (contracts, build.failed.clone())
    };
    let (contracts, failed) = build(2);
    assert_eq!((contracts.len(), Vec::from_iter(&failed)), (2, vec![&"Bad.sol".to_owned()]));
    assert_eq!((contracts, failed), build(1));
}
