//! A rewrite keeps the meaning of a project's code, so it must lose no finding and add none. Each run starts from the corpus of
//! the original, so that the luck of the search is not what is compared.

mod check;
mod code;
mod declarations;
mod expressions;
mod site;

pub(crate) use check::{KINDS, check};
