// SPDX-License-Identifier: MIT
pragma solidity ^0.8.20;

interface Vm { function assertTrue(bool, string calldata) external pure; }
interface IJoin { function join() external; }
interface IOpen { function open() external; }

contract Club {
    address owner = msg.sender;
    mapping(address => bool) joined;
    uint256 public members;
    bool public isOpen;

    function join() external { require(!joined[msg.sender]); joined[msg.sender] = true; members++; }
    function open() external { require(msg.sender == owner); isOpen = true; }
    function audit() external pure { Vm(0x7109709ECfa91a80626fF3989D68f67F5b1DD12D).assertTrue(false, "own words"); } //= failed
}

abstract contract Base {
    struct Faces { address target; string[] names; }
    struct Picked { address target; bytes4[] selectors; }

    Club club;

    function setUp() external { club = new Club(); }
    function one(address account) internal pure returns (address[] memory all) { all = new address[](1); all[0] = account; }
}

contract Interfaces is Base {
    function targetInterfaces() external view returns (Faces[] memory all) {
        all = new Faces[](1);
        all[0] = Faces(address(club), new string[](2));
        (all[0].names[0], all[0].names[1]) = ("IJoin", "IOpen");
    }
    function invariant_manySenders() external view { require(club.members() <= 10); } //= failed
    function invariant_ownerSends() external view { require(!club.isOpen()); } //= failed
}

contract OneSender is Base {
    function targetSenders() external pure returns (address[] memory) { return one(address(0xC1E4C0)); }
    function invariant_oneSender() external view { require(club.members() <= 1 && !club.isOpen()); } //= passed
}

contract Excluded is Base {
    function excludeContracts() external view returns (address[] memory) { return one(address(club)); }
    function invariant_nothingToCall() external {} //= not-run
}

contract Selected is Base {
    function excludeContracts() external view returns (address[] memory) { return one(address(club)); }
    function targetSelectors() external view returns (Picked[] memory all) {
        all = new Picked[](1);
        all[0] = Picked(address(club), new bytes4[](1));
        all[0].selectors[0] = Club.audit.selector;
    }
    function invariant_besideFailingView() external {} //= not-run
}
