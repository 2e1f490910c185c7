// What the generated invariant tests share. It does without forge-std, which not every set has.
pragma solidity >=0.8.0;

interface AdapterCheats {
    function prank(address sender) external;
    function etch(address account, bytes calldata code) external;
    function deal(address account, uint256 balance) external;
}

contract Flag {
    bool public isRaised;

    function raise() external {
        isRaised = true;
    }
}

/// Sends ether, which forge 1.7 does not do by itself.
abstract contract Payer {
    address[] targets;

    constructor(address[] memory targets_) {
        targets = targets_;
    }

    function pay(uint8 target, uint96 value) external {
        (bool isPaid,) = targets[target % targets.length].call{value: value}("");
        require(isPaid);
    }
}

/// Answers calls with values that the fuzzer chooses.
contract Outsider is Payer {
    /// The word that it returns, by the remainder of the selector. Five keeps the calls of `olympus-simple` apart.
    uint256[5] answers;

    constructor(address[] memory targets_) Payer(targets_) {}

    function answerWith(uint8 slot, uint256 word) external {
        answers[slot % answers.length] = word;
    }

    function answerWithItself(uint8 slot) external {
        answers[slot % answers.length] = uint160(address(this));
    }

    /// Zero is a valid answer of every type, and most other words are not.
    function forgetAnswers() external {
        delete answers;
    }

    fallback(bytes calldata) external payable returns (bytes memory) {
        uint256 word = answers[uint32(msg.sig) % answers.length];
        return abi.encode(word, word, word, word);
    }
}

/// Sends a call that the fuzzer has chosen, and makes another when it is called back.
contract Reenterer is Payer {
    struct Call {
        address target;
        bytes data;
    }

    Call recorded;
    Call callback;
    uint256 callbacksLeft;

    constructor(address[] memory targets_) Payer(targets_) {}

    function sendRecorded() external {
        (bool isSent,) = recorded.target.call(recorded.data);
        require(isSent);
    }

    function callBackWithRecorded(uint8 times) external {
        callback = recorded;
        callbacksLeft = 1 + times % 3;
    }

    fallback() external payable {
        // No function of the ABI records, or forge would call it with random bytes.
        if (msg.sig == Recorder.record.selector) {
            (recorded.target, recorded.data) = abi.decode(msg.data[4:], (address, bytes));
        } else if (callbacksLeft > 0) {
            callbacksLeft--;
            (bool isSent,) = callback.target.call(callback.data);
            require(isSent);
        }
    }
}

interface Recorder {
    function record(address target, bytes calldata data) external;
}

/// forge calls it with the ABI of `target`, and so chooses well-formed calls for the `Reenterer`.
contract StandIn {
    Recorder immutable recorder;
    address immutable target;

    constructor(Recorder recorder_, address target_) {
        recorder = recorder_;
        target = target_;
    }

    fallback() external {
        recorder.record(target, msg.data);
    }
}

abstract contract AdapterBase {
    struct FuzzInterface {
        address account;
        string[] artifacts;
    }

    AdapterCheats constant cheats = AdapterCheats(address(uint160(uint256(keccak256("hevm cheat code")))));
    Flag constant flag = Flag(address(0xF1A6F1A6));

    address[] targets;
    /// The ABI of each target, which forge does not know for code that was etched.
    FuzzInterface[] interfaces;
    /// Any account sends calls if this is empty.
    address[] senders;

    function targetContracts() public view returns (address[] memory) {
        return targets;
    }

    function targetInterfaces() public view returns (FuzzInterface[] memory) {
        return interfaces;
    }

    function targetSenders() public view returns (address[] memory) {
        return senders;
    }

    function addTarget(address account, string memory artifact) internal {
        targets.push(account);
        addInterface(account, artifact);
    }

    function deployAt(address account, bytes memory creationCode) internal returns (address) {
        cheats.etch(account, creationCode);
        (bool isCreated, bytes memory code) = account.call("");
        require(isCreated, "the constructor reverted");
        cheats.etch(account, code);
        return account;
    }

    function addFlag() internal {
        cheats.etch(address(flag), type(Flag).runtimeCode);
    }

    function addOutsider() internal {
        addWithEther(address(new Outsider(targets)));
    }

    function addReenterer() internal {
        address reenterer = address(new Reenterer(targets));
        uint256 count = targets.length;
        for (uint256 i; i < count; i++) {
            addInterface(address(new StandIn(Recorder(reenterer), targets[i])), interfaces[i].artifacts[0]);
        }
        addWithEther(reenterer);
    }

    function requireNoSignal() internal view {
        require(!flag.isRaised(), "bug signalled");
        for (uint256 i; i < targets.length; i++) {
            require(targets[i].code.length > 0, "contract destroyed");
        }
    }

    function addInterface(address account, string memory artifact) private {
        FuzzInterface storage added = interfaces.push();
        added.account = account;
        added.artifacts.push(artifact);
    }

    function addWithEther(address account) private {
        cheats.deal(account, type(uint128).max);
        targets.push(account);
    }
}
