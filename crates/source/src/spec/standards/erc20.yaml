# The rules of ERC-20. They allow fees, and two units of rebasing error. Amounts of 96 bits may mean "everything", and are skipped.
has: ["balanceOf(address)", "allowance(address,address)"]
lacks: ["ownerOf(uint256)"]
getters: ["totalSupply()"]
events: ["Transfer(address,address,uint256)", "Approval(address,address,uint256)"]
groups:
  - functions: ["transfer(address to, uint256 value)", "transferFrom(address from, address to, uint256 value)"]
    define:
      from: msg.sender
      ordinary: is_actor(from) && is_actor(to) && value < 2 ** 96
      moves: ordinary && !$returns_false && value > 0
      # A fee or rounding leaves something of this amount.
      visible: from != to && value >= 1000000
      conserves: >-
        from == to ? balanceOf(from) <= old(balanceOf(from)) + 2
        : balanceOf(from) + balanceOf(to) <= old(balanceOf(from)) + old(balanceOf(to)) + 2
      # A token that settles interest or rewards on each transfer does so for the smallest one too.
      settles_nothing: with(value == 1, !$succeeds || conserves)
      allowed: old(allowance(from, msg.sender))
    try:
      - value == 1
      - value == 1000003
      - from == msg.sender && to == msg.sender && value == old(balanceOf(msg.sender))
      - value == 0
    properties:
      - msg: transfer creates tokens
        harm: Every other holder is diluted.
        level: warning
        prop: "#if_succeeds moves && settles_nothing ==> conserves;"
      - msg: transfer succeeds without debiting the sender
        harm: A contract that accepts this token credits a payment that it never got.
        level: warning
        prop: "#if_succeeds moves && visible && settles_nothing ==> balanceOf(from) < old(balanceOf(from));"
      - msg: "`transferFrom` does not spend the allowance"
        harm: The spender can repeat it until the owner has nothing left.
        level: warning
        prop: >-
          #if_succeeds moves && from != to && from != msg.sender && is_user(msg.sender) && allowed > 0 && allowed < 2 ** 96
          && (visible || balanceOf(from) + value == old(balanceOf(from)))
          ==> allowance(from, msg.sender) < allowed;
        in_full: allowance(from, msg.sender) + value <= allowed
      - msg: transfer does not credit the recipient
        harm: The tokens are lost.
        level: warning
        prop: "#if_succeeds moves && visible && emits(Transfer(from, to, value)) ==> balanceOf(to) > old(balanceOf(to));"
      - msg: transfer moves tokens and returns `false`
        harm: The caller takes the payment for a failure, and may pay again.
        prop: >-
          #if_succeeds ordinary && $returns_false && visible
          && balanceOf(to) > old(balanceOf(to)) && balanceOf(from) < old(balanceOf(from)) ==> $result == 1;
      - msg: transfer emits no `Transfer` event
        harm: Wallets and indexers show wrong balances.
        prop: "#if_succeeds ordinary && !$returns_false && from != to ==> emits(Transfer(from, to));"
      - msg: the `Transfer` event has a wrong amount
        harm: Wallets and indexers show wrong balances.
        prop: >-
          #if_succeeds moves && visible && balanceOf(to) == old(balanceOf(to)) + value
          && balanceOf(from) + value == old(balanceOf(from)) ==> emits(Transfer(from, to, value));
      - msg: a transfer of zero reverts
        harm: A contract that pays a computed amount is blocked whenever it is zero.
        succeeds_if: ordinary && value == 0 && from != to && with(value == 1, $succeeds)

  - functions: ["approve(address spender, uint256 value)"]
    define:
      # A built-in operator has an unlimited allowance from every account, even from itself.
      approves: >-
        !$returns_false && is_user(spender) && spender != msg.sender && value < 2 ** 96
        && old(allowance(spender, spender)) < 2 ** 255
    try: [value == 1, value == 1000003]
    properties:
      - msg: approval does not set the allowance
        harm: The owner cannot grant or revoke an exact allowance.
        prop: "#if_succeeds approves ==> allowance(msg.sender, spender) == value;"
      - msg: approval emits no `Approval` event
        harm: Wallets cannot list the allowance, so the owner does not revoke it.
        prop: "#if_succeeds approves ==> emits(Approval(msg.sender, spender, value));"

  # The supply follows the event exactly, so the token does not rebase or count in other units.
  - functions: ["$any()"]
    define:
      from: argument(Transfer(), 0)
      to: argument(Transfer(), 1)
      value: argument(Transfer(), 2)
      ordinary: value >= 1000 && value < 2 ** 96
      # A token may keep what waits to be burnt outside of its own balance.
      burns: ordinary && to == 0 && from != 0 && (from != this || old(balanceOf(from)) >= value)
      mints: ordinary && from == 0 && to != 0 && old(balanceOf(to)) < 2 ** 96
    properties:
      - msg: a burn does not debit its holder in full
        harm: The balances exceed the supply, and the holder can burn the same tokens again.
        level: warning
        prop: "#if_succeeds burns && totalSupply() + value == old(totalSupply()) ==> balanceOf(from) + value <= old(balanceOf(from)) + 2;"
      - msg: a mint does not credit its recipient
        harm: The recipient loses the tokens, and wallets show a wrong balance.
        level: warning
        prop: "#if_succeeds mints && totalSupply() == old(totalSupply()) + value ==> balanceOf(to) > old(balanceOf(to));"
