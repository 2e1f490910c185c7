//! A [`Blueprint`] specifies an instance's code and how the instance is created.

use super::{mocks::Mock, stand_in};
use crate::input::{InstanceId, Origin};
use alloy_primitives::{Address, Bytes, hex};
use bellwether_source::compile::{Build, ContractId};
use std::collections::BTreeMap;

/// The code of a minimal proxy before and after the address of its implementation (EIP-1167).
const MINIMAL_PROXY: [&[u8]; 2] = [&hex!("363d3d373d3d3d363d73"), &hex!("5af43d82803e903d91602b57fd5bf3")];
/// The code that deploys a proxy (ERC-1967), before and after the address of its implementation. It stores the implementation where
/// upgrades look for it, and delegates everything to what is stored there:
///
/// ```text
/// sstore(IMPLEMENTATION, implementation)      // then the rest is returned as code:
/// calldatacopy(0, 0, calldatasize)
/// success := delegatecall(gas, sload(IMPLEMENTATION), 0, calldatasize, 0, 0)
/// returndatacopy(0, 0, returndatasize)
/// if success { return(0, returndatasize) } else { revert(0, returndatasize) }
/// ```
const PROXY_CREATION: [&[u8]; 2] = [
    &hex!("73"),
    &hex!(
        "7f360894a13ba1a3210667c828492db98dca3e2076cc3735a920a3ca505d382bbc5560438060426000396000f3"
        "366000600037600060003660007f360894a13ba1a3210667c828492db98dca3e2076cc3735a920a3ca505d382bbc545af4"
        "3d600060003e603e573d6000fd5b3d6000f3"
    ),
];

/// The code that deploys the same proxy with an admin, around the addresses of its implementation and its admin. Before it
/// delegates, it runs:
///
/// ```text
/// if eq(caller(), ADMIN) {
///     switch calldatasize()
///     case 68 { sstore(calldataload(4), calldataload(36)) }
///     default { sstore(IMPLEMENTATION, calldataload(4)) }
///     stop()
/// }
/// ```
const UPGRADEABLE_PROXY_CREATION: [&[u8]; 3] = [
    &hex!("73"),
    &hex!("7f360894a13ba1a3210667c828492db98dca3e2076cc3735a920a3ca505d382bbc5560948060426000396000f3" "3373"),
    &hex!(
        "14605d57"
        "366000600037600060003660007f360894a13ba1a3210667c828492db98dca3e2076cc3735a920a3ca505d382bbc545af4"
        "3d600060003e6058573d6000fd5b3d6000f3"
        "5b36604414608b576004357f360894a13ba1a3210667c828492db98dca3e2076cc3735a920a3ca505d382bbc5500"
        "5b6024356004355500"
    ),
];

/// An instance's code and how the instance is created.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Blueprint {
    /// A contract of the build.
    Contract(ContractId),
    /// A stub for a contract of this type that the build does not have, or a built-in mock.
    StandIn(String),
    /// A proxy that delegates to an instance.
    Proxy {
        /// The instance.
        implementation: InstanceId,
        /// The contract of that instance.
        contract: ContractId,
        /// The contract of the build that delegates; `None` for a plain proxy (ERC-1967).
        by: Option<ContractId>,
    },
    /// A contract of the build that delegatecalls an instance.
    Delegator {
        /// The contract.
        contract: ContractId,
        /// The instance whose code it runs.
        implementation: InstanceId,
    },
    /// A contract of the build that another instance creates.
    Created(ContractId),
    /// A contract of the build that the `setUp()` of a test contract creates.
    SetUp(ContractId),
}

impl Blueprint {
    pub(super) fn of_mock(mock: Mock) -> Self {
        Self::StandIn(mock.type_name())
    }

    /// The built-in mock, if the instance is one.
    pub(crate) fn mock(&self) -> Option<Mock> {
        if let Self::StandIn(name) = self { Mock::of_type_name(name) } else { None }
    }

