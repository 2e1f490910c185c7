//! [`Programs`] holds all bytecode of a build. It recognises deployed code even though that differs from the compiled
//! code in immutables, library addresses and metadata.

use super::{
    arithmetic::Arithmetic,
    block::BlockId,
    claims::Contests,
    contract_types::ContractTypes,
    definitions::Definitions,
    embedded::Embedded,
    entries::Entries,
    layout::Layout,
    memo::Memo,
    program::{Program, ProgramId, Stage},
    recognition::Recognition,
};
use alloy_primitives::{B256, Bytes, keccak256};
use bellwether_source::compile::{Annotations, Build, ContractId, ContractKind, Stub};
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::{Arc, OnceLock},
};

/// Program ids per contract: creation and runtime.
const STAGES: u32 = 2;

/// The event by which contracts report a failed assertion; a convention of Solidity fuzzers.
const ASSERTION_FAILED: &str = "AssertionFailed";

/// All code of a build.
#[derive(Debug)]
pub struct Programs {
    /// The programs by id; `None` for an id that no contract of this build has.
    list: Vec<Option<Arc<Program>>>,
    /// Byte ranges in which deployed code may differ from the program of the same id.
    loose: Vec<Vec<(usize, usize)>>,
    /// The number of each contract, from which the ids of its programs follow.
    numbers: Vec<u32>,
    /// The first topics of [`ASSERTION_FAILED`], for the parameter lists in use.
    assertion_events: BTreeSet<B256>,
    /// The index of embedded programs, built on first use.
    embedded: OnceLock<Embedded>,
    /// The index for recognition, made on first use.
    recognition: OnceLock<Recognition>,
    /// The definitions in the sources, read on first use.
    definitions: OnceLock<Definitions>,
    /// The types of the contracts, read on first use.
    contract_types: OnceLock<ContractTypes>,
    /// The cache of storage layouts.
    layouts: Memo<ContractId, Option<Arc<Layout>>>,
    /// The results of `failure_flag`, by contract. Each test run reads one.
    failure_flags: Vec<OnceLock<Option<usize>>>,
    /// Unchecked arithmetic, found on first use.
    arithmetic: OnceLock<Arc<Arithmetic>>,
    /// Slot collisions, found on first use.
    contests: OnceLock<Arc<Contests>>,
    /// The cached results of `may_send_ether`.
    ether_senders: Memo<ProgramId, bool>,
    sending_blocks: Memo<(ProgramId, BlockId, bool), Option<Vec<BlockId>>>,
    /// The creation code that each stub stands for.
    stubs: Memo<Stub, Option<ProgramId>>,
    annotations: Arc<Annotations>,
    /// The annotation entry points of each runtime program.
    entries: BTreeMap<ProgramId, Entries>,
}

impl Programs {
    /// All programs of all contracts with code, numbered in the order of the contracts: for callers that see one build only.
    pub fn of(build: &Build) -> Self {
        Self::numbered(build, (0..build.contracts.len() as u32).collect(), &|_, _| None)
    }

