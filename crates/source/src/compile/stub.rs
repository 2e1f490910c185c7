//! A [`Stub`] replaces the outdated creation code inside a test, at the same length, and names the current code. The
//! executor expands it when the test creates the contract. So `vm.getCode` of a linked test returns code that runs only
//! in Bellwether.
//!
//! ```text
//! marker (4) | stub length (4) | code length (4) | code hash (20) | address of each library (20) | filler
//! ```

use super::build::{Bytecode, Link};
use alloy_primitives::{Address, Bytes, FixedBytes, keccak256};
use std::collections::BTreeSet;

/// Begins with an invalid instruction, so a stub that is not expanded fails.
const MARKER: [u8; 4] = *b"\xfeBWL";
const HEADER: usize = 32;
const ADDRESS: usize = 20;
/// PUSH32, which disassembles into the fewest instructions.
const FILLER: u8 = 0x7f;

/// The header of a stub.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct Stub {
    length: usize,
    code_length: usize,
    hash: FixedBytes<20>,
}

impl Stub {
    /// Overwrites `length` bytes of `holder` at `offset` with a stub for `target`. `None` if there is no room.
    pub(super) fn write(holder: &mut Bytecode, offset: usize, length: usize, target: &Bytecode) -> Option<()> {
        let libraries = libraries(&target.links);
        let lengths = [length, target.code.len()].map(|length| (length as u32).to_be_bytes());
        let mut stub = [&MARKER, lengths.as_flattened(), &keccak256(&target.code)[..20]].concat();
        stub.resize(HEADER + ADDRESS * libraries.len(), 0);
        let mut code = holder.code.to_vec();
        let place = code.get_mut(offset..offset + length)?;
        place.fill(FILLER);
        place.get_mut(..stub.len())?.copy_from_slice(&stub);
        holder.code = code.into();
        holder.links.retain(|link| !(offset..offset + length).contains(&link.offset));
        let offsets = (offset + HEADER..).step_by(ADDRESS);
        let links = libraries.into_iter().zip(offsets).map(|((file, library), offset)| Link { file, library, offset });
        holder.links.extend(links);
        Some(())
    }

    /// The stub that `code` begins with.
    pub fn read(code: &[u8]) -> Option<Self> {
        let (length, rest) = code.strip_prefix(&MARKER)?.split_first_chunk()?;
        let (code_length, rest) = rest.split_first_chunk()?;
        let [length, code_length] = [length, code_length].map(|bytes| u32::from_be_bytes(*bytes) as usize);
        Some(Self { length, code_length, hash: rest.first_chunk::<20>()?.into() })
    }

    /// The stubs anywhere in `code`.
    pub fn all_in(code: &[u8]) -> impl Iterator<Item = Self> {
        memchr::memmem::find_iter(code, &MARKER).filter_map(|at| Self::read(&code[at..]))
    }

    /// Whether the stub refers to this creation code.
    pub fn names(&self, code: &[u8]) -> bool {
        code.len() == self.code_length && keccak256(code).starts_with(self.hash.as_slice())
    }

    /// Replaces the stub in `init_code` with the linked `code`, and keeps the constructor arguments.
    pub fn expand(&self, init_code: &[u8], code: &Bytes, links: &[Link]) -> Option<Bytes> {
        let addresses = init_code.get(HEADER..self.length)?.as_chunks::<ADDRESS>().0.iter().map(Address::from);
        let target = Bytecode { code: code.clone(), links: links.to_vec(), ..Bytecode::default() };
        let linked = target.linked(&libraries(links).into_iter().zip(addresses).collect());
        Some([&linked[..], &init_code[self.length..]].concat().into())
    }
}

fn libraries(links: &[Link]) -> BTreeSet<(String, String)> {
    links.iter().map(|link| (link.file.clone(), link.library.clone())).collect()
}