    /// Whether it is the mock that forces ether into other accounts.
    pub(crate) fn forces_ether(&self) -> bool {
        self.mock() == Some(Mock::EtherForcer)
    }

    /// The name and the ABI of its contract, if it is a built-in mock.
    pub fn built_in(&self) -> Option<(&'static str, &'static alloy_json_abi::JsonAbi)> {
        self.mock().map(Mock::contract)
    }

    /// The contract whose interface the instance exposes; `None` for a stub.
    pub fn contract(&self) -> Option<ContractId> {
        match self {
            Self::Contract(contract)
            | Self::Proxy { contract, .. }
            | Self::Delegator { contract, .. }
            | Self::Created(contract)
            | Self::SetUp(contract) => Some(*contract),
            Self::StandIn(_) => None,
        }
    }

    /// The instance that it delegates to.
    pub(super) fn implementation(&self) -> Option<InstanceId> {
        match self {
            Self::Proxy { implementation, .. } | Self::Delegator { implementation, .. } => Some(*implementation),
            Self::Contract(_) | Self::StandIn(_) | Self::Created(_) | Self::SetUp(_) => None,
        }
    }

    /// The contracts whose code it runs.
    pub fn code(&self) -> impl Iterator<Item = ContractId> {
        let by = match self {
            Self::Proxy { by, .. } => *by,
            _ => None,
        };
        self.contract().into_iter().chain(by)
    }

    /// The contract whose creation code deploys the instance; `None` if that code is not in the build.
    pub fn deployed(&self) -> Option<ContractId> {
        match self {
            Self::Contract(contract) | Self::Delegator { contract, .. } => Some(*contract),
            Self::Proxy { by, .. } => *by,
            Self::StandIn(_) | Self::Created(_) | Self::SetUp(_) => None,
        }
    }

    /// How such an instance is created.
    pub(super) fn origin(&self) -> Origin {
        match self {
            Self::Contract(_) | Self::Delegator { .. } => Origin::Deployed,
            Self::StandIn(_) if self.mock().is_some() => Origin::Deployed,
            Self::StandIn(_) => Origin::StandIn,
            Self::Proxy { implementation, .. } => Origin::Proxy(*implementation),
            Self::Created(_) => Origin::Created,
            Self::SetUp(_) => Origin::SetUp,
        }
    }

    /// The creation code, linked to the libraries at these addresses.
    pub(super) fn creation(
        &self,
        build: &Build,
        libraries: &BTreeMap<(String, String), Address>,
        address_of: &dyn Fn(InstanceId) -> Address,
    ) -> Bytes {
        match self {
            Self::Contract(contract) | Self::Delegator { contract, .. } | Self::Proxy { by: Some(contract), .. } => {
                build.contract(*contract).creation.linked(libraries)
            }
            Self::StandIn(_) => self.mock().map_or_else(stand_in::creation, Mock::creation),
            Self::Proxy { implementation, by: None, .. } => proxy_creation(address_of(*implementation)),
            Self::Created(_) | Self::SetUp(_) => Bytes::new(),
        }
    }
}

/// The implementation that a minimal proxy with this code delegates to; `None` if it is other code.
pub fn minimal_proxy_of(code: &[u8]) -> Option<Address> {
    let rest = code.strip_prefix(MINIMAL_PROXY[0])?;
    (rest.get(20..)? == MINIMAL_PROXY[1]).then(|| Address::from_slice(&rest[..20]))
}

/// The creation code of a proxy whose `admin` replaces the implementation with a call of one argument, and writes a slot
/// with one of two.
pub(super) fn upgradeable_proxy_creation(implementation: Address, admin: Address) -> Bytes {
    let [before, between, after] = UPGRADEABLE_PROXY_CREATION;
    [before, implementation.as_slice(), between, admin.as_slice(), after].concat().into()
}

/// The creation code of a proxy for the implementation at an address.
fn proxy_creation(implementation: Address) -> Bytes {
    let [before, after] = PROXY_CREATION;
    [before, implementation.as_slice(), after].concat().into()
}
