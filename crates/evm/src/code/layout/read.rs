//! Reads a contract's [`Layout`]. If solc's output and the sources disagree there is no layout, so that no verdict
//! rests on a guess.

use super::{
    model::{Field, Layout},
    types::{Definitions, Type},
};
use alloy_primitives::{U256, U512, keccak256};
use bellwether_source::compile::{
    Build, Contract, ContractId, Declarations, DeclaredContract, SourceId, SourceRange, Span, StructDeclaration,
    VariableDeclaration,
};
use bellwether_syntax::{natspec_tag, tree::without_locations};
use std::collections::{BTreeMap, BTreeSet};

const RENAMED_FROM: &str = "@custom:oz-renamed-from";
/// The deepest struct nesting followed. Heuristic.
const MAX_DEPTH: usize = 16;

impl Layout {
    /// The layout of a contract. `None` if the compiler emitted no layout, or if a type is not understood.
    pub fn of(build: &Build, contract: ContractId) -> Option<Self> {
        let compiled = build.contract(contract);
        let solc_layout = compiled.storage.as_ref()?;
        let lineage = Lineage::of(build, compiled.source, &compiled.name);
        let mut reader = Reader::of(build, &lineage.sources);
        let mut declared: Vec<(SourceId, &VariableDeclaration)> = lineage.variables().collect();
        let mut layout = Self::default();
        for storage in &solc_layout.storage {
            let of_type = solc_layout.types.get(&storage.storage_type)?;
            let ty = reader.definitions.read(&of_type.label)?;
            let begin = (U512::from(storage.slot.parse::<U256>().ok()?) << 5) + U512::from(storage.offset as u64);
            let bytes = reader.bytes(&ty, 0)?;
            if bytes != of_type.number_of_bytes.parse::<U512>().ok()? {
                return None;
            }
            // Private variables of two bases may share a name, so match them in inheritance order.
            let at = declared.iter().position(|(_, variable)| variable.name == storage.label);
            let found = at.map(|at| declared.remove(at));
            let annotated = |read: fn(&VariableDeclaration) -> &Option<String>| {
                found.and_then(|(_, variable)| read(variable).clone())
            };
            let is_private = || compiled.abi.function(&storage.label).is_none();
            layout.fields.push(Field {
                is_unused: matches!(ty, Type::Array(_, Some(_)))
                    && is_private()
                    && found.is_some_and(|(source, variable)| is_unused(build, compiled, (source, variable.span))),
                name: storage.label.clone(),
                ty,
                type_name: of_type.label.clone(),
                begin,
                end: begin + bytes,
                renamed_from: annotated(|variable| &variable.renamed_from),
                retyped_from: annotated(|variable| &variable.retyped_from),
                declaration: found.map(|(source, variable)| (source, variable.span)),
            });
        }
        for (source, definition) in lineage.structs(build) {
            reader.add_namespace(&mut layout, source, definition)?;
        }
        reader.finish(layout).map(|layout| layout.with_renamed_members(build))
    }

    /// Adds the `@custom:oz-renamed-from` annotations of struct members, which solc omits from its AST.
    fn with_renamed_members(mut self, build: &Build) -> Self {
        let members = self.namespaces.values_mut().chain(self.structs.values_mut()).flatten();
        for field in self.fields.iter_mut().chain(members).filter(|field| field.renamed_from.is_none()) {
            let Some((source, span)) = field.declaration else { continue };
            let text = &build.source(source).text;
            if text.contains(RENAMED_FROM) {
                field.renamed_from = natspec_tag(text, span.start, RENAMED_FROM).map(str::to_owned);
            }
        }
        self
    }

    /// Lays out the struct `name`, as resolved from `source`, at `slot`. Its members become the variables. `None` if a
    /// type is not understood.
    pub fn of_struct(build: &Build, source: SourceId, name: &str, slot: U256) -> Option<Self> {
        let mut reader = Reader::of(build, &build.nearest_imports(source));
        let (of, definition) = *reader.declared.get(name)?;
        let fields = reader.members(of, definition, U512::from(slot) << 5, 0)?;
        // A struct in the last slots would wrap around.
        if fields.last().is_some_and(|last| last.end > U512::from(32) << 256_usize) {
            return None;
        }
        reader.finish(Self { fields, ..Self::default() }).map(|layout| layout.with_renamed_members(build))
    }

    /// The layout of one variable at slot 0, for showing its value: a user-defined value type is its underlying type. `ty` is the
    /// compiler's name of its type in `source`. `None` if a type is not understood.
    pub fn of_variable(build: &Build, source: SourceId, ty: &str) -> Option<Self> {
        let mut reader = Reader::of(build, &build.nearest_imports(source));
        reader.definitions.unwraps_aliases = true;
        let variable = VariableDeclaration {
            name: String::new(),
            ty: without_locations(ty),
            span: Span::default(),
            renamed_from: None,
            retyped_from: None,
        };
        let fields = reader.place([(source, &variable)].into_iter(), U512::ZERO, 0)?;
        reader.finish(Self { fields, ..Self::default() })
    }

