//! Writes a deployable contract around code that has none: a library, a file's free functions, or an abstract contract.
//! Internal functions are exposed as `exposed_NAME`, and their `storage` parameters become state variables. A function that takes a
//! struct is also exposed as `exposed_NAME_of_MAKER`, for each function of its library that makes one.

use super::{
    outline::declarations,
    tokens::{renamed, tokens},
};
use solang_parser::pt::{
    ContractDefinition, ContractPart, ContractTy, FunctionAttribute, FunctionDefinition, FunctionTy, Identifier,
    Mutability, Parameter, ParameterList, SourceUnit, SourceUnitPart, StorageLocation, VariableAttribute, Visibility,
};
use std::collections::BTreeSet;

/// What joins the names of a function and of the function that makes its struct.
pub const MADE_BY: &str = "_of_";
/// The most functions that make the struct for one function. Heuristic.
const MAX_MAKERS: usize = 3;

/// A generated contract.
#[derive(Debug, Default)]
pub struct Wrapper {
    pub name: String,
    /// The files whose names it uses, by their index in the input.
    pub imports: BTreeSet<usize>,
    /// Functions skipped for a function-typed parameter, which calldata cannot supply.
    pub skipped: Vec<String>,
    base: Option<String>,
    /// The types of its state variables.
    storage: Vec<String>,
    members: Vec<String>,
    exposed: Vec<String>,
}

/// The wrappers for the first of `files`; the rest are its imports. `None` if the file cannot be parsed.
pub fn wrappers(file_stem: &str, files: &[&str], with_abstract: bool) -> Option<Vec<Wrapper>> {
    let own = tokens(files[0]);
    let top: Vec<&str> = own.iter().filter(|token| token.depth == 0).map(|token| token.text).collect();
    let count = |word| top.iter().filter(|it| **it == word).count();
    let inherited = if with_abstract { count("abstract") } else { 0 };
    if count("contract") > count("abstract") || inherited + count("library") + count("function") == 0 {
        return Some(Vec::new());
    }
    let needed = if inherited > 0 { files } else { &files[..1] };
    let units: Vec<_> = needed.iter().map(|text| declarations(text, &tokens(text))).collect();
    let stem: String = file_stem.chars().filter(char::is_ascii_alphabetic).collect();
    let (mut found, mut free) = (Vec::new(), Wrapper::named(&format!("{stem}Functions")));
    for part in &units[0].as_ref()?.0 {
        match part {
            SourceUnitPart::FunctionDefinition(function) => free.expose(function, None),
            SourceUnitPart::ContractDefinition(contract) => match contract.ty {
                ContractTy::Library(_) => {
                    let mut wrapper = Wrapper::named(text(&contract.name));
                    functions(contract).for_each(|function| wrapper.expose(function, Some(contract)));
                    functions(contract).for_each(|function| wrapper.expose_with_makers(function, contract));
                    found.push(wrapper);
                }
                ContractTy::Abstract(_) if with_abstract => found.extend(Wrapper::inheriting(contract, &units)),
                ContractTy::Abstract(_) | ContractTy::Contract(_) | ContractTy::Interface(_) => {}
            },
            _ => {}
        }
    }
    found.push(free);
    found.retain(|wrapper| !wrapper.members.is_empty());
    Some(found)
}

impl Wrapper {
    /// Its definition in Solidity.
    pub fn definition(&self) -> String {
        let base = self.base.as_ref().map(|base| format!(" is {base}")).unwrap_or_default();
        let variables = self.storage.iter().enumerate().map(|(index, ty)| format!("{ty} stored{index};"));
        let members: Vec<String> = variables.chain(self.members.iter().cloned()).collect();
        format!("contract {}{base} {{\n    {}\n}}\n", self.name, members.join("\n    "))
    }

    fn named(subject: &str) -> Self {
        Self { name: format!("{subject}Wrapper"), imports: [0].into(), ..Self::default() }
    }

