//! A share of a whole, as a number and a bar.

use maud::{Markup, html};

/// A percentage, rounded down, with a bar: `81 % (13 of 16 branches)`.
pub(super) fn bar(reached: usize, all: usize, unit: &str) -> Markup {
    html! {
        span.share {
            @if let Some(percent) = (reached * 100).checked_div(all) {
                meter min="0" max="100" value=(percent) {} " " (percent) " % " small { "(" (reached) " of " (all) " " (unit) ")" }
            } @else { "no " (unit) }
        }
    }
}
