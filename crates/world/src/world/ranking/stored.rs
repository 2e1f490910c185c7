//! The stored form of a [`Winner`]. It applies only to the code that it was stored for.

use super::{Grants, Ranking, Winner};
use crate::world::{
    dependencies::alternatives::Picks,
    plan_store::{digest, read_calls, read_setup, write_calls, write_setup},
    rehearsal::Rehearsal,
};
use serde::{Deserialize, Serialize};
use serde_json::Value as Json;

#[derive(Serialize, Deserialize)]
struct Stored {
    picks: Picks,
    /// The digest of the instances' creation code.
    code: u64,
    drafted: Json,
    permitted: Json,
    grants: Json,
    unfunded: bool,
    seeds: Vec<Json>,
    score: usize,
    full_score: usize,
}

impl Winner {
    pub(in crate::world) fn to_json(&self) -> Option<Json> {
        let Self { picks, calls, creations, drafted, permitted, grants, rehearsal } = self;
        let stored = Stored {
            picks: picks.clone(),
            code: digest(creations),
            drafted: write_setup(drafted, calls)?,
            permitted: write_setup(permitted, calls)?,
            grants: write_calls(&grants.calls, calls),
            unfunded: grants.unfunded,
            seeds: rehearsal.seeds.iter().map(|seed| write_calls(seed, calls)).collect(),
            score: rehearsal.score,
            full_score: rehearsal.full_score,
        };
        serde_json::to_value(stored).ok()
    }
}

impl Ranking<'_> {
    /// The winner of an earlier process.
    pub(super) fn load(&mut self) -> Option<Winner> {
        let Stored { picks, code, drafted, permitted, grants, unfunded, seeds, score, full_score } =
            serde_json::from_value(self.tried.stored.winner.take()?).ok()?;
        let (plan, _) = self.plan(&picks).filter(|(plan, _)| digest(&plan.world.creations) == code)?;
        let seeds = seeds.iter().map(|seed| read_calls(seed, &plan.calls)).collect::<Option<_>>()?;
        Some(Winner {
            picks,
            drafted: read_setup(&drafted, &plan.calls)?,
            permitted: read_setup(&permitted, &plan.calls)?,
            grants: Grants { calls: read_calls(&grants, &plan.calls)?, unfunded },
            rehearsal: Rehearsal { seeds, score, full_score, ..Rehearsal::default() },
            calls: plan.calls,
            creations: plan.world.creations,
        })
    }
}
