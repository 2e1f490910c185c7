// SPDX-License-Identifier: MIT OR Apache-2.0
pragma solidity 0.8.30;

// The built-in mocks. Only the deployer can mint or set a price, so that no attack rests on a mock's helper.
// After a change, regenerate mocks.json in this folder:
//
//   solc mocks.sol --evm-version byzantium --optimize --no-cbor-metadata --combined-json abi,bin,storage-layout > mocks.json

abstract contract Mintable {
    mapping(address => bool) private isMinter;

    constructor() { isMinter[msg.sender] = true; }

    modifier onlyMinter() {
        require(isMinter[msg.sender], "not a minter");
        _;
    }

    function addMinter(address minter) external onlyMinter {
        require(minter.code.length > 0, "not a contract");
        isMinter[minter] = true;
    }
}

abstract contract Fungible {
    uint256 public totalSupply;
    mapping(address => uint256) public balanceOf;
    mapping(address => mapping(address => uint256)) public allowance;

    event Transfer(address indexed from, address indexed to, uint256 value);
    event Approval(address indexed owner, address indexed spender, uint256 value);

    function name() external pure returns (string memory) { return "Mock"; }
    function symbol() external pure returns (string memory) { return "MOCK"; }

    function approve(address spender, uint256 amount) external returns (bool) {
        allowance[msg.sender][spender] = amount;
        emit Approval(msg.sender, spender, amount);
        return result(true);
    }

    function transfer(address to, uint256 amount) external returns (bool) { return result(move(msg.sender, to, amount)); }

    function transferFrom(address from, address to, uint256 amount) external returns (bool) {
        spend(from, amount);
        return result(move(from, to, amount));
    }

    function result(bool ok) internal view virtual returns (bool) { return ok; }

    function spend(address from, uint256 amount) internal virtual {
        uint256 allowed = allowance[from][msg.sender];
        require(allowed >= amount, "insufficient allowance");
        if (allowed != type(uint256).max) allowance[from][msg.sender] = allowed - amount;
    }

    function move(address from, address to, uint256 amount) internal virtual returns (bool) {
        debit(from, amount);
        balanceOf[to] += amount;
        emit Transfer(from, to, amount);
        return true;
    }

    function debit(address from, uint256 amount) private {
        require(balanceOf[from] >= amount, "insufficient balance");
        balanceOf[from] -= amount;
    }

    // The cap keeps overflows that need an unrealistic supply out of the findings.
    function issue(address to, uint256 amount) internal {
        require(amount <= type(uint112).max - totalSupply, "supply cap");
        totalSupply += amount;
        balanceOf[to] += amount;
        emit Transfer(address(0), to, amount);
    }

    function destroy(address from, uint256 amount) internal {
        debit(from, amount);
        totalSupply -= amount;
        emit Transfer(from, address(0), amount);
    }
}

contract BuiltinERC20 is Fungible, Mintable {
    bool private returnsNothing;
    bool private hasSixDecimals;

    // Makes transfers and approvals return nothing, as those of USDT do.
    function returnNothing() external onlyMinter { returnsNothing = true; }
    function useSixDecimals() external onlyMinter { hasSixDecimals = true; }

    function decimals() external view virtual returns (uint8) { return hasSixDecimals ? 6 : 18; }

    function result(bool ok) internal view override returns (bool) {
        if (returnsNothing) assembly { return(0, 0) }
        return ok;
    }

    function mint(address to, uint256 amount) external onlyMinter returns (bool) {
        issue(to, amount);
        return true;
    }

    function burn(uint256 amount) external { destroy(msg.sender, amount); }
    function burn(address from, uint256 amount) external onlyMinter { destroy(from, amount); }

    function burnFrom(address from, uint256 amount) external {
        spend(from, amount);
        destroy(from, amount);
    }
}

contract BuiltinUSDC is BuiltinERC20 {
    function decimals() external pure override returns (uint8) { return 6; }
}

// Burns 1 % of each transfer, so the recipient gets less than the amount.
contract BuiltinFeeToken is BuiltinERC20 {
    function move(address from, address to, uint256 amount) internal override returns (bool) {
        destroy(from, amount / 100);
        return super.move(from, to, amount - amount / 100);
    }
}

