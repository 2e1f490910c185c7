//! Turns the instructions of a run into the steps of a trace.

mod annotation_reads;
mod call_stack;
mod condition;
mod data_flow;
mod locations;
mod recorder;
mod statement;
mod steps;
mod writers;

pub(crate) use recorder::Recorder;
