//! The built-in [`Mock`]s: standard tokens, a price feed, parts of governance and a sender of ether. They are compiled
//! ahead of time (`mocks.sol`, `mocks.json`), so they work with whichever compiler a project uses.

use crate::input::Interface;
use alloy_json_abi::JsonAbi;
use alloy_primitives::Bytes;
use bellwether_source::names;
use foundry_compilers::artifacts::StorageLayout;
use serde::Deserialize;
use std::{
    collections::BTreeMap,
    sync::{Arc, LazyLock},
};

/// The Solidity source of all mocks.
pub const MOCKS_SOURCE: &str = include_str!("mocks.sol");

/// The prefix of a mock's type name. The space prevents clashes with Solidity types.
const BUILT_IN: &str = "built-in ";
/// Extensions that token types often declare and callers seldom need. A mock fits a type without implementing them.
const OPTIONAL: [&str; 7] = [
    "permit",
    "nonces",
    "DOMAIN_SEPARATOR",
    "PERMIT_TYPEHASH",
    "increaseAllowance",
    "decreaseAllowance",
    "delegateBySig",
];

/// A built-in contract.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Mock {
    Erc20,
    /// An ERC-20 with six decimals.
    Usdc,
    Weth,
    Erc721,
    Erc1155,
    PriceFeed,
    /// An ERC-20 with a fee on transfers. Only a configuration chooses it.
    FeeToken,
    /// An ERC-20 that calls the sender and the recipient. Only a configuration chooses it.
    CallbackToken,
    /// Forces ether into any account.
    EtherForcer,
    /// Voting power (ERC-5805).
    Votes,
    Timelock,
    /// Decides who may call a function.
    Authority,
}

/// A contract in the output of `solc --combined-json`.
#[derive(Deserialize)]
struct Artifact {
    abi: JsonAbi,
    bin: Bytes,
    #[serde(rename = "storage-layout")]
    layout: StorageLayout,
}

#[derive(Deserialize)]
struct Artifacts {
    contracts: BTreeMap<String, Artifact>,
}

static ARTIFACTS: LazyLock<Artifacts> =
    LazyLock::new(|| serde_json::from_str(include_str!("mocks.json")).expect("mocks.json is solc's output"));

impl Mock {
    /// The name and the ABI of its contract in `mocks.sol`.
    pub(super) fn contract(self) -> (&'static str, &'static JsonAbi) {
        (self.names().0, &self.artifact().abi)
    }

    pub(super) const ALL: [Self; 12] = [
        Self::Erc20,
        Self::Usdc,
        Self::Weth,
        Self::Erc721,
        Self::Erc1155,
        Self::PriceFeed,
        Self::FeeToken,
        Self::CallbackToken,
        Self::EtherForcer,
        Self::Votes,
        Self::Timelock,
        Self::Authority,
    ];

    /// The mock that implements a contract type.
    pub(super) fn implementing(name: &str, abi: &JsonAbi) -> Option<Self> {
        // Some projects declare an empty `IERC20` so that all transfers go through a library.
        if abi.functions.is_empty() {
            return name.to_lowercase().ends_with("erc20").then_some(Self::Erc20);
        }
        // The rest of an authority's interface serves its administrators.
        if abi.function("canCall").into_iter().flatten().any(|it| it.signature() == "canCall(address,address,bytes4)") {
            return Some(Self::Authority);
        }
        // ERC-20 and ERC-721 share the selectors of `transferFrom`, `approve` and `balanceOf`.
        let mut inputs = abi.functions().flat_map(|function| &function.inputs);
        let is_nft = name.contains("721")
            || names::NFTS.is_in(name)
            || inputs.any(|input| matches!(input.name.trim_matches('_'), "id" | "tokenId"));
        let fits = |mock: &Self| {
            let own = &mock.artifact().abi;
            let mut needed = abi.functions().filter(|function| !OPTIONAL.contains(&function.name.as_str()));
            mock.markers().iter().any(|marker| abi.functions.contains_key(*marker))
                && needed.all(|wanted| {
                    let mut overloads = own.function(&wanted.name).into_iter().flatten();
                    overloads.any(|it| it.signature() == wanted.signature() && it.outputs.len() >= wanted.outputs.len())
                })
        };
        let is_candidate = |mock: &Self| match mock {
            Self::Erc20 | Self::Usdc => !is_nft,
            // Many vaults also have `deposit()` and `withdraw(uint256)`.
            Self::Weth => names::WRAPPED_ETHER.is_in(name),
            Self::Erc721 | Self::Erc1155 | Self::PriceFeed | Self::Votes | Self::Timelock => true,
            Self::FeeToken | Self::CallbackToken | Self::EtherForcer | Self::Authority => false,
        };
        Self::ALL.into_iter().filter(is_candidate).find(fits)
    }

