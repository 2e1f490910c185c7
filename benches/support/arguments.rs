//! The [`Arguments`] of a benchmark. Each option is removed as it is read, so that an unknown one is an error.

use std::{ops::Range, path::PathBuf};

pub struct Arguments(Vec<String>);

impl Arguments {
    pub fn of_process() -> Self {
        Self(std::env::args().skip(1).filter(|word| word != "--bench").collect())
    }

    pub fn flag(&mut self, name: &str) -> bool {
        self.0.extract_if(.., |word| word == name).count() > 0
    }

    pub fn number(&mut self, name: &str, default: u64) -> Result<u64, String> {
        let Some(at) = self.0.iter().position(|word| word == name) else { return Ok(default) };
        let number = self.0.get(at + 1).and_then(|word| word.parse().ok()).filter(|number| *number > 0);
        let number = number.ok_or_else(|| format!("{name} needs a number above 0"))?;
        self.0.drain(at..at + 2);
        Ok(number)
    }

    /// The comma-separated words that follow an option. Empty if it is not given.
    pub fn list(&mut self, name: &str) -> Result<Vec<String>, String> {
        let Some(at) = self.0.iter().position(|word| word == name) else { return Ok(Vec::new()) };
        let words = self.0.get(at + 1).ok_or_else(|| format!("{name} needs a comma-separated list"))?;
        let words = words.split(',').map(str::to_owned).collect();
        self.0.drain(at..at + 2);
        Ok(words)
    }

    /// The absolute path that follows an option, if that is given.
    pub fn path(&mut self, name: &str) -> Result<Option<PathBuf>, String> {
        let Some(at) = self.0.iter().position(|word| word == name) else { return Ok(None) };
        let path = self.0.get(at + 1).and_then(|word| std::path::absolute(word).ok()).filter(|path| path.is_file());
        let path = path.ok_or_else(|| format!("{name} needs the path of a file"))?;
        self.0.drain(at..at + 2);
        Ok(Some(path))
    }

    /// As many seeds as `--seeds` asks for, from `--first-seed` on. By default, three that were not used for tuning.
    pub fn seeds(&mut self) -> Result<Range<u64>, String> {
        let first = self.number("--first-seed", 101)?;
        Ok(first..first + self.number("--seeds", 3)?)
    }

    /// The words that are left.
    pub fn paths<const N: usize>(self) -> Result<[PathBuf; N], String> {
        if let Some(option) = self.0.iter().find(|word| word.starts_with("--")) {
            return Err(format!("unknown option {option}"));
        }
        let paths = Vec::from_iter(self.0.iter().map(PathBuf::from));
        paths.try_into().map_err(|_| format!("found {} paths, expected {N}", self.0.len()))
    }
}