    /// The transient storage layout of a contract, in declaration order. `None` if a type is not understood.
    pub fn of_transient(build: &Build, contract: ContractId) -> Option<Self> {
        let compiled = build.contract(contract);
        let lineage = Lineage::of(build, compiled.source, &compiled.name);
        let declared = lineage.contracts.iter().flat_map(|(source, contract)| {
            let variables = contract.transient.iter();
            variables.map(|variable| (*source, variable))
        });
        let mut reader = Reader::of(build, &lineage.sources);
        let fields = reader.place(declared, U512::ZERO, 0)?;
        reader.finish(Self { fields, ..Self::default() })
    }

    /// The layout of variables that are in no source of the build, starting at a slot.
    pub(super) fn of_declarations(
        declarations: &Declarations,
        variables: &[VariableDeclaration],
        slot: U256,
    ) -> Option<Self> {
        let nowhere = SourceId(u32::MAX);
        let mut reader = Reader::new([(nowhere, declarations)].into_iter());
        let fields = reader.place(variables.iter().map(|variable| (nowhere, variable)), U512::from(slot) << 5, 0)?;
        let mut layout = Self { fields, ..Self::default() };
        for definition in &declarations.structs {
            reader.add_namespace(&mut layout, nowhere, definition)?;
        }
        let mut layout = reader.finish(layout)?;
        let nested = layout.namespaces.values_mut().chain(layout.structs.values_mut()).flatten();
        for field in layout.fields.iter_mut().chain(nested) {
            field.declaration = None;
            if field.end >= U512::from(32) << 256_usize {
                return None;
            }
        }
        Some(layout)
    }

    /// The project's deployable contracts that are marked as upgradeable, each with its source and transitive imports.
    pub fn upgradeable(build: &Build) -> Vec<(ContractId, Vec<SourceId>)> {
        let is_own = |id: &ContractId| {
            let contract = build.contract(*id);
            contract.is_deployable() && !build.source(contract.source).foreign && Self::is_upgradeable(build, *id)
        };
        let own = build.contract_ids().filter(is_own);
        own.map(|id| (id, build.nearest_imports(build.contract(id).source))).collect()
    }

    /// Whether a contract or one of its bases is marked as upgradeable.
    pub fn is_upgradeable(build: &Build, contract: ContractId) -> bool {
        let compiled = build.contract(contract);
        let lineage = Lineage::of(build, compiled.source, &compiled.name);
        compiled.abi.function("proxiableUUID").is_some()
            || lineage.contracts.iter().any(|(_, contract)| contract.is_upgradeable)
    }
}

/// The first slot of a namespace by ERC-7201 or ERC-8042; `None` for another formula.
pub(in crate::code) fn namespace_slot(annotation: &str) -> Option<U256> {
    let (formula, name) = annotation.split_once(':')?;
    let hash = U256::from_be_bytes(keccak256(name).0);
    match formula {
        "erc7201" => {
            Some(U256::from_be_bytes(keccak256(hash.wrapping_sub(U256::ONE).to_be_bytes::<32>()).0) & !U256::from(0xff))
        }
        "erc8042" => Some(hash),
        _ => None,
    }
}

/// A contract and its bases, bases first, with its source and transitive imports, nearest first.
pub struct Lineage<'a> {
    pub contracts: Vec<DeclaredContract<'a>>,
    pub sources: Vec<SourceId>,
}

impl<'a> Lineage<'a> {
    pub fn of(build: &'a Build, source: SourceId, name: &str) -> Self {
        let mut contracts = build.semantics().linearization(source, name);
        contracts.reverse();
        Self { contracts, sources: build.nearest_imports(source) }
    }

    fn variables(&self) -> impl Iterator<Item = (SourceId, &'a VariableDeclaration)> {
        self.contracts
            .iter()
            .flat_map(|(source, contract)| contract.variables.iter().map(|variable| (*source, variable)))
    }

    /// The structs that its contracts define.
    pub(in crate::code) fn structs(&self, build: &'a Build) -> impl Iterator<Item = (SourceId, &'a StructDeclaration)> {
        self.contracts.iter().flat_map(|(source, contract)| {
            let structs = build.source(*source).semantics.declarations.structs.iter();
            let of_contract = |definition: &&StructDeclaration| {
                definition.name.rsplit_once('.').is_some_and(|(of, _)| of == contract.name)
            };
            structs.filter(of_contract).map(|definition| (*source, definition))
        })
    }
}

/// Whether neither a contract nor its bases use the state variable that is declared at a range.
fn is_unused(build: &Build, contract: &Contract, declaration: SourceRange) -> bool {
    let semantics = build.semantics();
    let variable = semantics.at(declaration);
    let bases = semantics.view(contract).bases;
    variable.exists() && !bases.iter().any(|base| semantics.uses_variable(*base, variable))
}

/// Reads types and lays out structs.
struct Reader<'a> {
    definitions: Definitions<'a>,
    declared: BTreeMap<&'a str, (SourceId, &'a StructDeclaration)>,
    /// The structs laid out so far.
    structs: BTreeMap<String, Vec<Field>>,
}