    /// A type needs one of these functions to count as the mock's standard.
    fn markers(self) -> &'static [&'static str] {
        match self {
            Self::Erc20 | Self::Usdc | Self::FeeToken | Self::CallbackToken => &["transfer", "transferFrom"],
            Self::Weth => &["deposit", "withdraw"],
            Self::Erc721 => &["ownerOf", "transferFrom", "safeTransferFrom"],
            Self::Erc1155 => &["safeTransferFrom", "safeBatchTransferFrom"],
            Self::PriceFeed => &["latestRoundData", "latestAnswer"],
            Self::Votes => &["getPastVotes"],
            Self::Timelock => &["executeTransaction"],
            Self::EtherForcer | Self::Authority => &[],
        }
    }

    /// Whether the fuzzer calls this function. It never burns another account's tokens or adds a minter.
    pub(super) fn is_fuzzed(self, function: &str) -> bool {
        match self {
            Self::Erc20 | Self::Usdc | Self::Weth | Self::FeeToken | Self::CallbackToken => {
                matches!(function, "transfer" | "approve" | "mint" | "deposit")
            }
            Self::Erc721 | Self::Erc1155 => {
                function.starts_with("safe") || matches!(function, "transferFrom" | "setApprovalForAll" | "mint")
            }
            Self::PriceFeed => function == "setPrice",
            Self::EtherForcer => true,
            Self::Votes => matches!(function, "mint" | "delegate"),
            Self::Timelock => false,
            Self::Authority => matches!(function, "admit" | "execute"),
        }
    }

    /// Whether it decides who may act. A stub in its place would give every account the same rights.
    pub(super) fn grants_rights(self) -> bool {
        matches!(self, Self::Votes | Self::Timelock | Self::Authority)
    }

    /// The names of its contract and of its first instance. Stored sequences refer to the latter.
    pub(super) fn names(self) -> (&'static str, &'static str) {
        match self {
            Self::Erc20 => ("BuiltinERC20", "mockToken"),
            Self::Usdc => ("BuiltinUSDC", "mockUsdc"),
            Self::Weth => ("BuiltinWETH", "mockWeth"),
            Self::Erc721 => ("BuiltinERC721", "mockNft"),
            Self::Erc1155 => ("BuiltinERC1155", "mockMultiToken"),
            Self::PriceFeed => ("BuiltinPriceFeed", "mockFeed"),
            Self::FeeToken => ("BuiltinFeeToken", "mockFeeToken"),
            Self::CallbackToken => ("BuiltinCallbackToken", "mockCallbackToken"),
            Self::EtherForcer => ("BuiltinEtherForcer", "forcer"),
            Self::Votes => ("BuiltinVotes", "mockVotes"),
            Self::Timelock => ("BuiltinTimelock", "mockTimelock"),
            Self::Authority => ("BuiltinAuthority", "mockAuthority"),
        }
    }

    /// The mock's type name in a blueprint.
    pub(super) fn type_name(self) -> String {
        format!("{BUILT_IN}{}", self.names().0)
    }

    /// The inverse of [`Self::type_name`].
    pub(super) fn of_type_name(name: &str) -> Option<Self> {
        Self::named(name.strip_prefix(BUILT_IN)?)
    }

    /// The mock whose contract has this name.
    pub(super) fn named(contract: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|mock| mock.names().0 == contract)
    }

    pub(super) fn creation(self) -> Bytes {
        self.artifact().bin.clone()
    }

    pub(super) fn interface(self) -> Interface {
        Interface::new(&self.artifact().abi, &|_| None)
    }

    pub(super) fn layout(self) -> Arc<StorageLayout> {
        Arc::new(self.artifact().layout.clone())
    }

    fn artifact(self) -> &'static Artifact {
        &ARTIFACTS.contracts[&format!("mocks.sol:{}", self.names().0)]
    }
}
