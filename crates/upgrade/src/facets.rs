//! Compares the storage of a facet with that of the other facets of its diamond, which run on the same storage.

use super::{demonstration::Running, report, sharing::Sharing};
use bellwether_evm::code::{Clash, Delegates, Diamond, Layout, Leaf, facet_layout};
use bellwether_finding::{Discovery, Finding, Words};
use bellwether_oracle::{
    oracle::proxy_overlap,
    proof::{Grounds, Proof, Reason},
};
use bellwether_source::compile::{ContractId, SourceRange};
use bellwether_world::harness::Harness;
use std::{collections::BTreeSet, sync::Arc};

/// At most one finding for each variable of the facet.
pub(super) fn findings(facet: &Arc<Harness>, delegates: &Delegates, discovery: Discovery) -> Vec<Finding> {
    let mut check = FacetCheck { facet, discovery, running: None, reported: BTreeSet::new(), found: Vec::new() };
    for diamond in delegates.diamonds.iter().filter(|diamond| diamond.facets.contains(&facet.contract)) {
        for other in diamond.facets.iter().filter(|other| **other != facet.contract) {
            check.storage(diamond, *other);
            check.transient_storage(diamond, *other);
        }
    }
    check.found
}

struct FacetCheck<'a> {
    facet: &'a Arc<Harness>,
    discovery: Discovery,
    /// The facet after its setup, once that is needed.
    running: Option<Option<Running<'a>>>,
    /// The declarations that have a finding.
    reported: BTreeSet<SourceRange>,
    found: Vec<Finding>,
}

impl FacetCheck<'_> {
    /// Reports the variables in whose bytes a call of the facet uses those of another facet's variable.
    fn storage(&mut self, diamond: &Diamond, other: ContractId) {
        let facet = self.facet;
        let Harness { build, programs, contract, .. } = &**facet;
        for overlap in overlaps([other, *contract].map(|id| facet_layout(build, programs, id))) {
            let Some(place) = self.unreported_place(&overlap) else { continue };
            let running = self.running.get_or_insert_with(|| Running::of(facet)).as_mut();
            let Some(sharing) = running.and_then(|running| Sharing::of((facet, running), other, &overlap)) else {
                continue;
            };
            let [name, other, router] = [*contract, other, diamond.router].map(|id| &build.contract(id).name);
            let Clash { before, after } = &overlap;
            let what = format!("`{}` of {name} shares storage with `{}` of {other}", after.name, before.name);
            let because = format!(
                "Both are facets of {router}, where {name}'s {}. Give each facet a namespace, or declare the same variables in all.",
                sharing.effect
            );
            let doubt = match diamond.is_certain {
                true => overlap.may_be_alias().then(report::may_be_alias),
                false => Some(
                    Reason::UnconfirmedUpgrade
                        .as_in("the contracts are deployed with the diamond, which may not route to both"),
                ),
            };
            self.report(place, sharing.into_proof().assuming(doubt), Words { what, because });
        }
    }

    /// Reports the transient variables that share a slot with another facet's. Each facet numbers them from zero.
    fn transient_storage(&mut self, diamond: &Diamond, other: ContractId) {
        let Harness { build, contract, .. } = &**self.facet;
        for overlap in overlaps([other, *contract].map(|id| Layout::of_transient(build, id))) {
            let Some(place) = self.unreported_place(&overlap) else { continue };
            let [name, other, router] = [*contract, other, diamond.router].map(|id| &build.contract(id).name);
            let Clash { before, after } = &overlap;
            let what = format!("`{}` of {name} shares transient storage with `{}` of {other}", after.name, before.name);
            let because = format!(
                "Both are facets of {router}, so one overwrites the other when both run in a transaction. Declare the same transient variables in all facets."
            );
            self.report(
                place,
                Proof::of(Grounds::Declared).assuming(Reason::UnprovedCorruption.implied()),
                Words { what, because },
            );
        }
    }

    /// The declaration of the facet's own variable, unless it is in a dependency or has a finding.
    fn unreported_place(&self, overlap: &Clash) -> Option<SourceRange> {
        let is_own = |place: &SourceRange| !self.facet.build.source(place.0).foreign;
        overlap.after.declaration.filter(|place| is_own(place) && !self.reported.contains(place))
    }

    fn report(&mut self, place: SourceRange, proof: Proof, words: Words) {
        self.reported.insert(place);
        self.found.push(report::finding(self.facet, proxy_overlap(place), proof, words, None, self.discovery));
    }
}

/// The overlaps of two layouts. One facet may declare as a variable the struct that another one places.
fn overlaps(layouts: [Option<Layout>; 2]) -> Vec<Clash> {
    let [Some(other), Some(own)] = layouts else { return Vec::new() };
    let is_member_of = |member: &Leaf, whole: &Leaf| whole.name.ends_with(&format!(".{}", member.name));
    let is_same = |clash @ Clash { before, after }: &Clash| {
        clash.may_be_alias() && (is_member_of(before, after) || is_member_of(after, before))
    };
    other.overlaps(&own).into_iter().filter(|clash| !is_same(clash)).collect()
}
