//! Released members of the types that `bellwether` shares with this crate, which only this crate can define.

impl crate::corpus::Coverage {
    #[deprecated(note = "use `has_edge`")]
    pub fn has_side(&self, program: bellwether_evm::code::ProgramId, pc: u32, taken: bool) -> bool {
        self.has_edge(program, pc, taken)
    }
}