    /// All programs, with a given number for each contract. `known` supplies those that need no decoding.
    pub(super) fn numbered(
        build: &Build,
        numbers: Vec<u32>,
        known: &dyn Fn(ContractId, Stage) -> Option<Arc<Program>>,
    ) -> Self {
        let count = numbers.iter().max().map_or(0, |most| (most + 1) * STAGES) as usize;
        let (mut list, mut loose) = (vec![None; count], vec![Vec::new(); count]);
        // Old compilers do not list the events of libraries in the ABI of the contract that emits them.
        let usual = ["string", "", "uint256", "bytes", "bool"];
        let mut assertion_events: BTreeSet<B256> =
            usual.iter().map(|parameter| keccak256(format!("{ASSERTION_FAILED}({parameter})"))).collect();
        for id in build.contract_ids() {
            let contract = build.contract(id);
            let events = contract.abi.event(ASSERTION_FAILED).into_iter().flatten();
            assertion_events.extend(events.filter(|event| !event.anonymous).map(|event| event.selector()));
            for (stage, bytecode) in [(Stage::Creation, &contract.creation), (Stage::Runtime, &contract.runtime)] {
                let mut ranges: Vec<_> = bytecode.links.iter().map(|link| (link.offset, 20)).collect();
                if stage == Stage::Runtime {
                    ranges.extend(&contract.immutables);
                    if contract.kind == ContractKind::Library {
                        // A deployed library starts with a PUSH20 of its own address.
                        ranges.push((1, 20));
                    }
                }
                let at = program_id(numbers[id.0 as usize], stage).0 as usize;
                list[at] = known(id, stage).or_else(|| Some(Arc::new(Program::new(id, stage, bytecode))));
                loose[at] = ranges;
            }
        }
        let annotations = build.annotations();
        let entries = annotations.entries.iter().map(|(contract, selectors)| {
            (program_id(numbers[contract.0 as usize], Stage::Runtime), Entries::of(build, *contract, selectors.clone()))
        });
        Self {
            entries: entries.collect(),
            annotations,
            list,
            loose,
            numbers,
            assertion_events,
            embedded: OnceLock::new(),
            recognition: OnceLock::new(),
            definitions: OnceLock::new(),
            contract_types: OnceLock::new(),
            layouts: Memo::default(),
            failure_flags: vec![OnceLock::new(); build.contracts.len()],
            arithmetic: OnceLock::new(),
            contests: OnceLock::new(),
            ether_senders: Memo::default(),
            sending_blocks: Memo::default(),
            stubs: Memo::default(),
        }
    }

    /// The storage layout of a contract, if known. `build` has to be the build of these programs.
    pub fn layout(&self, build: &Build, contract: ContractId) -> Option<Arc<Layout>> {
        self.layouts.get(contract, |contract| Layout::of(build, *contract).map(Arc::new))
    }

    /// The byte of storage that holds the `failed` variable of an early ds-test, if a contract has one.
    pub fn failure_flag(&self, build: &Build, contract: ContractId) -> Option<usize> {
        *self.failure_flags[contract.0 as usize].get_or_init(|| {
            let layout = self.layout(build, contract)?;
            let flag =
                layout.fields.windows(2).find(|window| window[0].name == "IS_TEST" && window[1].name == "failed");
            flag.map(|it| it[1].begin.saturating_to())
        })
    }

    pub fn annotations(&self) -> &Annotations {
        &self.annotations
    }

    /// The annotation entry points of a runtime program, if any.
    pub(crate) fn entries(&self, id: ProgramId) -> Option<&Entries> {
        self.entries.get(&id)
    }

    /// Whether an event with this first topic says that an assertion failed.
    pub fn is_assertion_event(&self, topic: B256) -> bool {
        self.assertion_events.contains(&topic)
    }

    /// A program by id.
    ///
    /// # Panics
    ///
    /// If the id is not in this build.
    pub fn get(&self, id: ProgramId) -> &Arc<Program> {
        self.find(id).expect("an id of this build")
    }

    /// Looks up a program by an id that may come from another build.
    pub fn find(&self, id: ProgramId) -> Option<&Arc<Program>> {
        self.list.get(id.0 as usize)?.as_ref()
    }

    /// Whether `id` has identical code, immutable and link ranges, and assertion events in both builds.
    pub fn agree_on(&self, other: &Self, id: ProgramId) -> bool {
        let code =
            |programs: &Self| programs.find(id).map(|program| (program.code.clone(), programs.loose(id).to_vec()));
        code(self) == code(other) && self.assertion_events == other.assertion_events
    }

    /// The program of a contract at a stage.
    pub fn id(&self, contract: ContractId, stage: Stage) -> ProgramId {
        program_id(self.numbers[contract.0 as usize], stage)
    }

