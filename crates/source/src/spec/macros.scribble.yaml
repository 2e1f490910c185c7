# The macros that every project can use. The rules follow the texts of ERC-20, ERC-173, ERC-721 and ERC-1155.
erc20:
  variables:
    balances: mapping(address => uint256)
    allowances: mapping(address => mapping(address => uint256))
    totalSupply: uint256
  properties:
    <contract>:
      - msg: the balances add up to the supply
        prop: "#invariant sum(balances) == totalSupply;"
    transfer(to, value):
      - msg: transfer debits the sender
        prop: "#if_succeeds to != msg.sender ==> balances[msg.sender] + value == old(balances[msg.sender]);"
      - msg: transfer credits the recipient
        prop: "#if_succeeds balances[to] == old(balances[to]) + (to == msg.sender ? 0 : value);"
    approve(spender, value):
      - msg: approve replaces the allowance
        prop: "#if_succeeds allowances[msg.sender][spender] == value;"
    transferFrom(from, to, value):
      - msg: transferFrom debits the owner
        prop: "#if_succeeds to != from ==> balances[from] + value == old(balances[from]);"
      - msg: transferFrom credits the recipient
        prop: "#if_succeeds balances[to] == old(balances[to]) + (to == from ? 0 : value);"
      - msg: transferFrom uses up a limited allowance
        prop: >-
          #if_succeeds from != msg.sender && old(allowances[from][msg.sender]) != ~uint256(0)
          ==> allowances[from][msg.sender] + value == old(allowances[from][msg.sender]);

erc721:
  properties:
    transferFrom(from, to, tokenId):
      - msg: the token moves from its owner to a real recipient
        prop: "#if_succeeds old(this.ownerOf(tokenId)) == from && to != address(0) && this.ownerOf(tokenId) == to;"
      - msg: only the owner, an operator or the approved account transfers
        prop: >-
          #if_succeeds msg.sender == from
          || old(this.isApprovedForAll(from, msg.sender) || this.getApproved(tokenId) == msg.sender);
      - msg: a transfer clears the approval
        prop: "#if_succeeds this.getApproved(tokenId) == address(0);"
    approve(approved, tokenId):
      - msg: only the owner or an operator approves
        prop: "#if_succeeds let owner := this.ownerOf(tokenId) in msg.sender == owner || this.isApprovedForAll(owner, msg.sender);"

erc1155:
  properties:
    safeTransferFrom(from, to, id, value, data):
      - msg: only the owner or an operator transfers, and to a real recipient
        prop: "#if_succeeds to != address(0) && (msg.sender == from || old(this.isApprovedForAll(from, msg.sender)));"
      # A recipient with code may pass the tokens on before the call returns.
      - msg: the transfer moves its amount
        prop: >-
          #if_succeeds to != from && to.code.length == 0 ==> this.balanceOf(from, id) + value == old(this.balanceOf(from, id))
          && this.balanceOf(to, id) == old(this.balanceOf(to, id)) + value;
    safeBatchTransferFrom(from, to, ids, values, data):
      - msg: only the owner or an operator transfers, and to a real recipient
        prop: "#if_succeeds to != address(0) && (msg.sender == from || old(this.isApprovedForAll(from, msg.sender)));"
      - msg: each id has an amount
        prop: "#if_succeeds ids.length == values.length;"

ownable:
  variables:
    owner: address
  properties:
    owner:
      - msg: only the owner changes the owner
        prop: "#if_updated msg.sender == old(owner);"
