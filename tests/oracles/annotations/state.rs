//! Private variables of bases, namespaces, and initializers.

use super::{check, check_with};

const KIT: &str = "//- foundry.toml
//- lib/kit/src/Types.sol
pragma solidity ^0.8.20;
library Types { struct Account { uint128 held; } }
//- lib/kit/src/Kit.sol
pragma solidity ^0.8.20;
import {Types} from './Types.sol';
contract Ledger {
    mapping(address => Types.Account) private _accounts; mapping(address => bool) private _listed;
    uint256 private _total; uint256 private immutable _most = 255; string private constant NAME = 'kit';
    function _credit(uint8 n) internal { _accounts[msg.sender].held += n; _total += n; _listed[msg.sender] = true; }
    function unlist() external { delete _listed[msg.sender]; }
}
contract Counter { uint256 private _total; function _count() internal { _total++; } }
abstract contract Initializable {
    uint8 private version; bool private isBusy;
    modifier initializer() { require(version == 0); version = 1; isBusy = true; _; isBusy = false; }
}
abstract contract Spaced is Initializable {
    /// @custom:storage-location erc7201:example.main
    struct Main { mapping(address => uint256) held; uint256 supply; }
    /// @custom:storage-location erc7201:example.other
    struct Other { uint256 mints; }
    function main(bool) private pure returns (Main storage $) {
        assembly { $.slot := 0x183a6125c38840424c4a85fa12bab2ab606c4b6d0e7cc73c0c06ba5300eab500 }
    }
    function other() private pure returns (Other storage $) { assembly { $.slot := shl(200, 1) } }
    function supply() public view returns (uint256) { return main(true).supply; }
    function mint(uint8 n) external { main(true).held[msg.sender] += n; main(true).supply += n; other().mints++; }
}
";

#[test]
fn private_variables_of_a_dependency_are_visible() {
    check_with(
        KIT,
        "pragma solidity ^0.8.20; import {Ledger, Counter} from 'kit/Kit.sol';
        /// #invariant sum(_accounts.held) == Ledger._total; => holds
        /// #invariant sum(Ledger._accounts.held) == Counter._total; => broken
        /// #invariant Ledger._total <= _most * Counter._total && bytes(NAME).length == 3; => holds
        /// #invariant forall (address a in _listed) _listed[a]; => holds
        /// #invariant _total > 0; => invalid: `_total` is declared more than once; write `Counter._total` or `Ledger._total`
        contract A is Ledger, Counter { function earn(uint8 n) external { _credit(n); _count(); } }",
    );
}

#[test]
fn members_of_namespaces_are_visible_from_initialization_on() {
    check_with(
        KIT,
        "pragma solidity ^0.8.20; import {Spaced} from 'kit/Kit.sol';
        /// #invariant sum(held) == supply && Main.supply == supply() && supply == this.supply(); => holds
        /// #invariant mints < 2; => broken
        /// #invariant rate > 0; => holds
        /// #invariant forgotten > 0; => broken
        /// #if_succeeds rate <= old(rate) + 1; => holds
        contract A is Spaced {
            /// #if_updated rate == old(rate) + 1; => holds
            uint256 rate;
            uint256 forgotten;
            function initialize() external initializer { rate = 5; }
            function raise() external { require(rate > 0); rate++; }
        }",
    );
}

#[test]
fn a_selector_does_not_read_the_state_of_its_function() {
    check(
        "/// #if_succeeds count > old(count) ==> msg.sig != this.lock.selector; => holds
        contract A {
            uint256 count; bool isLocked;
            function bump() external { count++; }
            function lock() external { require(isLocked); isLocked = false; }
        }",
    );
}