    /// The programs embedded in a program, such as the creation code of contracts that it deploys. Identical programs
    /// are represented by the [first](Self::first_like).
    pub fn embedded(&self, id: ProgramId) -> &[ProgramId] {
        self.holdings().held_by(id)
    }

    /// The first program with identical code and stage. Deployed code is attributed to that program by default.
    pub fn first_like(&self, id: ProgramId) -> ProgramId {
        self.holdings().first(id)
    }

    /// The real init code, if `init_code` begins with the stub of a linked test.
    pub fn expand_stub(&self, init_code: &[u8]) -> Option<Bytes> {
        let stub = Stub::read(init_code)?;
        let program = self.get(self.named_by(stub)?);
        stub.expand(init_code, &program.code, &program.links)
    }

    fn named_by(&self, stub: Stub) -> Option<ProgramId> {
        self.stubs.get(stub, |stub| self.iter().find(|(_, program)| stub.names(&program.code)).map(|(id, _)| id))
    }

    fn holdings(&self) -> &Embedded {
        self.embedded.get_or_init(|| Embedded::of(&self.list, &|stub| self.named_by(stub)))
    }

    /// The definitions in the sources of the build. `build` has to be the build of these programs.
    pub fn definitions(&self, build: &Build) -> &Definitions {
        self.definitions.get_or_init(|| Definitions::of(build))
    }

    /// The types of the contracts of the build. `build` has to be the build of these programs.
    pub fn contract_types(&self, build: &Build) -> &ContractTypes {
        self.contract_types.get_or_init(|| ContractTypes::of(build))
    }

    /// The sites of unchecked arithmetic. `build` has to be the build of these programs.
    pub fn arithmetic(&self, build: &Build) -> &Arc<Arithmetic> {
        self.arithmetic.get_or_init(|| Arc::new(Arithmetic::of(build, self.iter())))
    }

    /// The slot collisions. `build` has to be the build of these programs.
    pub fn contests(&self, build: &Build) -> &Arc<Contests> {
        self.contests
            .get_or_init(|| Arc::new(Contests::of(build, self.iter(), &|contract| self.layout(build, contract))))
    }

    /// Whether a program may send ether. Caches the result of the analysis `compute`.
    pub fn may_send_ether(&self, id: ProgramId, compute: impl FnOnce(&ProgramId) -> bool) -> bool {
        self.ether_senders.get(id, compute)
    }

    /// The blocks after a block that may send ether, or else tokens. `compute` runs on the first request.
    pub fn sending_blocks(
        &self,
        (id, block): (ProgramId, BlockId),
        is_ether: bool,
        compute: impl FnOnce() -> Option<Vec<BlockId>>,
    ) -> Option<Vec<BlockId>> {
        self.sending_blocks.get((id, block, is_ether), |_| compute())
    }

    /// One more than the last id.
    pub fn len(&self) -> usize {
        self.list.len()
    }

    /// Whether the build has no contract.
    pub fn is_empty(&self) -> bool {
        self.numbers.is_empty()
    }

    /// Byte ranges `(start, length)` in which deployed code may differ from the program: immutables and library addresses.
    pub fn loose(&self, id: ProgramId) -> &[(usize, usize)] {
        &self.loose[id.0 as usize]
    }

    /// All programs, with their ids.
    pub fn iter(&self) -> impl Iterator<Item = (ProgramId, &Arc<Program>)> + Clone {
        (0..).map(ProgramId).zip(&self.list).filter_map(|(id, program)| Some((id, program.as_ref()?)))
    }

    /// The programs that `code` may be an instance of, the longest first: runtime code as deployed, or init code with
    /// constructor arguments appended. There are several where contracts have the same code.
    pub fn recognise(&self, code: &[u8], stage: Stage) -> Vec<ProgramId> {
        let recognition = self.recognition.get_or_init(|| Recognition::of(&self.list, &self.loose));
        let mut found = recognition.find(&Bytes::copy_from_slice(code), stage);
        found.sort_by_key(|id| (std::cmp::Reverse(self.get(*id).code.len()), *id));
        found
    }
}

