# The getters of ERC-721 that must revert. A contract that only records owners, and has no transfers, is not held to them.
has: ["ownerOf(uint256)", "safeTransferFrom(address,address,uint256)", "getApproved(uint256)"]
lacks: ["allowance(address,address)"]
groups:
  - functions: ["ownerOf(uint256 id)"]
    properties:
      - msg: "`ownerOf` does not revert for a token without an owner"
        harm: A contract that relies on the revert takes any id for a token.
        prop: "#if_succeeds $result != 0;"

  - functions: ["balanceOf(address owner)"]
    try: [owner == 0]
    properties:
      - msg: "`balanceOf` does not revert for the zero address"
        harm: A contract that relies on the revert accepts the zero address as a holder.
        prop: "#if_succeeds owner != 0;"
