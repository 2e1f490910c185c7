// Replaces ItyFuzz's library in forge's copy. That one emits an event, which an invariant cannot see.
pragma solidity >=0.8.0;

function bug() {
    // `AdapterBase` puts a `Flag` there.
    (bool isRaised,) = address(0xF1A6F1A6).call(abi.encodeWithSignature("raise()"));
    require(isRaised);
}

function typed_bug(string memory) {
    bug();
}