impl<'a> Reader<'a> {
    fn of(build: &'a Build, sources: &[SourceId]) -> Self {
        Self::new(sources.iter().map(|id| (*id, &build.source(*id).semantics.declarations)))
    }

    fn new(sources: impl Iterator<Item = (SourceId, &'a Declarations)> + Clone) -> Self {
        let mut declared = BTreeMap::new();
        for (source, declarations) in sources.clone() {
            for definition in &declarations.structs {
                declared.entry(definition.name.as_str()).or_insert((source, definition));
            }
        }
        let definitions = Definitions::of(sources.map(|(_, declarations)| declarations));
        Self { definitions, declared, structs: BTreeMap::new() }
    }

    /// The size of a type in bytes, rounded up to whole slots unless it can be packed.
    fn bytes(&mut self, ty: &Type, depth: usize) -> Option<U512> {
        let slot = U512::from(32);
        match ty {
            Type::Struct(name) => {
                self.lay_out(name, depth)?;
                let end = self.structs.get(name)?.last().map_or(U512::ZERO, |member| member.end);
                Some(end.div_ceil(slot) * slot)
            }
            Type::Array(item, Some(length)) => {
                let length = U512::from(*length);
                match item.packed_bytes() {
                    Some(bytes) => Some(length.div_ceil(U512::from(32 / bytes)) * slot),
                    None => Some(self.bytes(item, depth)? * length),
                }
            }
            other => Some(U512::from(other.packed_bytes().unwrap_or(32))),
        }
    }

    /// Adds a struct to a layout, if it is annotated as a namespace with a known formula.
    fn add_namespace(&mut self, layout: &mut Layout, source: SourceId, definition: &StructDeclaration) -> Option<()> {
        if let Some((name, slot)) = definition.namespace.as_ref().and_then(|name| Some((name, namespace_slot(name)?))) {
            let fields = self.members(source, definition, U512::from(slot) << 5, 0)?;
            layout.namespaces.insert(name.clone(), fields);
        }
        Some(())
    }

    /// Lays out a struct, once.
    fn lay_out(&mut self, name: &str, depth: usize) -> Option<()> {
        if depth > MAX_DEPTH {
            return None;
        }
        if !self.structs.contains_key(name) {
            let (source, definition) = *self.declared.get(name)?;
            let members = self.members(source, definition, U512::ZERO, depth + 1)?;
            self.structs.insert(name.to_owned(), members);
        }
        Some(())
    }

    /// The members of a struct that begins at a slot.
    fn members(
        &mut self,
        source: SourceId,
        definition: &StructDeclaration,
        start: U512,
        depth: usize,
    ) -> Option<Vec<Field>> {
        self.place(definition.members.iter().map(|member| (source, member)), start, depth)
    }

    /// Places variables one after the other.
    fn place<'d>(
        &mut self,
        declared: impl Iterator<Item = (SourceId, &'d VariableDeclaration)>,
        start: U512,
        depth: usize,
    ) -> Option<Vec<Field>> {
        let (mut fields, mut next) = (Vec::new(), start);
        let slot = U512::from(32);
        for (source, member) in declared {
            let ty = self.definitions.read(&member.ty)?;
            let bytes = self.bytes(&ty, depth)?;
            let fits = ty.packed_bytes().is_some() && next % slot + bytes <= slot;
            let begin = if fits { next } else { next.div_ceil(slot) * slot };
            next = begin + bytes;
            fields.push(Field {
                name: member.name.clone(),
                type_name: member.ty.clone(),
                ty,
                begin,
                end: next,
                renamed_from: member.renamed_from.clone(),
                retyped_from: member.retyped_from.clone(),
                declaration: Some((source, member.span)),
                is_unused: false,
            });
        }
        Some(fields)
    }

    /// The layout with all structs that it refers to.
    fn finish(mut self, mut layout: Layout) -> Option<Layout> {
        self.add_structs_of(&layout)?;
        layout.structs = self.structs;
        Some(layout)
    }

    /// Lays out the structs that are only reached through mappings and arrays.
    fn add_structs_of(&mut self, layout: &Layout) -> Option<()> {
        let mut open: Vec<Type> =
            layout.fields.iter().chain(layout.namespaces.values().flatten()).map(|field| field.ty.clone()).collect();
        let mut seen = BTreeSet::new();
        while let Some(ty) = open.pop() {
            match ty {
                Type::Mapping(_, value) => open.push(*value),
                Type::Array(item, _) => open.push(*item),
                Type::Struct(name) => {
                    self.lay_out(&name, 0)?;
                    if seen.insert(name.clone()) {
                        open.extend(self.structs[&name].iter().map(|member| member.ty.clone()));
                    }
                }
                _ => {}
            }
        }
        Some(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn namespace_slots_follow_erc7201() {
        // The example of ERC-7201.
        let slot = "0x183a6125c38840424c4a85fa12bab2ab606c4b6d0e7cc73c0c06ba5300eab500".parse().ok();
        assert_eq!(namespace_slot("erc7201:example.main"), slot);
        assert_eq!(namespace_slot("erc9999:example.main"), None);
    }
}
