    // Writes a signature over the placeholder at these offsets. A compact signature has no `vAt`.
    function _signAt(bytes memory data, uint256 key, bytes32 digest, uint256 rAt, uint256 sAt, uint256 vAt)
        internal
        view
        returns (bytes memory)
    {
        (, bytes memory vrs) = address(vm).staticcall(abi.encodeWithSignature("sign(uint256,bytes32)", key, digest));
        for (uint256 i = 0; i < 32; i++) {
            data[rAt + i] = vrs[32 + i];
            data[sAt + i] = vrs[64 + i];
        }
        if (vAt != 0) data[vAt] = vrs[31];
        else if (vrs[31] == 0x1c) data[sAt] |= 0x80;
        return data;
    }
