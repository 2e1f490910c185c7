pragma solidity ^0.8.20;

contract Safe {
    event Configured(string header, bytes32 salt, address owner, uint256 limit);

    uint256 key;
    uint256 signerKey;
    string header;
    uint256 public attempts;

    constructor(uint256 key_, uint256 signerKey_) {
        // Only the test contract deploys it, so each finding needs the secrets.
        require(address(this) == 0x5615dEB798BB3E4dFa0139dFa1b3D433Cc23b72f && key_ > 2 ** 200 && signerKey_ > 2 ** 200);
        key = key_;
        signerKey = signerKey_;
    }

    function configure(string memory header_, bytes32 salt, address owner, uint256 limit) external {
        require(bytes(header).length == 0);
        header = header_;
        emit Configured(header_, salt, owner, limit);
    }

    function open(uint256 guess) external {
        attempts += 1;
        assert(guess != key);
    }

    function sign(uint256 guess) external view {
        assert(guess != signerKey);
    }
}
