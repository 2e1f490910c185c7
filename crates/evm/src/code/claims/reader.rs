//! Finds the explicit storage slots of a program. A slot use belongs to a program if an instruction maps to the
//! enclosing function. The optimizer merges accessors that return the same slot, so a use also counts if the program
//! pushes the slot and an instruction maps to a function that uses the struct.

use super::{
    owner::RawSlot,
    scope::{Names, Scope, StatedSlot},
    slot_takers::SlotTakers,
};
use crate::code::{
    layout::Lineage,
    program::{Program, Stage},
};
use alloy_primitives::U256;
use bellwether_source::compile::{
    Build, Contract, ContractDeclaration, ContractId, ContractView, Node, NodeKind, Placements, SourceId, SourceRange,
    Span, WrittenHash,
};
use bellwether_syntax::Tree;
use revm::bytecode::opcode;
use std::{
    cell::{LazyCell, OnceCell},
    collections::{BTreeSet, HashMap},
    rc::Rc,
};

/// A program's slot uses, before layouts are read.
#[derive(Debug, Default)]
pub(super) struct SlotUses {
    pub(super) pointers: Vec<Pointer>,
    pub(super) raw: Vec<RawSlot>,
    pub(super) mentioned: BTreeSet<String>,
    pub(super) seeds: Vec<(SourceRange, U256)>,
    pub(super) hands_slots_around: bool,
    /// Whether assembly writes slots computed at run time, by hashing or through a storage pointer.
    pub(super) computes_slots: bool,
    /// Whether a struct that is more than a word is placed at a slot which its function does not state.
    places_by_argument: bool,
}

/// A struct placed with `.slot :=`.
#[derive(Debug)]
pub(super) struct Pointer {
    /// Its qualified name.
    pub(super) structure: String,
    pub(super) stated: StatedSlot,
    /// The file that places it.
    pub(super) source: SourceId,
    /// Its name, and the names and types of its members.
    pub(super) members: String,
}

/// A struct at a constant slot that is passed as an argument to the function that places it.
#[derive(Debug, Clone)]
pub(super) struct PassedStruct {
    /// Its qualified name.
    pub(super) structure: String,
    pub(super) stated: StatedSlot,
    /// The file that places it.
    pub(super) source: SourceId,
    /// Whether it may be a general struct such as `AddressSlot`, whose slot is known by its constant.
    pub(super) is_word: bool,
}

/// A function that uses explicit slots.
struct Function {
    span: Span,
    /// Its contract; empty outside of contracts.
    contract: String,
}

/// Reads the programs of a build.
pub(super) struct ClaimReader<'a> {
    build: &'a Build,
    pub(super) names: Names<'a>,
    takers: SlotTakers<'a>,
    /// By source, the functions that use explicit slots, in order.
    functions: HashMap<SourceId, Vec<Function>>,
}

impl<'a> ClaimReader<'a> {
    /// `None` if no source uses explicit slots.
    pub(super) fn of(build: &'a Build) -> Option<Self> {
        let mut functions = HashMap::new();
        let takers = SlotTakers::of(build);
        let pointers = build.sources.iter().flat_map(|source| &source.semantics.placements.pointers);
        let placed: BTreeSet<&str> = pointers.map(|pointer| pointer.structure.as_str()).collect();
        for (source, id) in build.sources.iter().zip((0..).map(SourceId)) {
            let Placements { pointers, accesses, mentions, calls, uses, .. } = &source.semantics.placements;
            let uses =
                uses.iter().filter(|known| placed.contains(known.structure.as_str())).map(|known| known.function);
            let calls = calls.iter().filter(|call| takers.may_run(call)).map(|call| call.span);
            let spans = pointers.iter().map(|pointer| pointer.span).chain(accesses.iter().map(|access| access.span));
            let spans = spans.chain(mentions.iter().map(|mention| mention.span)).chain(calls);
            let around = spans.filter_map(|span| source.semantics.function_at(span)).map(|node| node.span);
            let around: BTreeSet<Span> = around.chain(uses).collect();
            let function = |span: Span| {
                let contract = source.semantics.contract_at(span).map_or(String::new(), |node| node.name.clone());
                Function { span, contract }
            };
            if !around.is_empty() {
                functions.insert(id, around.into_iter().map(function).collect());
            }
        }
        (!functions.is_empty()).then(|| Self { build, names: Names::of(build), takers, functions })
    }

