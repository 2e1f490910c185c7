//! A [`TestConfig`] holds the forge settings that affect a test's verdict, from `foundry.toml` and `forge-config:`
//! comments. The runs and depth of invariants are ignored, since fuzzing is continuous.

use super::{document::DocumentNode, inline::InlineConfig};

/// How tests are run.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Hash)]
pub struct TestConfig {
    /// Whether a call that reverts breaks every invariant.
    pub fail_on_revert: bool,
    /// The maximum delay before a call, in seconds.
    pub max_time_delay: u64,
    /// The maximum delay before a call, in blocks.
    pub max_block_delay: u64,
    /// Whether `vm.expectRevert` may match a revert in the test's own call frame.
    pub allow_internal_expect_revert: bool,
}

impl TestConfig {
    /// Applies the values that `get` gives for dotted keys of `foundry.toml`.
    pub(super) fn with_values<'a>(self, get: impl Fn(&str) -> Option<&'a DocumentNode>) -> Self {
        let (flag, number) = (|key| get(key)?.boolean(), |key| get(key)?.u64());
        Self {
            fail_on_revert: flag("invariant.fail_on_revert").unwrap_or(self.fail_on_revert),
            max_time_delay: number("invariant.max_time_delay").unwrap_or(self.max_time_delay),
            max_block_delay: number("invariant.max_block_delay").unwrap_or(self.max_block_delay),
            allow_internal_expect_revert: flag("allow_internal_expect_revert")
                .unwrap_or(self.allow_internal_expect_revert),
        }
    }

    /// Applies a function's inline configuration for the default profile, such as `forge-config:
    /// default.invariant.fail-on-revert = true`.
    #[must_use]
    pub fn with_comments(self, comments: &str) -> Self {
        self.with_inline(&InlineConfig::read(comments, None))
    }

    pub fn with_inline(self, inline: &InlineConfig) -> Self {
        self.with_values(|key| inline.get(key))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn inline_config_overrides_the_file() {
        let toml = "[invariant]\nfail_on_revert = true\nmax_time_delay = 5\ndepth = 7\n";
        let table = DocumentNode::from_toml(toml).unwrap();
        let configured = TestConfig::default().with_values(|key| table.at(key));
        assert_eq!(configured, TestConfig { fail_on_revert: true, max_time_delay: 5, ..TestConfig::default() });
        let comments = "/// forge-config: default.invariant.fail-on-revert = false\n/// forge-config: default.invariant.max-block-delay=9\n/// forge-config: default.allow_internal_expect_revert = true";
        let expected = TestConfig {
            fail_on_revert: false,
            max_time_delay: 5,
            max_block_delay: 9,
            allow_internal_expect_revert: true,
        };
        assert_eq!(configured.with_comments(comments), expected);
    }
}
