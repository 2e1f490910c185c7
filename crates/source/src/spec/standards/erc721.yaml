# The rules of ERC-721.
has: ["ownerOf(uint256)"]
lacks: ["allowance(address,address)", "balanceOf(address,uint256)"]
getters: ["balanceOf(address)", "getApproved(uint256)", "supportsInterface(bytes4)"]
events: ["Transfer(address,address,uint256)", "Approval(address,address,uint256)"]
hooks: ["onERC721Received(address,address,uint256,bytes)"]
groups:
  - functions:
      - transferFrom(address from, address to, uint256 id)
      - safeTransferFrom(address from, address to, uint256 id)
      - safeTransferFrom(address from, address to, uint256 id, bytes data)
    define:
      moves: is_actor(from) && is_actor(to) && from != to
    try: [to == 0]
    properties:
      - msg: transfer accepts a `from` that is not the owner
        harm: The owner loses the token.
        level: warning
        prop: "#if_succeeds old(ownerOf(id)) == from;"
      - msg: transfer does not change the owner
        harm: The recipient does not get the token.
        level: warning
        prop: "#if_succeeds moves ==> ownerOf(id) == to;"
      - msg: approval survives a transfer
        harm: The approved account can take the token from its new owner.
        level: warning
        prop: "#if_succeeds moves ==> getApproved(id) == 0;"
      - msg: transfer does not debit the sender
        harm: Votes and rewards that count tokens go to the wrong account.
        level: warning
        prop: "#if_succeeds moves ==> balanceOf(from) + 1 == old(balanceOf(from));"
      - msg: transfer does not credit the recipient
        harm: Votes and rewards that count tokens go to the wrong account.
        level: warning
        prop: "#if_succeeds moves ==> balanceOf(to) == old(balanceOf(to)) + 1;"
      - msg: transfer emits no `Transfer` event
        harm: Wallets and marketplaces show the wrong owner.
        prop: "#if_succeeds moves ==> emits(Transfer(from, to, id));"
      - msg: transfer accepts the zero address
        harm: The token is lost.
        prop: "#if_succeeds is_actor(from) ==> to != 0;"

  - functions:
      - safeTransferFrom(address from, address to, uint256 id)
      - safeTransferFrom(address from, address to, uint256 id, bytes data)
    define:
      data: "0"
    try: [to == $non_receiver, to == $non_receiver && data == 7]
    properties:
      - msg: a safe transfer does not ask the recipient
        harm: The token is stuck in a contract that cannot move it.
        prop: "#if_succeeds has_code(to) ==> to != $non_receiver;"
      - msg: a safe transfer passes wrong arguments to the recipient
        harm: The recipient credits the wrong account or token.
        hook: onERC721Received(msg.sender, from, id, data)

  - functions: ["approve(address approved, uint256 id)"]
    define:
      approves: is_user(approved) && is_actor(ownerOf(id))
    properties:
      - msg: approval is not recorded
        harm: The owner cannot grant or replace an approval.
        prop: "#if_succeeds approves ==> getApproved(id) == approved;"
      - msg: approval emits no `Approval` event
        harm: Wallets cannot list the approval, so the owner does not revoke it.
        prop: "#if_succeeds approves ==> emits(Approval(ownerOf(id), approved, id));"
      - msg: "`supportsInterface` denies ERC-721"
        harm: Wallets and marketplaces do not recognise the token.
        prop: "#if_succeeds supportsInterface(0x80ac58cd00000000000000000000000000000000000000000000000000000000) == 1;"

  - functions: ["$any()", "$any(address account)"]
    define:
      account: msg.sender
    properties:
      - msg: minting or burning emits no `Transfer` event
        harm: Wallets and marketplaces show the wrong owner.
        prop: "#if_succeeds balanceOf(account) != old(balanceOf(account)) ==> emits(Transfer());"

  - functions: ["$any(uint256 id)"]
    define:
      existed: old(exists(ownerOf(id)))
    properties:
      - msg: the `Transfer` event of a mint does not come from the zero address
        harm: Indexers miss the new token, and debit an account that never had it.
        prop: "#if_succeeds !existed && exists(ownerOf(id)) && logged(Transfer()) ==> emits(Transfer(0));"
      - msg: the `Transfer` event of a burn has wrong arguments
        harm: Wallets and marketplaces still show the token.
        prop: >-
          #if_succeeds existed && !exists(ownerOf(id)) && logged(Transfer(old(ownerOf(id)), 0))
          ==> emits(Transfer(old(ownerOf(id)), 0, id));