    /// `None` if the contract implements no function.
    fn inheriting(contract: &ContractDefinition, units: &[Option<SourceUnit>]) -> Option<Self> {
        functions(contract).find(|function| {
            function.body.is_some() && function.ty == FunctionTy::Function && visibility(function) != "private"
        })?;
        let name = text(&contract.name);
        let mut wrapper = Self { base: Some(name.to_owned()), ..Self::named(name) };
        let lineage = lineage(contract, units);
        wrapper.add_constructor(&lineage);
        wrapper.add_stubs(&lineage);
        functions(contract)
            .filter(|function| visibility(function) == "internal")
            .for_each(|function| wrapper.expose(function, None));
        Some(wrapper)
    }

    /// Takes the arguments of each base constructor that no contract supplies.
    fn add_constructor(&mut self, lineage: &[(usize, &ContractDefinition)]) {
        let attributes = lineage.iter().flat_map(|(_, it)| functions(it)).flat_map(|it| &it.attributes);
        let invoked = attributes.filter_map(|attribute| {
            if let FunctionAttribute::BaseOrModifier(_, base) = attribute { Some(base) } else { None }
        });
        let supplied = lineage.iter().flat_map(|(_, it)| &it.base).chain(invoked).filter(|base| base.args.is_some());
        let supplied: BTreeSet<&str> =
            supplied.filter_map(|base| Some(base.name.identifiers.last()?.name.as_str())).collect();
        let (mut declared, mut calls) = (Vec::new(), Vec::new());
        for (file, base) in lineage.iter().filter(|(_, base)| !supplied.contains(text(&base.name))) {
            let Some(constructor) =
                functions(base).find(|function| function.ty == FunctionTy::Constructor && !function.params.is_empty())
            else {
                continue;
            };
            let mut arguments = Vec::new();
            for parameter in parameters(&constructor.params) {
                let name = format!("{}_{}", text(&parameter.name), declared.len());
                declared.push(format!("{} {name}", located(parameter)));
                arguments.push(name);
            }
            self.imports.insert(*file);
            calls.push(format!("{}({})", text(&base.name), arguments.join(", ")));
        }
        self.members.push(format!("constructor({}) public {} {{}}", declared.join(", "), calls.join(" ")));
    }

    /// Gives each unimplemented function an empty body.
    fn add_stubs(&mut self, lineage: &[(usize, &ContractDefinition)]) {
        let all = || lineage.iter().flat_map(|(file, it)| functions(it).map(|function| (*file, function)));
        let mut done: BTreeSet<_> = all().filter(|(_, it)| it.body.is_some()).map(|(_, it)| signature(it)).collect();
        let has_getter = |name: &str| {
            lineage.iter().flat_map(|(_, it)| &it.parts).any(|part| {
                let ContractPart::VariableDefinition(it) = part else { return false };
                text(&it.name) == name
                    && it.attrs.iter().any(|it| matches!(it, VariableAttribute::Visibility(Visibility::Public(_))))
            })
        };
        for (file, it) in all().filter(|(_, it)| done.insert(signature(it)) && !has_getter(text(&it.name))) {
            let inputs = parameters(&it.params).map(located).collect::<Vec<_>>().join(", ");
            let outputs = returns(parameters(&it.returns).map(located).collect());
            let mutability = mutability(it).map(ToString::to_string).unwrap_or_default();
            let body = if it.ty == FunctionTy::Modifier { "_;" } else { "" };
            let head = format!("{} {}({inputs}) {}", it.ty, text(&it.name), visibility(it));
            self.members.push(format!("{head} {mutability} override {outputs} {{{body}}}"));
            self.imports.insert(file);
        }
    }

    fn expose(&mut self, function: &FunctionDefinition, library: Option<&ContractDefinition>) {
        self.expose_with(function, library, None);
    }

