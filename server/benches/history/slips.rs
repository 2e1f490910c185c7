//! A [`Slip`] is a mechanical edit that moves or cuts stored data.

/// A declaration that decides where data is stored.
pub(crate) struct Place<'a> {
    pub(crate) file: &'a str,
    /// A contract or struct with variables, or a constant.
    pub(crate) name: &'a str,
    /// Whether it is the constant that holds a struct's slot.
    pub(crate) is_slot: bool,
}

pub(crate) const KINDS: [&str; 4] = ["insert", "reorder", "retype", "move"];

pub(crate) struct Slip<'a> {
    pub(crate) kind: &'static str,
    pub(crate) file: &'a str,
    /// From 1.
    pub(crate) line: usize,
    /// The whole file with the slip.
    pub(crate) text: String,
}

/// Every slip at a place, given the text of its file.
pub(crate) fn at<'a>(place: &Place<'a>, text: &str) -> Vec<Slip<'a>> {
    let lines = Vec::from_iter(text.lines());
    let slip = |kind, edits: &[(usize, &str)]| {
        let mut lines = lines.clone();
        edits.iter().for_each(|(at, line)| lines[*at] = line);
        Slip { kind, file: place.file, line: edits[0].0 + 1, text: lines.join("\n") }
    };
    let declares = |keywords: &[&str]| {
        let is_it = |pair: &[&str]| keywords.contains(&pair[0]) && pair[1] == place.name;
        let at = lines.iter().position(|line| words(line).windows(2).any(is_it));
        at.unwrap_or_else(|| panic!("{} does not declare {}", place.file, place.name))
    };
    if place.is_slot {
        let start = declares(&["constant", "internal", "private", "public", "bytes32"]);
        let moved = (start..lines.len()).find_map(|at| Some((at, moved(lines[at])?)));
        return moved.map(|(at, line)| slip("move", &[(at, &line)])).into_iter().collect();
    }
    let variables = variables(&lines, declares(&["contract", "struct"]));
    let inserts = variables.iter().map(|at| slip("insert", &[(*at, &format!("uint256 planted; {}", lines[*at]))]));
    let reorders = variables.windows(2).map(|it| slip("reorder", &[(it[0], lines[it[1]]), (it[1], lines[it[0]])]));
    let retypes = variables.iter().filter_map(|at| Some(slip("retype", &[(*at, &narrowed(lines[*at])?)])));
    inserts.chain(reorders).chain(retypes).collect()
}

fn code(line: &str) -> &str {
    let code = line.split("//").next().unwrap_or_default().trim();
    if code.starts_with(['*', '/']) { "" } else { code }
}

fn words(line: &str) -> Vec<&str> {
    code(line).split(|it: char| !it.is_alphanumeric() && it != '_').filter(|word| !word.is_empty()).collect()
}

/// The lines that each declare a stored variable of the contract or struct that begins at `start`.
fn variables(lines: &[&str], start: usize) -> Vec<usize> {
    const OTHERS: [&str; 7] = ["function", "event", "error", "using", "constant", "immutable", "__gap"];
    let (mut found, mut depth, mut is_complete) = (Vec::new(), 0, false);
    for (at, line) in lines.iter().map(|line| code(line)).enumerate().skip(start).filter(|it| !it.1.is_empty()) {
        if depth == 1 && is_complete && line.ends_with(';') && !words(line).iter().any(|it| OTHERS.contains(it)) {
            found.push(at);
        }
        depth = depth + line.matches('{').count() - line.matches('}').count();
        is_complete = line.ends_with([';', '{', '}']);
        if depth == 0 && line.contains('}') {
            break;
        }
    }
    found
}

/// A declaration with half the bits in its integer values.
fn narrowed(line: &str) -> Option<String> {
    let value = line.rfind("=>").unwrap_or(0);
    let ty = words(&line[value..]).into_iter().next()?;
    let bits: u32 = if ty == "uint" { 256 } else { ty.strip_prefix("uint")?.parse().ok()? };
    (bits >= 16)
        .then(|| format!("{}{}", &line[..value], line[value..].replacen(ty, &format!("uint{}", bits / 16 * 8), 1)))
}

/// A line with another string or hex number.
fn moved(line: &str) -> Option<String> {
    if code(line).contains('"') {
        return Some(line.replacen('"', "\"moved.", 1));
    }
    let (before, digits) = line.split_once("0x")?;
    Some(format!("{before}0x{}{}", if digits.starts_with('1') { '2' } else { '1' }, digits.get(1..)?))
}
