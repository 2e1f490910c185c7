//! Released names that the engine no longer uses.

impl crate::code::Program {
    #[deprecated(note = "use `is_in_source`")]
    pub fn is_written(&self, pc: u32) -> bool {
        self.is_in_source(pc)
    }
}
