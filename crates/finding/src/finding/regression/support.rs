//! The cheatcodes and the support functions that generated tests call.

/// The cheatcodes that old versions of forge-std lack.
pub(super) const RECENT_CHEATCODES: [&str; 3] = ["setNonceUnsafe", "prevrandao", "mockCallRevert"];

/// The cheatcodes that the support file or a standalone test file always declares, so that later tests can use them.
pub(super) const CHEATCODES: [&str; 15] = [
    "chainId(uint256 id) external",
    "coinbase(address account) external",
    "deal(address account, uint256 balance) external",
    "etch(address account, bytes calldata code) external",
    "fee(uint256 amount) external",
    "getCode(string calldata artifact) external view returns (bytes memory code)",
    "prank(address sender) external",
    "prank(address sender, address origin) external",
    "prevrandao(uint256 word) external",
    "roll(uint256 number) external",
    "setNonceUnsafe(address account, uint64 nonce) external",
    "stopBroadcast() external",
    "stopPrank() external",
    "store(address account, bytes32 slot, bytes32 value) external",
    "warp(uint256 timestamp) external",
];

/// The cheatcodes that a file declares only if its first test uses them.
pub(super) const MOCKS: [&str; 4] = [
    "clearMockedCalls() external",
    "mockCall(address callee, bytes calldata data, bytes calldata result) external",
    "mockCall(address callee, uint256 value, bytes calldata data, bytes calldata result) external",
    "mockCallRevert(address callee, bytes calldata data, bytes calldata result) external",
];

/// A support function that some tests call.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Support {
    Sign,
    Create,
    Deploy,
    AddressFrom,
    Refuses,
    BurnsGas,
    Bombs,
    Answers,
    CallsBack,
    ThenCalls,
    AnswersWith,
    Store,
    Blocks,
    Record,
    Calls,
    Logs,
    Says,
    Slots,
    Sends,
    Shares,
    Delegates,
    Destroys,
    Asks,
}

impl Support {
    pub(super) const ALL: [Self; 23] = {
        use Support::*;
        [
            Deploy,
            Create,
            AddressFrom,
            Sign,
            Refuses,
            BurnsGas,
            Bombs,
            Answers,
            CallsBack,
            ThenCalls,
            AnswersWith,
            Store,
            Blocks,
            Record,
            Calls,
            Logs,
            Says,
            Slots,
            Sends,
            Shares,
            Delegates,
            Destroys,
            Asks,
        ]
    };

    /// The name of the support function.
    pub(super) fn name(self) -> &'static str {
        match self {
            Self::Create => "_create",
            Self::Sign => "_signAt",
            Self::Deploy => "_deploy",
            Self::AddressFrom => "_addressFrom",
            Self::Refuses => "_refuses",
            Self::BurnsGas => "_burnsGas",
            Self::Bombs => "_bombs",
            Self::Answers => "_answers",
            Self::CallsBack => "_callsBack",
            Self::ThenCalls => "_thenCalls",
            Self::AnswersWith => "_answersWith",
            Self::Store => "_become",
            Self::Blocks => "_snapshot",
            Self::Record => "_recordAccesses",
            Self::Calls => "_revertsInside",
            Self::Logs => "_hasLoggedFailure",
            Self::Says => "_says",
            Self::Slots => "_load",
            Self::Sends => "_sendingInstructions",
            Self::Shares => "_shares",
            Self::Delegates => "_delegatesTo",
            Self::Destroys => "_destroys",
            Self::Asks => "askMeanwhile",
        }
    }

    pub(super) fn text(self) -> &'static str {
        match self {
            Self::Sign => include_str!("support/sign.sol"),
            Self::Create => include_str!("support/create.sol"),
            Self::Deploy => include_str!("support/deploy.sol"),
            Self::AddressFrom => include_str!("support/address_from.sol"),
            Self::Refuses => include_str!("support/refuses.sol"),
            Self::BurnsGas => include_str!("support/burns_gas.sol"),
            Self::Bombs => include_str!("support/bombs.sol"),
            Self::Answers => include_str!("support/answers.sol"),
            Self::CallsBack => include_str!("support/calls_back.sol"),
            Self::ThenCalls => include_str!("support/then_calls.sol"),
            Self::AnswersWith => include_str!("support/answers_with.sol"),
            Self::Store => include_str!("support/store.sol"),
            Self::Blocks => include_str!("support/blocks.sol"),
            Self::Record => include_str!("support/record.sol"),
            Self::Calls => include_str!("support/calls.sol"),
            Self::Logs => include_str!("support/logs.sol"),
            Self::Says => include_str!("support/says.sol"),
            Self::Slots => include_str!("support/slots.sol"),
            Self::Sends => include_str!("support/sends.sol"),
            Self::Shares => include_str!("support/shares.sol"),
            Self::Delegates => include_str!("support/delegates.sol"),
            Self::Destroys => include_str!("support/destroys.sol"),
            Self::Asks => include_str!("support/asks.sol"),
        }
    }
}
