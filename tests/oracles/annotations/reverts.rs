//! Annotations that say when a function must revert, and when it must not.

use super::check;

#[test]
#[ignore = "a long search"]
fn a_function_must_end_as_its_condition_on_entry_says() {
    let findings = check(
        "/// #reverts_if paused && msg.sig == this.spend.selector; => holds
        /// #reverts_if paused && msg.sig == this.earn.selector; => broken
        /// #succeeds_if true; => invalid: it must stand before a function
        contract A {
            uint256 held; bool paused;
            modifier open() { require(!paused); _; }
            function pause() external { paused = !paused; }
            /// #reverts_iff held + n > type(uint256).max; => holds
            /// #reverts_if old(paused); => invalid: the condition is evaluated before the call
            function earn(uint256 n) external { held += n; }
            /// #succeeds_if !paused && n <= held; => broken
            /// #succeeds_if !paused && n < held; => holds
            /// #reverts_if paused || n > held; => holds
            /// #reverts_if n == 123456; => broken
            function spend(uint128 n) external open { require(n < held); held -= n; }
            /// #succeeds_if true; => broken
            function share(uint8 parts) external view returns (uint256) { return held / parts; }
            /// #reverts_iff n > 9; => holds
            function digit(uint8 n) internal pure { require(n <= 9); }
            function even(uint8 n) external { digit(n); require(n % 2 == 0); }
        }",
    );
    for title in ["by a call that reverts: spend(0)", "by a call that succeeds"] {
        assert!(findings.iter().any(|it| it.contains(title)), "{findings:#?}");
    }
}

#[test]
fn a_revert_that_the_caller_causes_does_not_count() {
    check(
        "contract A {
            bool isLocked; uint256 calls;
            /// #succeeds_if true; => holds
            function refund() external payable {
                require(!isLocked); isLocked = true;
                (bool ok,) = msg.sender.call{value: msg.value}(''); require(ok);
                isLocked = false; calls++;
            }
            /// #succeeds_if true; => holds
            function count() external { calls++; }
            function starve() external { try this.count{gas: 1500}() {} catch {} }
        }",
    );
}
