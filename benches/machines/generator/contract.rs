//! A [`Contract`] is Solidity text split into declarations and functions, which can be edited and printed. It parses
//! only the generator's templates: a declaration takes one line, and a function has its header on its first line and
//! ends on the line that balances its braces.

pub struct Contract {
    pub name: String,
    pub declarations: Vec<String>,
    pub functions: Vec<Function>,
}

pub struct Function {
    pub name: String,
    /// The text between the parentheses. All parameters are named.
    pub parameters: String,
    /// Visibility, mutability and return types.
    pub attributes: String,
    /// Lines. A state-changing function has no `return`, so an appended line always runs.
    pub body: Vec<String>,
}

impl Contract {
    pub fn new(name: &str) -> Self {
        Self { name: name.into(), declarations: Vec::new(), functions: Vec::new() }
    }

    pub fn add(&mut self, members: &str) {
        let mut member = String::new();
        for line in members.lines() {
            member += line.trim();
            member.push('\n');
            if member.matches('{').count() > member.matches('}').count() {
                continue;
            }
            match Function::parse(member.trim()) {
                Some(function) => self.functions.push(function),
                None => self.declarations.push(member.trim().into()),
            }
            member.clear();
        }
    }

    pub fn body_of(&mut self, name: &str) -> &mut Vec<String> {
        let function = self.functions.iter_mut().find(|function| function.name == name);
        &mut function.expect("a witness calls only functions of its template").body
    }

    /// Prints the contract. A function with at most `folded` lines in its body, and no comment, takes one line.
    pub fn print(&self, folded: usize) -> String {
        let mut text = format!("\ncontract {} {{\n", self.name);
        for declaration in &self.declarations {
            text += &format!("    {declaration}\n");
        }
        for Function { name, parameters, attributes, body } in &self.functions {
            let header = format!("    function {name}({parameters}) {attributes}");
            if folded == 0 {
                text.push('\n');
            }
            if body.len() <= folded && !body.iter().any(|line| line.contains("//")) {
                text += &format!("{header} {{ {} }}\n", body.join(" "));
            } else {
                text += &format!("{header} {{\n        {}\n    }}\n", body.join("\n        "));
            }
        }
        text + "}\n"
    }
}

impl Function {
    fn parse(member: &str) -> Option<Self> {
        let (name, rest) = member.strip_prefix("function ")?.split_once('(')?;
        let (parameters, rest) = rest.split_once(')')?;
        let (attributes, rest) = rest.split_once('{')?;
        let body = rest.strip_suffix('}')?.trim().lines().map(String::from).collect();
        Some(Self { name: name.into(), parameters: parameters.into(), attributes: attributes.trim().into(), body })
    }
}