    /// The slot uses of a program, if it has any.
    pub(super) fn read(&'a self, program: &Program) -> Option<SlotUses> {
        let contract = self.build.contract(program.contract);
        let deployed = || self.names.lineage(contract.source, &contract.name);
        let mut touched = self.touched(program);
        if program.stage == Stage::Runtime && contract.is_through_ir() {
            touched.extend(self.external(program, &deployed()));
        }
        if touched.is_empty() {
            return None;
        }
        let deployed = deployed();
        let mut statements = SlotUses::default();
        let (mut used, view) = (BTreeSet::new(), OnceCell::new());
        for (source, index) in touched {
            let function = &self.functions[&source][index];
            self.add(source, function, (contract, &view), &mut statements);
            let uses = self.build.source(source).semantics.placements.uses.iter();
            used.extend(uses.filter(|known| known.function == function.span).map(|known| known.structure.as_str()));
        }
        self.add_used(&used, program, &deployed, &mut statements);
        if statements.places_by_argument {
            for PassedStruct { structure, stated, source, is_word } in self.passed(program.contract) {
                // The constructor runs only a part of the contract's code.
                if !is_word && (program.stage == Stage::Runtime || used.contains(structure.as_str())) {
                    self.add_pointer(source, &structure, stated, &mut statements);
                }
            }
        }
        Some(statements)
    }

    /// The structs that a contract places at constant slots which it passes as arguments.
    pub(super) fn passed(&self, contract: ContractId) -> Vec<PassedStruct> {
        self.build.derived(("passed structs", contract), || self.follow_passed_slots(self.build.contract(contract)))
    }

    fn follow_passed_slots(&self, contract: &'a Contract) -> Vec<PassedStruct> {
        let deployed = self.names.lineage(contract.source, &contract.name);
        let mut structs = Vec::new();
        for passed in self.names.semantics.view(contract).passed_slots() {
            let scope =
                Scope::of(&self.names, passed.origin.source(), passed.origin.enclosing_contract().name(), &deployed);
            if let Some(stated) = scope.slot(&passed.slot).filter(|stated| !stated.is_standard()) {
                let (source, structure) = (passed.placed_in, passed.structure);
                let is_word = self.is_word(source, structure);
                structs.push(PassedStruct { structure: structure.to_owned(), stated, source, is_word });
            }
        }
        structs
    }

    /// Whether a struct has a single member, which is no mapping, struct or array.
    fn is_word(&self, source: SourceId, structure: &str) -> bool {
        let Some((_, declaration)) = self.names.semantics.struct_declarations(source, structure).next() else {
            return true;
        };
        let [only] = &declaration.members[..] else { return false };
        !only.ty.starts_with("mapping(") && !only.ty.starts_with("struct ") && !only.ty.contains('[')
    }

    /// Adds the pointers to `used` structs whose slots the program pushes.
    fn add_used(&'a self, used: &BTreeSet<&str>, program: &Program, deployed: &Rc<Lineage<'a>>, to: &mut SlotUses) {
        for source in &deployed.sources {
            let file = &self.build.source(*source).semantics;
            for pointer in file.placements.pointers.iter().filter(|pointer| used.contains(pointer.structure.as_str())) {
                let contract = file.contract_name_at(pointer.span);
                let stated = Scope::of(&self.names, *source, contract, deployed).slot(&pointer.slot);
                let is_pushed = |slot: U256| slot.is_zero() || program.constants().contains(&slot);
                if let Some(stated) = stated.filter(|stated| is_pushed(stated.slot)) {
                    self.add_pointer(*source, &pointer.structure, stated, to);
                }
            }
        }
    }

    fn add_pointer(&'a self, source: SourceId, structure: &str, stated: StatedSlot, to: &mut SlotUses) {
        let is_known = |known: &Pointer| known.structure == structure && known.stated.slot == stated.slot;
        if let Some(members) = self.members(source, structure).filter(|_| !to.pointers.iter().any(is_known)) {
            to.pointers.push(Pointer { structure: structure.to_owned(), stated, source, members });
        }
    }

    /// The slot-using functions that the program's instructions map to.
    fn touched(&self, program: &Program) -> BTreeSet<(SourceId, usize)> {
        let mut touched = BTreeSet::new();
        let mut last = None;
        for instruction in &program.instructions[..program.mapped_instructions()] {
            let Some((source, span)) = program.range(instruction.pc) else { continue };
            if last.replace((source, span)) == Some((source, span)) {
                continue;
            }
            let Some(functions) = self.functions.get(&source) else { continue };
            let behind = functions.partition_point(|function| function.span.start <= span.start);
            if let Some(index) = behind.checked_sub(1).filter(|index| functions[*index].span.contains(span)) {
                touched.insert((source, index));
            }
        }
        touched
    }