// Calls the sender before a transfer and the recipient after it, as ERC-777 does. There is no registry, so a revert is ignored.
contract BuiltinCallbackToken is BuiltinERC20 {
    function move(address from, address to, uint256 amount) internal override returns (bool moved) {
        notify(from, "tokensToSend(address,address,address,uint256,bytes,bytes)", from, to, amount);
        moved = super.move(from, to, amount);
        notify(to, "tokensReceived(address,address,address,uint256,bytes,bytes)", from, to, amount);
    }

    function notify(address account, string memory hook, address from, address to, uint256 amount) private returns (bool ok) {
        if (account != msg.sender) (ok,) = account.call(abi.encodeWithSignature(hook, msg.sender, from, to, amount, "", ""));
    }
}

contract BuiltinWETH is Fungible {
    uint8 public constant decimals = 18;

    receive() external payable { issue(msg.sender, msg.value); }
    function deposit() external payable { issue(msg.sender, msg.value); }

    function withdraw(uint256 amount) external {
        destroy(msg.sender, amount);
        payable(msg.sender).transfer(amount);
    }

    // As on mainnet, a holder needs no allowance for its own tokens.
    function spend(address from, uint256 amount) internal override {
        if (from != msg.sender) super.spend(from, amount);
    }
}

interface Receiver {
    function onERC721Received(address, address, uint256, bytes memory) external returns (bytes4);
    function onERC1155Received(address, address, uint256, uint256, bytes memory) external returns (bytes4);
    function onERC1155BatchReceived(address, address, uint256[] memory, uint256[] memory, bytes memory) external returns (bytes4);
}

abstract contract Collection is Mintable {
    mapping(address => mapping(address => bool)) public isApprovedForAll;

    event ApprovalForAll(address indexed owner, address indexed operator, bool approved);

    function setApprovalForAll(address operator, bool approved) external {
        isApprovedForAll[msg.sender][operator] = approved;
        emit ApprovalForAll(msg.sender, operator, approved);
    }

    function actsFor(address holder) internal view returns (bool) {
        return msg.sender == holder || isApprovedForAll[holder][msg.sender];
    }
}

contract BuiltinERC721 is Collection {
    mapping(uint256 => address) private owners;
    mapping(address => uint256) public balanceOf;
    mapping(uint256 => address) public getApproved;

    event Transfer(address indexed from, address indexed to, uint256 indexed id);
    event Approval(address indexed owner, address indexed spender, uint256 indexed id);

    function name() external pure returns (string memory) { return "Mock"; }
    function symbol() external pure returns (string memory) { return "MOCK"; }
    function tokenURI(uint256) external pure returns (string memory) { return ""; }
    function supportsInterface(bytes4 id) external pure returns (bool) { return id == 0x01ffc9a7 || id == 0x80ac58cd; }

    function ownerOf(uint256 id) public view returns (address holder) {
        holder = owners[id];
        require(holder != address(0), "not minted");
    }

    function mint(address to, uint256 id) external onlyMinter {
        require(owners[id] == address(0), "already minted");
        give(address(0), to, id);
    }

    function approve(address spender, uint256 id) external {
        require(actsFor(ownerOf(id)), "not authorized");
        getApproved[id] = spender;
        emit Approval(owners[id], spender, id);
    }

    function transferFrom(address from, address to, uint256 id) public {
        require(from == ownerOf(id) && (actsFor(from) || getApproved[id] == msg.sender), "not authorized");
        delete getApproved[id];
        balanceOf[from]--;
        give(from, to, id);
    }

    function safeTransferFrom(address from, address to, uint256 id) external { safeTransferFrom(from, to, id, ""); }

    function safeTransferFrom(address from, address to, uint256 id, bytes memory data) public {
        transferFrom(from, to, id);
        if (to.code.length == 0) return;
        require(Receiver(to).onERC721Received(msg.sender, from, id, data) == Receiver.onERC721Received.selector, "unsafe recipient");
    }

    function give(address from, address to, uint256 id) private {
        require(to != address(0), "zero recipient");
        owners[id] = to;
        balanceOf[to]++;
        emit Transfer(from, to, id);
    }
}

