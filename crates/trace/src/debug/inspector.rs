//! An [`Inspector`] reads the variables that one frame of a paused run can see.

use crate::{
    data::{Data, DataLocation, Machine, decode_word},
    model::{Callee, SourceTrace, Write},
    paused::{Paused, PausedCall, PausedFunction, TransientSlots},
    value::Value,
};
use alloy_primitives::{Address, U256};
use bellwether_evm::{
    code::{Layout, Program, Stage, StorageField, StorageType, placed_layout},
    evm::{CallNode, Snapshot},
};
use bellwether_source::compile::{Build, SourceId, SourceRange};
use bellwether_syntax::Tree;
use bellwether_world::{harness::Harness, input::print::Names};
use revm::bytecode::opcode;
use std::sync::Arc;

/// The most items of an array, or entries of a mapping, that are listed.
const MAX_PARTS: usize = 200;

#[derive(Clone, Copy)]
pub struct Inspector<'a> {
    pub(super) harness: &'a Harness,
    pub(super) trace: &'a SourceTrace,
    pub(super) paused: &'a Paused,
    pub(super) call: &'a PausedCall,
    pub(super) message: &'a CallNode,
    pub(super) function: Option<&'a PausedFunction>,
    /// The state in which storage is read.
    pub(super) state: &'a Snapshot,
    /// The transient storage; `None` where it is not known.
    pub(super) transient: Option<&'a TransientSlots>,
    pub(super) names: Names<'a>,
}

#[derive(Debug, Clone)]
pub struct Variable {
    pub name: String,
    /// Its type, where a declaration gives one.
    pub ty: String,
    pub value: Value,
    /// Where it is kept; `None` if that is unknown, or if it is computed.
    pub data: Option<Data>,
}

impl<'a> Inspector<'a> {
    /// `frame` is an index into [`Paused::frames`].
    pub fn new(
        harness: &'a Harness,
        trace: &'a SourceTrace,
        paused: &'a Paused,
        frame: usize,
        names: Names<'a>,
    ) -> Option<Self> {
        let (call, function) = paused.functions().nth(frame)?;
        let (_, message) = call.frame.message()?;
        Some(Self {
            harness,
            trace,
            paused,
            call,
            message,
            function,
            state: &paused.state,
            transient: Some(&paused.transient),
            names,
        })
    }

    /// The parameters and the local variables that are in scope.
    pub fn locals(&self) -> Vec<Variable> {
        let Some(function) = self.function else { return Vec::new() };
        let Callee::Code { definition, arguments, .. } = &function.frame.callee else { return Vec::new() };
        let mut locals = Vec::new();
        for (index, local) in definition.variables.iter().enumerate() {
            let is_visible = match function.statement {
                Some((_, span)) => local.scope.contains(span),
                None => definition.parameters.contains(&index),
            };
            if !is_visible || local.name.is_empty() {
                continue;
            }
            let data = function.positions[index].and_then(|at| local.on_stack(self.build(), &self.call.stack, at));
            let mut variable = self.variable(local.name.clone(), data);
            // An argument that nothing changes is known in optimised code too.
            let is_constant =
                !local.is_assigned && matches!(local.location, DataLocation::Stack | DataLocation::Calldata);
            if let Some(argument) =
                arguments.iter().flatten().nth(index).filter(|_| is_constant && variable.data.is_none())
            {
                variable.value = argument.clone();
            }
            locals.push(Variable { ty: local.ty.clone(), ..variable });
        }
        locals
    }

    /// The state variables, the members of namespaces and of structs at fixed slots, and the immutables of the running contract.
    pub fn state_variables(&self) -> Vec<Variable> {
        self.declared_state().into_iter().map(|(_, variable)| variable).collect()
    }

    /// Each of those with its declaration.
    pub(super) fn declared_state(&self) -> Vec<(Option<SourceRange>, Variable)> {
        let Some(program) = &self.call.program else { return Vec::new() };
        let build = self.build();
        let layout = build
            .derived(("placed layout", program.contract, program.stage), || Arc::new(placed_layout(build, program)));
        let source = build.contract(program.contract).source;
        let fields = layout.fields.iter().chain(layout.namespaces.values().flatten()).filter(|field| !field.is_gap());
        let mut variables = Vec::from_iter(fields.map(|field| (field.declaration, self.stored(field, source))));
        for field in Layout::of_transient(build, program.contract).unwrap_or_default().fields {
            variables.push((field.declaration, self.transient_variable(self.stored(&field, source))));
        }
        let is_immutable = |node: &Tree<'_>| node.as_variable().is_some_and(|variable| variable.is_immutable());
        for node in self.declarations().into_iter().filter(is_immutable) {
            let value = self.immutable(program, node).unwrap_or(Value::Unknown);
            variables.push((
                node.range(),
                Variable { name: node.name().to_owned(), ty: node.ty().to_owned(), value, data: None },
            ));
        }
        variables
    }

    /// Reads a variable at the same place of transient storage.
    fn transient_variable(&self, stored: Variable) -> Variable {
        let storage = |slot| Some(self.transient?.get(&(self.account(), slot)).copied().unwrap_or_default());
        let value = stored
            .data
            .map_or(Value::Unknown, |data| data.read(&Machine { memory: &[], calldata: &[], storage: &storage }));
        Variable { value, data: None, ..stored }
    }