    /// The external slot-using functions. The via-IR optimizer may leave no instruction that maps to them.
    fn external(&self, program: &Program, deployed: &Lineage<'_>) -> Vec<(SourceId, usize)> {
        let contract = self.build.contract(program.contract);
        let selectors = contract.abi.functions().map(|function| function.selector().0);
        let definition = |selector: [u8; 4]| {
            let mut contracts = deployed.contracts.iter().rev();
            contracts.find_map(|(source, contract)| {
                let file = &self.build.source(*source).semantics;
                let of_contract =
                    file.nodes.iter().find(|node| node.kind == NodeKind::Contract && node.name == contract.name)?;
                let is_it = |node: &&Node| node.selector == Some(selector) && of_contract.span.contains(node.span);
                Some((*source, file.nodes.iter().find(is_it)?.span))
            })
        };
        let index = |(source, span): SourceRange| {
            let functions = self.functions.get(&source)?;
            Some((source, functions.binary_search_by_key(&span, |function| function.span).ok()?))
        };
        selectors.filter_map(definition).filter_map(index).collect()
    }

    /// Adds the slot uses of a function. The contract's `view` is made when a function first needs it.
    fn add(
        &'a self,
        source: SourceId,
        function: &'a Function,
        (contract, view): (&'a Contract, &OnceCell<ContractView<'a>>),
        to: &mut SlotUses,
    ) {
        let deployed = self.names.lineage(contract.source, &contract.name);
        let scope = Scope::of(&self.names, source, &function.contract, &deployed);
        let Placements { pointers, accesses, mentions, calls, .. } = &self.build.source(source).semantics.placements;
        let is_inside = |span: Span| function.span.contains(span);
        for pointer in pointers.iter().filter(|pointer| is_inside(pointer.span)) {
            match scope.slot(&pointer.slot) {
                Some(stated) => self.add_pointer(source, &pointer.structure, stated, to),
                None => {
                    to.computes_slots = true;
                    to.places_by_argument |= !self.is_word(source, &pointer.structure);
                }
            }
        }
        let hashing = LazyCell::new(|| self.hashing_functions((source, function.span)));
        for access in accesses.iter().filter(|access| is_inside(access.span)) {
            match scope.slot(&access.slot) {
                // Standard proxy slots are shared by design.
                Some(stated) if stated.is_standard() => {}
                Some(stated) => {
                    let raw = self.raw_slot(to, stated, access.is_transient);
                    raw.is_stored |= access.stores;
                    raw.stores.extend(access.stores.then_some((source, access.span)));
                }
                None if access.stores && !hashing.is_empty() => {
                    to.computes_slots = true;
                    let used = self.used_definitions(hashing.iter().copied());
                    to.seeds.extend(scope.constants().into_iter().filter(|(constant, _)| used.contains(constant)));
                }
                None => {}
            }
        }
        for call in calls.iter().filter(|call| is_inside(call.span) && self.takers.may_run(call)) {
            let view = view.get_or_init(|| self.names.semantics.view(contract));
            for parameter in self.takers.parameters(view, source, call) {
                let stated = call.arguments.get(parameter.index as usize).and_then(|slot| scope.slot(slot));
                if let Some(stated) = stated.filter(|stated| !stated.is_standard()) {
                    let raw = self.raw_slot(to, stated, parameter.is_transient);
                    raw.is_stored |= parameter.stores;
                    raw.calls.push((source, call.span));
                }
            }
        }
        for mention in mentions.iter().filter(|mention| is_inside(mention.span)) {
            match &mention.variable {
                Some(variable) => drop(to.mentioned.insert(variable.clone())),
                None => to.hands_slots_around = true,
            }
        }
    }

