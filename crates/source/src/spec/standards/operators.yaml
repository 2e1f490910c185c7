# The rules that ERC-721 and ERC-1155 share.
has: ["isApprovedForAll(address,address)"]
events: ["ApprovalForAll(address,address,bool)"]
groups:
  - functions: ["setApprovalForAll(address operator, bool approved)"]
    define:
      ordinary: is_user(operator) && operator != msg.sender
    properties:
      - msg: an operator's approval is not recorded
        harm: The owner cannot grant or revoke it.
        prop: "#if_succeeds ordinary ==> isApprovedForAll(msg.sender, operator) == approved;"
      - msg: an operator's approval emits no `ApprovalForAll` event
        harm: Wallets cannot list the operator, so the owner does not revoke it.
        prop: >-
          #if_succeeds ordinary && old(isApprovedForAll(msg.sender, operator)) != approved
          ==> emits(ApprovalForAll(msg.sender, operator, approved));
