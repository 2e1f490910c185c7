//! Selectors of the functions and errors that several layers recognise in calldata, revert data or bytecode.

use alloy_sol_types::{Panic, Revert, SolCall, SolError, sol};

sol! {
    interface Erc20 {
        function decimals();
        function approve(address spender, uint256 amount);
        function balanceOf(address account);
        function transfer(address to, uint256 amount);
        function transferFrom(address from, address to, uint256 amount);
    }

    interface Erc721 {
        function safeTransferFrom(address from, address to, uint256 id);
        function safeTransferFrom(address from, address to, uint256 id, bytes data);
    }

    interface Erc1155 {
        function safeTransferFrom(address from, address to, uint256 id, uint256 amount, bytes data);
        function safeBatchTransferFrom(address from, address to, uint256[] ids, uint256[] amounts, bytes data);
    }

    interface Forge {
        error CheatcodeError(string message);

        function assume(bool condition);
        function roll(uint256 number);
        function setUp();
        function sign(uint256 key, bytes32 digest);
        function sign((address, uint256, uint256, uint256) wallet, bytes32 digest);
        function signCompact(uint256 key, bytes32 digest);
        function signCompact((address, uint256, uint256, uint256) wallet, bytes32 digest);
        function warp(uint256 timestamp);
    }
}

pub const APPROVE: [u8; 4] = Erc20::approveCall::SELECTOR;
pub const BALANCE_OF: [u8; 4] = Erc20::balanceOfCall::SELECTOR;
pub const DECIMALS: [u8; 4] = Erc20::decimalsCall::SELECTOR;
pub const TRANSFER: [u8; 4] = Erc20::transferCall::SELECTOR;
/// ERC-721 has it too.
pub const TRANSFER_FROM: [u8; 4] = Erc20::transferFromCall::SELECTOR;
pub const SAFE_TRANSFER_FROM: [u8; 4] = Erc721::safeTransferFrom_0Call::SELECTOR;
pub const SAFE_TRANSFER_FROM_WITH_DATA: [u8; 4] = Erc721::safeTransferFrom_1Call::SELECTOR;
pub const MULTI_TRANSFER: [u8; 4] = Erc1155::safeTransferFromCall::SELECTOR;
pub const MULTI_BATCH_TRANSFER: [u8; 4] = Erc1155::safeBatchTransferFromCall::SELECTOR;

pub const ASSUME: [u8; 4] = Forge::assumeCall::SELECTOR;
pub const ROLL: [u8; 4] = Forge::rollCall::SELECTOR;
pub const SET_UP: [u8; 4] = Forge::setUpCall::SELECTOR;
pub const SIGN: [u8; 4] = Forge::sign_0Call::SELECTOR;
pub const SIGN_WITH_WALLET: [u8; 4] = Forge::sign_1Call::SELECTOR;
pub const SIGN_COMPACT: [u8; 4] = Forge::signCompact_0Call::SELECTOR;
pub const SIGN_COMPACT_WITH_WALLET: [u8; 4] = Forge::signCompact_1Call::SELECTOR;
pub const WARP: [u8; 4] = Forge::warpCall::SELECTOR;

/// `Error(string)`.
pub const ERROR: [u8; 4] = Revert::SELECTOR;
pub const PANIC: [u8; 4] = Panic::SELECTOR;
pub const CHEATCODE_ERROR: [u8; 4] = Forge::CheatcodeError::SELECTOR;