    /// A function, followed by the functions that it calls and that compute a hash. Empty if none of them computes one.
    fn hashing_functions(&self, function: SourceRange) -> Vec<Tree<'a>> {
        let computes_hash = |code: &Tree<'_>| {
            let Some((source, span)) = code.range().filter(|_| code.as_function().is_some()) else { return false };
            self.build.source(source).semantics.placements.hashes.iter().any(|hash| span.contains(hash.span))
        };
        let function = self.names.semantics.at(function);
        let used = self.names.semantics.references(function).into_iter().map(|reference| reference.definition);
        let callees = Vec::from_iter(used.filter(computes_hash));
        if callees.is_empty() && !computes_hash(&function) {
            return Vec::new();
        }
        std::iter::once(function).chain(callees).collect()
    }

    fn used_definitions(&self, code: impl Iterator<Item = Tree<'a>>) -> BTreeSet<SourceRange> {
        let references = code.flat_map(|code| self.names.semantics.references(code));
        references.filter_map(|reference| reference.definition.range()).collect()
    }

    /// The entry for a raw slot, inserted if it is new.
    fn raw_slot<'t>(&self, to: &'t mut SlotUses, stated: StatedSlot, is_transient: bool) -> &'t mut RawSlot {
        let key = |raw: &RawSlot| (raw.stated.slot, raw.stated.constant, raw.is_transient);
        let wanted = (stated.slot, stated.constant, is_transient);
        let index = to.raw.iter().position(|raw| key(raw) == wanted).unwrap_or_else(|| {
            let name = stated.constant.and_then(|constant| self.constant_name(constant));
            let (stores, calls) = (Vec::new(), Vec::new());
            to.raw.push(RawSlot { stated, name, is_transient, is_stored: false, stores, calls });
            to.raw.len() - 1
        });
        &mut to.raw[index]
    }

    /// The name and members of a struct, as resolved from `source`.
    fn members(&self, source: SourceId, structure: &str) -> Option<String> {
        let members = &self.names.semantics.struct_declarations(source, structure).next()?.1.members;
        let declarations = members.iter().map(|member| format!("{} {}", member.ty, member.name));
        Some(std::iter::once(structure.to_owned()).chain(declarations).collect::<Vec<_>>().join("\n"))
    }

    fn constant_name(&self, (source, span): SourceRange) -> Option<String> {
        let constants = &self.build.source(source).semantics.placements.constants;
        constants.iter().find(|constant| constant.span == span).map(|constant| constant.name.clone())
    }

    /// Whether the contract or one of its bases declares transient variables.
    pub(super) fn has_transient(&self, program: &Program) -> bool {
        let contract = self.build.contract(program.contract);
        let lineage = self.names.lineage(contract.source, &contract.name);
        let declares = |(_, contract): &(SourceId, &ContractDeclaration)| !contract.transient.is_empty();
        lineage.contracts.iter().any(declares)
    }

    /// Marks each SSTORE and TSTORE that may write an explicit slot. With via-IR or the optimizer all are marked, since
    /// writes are in generated helpers or deduplicated code.
    pub(super) fn sites(&self, program: &Program) -> Vec<bool> {
        let contract = self.build.contract(program.contract);
        let is_any = contract.is_through_ir() || contract.settings.contains("\"optimizer\":{\"enabled\":true");
        self.marked(program, &[opcode::SSTORE, opcode::TSTORE], |placements, span| {
            is_any
                || placements.members.iter().any(|write| write.span.contains(span))
                || placements.accesses.iter().any(|access| access.stores && access.block.contains(span))
        })
    }

    /// Marks each KECCAK256 that is explicit in the source.
    pub(super) fn hashes(&self, program: &Program) -> Vec<bool> {
        self.marked(program, &[opcode::KECCAK256], |placements, span| {
            let is_it = |hash: &WrittenHash| {
                if hash.is_block { hash.span.contains(span) } else { hash.span == span }
            };
            placements.hashes.iter().any(is_it)
        })
    }

    /// Marks instructions by source location. An unmapped instruction gets an empty span.
    fn marked(&self, program: &Program, opcodes: &[u8], is_marked: impl Fn(&Placements, Span) -> bool) -> Vec<bool> {
        let (mut marked, nothing) = (vec![false; program.code.len()], Placements::default());
        let instructions = &program.instructions[..program.mapped_instructions()];
        for instruction in instructions.iter().filter(|instruction| opcodes.contains(&instruction.opcode)) {
            let placed = program.range(instruction.pc);
            let placements = placed.map_or(&nothing, |(source, _)| &self.build.source(source).semantics.placements);
            let span = placed.map_or(Span::new(u32::MAX, u32::MAX), |(_, span)| span);
            marked[instruction.pc as usize] = is_marked(placements, span);
        }
        marked
    }

    /// Whether a program is runtime code with a DELEGATECALL.
    pub(super) fn delegates(program: &Program) -> bool {
        program.stage == Stage::Runtime && program.has_opcode(opcode::DELEGATECALL)
    }
}