    /// Exposes a function once for each function of its library that makes a struct which it takes.
    fn expose_with_makers(&mut self, function: &FunctionDefinition, library: &ContractDefinition) {
        if parameters(&function.params).any(is_function) {
            return;
        }
        let takes = |function: &FunctionDefinition, ty: &str| {
            parameters(&function.params).any(|parameter| located(parameter) == ty)
        };
        let makers = functions(library).filter(|maker| {
            let is_plain = !parameters(&maker.params).any(|parameter| is_function(parameter) || is_stored(parameter));
            let fits = made_struct(maker, library).is_some_and(|ty| takes(function, &ty) && !takes(maker, &ty));
            is_callable(maker) && mutability(maker).is_some() && is_plain && fits
        });
        for maker in makers.take(MAX_MAKERS) {
            self.expose_with(function, Some(library), Some(maker));
        }
    }

    fn expose_with(
        &mut self,
        function: &FunctionDefinition,
        library: Option<&ContractDefinition>,
        maker: Option<&FunctionDefinition>,
    ) {
        let name = text(&function.name);
        if !is_callable(function) {
            return;
        }
        if parameters(&function.params).any(is_function) {
            return self.skipped.push(name.to_owned());
        }
        let scope = library.map(|library| format!("{}.", text(&library.name))).unwrap_or_default();
        let made = maker.zip(library).and_then(|(maker, library)| Some((maker, made_struct(maker, library)?)));
        let (mut declared, mut arguments) = (Vec::new(), Vec::new());
        let mut declare = |parameter: &Parameter, index: usize, suffix: &str| {
            let name = format!("{}_{index}{suffix}", text(&parameter.name));
            declared.push(format!("{} {name}", qualified(located(parameter), library)));
            name
        };
        for (index, parameter) in parameters(&function.params).enumerate() {
            arguments.push(match &made {
                _ if is_stored(parameter) => self.variable(qualified(parameter.ty.to_string(), library)),
                Some((maker, ty)) if located(parameter) == *ty => {
                    let inner = parameters(&maker.params).enumerate();
                    let inner = Vec::from_iter(inner.map(|(at, inner)| declare(inner, index, &format!("_{at}"))));
                    format!("{scope}{}({})", text(&maker.name), inner.join(", "))
                }
                _ => declare(parameter, index, ""),
            });
        }
        let is_returned =
            !parameters(&function.returns).any(|parameter| is_stored(parameter) || is_function(parameter));
        let outputs = parameters(&function.returns).filter(|_| is_returned);
        let outputs = returns(outputs.map(|output| qualified(located(output), library)).collect());
        let keyword = if outputs.is_empty() { "" } else { "return " };
        let view = if mutability(function).is_some() { "view" } else { "" };
        let exposed = maker.map_or_else(|| name.to_owned(), |maker| format!("{name}{MADE_BY}{}", text(&maker.name)));
        // Overloads may differ only in their storage parameters.
        let earlier = self.exposed.iter().filter(|other| **other == exposed).count();
        let suffix = if earlier == 0 { String::new() } else { format!("_{}", earlier + 1) };
        let head = format!("function exposed_{exposed}{suffix}({}) public {view} {outputs}", declared.join(", "));
        self.members.push(format!("{head} {{ {keyword}{scope}{name}({}); }}", arguments.join(", ")));
        self.exposed.push(exposed);
    }

    /// The state variable of a type.
    fn variable(&mut self, ty: String) -> String {
        let index = self.storage.iter().position(|known| *known == ty).unwrap_or(self.storage.len());
        if index == self.storage.len() {
            self.storage.push(ty);
        }
        format!("stored{index}")
    }
}