contract BuiltinERC1155 is Collection {
    mapping(address => mapping(uint256 => uint256)) public balanceOf;

    event TransferSingle(address indexed operator, address indexed from, address indexed to, uint256 id, uint256 value);
    event TransferBatch(address indexed operator, address indexed from, address indexed to, uint256[] ids, uint256[] values);

    function uri(uint256) external pure returns (string memory) { return ""; }
    function supportsInterface(bytes4 id) external pure returns (bool) { return id == 0x01ffc9a7 || id == 0xd9b67a26; }

    function balanceOfBatch(address[] memory holders, uint256[] memory ids) external view returns (uint256[] memory balances) {
        require(holders.length == ids.length, "length mismatch");
        balances = new uint256[](ids.length);
        for (uint256 i; i < ids.length; i++) balances[i] = balanceOf[holders[i]][ids[i]];
    }

    function mint(address to, uint256 id, uint256 amount) external onlyMinter {
        require(amount <= type(uint112).max, "supply cap");
        balanceOf[to][id] += amount;
        emit TransferSingle(msg.sender, address(0), to, id, amount);
    }

    function safeTransferFrom(address from, address to, uint256 id, uint256 amount, bytes memory data) external {
        authorize(from, to);
        move(from, to, id, amount);
        emit TransferSingle(msg.sender, from, to, id, amount);
        if (to.code.length == 0) return;
        bytes4 answer = Receiver(to).onERC1155Received(msg.sender, from, id, amount, data);
        require(answer == Receiver.onERC1155Received.selector, "unsafe recipient");
    }

    function safeBatchTransferFrom(address from, address to, uint256[] memory ids, uint256[] memory amounts, bytes memory data) external {
        authorize(from, to);
        require(ids.length == amounts.length, "length mismatch");
        for (uint256 i; i < ids.length; i++) move(from, to, ids[i], amounts[i]);
        emit TransferBatch(msg.sender, from, to, ids, amounts);
        if (to.code.length == 0) return;
        bytes4 answer = Receiver(to).onERC1155BatchReceived(msg.sender, from, ids, amounts, data);
        require(answer == Receiver.onERC1155BatchReceived.selector, "unsafe recipient");
    }

    function authorize(address from, address to) private view {
        require(actsFor(from), "not authorized");
        require(to != address(0), "zero recipient");
    }

    function move(address from, address to, uint256 id, uint256 amount) private {
        require(balanceOf[from][id] >= amount, "insufficient balance");
        balanceOf[from][id] -= amount;
        balanceOf[to][id] += amount;
    }
}

// A feed with Chainlink's interface. Its price is positive and never stale.
contract BuiltinPriceFeed {
    uint8 public constant decimals = 8;
    uint256 public constant version = 4;
    uint256 public constant latestRound = 1;
    int256 public latestAnswer = 2000e8;
    address private deployer = msg.sender;

    function description() external pure returns (string memory) { return "MOCK / USD"; }
    function latestTimestamp() external view returns (uint256) { return block.timestamp; }
    function getAnswer(uint256) external view returns (int256) { return latestAnswer; }
    function getTimestamp(uint256) external view returns (uint256) { return block.timestamp; }
    function latestRoundData() external view returns (uint80, int256, uint256, uint256, uint80) { return getRoundData(1); }

    function getRoundData(uint80 round) public view returns (uint80, int256, uint256, uint256, uint80) {
        return (round, latestAnswer, block.timestamp, block.timestamp, round);
    }

    function setPrice(uint48 price) external {
        require(msg.sender == deployer, "not the deployer");
        require(price > 0, "zero price");
        latestAnswer = int256(uint256(price));
    }
}

// Sends ether by a `selfdestruct`, which no recipient can refuse.
contract BuiltinEtherForcer {
    function forceEther(address to) external payable {
        bytes memory code = abi.encodePacked(hex"73", to, hex"ff"); // PUSH20 to, SELFDESTRUCT
        assembly { pop(create(callvalue(), add(code, 32), mload(code))) }
    }
}

