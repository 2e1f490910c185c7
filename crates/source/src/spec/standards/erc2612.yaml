# The rules of ERC-2612.
has: ["balanceOf(address)", "allowance(address,address)"]
lacks: ["ownerOf(uint256)"]
getters: ["nonces(address)"]
events: ["Approval(address,address,uint256)"]
groups:
  - functions: ["permit(address owner, address spender, uint256 value, uint256 deadline, uint8 v, bytes32 r, bytes32 s)"]
    define:
      ordinary: is_user(spender) && owner != spender && value < 2 ** 96
    try: [value == 1, value == 1000003, deadline == 0]
    properties:
      # The fuzzer has no key of an actor.
      - msg: "`permit` accepts a wrong signature"
        harm: Anyone can spend the owner's tokens.
        level: warning
        prop: "#if_succeeds !is_actor(owner) || old(has_code(owner));"
      - msg: approval does not set the allowance
        harm: The owner cannot grant or revoke an exact allowance.
        prop: "#if_succeeds ordinary ==> allowance(owner, spender) == value;"
      - msg: "`permit` does not use up the nonce"
        harm: The spender can renew its allowance with the same signature.
        level: warning
        prop: "#if_succeeds nonces(owner) == old(nonces(owner)) + 1;"
      - msg: "`permit` accepts an expired signature"
        harm: The owner's old signatures stay valid.
        prop: "#if_succeeds block.timestamp <= deadline;"
      - msg: the signature of `permit` does not cover the spender
        harm: Anyone who sees the signature can take the allowance.
        level: warning
        prop: "#if_succeeds ordinary ==> !with(spender == $non_receiver, $same_digest);"
      - msg: the signature of `permit` does not cover the value
        harm: The spender can take all of the owner's tokens.
        level: warning
        prop: "#if_succeeds ordinary ==> !with(value == value + 1, $same_digest);"
      - msg: approval emits no `Approval` event
        harm: Wallets cannot list the allowance, so the owner does not revoke it.
        prop: "#if_succeeds ordinary ==> emits(Approval(owner, spender, value));"