/// The type, with its location, of a function's only result, if that is a struct of the library in memory.
fn made_struct(function: &FunctionDefinition, library: &ContractDefinition) -> Option<String> {
    let [(_, Some(result))] = &function.returns[..] else { return None };
    let ty = result.ty.to_string();
    let is_it = |part: &ContractPart| matches!(part, ContractPart::StructDefinition(it) if text(&it.name) == ty);
    let is_in_memory = matches!(result.storage, Some(StorageLocation::Memory(_)));
    (is_in_memory && library.parts.iter().any(is_it)).then(|| located(result))
}

fn is_callable(function: &FunctionDefinition) -> bool {
    function.ty == FunctionTy::Function && function.body.is_some() && visibility(function) != "private"
}

fn is_function(parameter: &Parameter) -> bool {
    parameter.ty.to_string().starts_with("function")
}

fn is_stored(parameter: &Parameter) -> bool {
    matches!(parameter.storage, Some(StorageLocation::Storage(_)))
}

/// A contract and its bases, the nearest first, each with the index of its file.
fn lineage<'a>(
    contract: &'a ContractDefinition,
    units: &'a [Option<SourceUnit>],
) -> Vec<(usize, &'a ContractDefinition)> {
    let mut others = Vec::new();
    for (file, unit) in units.iter().enumerate() {
        for part in unit.iter().flat_map(|unit| &unit.0) {
            if let SourceUnitPart::ContractDefinition(other) = part {
                others.push((file, &**other));
            }
        }
    }
    let (mut found, mut next) = (vec![(0, contract)], 0);
    while let Some(&(_, derived)) = found.get(next) {
        for base in derived.base.iter().filter_map(|base| base.name.identifiers.last()) {
            found.extend(others.iter().position(|(_, it)| text(&it.name) == base.name).map(|at| others.remove(at)));
        }
        next += 1;
    }
    found
}

/// A type as it is written outside its library.
fn qualified(ty: String, library: Option<&ContractDefinition>) -> String {
    let Some(library) = library.filter(|_| !ty.contains('.')) else { return ty };
    let names = library.parts.iter().filter_map(|part| match part {
        ContractPart::StructDefinition(it) => it.name.as_ref(),
        ContractPart::EnumDefinition(it) => it.name.as_ref(),
        ContractPart::TypeDefinition(it) => Some(&it.name),
        _ => None,
    });
    names.fold(ty, |ty, name| renamed(&ty, &name.name, &format!("{}.{name}", text(&library.name))))
}

fn signature(function: &FunctionDefinition) -> (String, Vec<String>) {
    let types = parameters(&function.params)
        .filter_map(|parameter| Some(parameter.ty.to_string().rsplit('.').next()?.to_owned()));
    (format!("{} {}", function.ty, text(&function.name)), types.collect())
}

fn functions(contract: &ContractDefinition) -> impl Iterator<Item = &FunctionDefinition> {
    contract
        .parts
        .iter()
        .filter_map(|part| if let ContractPart::FunctionDefinition(it) = part { Some(&**it) } else { None })
}

fn parameters(list: &ParameterList) -> impl Iterator<Item = &Parameter> {
    list.iter().filter_map(|(_, parameter)| parameter.as_ref())
}

/// A parameter's type with its data location.
fn located(parameter: &Parameter) -> String {
    Parameter { name: None, ..parameter.clone() }.to_string()
}

fn returns(types: Vec<String>) -> String {
    if types.is_empty() { String::new() } else { format!("returns ({})", types.join(", ")) }
}

fn visibility(function: &FunctionDefinition) -> &'static str {
    let mut attributes = function.attributes.iter();
    attributes
        .find_map(|it| if let FunctionAttribute::Visibility(it) = it { Some(it.as_str()) } else { None })
        .unwrap_or("")
}

fn mutability(function: &FunctionDefinition) -> Option<&Mutability> {
    function.attributes.iter().find_map(|it| if let FunctionAttribute::Mutability(it) = it { Some(it) } else { None })
}

fn text(name: &Option<Identifier>) -> &str {
    name.as_ref().map_or("", |name| &name.name)
}
