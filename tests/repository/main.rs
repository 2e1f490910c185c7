//! The repository itself: module layers, generated documents, JavaScript and benchmark statistics.

mod features;
mod javascript;
mod layers;
mod settings;
mod statistics;
