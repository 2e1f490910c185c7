//! Released names that the engine no longer uses.

impl crate::solve::WorkBudget {
    #[deprecated(note = "use `spend`")]
    pub fn step(&mut self, count: usize) {
        self.spend(count);
    }

    #[deprecated(note = "use `spend_transaction`")]
    pub fn run(&mut self) {
        self.spend_transaction();
    }
}
