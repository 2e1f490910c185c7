//! The page of mutation testing: the score of each function, and its missed mutants with their calls.

use crate::{
    MutationOutput,
    mutation::{heading, place},
};
use bellwether_mutate::{Mutant, Outcome, Score};
use maud::{Markup, html};

pub(super) fn body(output: &MutationOutput<'_>) -> Markup {
    let mut mutants = Vec::from_iter(&output.results.mutants);
    mutants.sort_by_key(|(mutant, _)| (&mutant.source.name, mutant.span.start));
    let functions =
        mutants.chunk_by(|(one, _), (next, _)| (&one.source.name, one.function) == (&next.source.name, next.function));
    let (score, notes) = (output.results.score(), output.notes());
    let is_complete = notes.is_empty() && !output.results.is_stopped;
    let class = if is_complete && score.is_some_and(|score| score.killed == score.total) { "good" } else { "unsure" };
    html! {
        header {
            p.name { "Bellwether · mutation testing" }
            h1 class=(class) { "Tests catch " (score_text(output.results.mutants.iter())) }
            p.facts { (output.summary().replace('`', "")) }
        }
        main {
            @if !notes.is_empty() {
                details {
                    summary { b { "Left out of the score" } " " (notes.len()) }
                    ul { @for note in &notes { li { (note) } } }
                }
            }
            @for mutants in functions { (function(output, mutants)) }
        }
    }
}

fn function(output: &MutationOutput<'_>, mutants: &[&(Mutant, Outcome)]) -> Markup {
    let has_gap = mutants.iter().any(|(_, outcome)| outcome.gap().is_some());
    let (missed, others): (Vec<_>, Vec<_>) = mutants.iter().copied().partition(|(_, outcome)| outcome.is_survivor());
    html! {
        details.finding.warning[!missed.is_empty()] open[has_gap] {
            summary { b { (heading(output.project, &mutants[0].0)) } " " span.aside { (score_text(mutants.iter().copied())) } }
            @for (mutant, outcome) in missed {
                p {
                    span.level { (outcome.name()) } " " (mutant.description()) " "
                    span.place { (place(output.project, mutant)) ", mutant " (mutant.id) }
                }
                pre { (mutant.source_line()) "\n\n" (output.details(mutant, outcome)) }
            }
            @if !others.is_empty() {
                ul.aside {
                    @for (mutant, outcome) in others {
                        li { "line " (mutant.line()) ", " (mutant.description()) ": " (outcome.name()) ", " (outcome.reason()) }
                    }
                }
            }
        }
    }
}

fn score_text<'a>(mutants: impl Iterator<Item = &'a (Mutant, Outcome)> + Clone) -> String {
    let outcomes = mutants.map(|(_, outcome)| outcome);
    match (Score::of(outcomes.clone()), outcomes.filter(|outcome| matches!(outcome, Outcome::Pending)).count()) {
        (None, _) => "no change: none was judged".to_owned(),
        (Some(score), 0) => format!("{} of {}", score.killed, score.total),
        (Some(score), pending) => format!("{} of {} so far", score.killed, score.total + pending),
    }
}