    /// The sender, the value, the account and the block.
    pub fn globals(&self) -> Vec<Variable> {
        let moment = self.state.moment();
        let globals = [
            ("msg.sender", Value::Address(self.message.caller)),
            ("msg.value", Value::Unsigned(self.message.value)),
            ("this", Value::Address(self.account())),
            ("address(this).balance", Value::Unsigned(self.state.balance(self.account()))),
            ("block.timestamp", Value::Unsigned(U256::from(moment.timestamp))),
            ("block.number", Value::Unsigned(U256::from(moment.number))),
        ];
        globals.map(|(name, value)| Variable { name: name.to_owned(), ty: String::new(), value, data: None }).into()
    }

    /// The members of a struct, the first items of an array, or the entries of a mapping whose keys the run uses.
    pub fn parts(&self, data: &Data) -> Vec<Variable> {
        if data.mapping().is_some() {
            let entries = self.keys(data).into_iter().take(MAX_PARTS);
            return entries
                .map(|(key, bytes)| self.variable(format!("[{}]", key.exact(self.names)), data.entry(&bytes)))
                .collect();
        }
        let parts = self.with_machine(|machine| {
            let items = (0..MAX_PARTS)
                .map_while(|index| Some((format!("[{index}]"), Some(data.item(machine, U256::from(index))?))));
            Vec::from_iter(data.members(machine).into_iter().chain(items))
        });
        parts.into_iter().map(|(name, part)| self.variable(name, part)).collect()
    }

    /// The last write that gave a stored variable its value.
    pub fn last_writer(&self, data: &Data) -> Option<&'a Write> {
        let (slot, bits) = data.stored_bits()?;
        let value = self.state.slot(self.account(), slot) & bits;
        let now = (self.paused.transaction, self.paused.step);
        self.trace.writes.iter().rfind(|write| {
            (write.address, write.slot) == (self.account(), slot)
                && (write.transaction, write.step) < now
                && write.new & bits == value
                && write.old.is_none_or(|old| old & bits != value)
        })
    }

    pub(super) fn build(&self) -> &'a Build {
        &self.trace.build
    }

    pub(super) fn account(&self) -> Address {
        self.message.target
    }

    /// Everything that the running contract and its bases declare.
    pub(super) fn declarations(&self) -> Vec<Tree<'a>> {
        let Some(program) = &self.call.program else { return Vec::new() };
        let semantics = self.build().semantics();
        let bases = semantics.with_bases(semantics.definition_of(self.build().contract(program.contract)));
        bases.into_iter().flat_map(Tree::definitions).collect()
    }

    /// The keys of a mapping that the run hashes, each also as it is hashed.
    pub(super) fn keys(&self, mapping: &Data) -> Vec<(Value, Vec<u8>)> {
        let Some((slot, key_type)) = mapping.mapping() else { return Vec::new() };
        let keys =
            self.trace.preimages.iter().filter_map(|preimage| preimage.bytes.strip_suffix(&slot.to_be_bytes::<32>()));
        let decode = |key: &[u8]| match key_type {
            StorageType::Bytes(name) => {
                Some(Value::Bytes { start: key.to_vec(), length: U256::from(key.len()), is_text: name == "string" })
            }
            ty => (key.len() == 32).then(|| decode_word(ty, U256::from_be_slice(key))),
        };
        keys.filter_map(|key| Some((decode(key)?, key.to_vec()))).collect()
    }

    pub(super) fn with_machine<T>(&self, read: impl FnOnce(&Machine<'_>) -> T) -> T {
        let storage = |slot| Some(self.state.slot(self.account(), slot));
        read(&Machine { memory: &self.call.memory, calldata: &self.call.calldata, storage: &storage })
    }

    pub(super) fn variable(&self, name: String, data: Option<Data>) -> Variable {
        let value = data.as_ref().map_or(Value::Unknown, |data| self.with_machine(|machine| data.read(machine)));
        Variable { name, ty: String::new(), value, data }
    }

    fn stored(&self, field: &StorageField, source: SourceId) -> Variable {
        let source = field.declaration.map_or(source, |(declared_in, _)| declared_in);
        let layout = Layout::of_variable(self.build(), source, &field.type_name);
        let data = layout.and_then(|layout| Data::in_storage(Arc::new(layout), field.begin));
        Variable { ty: field.type_name.clone(), ..self.variable(field.name.clone(), data) }
    }

    /// Reads an immutable from the deployed code, at an instruction that pushes it.
    fn immutable(&self, program: &Program, declaration: Tree<'_>) -> Option<Value> {
        if program.stage != Stage::Runtime {
            return None;
        }
        let semantics = self.build().semantics();
        let is_use = |pc: u32| {
            let node = program.range(pc).map_or(Tree::EMPTY, |range| semantics.at(range));
            node == declaration || semantics.definitions(node).contains(&declaration)
        };
        let places = &self.build().contract(program.contract).immutables;
        let (start, _) = places.iter().find(|(start, _)| {
            let pc = start.saturating_sub(1);
            program.code.get(pc) == Some(&opcode::PUSH32) && is_use(pc as u32)
        })?;
        let word = U256::from_be_slice(self.state.code(self.message.code).get(*start..start + 32)?);
        let layout = Layout::of_variable(self.build(), declaration.source(), declaration.ty())?;
        Some(decode_word(&layout.fields.first()?.ty, word))
    }
}
