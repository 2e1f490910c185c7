# The rules of ERC-1155.
has: ["isApprovedForAll(address,address)"]
getters: ["balanceOf(address,uint256)", "supportsInterface(bytes4)"]
events: ["TransferSingle(address,address,address,uint256,uint256)", "TransferBatch(address,address,address,uint256[],uint256[])"]
hooks:
  - onERC1155Received(address,address,uint256,uint256,bytes)
  - onERC1155BatchReceived(address,address,uint256[],uint256[],bytes)
groups:
  - functions: ["safeTransferFrom(address from, address to, uint256 id, uint256 value, bytes data)"]
    define:
      moved: "from == to ? 0 : value"
    try: [value == 1, to == from && value == 1, to == $non_receiver && data == 7]
    properties:
      - msg: transfer debits a wrong amount
        harm: Tokens appear or vanish.
        level: warning
        prop: "#if_succeeds is_actor(to) ==> balanceOf(from, id) + moved == old(balanceOf(from, id));"
      - msg: transfer credits a wrong amount
        harm: Tokens appear or vanish.
        level: warning
        prop: "#if_succeeds is_actor(to) ==> balanceOf(to, id) == old(balanceOf(to, id)) + moved;"
      - msg: the `TransferSingle` event has a wrong id or amount
        harm: Wallets and indexers show wrong balances.
        prop: >-
          #if_succeeds is_actor(to) && logged(TransferSingle(msg.sender, from, to))
          ==> emits(TransferSingle(msg.sender, from, to, id, value));
      - msg: a safe transfer passes wrong arguments to the recipient
        harm: The recipient credits the wrong account or token.
        hook: onERC1155Received(msg.sender, from, id, value, data)
      - msg: "`supportsInterface` denies ERC-1155"
        harm: Wallets and marketplaces do not recognise the token.
        prop: "#if_succeeds supportsInterface(0xd9b67a2600000000000000000000000000000000000000000000000000000000) == 1;"

  - functions: ["safeBatchTransferFrom(address from, address to, uint256[] ids, uint256[] values, bytes data)"]
    define:
      moved: "from == to ? 0 : sum_where(values, ids, ids[i])"
    try: [to == from, values == 1, to == from && values == 1, to == $non_receiver && data == 7]
    properties:
      - msg: a batch accepts lists of different lengths
        harm: A part of the batch is dropped without notice.
        prop: "#if_succeeds ids.length == values.length;"
      - msg: transfer debits a wrong amount
        harm: Tokens appear or vanish.
        level: warning
        prop: "#if_succeeds is_actor(to) ==> forall (uint256 i in ids) balanceOf(from, ids[i]) + moved == old(balanceOf(from, ids[i]));"
      - msg: transfer credits a wrong amount
        harm: Tokens appear or vanish.
        level: warning
        prop: "#if_succeeds is_actor(to) ==> forall (uint256 i in ids) balanceOf(to, ids[i]) == old(balanceOf(to, ids[i])) + moved;"
      - msg: a safe transfer passes wrong arguments to the recipient
        harm: The recipient credits the wrong account or token.
        hook: onERC1155BatchReceived(msg.sender, from, ids, values, data)
      - msg: the `TransferBatch` event has wrong ids or amounts
        harm: Wallets and indexers show wrong balances.
        prop: >-
          #if_succeeds is_actor(to) && logged(TransferBatch(msg.sender, from, to)) && !logged(TransferSingle())
          ==> emits(TransferBatch(msg.sender, from, to, ids, values));

  - functions:
      - safeTransferFrom(address from, address to, uint256 id, uint256 value, bytes data)
      - safeBatchTransferFrom(address from, address to, uint256[] ids, uint256[] values, bytes data)
    define:
      value: sum(values)
    try: [to == 0, to == $non_receiver]
    properties:
      # Either function may use either event.
      - msg: transfer emits no `TransferSingle` or `TransferBatch` event
        harm: Wallets and indexers show wrong balances.
        prop: >-
          #if_succeeds is_actor(to) && value > 0 && !logged(TransferBatch(msg.sender, from, to))
          ==> emits(TransferSingle(msg.sender, from, to));
      - msg: transfer accepts the zero address
        harm: The tokens are lost.
        prop: "#if_succeeds value > 0 ==> to != 0;"
      - msg: a safe transfer does not ask the recipient
        harm: The tokens are stuck in a contract that cannot move them.
        prop: "#if_succeeds value > 0 && has_code(to) ==> to != $non_receiver;"

  - functions: ["$any(uint256 id)", "$any(address account, uint256 id)"]
    define:
      account: msg.sender
      had: old(balanceOf(account, id))
      has: balanceOf(account, id)
      operator: argument(TransferSingle(), 0)
      from: argument(TransferSingle(), 1)
      to: argument(TransferSingle(), 2)
      # It is a mint or a burn unless the balance of the other party changes too.
      debited: "from != 0 && balanceOf(from, id) < old(balanceOf(from, id)) ? from : 0"
      credited: "to != 0 && balanceOf(to, id) > old(balanceOf(to, id)) ? to : 0"
    properties:
      - msg: minting or burning emits no `TransferSingle` or `TransferBatch` event
        harm: Wallets and indexers show wrong balances.
        prop: >-
          #if_succeeds balanceOf(account, id) != old(balanceOf(account, id)) && !logged(TransferBatch())
          ==> emits(TransferSingle());
      - msg: the `TransferSingle` event of a mint has wrong arguments
        harm: Wallets and indexers show wrong balances.
        prop: >-
          #if_succeeds is_actor(account) && has > had && !logged(TransferBatch())
          ==> emits(TransferSingle(operator, debited, account, id, has - had));
      - msg: the `TransferSingle` event of a burn has wrong arguments
        harm: Wallets and indexers show wrong balances.
        prop: >-
          #if_succeeds is_actor(account) && has < had && !logged(TransferBatch())
          ==> emits(TransferSingle(operator, account, credited, id, had - has));
