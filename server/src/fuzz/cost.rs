//! A [`CostLimit`] caps the cost of a run, on one machine or across a fleet.

use crate::exchange::Price;
use anyhow::{Error, bail};
use std::{str::FromStr, time::Duration};

/// The value of `--max-cost`.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(crate) struct CostLimit {
    /// The amount, in any currency.
    pub(crate) amount: f64,
    pub(crate) price: Price,
    /// The time that `amount` pays for on this machine alone.
    pub(crate) time: Duration,
}

impl FromStr for CostLimit {
    type Err = Error;

    /// Parses `AMOUNT@PRICE`, where `PRICE` is per machine hour.
    fn from_str(text: &str) -> Result<Self, Error> {
        let numbers =
            text.split_once('@').and_then(|(amount, price)| Some((amount.parse().ok()?, price.parse().ok()?)));
        let limit = |(amount, price): (f64, f64)| {
            let is_sound = amount >= 0.0 && price > 0.0;
            let price = Price(price);
            let time = price.time_for(amount).filter(|_| is_sound)?;
            Some(Self { amount, price, time })
        };
        let Some(limit) = numbers.and_then(limit) else {
            bail!("give the budget and this machine's price per hour, as in `2.50@0.34`");
        };
        Ok(limit)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn seconds(text: &str) -> Option<u64> {
        text.parse::<CostLimit>().ok().map(|limit| limit.time.as_secs())
    }

    #[test]
    fn amount_is_converted_to_time() {
        assert_eq!(["2.50@0.50", "1@4", "0@1"].map(seconds), [Some(18_000), Some(900), Some(0)]);
    }

    #[test]
    fn invalid_limits_are_rejected() {
        let wrong = ["2.50", "@", "2@", "@1", "x@1", "1@0", "1@-1", "-1@1", "NaN@1", "1@NaN", "1e300@1e-300", "1@1@1"];
        assert_eq!(wrong.map(seconds), [None; 12]);
    }
}
