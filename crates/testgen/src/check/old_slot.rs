//! The check that a variable is in the slot where the previous version stores it.

use super::values::{bits, bytes32, number};
use crate::{
    model::{Check, Claim, Statement, simple},
    write::Writer,
};
use alloy_primitives::Address;
use bellwether_oracle::proof::{OldSlot, SlotUsage};

pub(super) fn check(writer: &Writer<'_>, old: &OldSlot) -> Check {
    let (account, at) = (writer.address(writer.harness.calls.main().address), writer.local("slot"));
    let mut before = vec![
        Statement::Comment(format!("The slot of `{}` in the previous version.", old.variable)),
        simple!("bytes32 {at} = {}", bytes32(old.slot)),
    ];
    let (word, is_accessed) = (format!("vm.load({account}, {at})"), format!("_hasAccessed({account}, {at})"));
    let claim = match old.expected {
        SlotUsage::Stores { value, is_address, stale } => {
            if !stale.is_zero() {
                before.push(Statement::comment("The previous version may have set these bits of it."));
                before.push(simple!("vm.store({account}, {at}, {word} | {})", bytes32(stale)));
            }
            let held = bits(&word, old.mask);
            match is_address {
                true => {
                    Claim::Compare(format!("address({held})"), "==", writer.address(Address::from_word(value.into())))
                }
                false if held.starts_with("uint256(") => Claim::Compare(held, "==", number(value)),
                false => Claim::Compare(format!("uint256({held})"), "==", number(value)),
            }
        }
        SlotUsage::Accesses => {
            before.push(simple!("vm.record()"));
            Claim::True(is_accessed)
        }
        SlotUsage::Avoids => {
            before.insert(1, Statement::comment("Delete this test if the variable was only renamed."));
            before.push(simple!("vm.record()"));
            Claim::False(is_accessed)
        }
    };
    Check { before, after: vec![Statement::Assert(claim)], ..Check::default() }
}
