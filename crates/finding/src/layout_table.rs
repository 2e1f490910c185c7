//! Prints the table of a layout change.

use super::{
    escape::{code_span, escape_markdown},
    model::Finding,
};
use bellwether_oracle::proof::{LayoutTable, SlotRow};
use std::fmt::Write;

impl Finding {
    /// For a layout change, both layouts as a Markdown table.
    pub fn layouts_as_markdown(&self) -> Option<String> {
        let LayoutTable { since, rows, omitted } = self.proof.layout()?.table.as_ref()?;
        let mut text = format!("| Slot | In {} | Now |\n|---|---|---|\n", escape_markdown(since));
        for SlotRow { slot, old, new } in rows {
            let _ = writeln!(text, "| {slot} | {} | {} |", markdown_cell(old), markdown_cell(new));
        }
        if *omitted > 0 {
            let _ = writeln!(text, "| {omitted} more | | |");
        }
        Some(text)
    }

    /// For a layout change, both layouts in columns of text, indented by two spaces.
    pub fn layouts_as_text(&self) -> Option<String> {
        let LayoutTable { since, rows, omitted } = self.proof.layout()?.table.as_ref()?;
        let header = SlotRow { slot: "slot".to_owned(), old: format!("in {since}"), new: "now".to_owned() };
        let mut lines = vec![&header];
        lines.extend(rows);
        let slot_width = lines.iter().map(|row| row.slot.chars().count()).max().unwrap_or(0);
        let old_width = lines.iter().map(|row| row.old.chars().count()).max().unwrap_or(0);

        let mut text = String::new();
        for SlotRow { slot, old, new } in lines {
            let line = format!("{slot:slot_width$}  {old:old_width$}  {new}");
            let _ = writeln!(text, "  {}", line.trim_end());
        }
        if *omitted > 0 {
            let _ = writeln!(text, "  and {omitted} more");
        }
        Some(text)
    }
}

fn markdown_cell(declarations: &str) -> String {
    if declarations.is_empty() { String::new() } else { code_span(declarations) }
}
