//! A share of a whole, as a number and a bar.

use maud::{Markup, html};

/// A share in percent that is 100 only for all of it, with a bar.
pub(super) fn bar(reached: usize, all: usize) -> Markup {
    html! {
        span.share {
            @if let Some(percent) = (reached * 100).checked_div(all) {
                meter min="0" max="100" value=(percent) {} " " (percent) " % " small { (reached) " of " (all) }
            } @else { "–" }
        }
    }
}
