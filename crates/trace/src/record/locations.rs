//! [`Locations`] finds the function and the statement of an instruction, through the source map and the syntax tree. It reads only
//! the code that runs.

use super::statement::Statement;
use crate::definition::Definition;
use alloy_primitives::map::HashMap;
use bellwether_evm::code::{Exit, Program, ProgramId, Stage};
use bellwether_source::compile::{Build, Jump, SourceRange};
use bellwether_syntax::Tree;
use revm::bytecode::opcode;
use std::{rc::Rc, sync::Arc};

/// What the source map says of one instruction.
#[derive(Debug)]
pub(super) struct Location {
    pub(super) range: SourceRange,
    pub(super) definition: Arc<Definition>,
    pub(super) statement: Option<Rc<Statement>>,
    pub(super) jump: Jump,
    /// Whether its block reverts. The optimizer shares such blocks between statements.
    pub(super) is_reverting: bool,
    /// Whether it pushes the target of a conditional jump, which may belong to a statement that does not run.
    pub(super) is_jump_target: bool,
}

impl Location {
    /// Whether it has the range of the whole function, as its first and last instructions do.
    pub(super) fn is_whole_definition(&self) -> bool {
        self.range == self.definition.range
    }
}

type Code = (Arc<Definition>, Option<Rc<Statement>>);

#[derive(Debug)]
pub(super) struct Locations {
    build: Arc<Build>,
    instructions: HashMap<(ProgramId, u32), Option<Rc<Location>>>,
    ranges: HashMap<(SourceRange, Stage), Option<Code>>,
    definitions: HashMap<SourceRange, Option<Arc<Definition>>>,
    statements: HashMap<SourceRange, Option<Rc<Statement>>>,
    entry_points: HashMap<(ProgramId, [u8; 4]), Option<Arc<Definition>>>,
}

impl Locations {
    pub(super) fn new(build: Arc<Build>) -> Self {
        Self {
            build,
            instructions: HashMap::default(),
            ranges: HashMap::default(),
            definitions: HashMap::default(),
            statements: HashMap::default(),
            entry_points: HashMap::default(),
        }
    }

    /// `None` for an instruction outside of all functions.
    pub(super) fn of(&mut self, id: ProgramId, program: &Program, pc: u32) -> Option<Rc<Location>> {
        if let Some(known) = self.instructions.get(&(id, pc)) {
            return known.clone();
        }
        let location = self.locate(program, pc).map(Rc::new);
        self.instructions.insert((id, pc), location.clone());
        location
    }

    /// The function or the getter with a selector. Before solc 0.6, the syntax tree has no selectors.
    pub(super) fn entry_point(
        &mut self,
        id: ProgramId,
        program: &Program,
        selector: [u8; 4],
    ) -> Option<Arc<Definition>> {
        if let Some(known) = self.entry_points.get(&(id, selector)) {
            return known.clone();
        }
        let build = self.build.clone();
        let semantics = build.semantics();
        let bases = semantics.with_bases(semantics.definition_of(build.contract(program.contract)));
        let has_code = |node: &Tree<'_>| node.body().exists() || node.as_variable().is_some();
        let node = bases
            .into_iter()
            .flat_map(Tree::definitions)
            .filter(has_code)
            .find(|node| node.selector() == Some(selector));
        let definition = node.and_then(|node| self.definition(node));
        self.entry_points.insert((id, selector), definition.clone());
        definition
    }

    fn locate(&mut self, program: &Program, pc: u32) -> Option<Location> {
        let range = program.range(pc)?;
        let key = (range, program.stage);
        if !self.ranges.contains_key(&key) {
            let code = self.code_at(range, program.stage);
            self.ranges.insert(key, code);
        }
        let (definition, statement) = self.ranges[&key].clone()?;
        let block = program.block(program.block_of(pc)?);
        let is_jump_target = match program.instructions_of(block) {
            [.., push, jump] => push.pc == pc && push.immediate > 0 && jump.opcode == opcode::JUMPI,
            _ => false,
        };
        let jump = program.element(pc)?.jump;
        Some(Location { range, definition, statement, jump, is_reverting: block.exit == Exit::Revert, is_jump_target })
    }

    fn code_at(&mut self, range: SourceRange, stage: Stage) -> Option<Code> {
        let build = self.build.clone();
        let node = build.semantics().around(range);
        let function = node.enclosing_function();
        if function.exists() {
            let definition = self.definition(function)?;
            let step = node.ancestors().find(|outer| outer.is_step());
            let statement = step.and_then(|step| self.statement(step, &definition));
            return Some((definition, statement));
        }
        // The code of a constant runs wherever it is used.
        let has_initializer = |node: &Tree<'_>| {
            node.as_variable().is_some_and(|it| it.is_state() && !it.is_constant() && it.value().exists())
        };
        let variable = node.ancestors().find(has_initializer).filter(|_| stage == Stage::Creation)?;
        let definition = self.definition(variable)?;
        let statement = self.statement(variable, &definition);
        Some((definition, statement))
    }

    fn definition(&mut self, node: Tree<'_>) -> Option<Arc<Definition>> {
        let build = &self.build;
        self.definitions.entry(node.range()?).or_insert_with(|| Definition::of(build, node).map(Arc::new)).clone()
    }

    fn statement(&mut self, node: Tree<'_>, definition: &Definition) -> Option<Rc<Statement>> {
        self.statements.entry(node.range()?).or_insert_with(|| Statement::of(node, definition).map(Rc::new)).clone()
    }
}
