//! A [`Stride`] scheduler (Waldspurger and Weihl, 1995) divides work by shares. A client's clock advances by its work divided
//! by its share, and the client that is furthest behind goes next. The lanes of a pool and the stages of a fuzzer are such clients.

/// The clocks of clients, which are numbered from zero.
#[derive(Debug)]
pub struct Stride {
    clocks: Vec<f64>,
    /// The latest clock with which a client was picked.
    now: f64,
    /// The work of a typical turn.
    quantum: u64,
}

/// A client that has work, with its share.
#[derive(Debug, Clone, Copy)]
pub struct Bid {
    pub client: usize,
    pub share: f64,
}

impl Stride {
    pub fn new(clients: usize, quantum: u64) -> Self {
        Self { clocks: vec![0.0; clients], now: 0.0, quantum }
    }

    /// Records that a client has no work. Its clock does not fall behind, so a long rest earns no long turn.
    pub fn rest(&mut self, client: usize) {
        self.clocks[client] = self.clocks[client].max(self.now);
    }

    /// The bid whose clock would be earliest after a typical turn.
    pub fn pick(&mut self, bids: impl Iterator<Item = Bid>) -> Option<Bid> {
        let finish = |bid: &Bid| self.clocks[bid.client] + self.quantum as f64 / bid.share;
        let bid = bids.min_by(|one, other| finish(one).total_cmp(&finish(other)))?;
        self.now = self.now.max(self.clocks[bid.client]);
        Some(bid)
    }

    pub fn charge(&mut self, bid: Bid, work: u64) {
        self.clocks[bid.client] += work as f64 / bid.share;
    }

    /// How far a client's clock is ahead.
    pub fn lead(&self, client: usize) -> f64 {
        self.clocks[client] - self.now
    }

    /// Forgets the work by which a client is ahead. One that is behind stays so.
    pub fn forgive(&mut self, client: usize) {
        self.clocks[client] = self.clocks[client].min(self.now);
    }
}