fn program_id(number: u32, stage: Stage) -> ProgramId {
    ProgramId(number * STAGES + u32::from(stage == Stage::Runtime))
}

#[cfg(test)]
mod tests {
    use super::*;
    use bellwether_source::compile::{Bytecode, Contract, SourceId, Span};

    /// A build of contracts without sources, with these codes.
    fn programs(codes: impl IntoIterator<Item = (Vec<u8>, Vec<u8>)>) -> Programs {
        let contract = |(creation, runtime): (Vec<u8>, Vec<u8>)| Contract {
            name: String::new(),
            source: SourceId(0),
            span: Span::default(),
            kind: ContractKind::Contract,
            abi: Default::default(),
            creation: Bytecode { code: creation.into(), ..Bytecode::default() },
            runtime: Bytecode { code: runtime.into(), ..Bytecode::default() },
            immutables: Vec::new(),
            storage: None,
            solc: semver::Version::new(0, 8, 0),
            evm_version: Default::default(),
            settings: "".into(),
        };
        let contracts = codes.into_iter().map(|codes| Arc::new(contract(codes))).collect();
        Programs::of(&Build::of(Vec::new(), contracts))
    }

    /// Runtime code that contains `number`, and creation code that embeds it. The prefixes are the same for every
    /// number.
    fn codes(number: u16) -> (Vec<u8>, Vec<u8>) {
        let runtime = [&[0x60; 40][..], &number.to_be_bytes(), &[0x5b; 20]].concat();
        ([&[0x61; 30][..], &runtime].concat(), runtime)
    }

    /// The contracts and stages embedded in a contract's creation code.
    fn held(programs: &Programs, contract: u32) -> Vec<(u32, Stage)> {
        let held = programs.embedded(programs.id(ContractId(contract), Stage::Creation)).iter();
        held.map(|id| (programs.get(*id).contract.0, programs.get(*id).stage)).collect()
    }

    #[test]
    fn identical_programs_share_a_representative() {
        let programs = programs((0..500).map(|_| codes(7)));
        for contract in [0, 1, 499] {
            assert_eq!(held(&programs, contract), [(0, Stage::Runtime)], "of {contract}");
            let own = programs.id(ContractId(contract), Stage::Creation);
            assert_eq!(programs.first_like(own), programs.id(ContractId(0), Stage::Creation));
        }
    }

    #[test]
    fn embedded_codes_with_a_common_prefix_are_distinguished() {
        let factory = |numbers: &[u16]| {
            let children: Vec<u8> = numbers.iter().flat_map(|number| codes(*number).0).collect();
            ([&[0x62; 20][..], &children, &[0x5b]].concat(), vec![0x60; 15])
        };
        let contracts = (0..500).map(codes).chain([factory(&[400, 3]), factory(&[])]);
        let programs = programs(contracts);
        assert_eq!(held(&programs, 3), [(3, Stage::Runtime)]);
        let both = |contract| [(contract, Stage::Creation), (contract, Stage::Runtime)];
        assert_eq!(held(&programs, 500), [both(3), both(400)].concat());
        assert_eq!(held(&programs, 501), []);
    }

    #[test]
    fn deployed_code_is_recognised_despite_common_prefixes() {
        let programs = programs((0..500).map(codes).chain([codes(250)]));
        let id = |contract, stage| programs.id(ContractId(contract), stage);
        let (creation, runtime) = codes(250);
        assert_eq!(programs.recognise(&runtime, Stage::Runtime), [250, 500].map(|of| id(of, Stage::Runtime)));
        let with_arguments = [&creation[..], &[0xff; 64]].concat();
        assert_eq!(programs.recognise(&with_arguments, Stage::Creation), [250, 500].map(|of| id(of, Stage::Creation)));
        assert_eq!(programs.recognise(&with_arguments, Stage::Runtime), []);
        assert_eq!(programs.recognise(&codes(501).1, Stage::Runtime), []);
    }
}
