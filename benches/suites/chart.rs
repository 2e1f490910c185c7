//! The bar chart of a measurement, as SVG: for each set, the bugs that each tool found, as a mean over the seeds. It has no
//! background, and its colours have a contrast of at least 3:1 on white and on GitHub's dark grey.

use crate::results::{Results, Total};

const TEXT: &str = "#767d87";
const BELLWETHER: &str = "#2f81f7";
const FORGE: &str = "#d2691e";

/// Lengths in pixels.
const WIDTH: usize = 720;
const HEADING_HEIGHT: usize = 52;
const SET_TITLE_HEIGHT: usize = 32;
const BAR_PITCH: usize = 22;
const BAR_HEIGHT: usize = 17;
const BAR_LEFT: f64 = 90.0;
const LONGEST_BAR: f64 = 440.0;

/// One tool on one set. The counts are of runs.
struct Bar {
    tool: &'static str,
    colour: &'static str,
    found: usize,
    cannot_run: usize,
}

struct Chart {
    elements: Vec<String>,
    /// Where the next element starts.
    top: usize,
    pixels_per_bug: f64,
    seeds: f64,
}

pub(super) fn draw(results: &Results) -> String {
    let most_targets = results.totals.iter().map(|total| total.targets).max().unwrap_or(1);
    let mut chart = Chart {
        elements: Vec::new(),
        top: HEADING_HEIGHT,
        pixels_per_bug: LONGEST_BAR / most_targets as f64,
        seeds: results.seeds.len() as f64,
    };
    for total in &results.totals {
        chart.add_title(&total.repository);
        let found = total.bellwether_found;
        chart.add_bar(total, &Bar { tool: "Bellwether", colour: BELLWETHER, found, cannot_run: 0 });
        if results.forge.is_some() {
            let cannot_run = total.forge_cannot_run;
            chart.add_bar(total, &Bar { tool: "forge", colour: FORGE, found: total.forge_found, cannot_run });
        }
    }

    let title = format!("Known bugs found within {} s on one thread", results.seconds);
    let seeds = match results.seeds.len() {
        1 => "One seed".to_owned(),
        count => format!("Mean of {count} seeds"),
    };
    let versions = Vec::from_iter([&results.bellwether].into_iter().chain(&results.forge).map(|name| escape(name)));
    let versions = versions.join(", ");
    let height = chart.top + 8;
    let elements = chart.elements.join("\n");
    format!(
        r#"<svg xmlns="http://www.w3.org/2000/svg" width="{WIDTH}" height="{height}" viewBox="0 0 {WIDTH} {height}" role="img" font-family="system-ui, sans-serif" font-size="13" fill="{TEXT}">
<title>{title}</title>
<text x="8" y="22" font-size="17" font-weight="600">{title}</text>
<text x="8" y="42">{seeds}; {versions}</text>
{elements}
</svg>
"#
    )
}

impl Chart {
    fn add_title(&mut self, title: &str) {
        self.top += SET_TITLE_HEIGHT;
        self.elements.push(format!(r#"<text x="8" y="{}" font-weight="600">{}</text>"#, self.top - 8, escape(title)));
    }

    /// A track for the bugs that the tool can look for, filled as far as it found them, and a dashed box for the rest.
    fn add_bar(&mut self, total: &Total, bar: &Bar) {
        let found = bar.found as f64 / self.seeds;
        let cannot_run = bar.cannot_run as f64 / self.seeds;
        let runnable = total.targets as f64 - cannot_run;
        self.add_box(0.0, runnable, &format!(r#"fill="{TEXT}" fill-opacity="0.2""#));
        self.add_box(0.0, found, &format!(r#"fill="{}""#, bar.colour));
        let mut label = format!("{} of {runnable}", (found * 10.0).round() / 10.0);
        if bar.cannot_run > 0 {
            self.add_box(runnable, cannot_run, &format!(r#"fill="none" stroke="{TEXT}" stroke-dasharray="3 3""#));
            label += &format!(", cannot run {cannot_run}");
        }
        let baseline = self.top + BAR_HEIGHT - 4;
        let label_left = BAR_LEFT + total.targets as f64 * self.pixels_per_bug + 8.0;
        self.elements.push(format!(r#"<text x="8" y="{baseline}">{}</text>"#, bar.tool));
        self.elements.push(format!(r#"<text x="{label_left:.1}" y="{baseline}">{label}</text>"#));
        self.top += BAR_PITCH;
    }

    /// `start` and `length` are in bugs.
    fn add_box(&mut self, start: f64, length: f64, paint: &str) {
        let left = BAR_LEFT + start * self.pixels_per_bug;
        let width = length * self.pixels_per_bug;
        let top = self.top;
        self.elements
            .push(format!(r#"<rect x="{left:.1}" y="{top}" width="{width:.1}" height="{BAR_HEIGHT}" {paint}/>"#));
    }
}

fn escape(text: &str) -> String {
    text.replace('&', "&amp;").replace('<', "&lt;")
}