// Voting power by block number (ERC-5805). The deployer starts with all of it, so no proposal passes without its consent.
contract BuiltinVotes is Mintable {
    struct Checkpoint { uint48 since; uint208 votes; }

    mapping(address => uint256) private units;
    mapping(address => address) public delegates;
    mapping(address => Checkpoint[]) private history;
    Checkpoint[] private supply;

    constructor() {
        delegates[msg.sender] = msg.sender;
        mint(msg.sender, 1e27);
    }

    function clock() external view returns (uint48) { return uint48(block.number); }
    function CLOCK_MODE() external pure returns (string memory) { return "mode=blocknumber&from=default"; }
    function getVotes(address account) public view returns (uint256) { return valueAt(history[account], block.number); }
    function getPastVotes(address account, uint256 time) external view returns (uint256) { return past(history[account], time); }
    function getPastTotalSupply(uint256 time) external view returns (uint256) { return past(supply, time); }

    function mint(address to, uint256 amount) public onlyMinter {
        uint256 total = valueAt(supply, block.number);
        require(amount <= type(uint96).max - total, "supply cap");
        units[to] += amount;
        record(supply, total + amount);
        move(address(0), delegates[to], amount);
    }

    function delegate(address to) external {
        move(delegates[msg.sender], to, units[msg.sender]);
        delegates[msg.sender] = to;
    }

    function move(address from, address to, uint256 amount) private {
        if (from != address(0)) record(history[from], getVotes(from) - amount);
        if (to != address(0)) record(history[to], getVotes(to) + amount);
    }

    function record(Checkpoint[] storage all, uint256 votes) private { all.push(Checkpoint(uint48(block.number), uint208(votes))); }

    function past(Checkpoint[] storage all, uint256 time) private view returns (uint256) {
        require(time < block.number, "not in the past");
        return valueAt(all, time);
    }

    function valueAt(Checkpoint[] storage all, uint256 time) private view returns (uint256) {
        for (uint256 i = all.length; i > 0; i--) if (all[i - 1].since <= time) return all[i - 1].votes;
        return 0;
    }
}

abstract contract BuiltinForwarder {
    function forward(address target, uint256 value, bytes memory data) internal returns (bytes memory) {
        (bool ok, bytes memory output) = target.call{value: value}(data);
        if (!ok) assembly { revert(add(output, 32), mload(output)) }
        return output;
    }
}

// A timelock with Compound's interface.
contract BuiltinTimelock is BuiltinForwarder {
    uint256 public constant GRACE_PERIOD = 14 days;
    uint256 public constant MINIMUM_DELAY = 2 days;
    uint256 public constant MAXIMUM_DELAY = 30 days;
    uint256 public delay = MINIMUM_DELAY;
    address public admin = msg.sender;
    address public pendingAdmin;
    mapping(bytes32 => bool) public queuedTransactions;

    modifier only(address account) {
        require(msg.sender == account, "not authorized");
        _;
    }

    receive() external payable {}

    // The setup's shortcut. The new admin may still call `acceptAdmin`.
    function handOver(address next) external only(admin) { admin = pendingAdmin = next; }
    function setPendingAdmin(address next) external only(address(this)) { pendingAdmin = next; }
    function acceptAdmin() external only(pendingAdmin) { (admin, pendingAdmin) = (msg.sender, address(0)); }

    function setDelay(uint256 next) external only(address(this)) {
        require(MINIMUM_DELAY <= next && next <= MAXIMUM_DELAY, "out of range");
        delay = next;
    }

    function queueTransaction(address to, uint256 value, string memory name, bytes memory data, uint256 eta) external only(admin) returns (bytes32 id) {
        require(eta >= block.timestamp + delay, "too early");
        id = keccak256(abi.encode(to, value, name, data, eta));
        queuedTransactions[id] = true;
    }

    function cancelTransaction(address to, uint256 value, string memory name, bytes memory data, uint256 eta) public only(admin) {
        delete queuedTransactions[keccak256(abi.encode(to, value, name, data, eta))];
    }

    function executeTransaction(address to, uint256 value, string memory name, bytes memory data, uint256 eta) external payable returns (bytes memory) {
        require(queuedTransactions[keccak256(abi.encode(to, value, name, data, eta))], "not queued");
        require(eta <= block.timestamp && block.timestamp <= eta + GRACE_PERIOD, "not due");
        cancelTransaction(to, value, name, data, eta);
        return forward(to, value, bytes(name).length == 0 ? data : abi.encodePacked(bytes4(keccak256(bytes(name))), data));
    }
}

// An authority with ds-auth's `canCall`, which allows the deployer and the accounts that it admits. Other queries get zeros.
contract BuiltinAuthority is BuiltinForwarder {
    address private deployer = msg.sender;
    mapping(address => bool) private isAdmitted;

    modifier onlyDeployer() {
        require(msg.sender == deployer, "not the deployer");
        _;
    }

    fallback() external { assembly { return(0x80, 256) } }

    function canCall(address account, address, bytes4) external view returns (bool allowed, uint32 delay) {
        return (account == deployer || isAdmitted[account], 0);
    }

    function admit(address account) external onlyDeployer { isAdmitted[account] = true; }
    function execute(address target, bytes memory data) external onlyDeployer { forward(target, 0, data); }
}
