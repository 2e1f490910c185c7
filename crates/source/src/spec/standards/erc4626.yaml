# The rules of ERC-4626. An empty vault may set shares aside, and amounts of 96 bits may mean "everything": both are skipped.
has: ["asset()", "totalAssets()"]
getters:
  - totalSupply()
  - balanceOf(address)
  - allowance(address,address)
  - convertToShares(uint256)
  - convertToAssets(uint256)
  - previewDeposit(uint256)
  - previewMint(uint256)
  - previewWithdraw(uint256)
  - previewRedeem(uint256)
  - maxDeposit(address)
  - maxMint(address)
  - maxWithdraw(address)
  - maxRedeem(address)
events: ["Deposit(address,address,uint256,uint256)", "Withdraw(address,address,address,uint256,uint256)"]
define:
  ordinary: >-
    amount > 0 && amount < 2 ** 96
    && old(totalAssets() > 0 && totalAssets() < 2 ** 96 && totalSupply() > 0 && totalSupply() < 2 ** 96)
groups:
  - functions: ["deposit(uint256 amount, address receiver)"]
    try: [amount == 1, amount == 1000003]
    properties:
      - msg: vault gives less than its preview
        harm: A caller that relies on the preview loses the difference.
        prop: "#if_succeeds ordinary ==> $result >= old(previewDeposit(amount));"
      - msg: vault rounds in the caller's favour
        harm: Each such call takes value from the other shareholders.
        level: warning
        prop: "#if_succeeds ordinary ==> old(convertToAssets(previewDeposit(amount))) <= amount;"
      - msg: the `Deposit` event has wrong amounts
        harm: Indexers show wrong positions.
        prop: >-
          #if_succeeds ordinary && logged(Deposit(msg.sender, receiver))
          && asset().balanceOf(this) == old(asset().balanceOf(this)) + amount
          ==> emits(Deposit(msg.sender, receiver, amount, $result));
      - msg: a getter of the vault reverts
        harm: A contract that reads the vault is blocked.
        prop: >-
          #if_succeeds ordinary ==> answers(totalAssets()) && answers(convertToShares(1)) && answers(convertToAssets(1))
          && answers(maxDeposit(receiver)) && answers(maxMint(receiver))
          && answers(maxWithdraw(receiver)) && answers(maxRedeem(receiver));

  - functions: ["mint(uint256 amount, address receiver)"]
    try: [amount == 1, amount == 1000003]
    properties:
      - msg: vault gives less than its preview
        harm: A caller that relies on the preview loses the difference.
        prop: "#if_succeeds ordinary ==> $result <= old(previewMint(amount));"
      - msg: vault rounds in the caller's favour
        harm: Each such call takes value from the other shareholders.
        level: warning
        prop: "#if_succeeds ordinary ==> $result >= 1 && amount <= old(convertToShares(previewMint(amount)));"
      - msg: the `Deposit` event has wrong amounts
        harm: Indexers show wrong positions.
        prop: >-
          #if_succeeds ordinary && logged(Deposit(msg.sender, receiver))
          && asset().balanceOf(this) == old(asset().balanceOf(this)) + $result
          ==> emits(Deposit(msg.sender, receiver, $result, amount));

  - functions: ["withdraw(uint256 amount, address receiver, address owner)"]
    try:
      - amount == 1
      - amount == 1000003
      - receiver == msg.sender && owner == msg.sender && amount == old(maxWithdraw(msg.sender))
    properties:
      - msg: vault gives less than its preview
        harm: A caller that relies on the preview loses the difference.
        prop: "#if_succeeds ordinary ==> $result <= old(previewWithdraw(amount));"
      - msg: vault rounds in the caller's favour
        harm: Each such call takes value from the other shareholders.
        level: warning
        prop: "#if_succeeds ordinary ==> $result >= 1 && amount <= old(convertToAssets(previewWithdraw(amount)));"
      - msg: the `Withdraw` event has wrong amounts
        harm: Indexers show wrong positions.
        prop: >-
          #if_succeeds ordinary && logged(Withdraw(msg.sender, receiver, owner))
          && asset().balanceOf(this) + amount == old(asset().balanceOf(this))
          ==> emits(Withdraw(msg.sender, receiver, owner, amount, $result));
      - msg: "`withdraw` rejects the amount of `maxWithdraw`"
        harm: A caller that relies on the maximum cannot withdraw.
        succeeds_if: ordinary && receiver == msg.sender && owner == msg.sender && amount == old(maxWithdraw(owner))

  - functions: ["redeem(uint256 amount, address receiver, address owner)"]
    try:
      - amount == 1
      - amount == 1000003
      - receiver == msg.sender && owner == msg.sender && amount == old(maxRedeem(msg.sender))
    properties:
      - msg: vault gives less than its preview
        harm: A caller that relies on the preview loses the difference.
        prop: "#if_succeeds ordinary ==> $result >= old(previewRedeem(amount));"
      - msg: vault rounds in the caller's favour
        harm: Each such call takes value from the other shareholders.
        level: warning
        prop: "#if_succeeds ordinary ==> old(convertToShares(previewRedeem(amount))) <= amount;"
      - msg: the `Withdraw` event has wrong amounts
        harm: Indexers show wrong positions.
        prop: >-
          #if_succeeds ordinary && logged(Withdraw(msg.sender, receiver, owner))
          && asset().balanceOf(this) + $result == old(asset().balanceOf(this))
          ==> emits(Withdraw(msg.sender, receiver, owner, $result, amount));
      - msg: "`redeem` rejects the amount of `maxRedeem`"
        harm: A caller that relies on the maximum cannot withdraw.
        succeeds_if: >-
          ordinary && receiver == msg.sender && owner == msg.sender
          && old(amount == maxRedeem(owner) && previewRedeem(amount) > 0)

  - functions: ["deposit(uint256 assets, address receiver)", "mint(uint256 shares, address receiver)"]
    define:
      assets: old(previewMint(shares))
      shares: old(previewDeposit(assets))
      amount: assets
      held: old(asset().balanceOf(msg.sender))
      allowed: old(asset().allowance(msg.sender, this))
      funds: "held < allowed ? held : allowed"
    try: ["assets == (funds < 2 ** 95 ? funds : 2 ** 95)"]
    properties:
      - msg: vault mints fewer shares than it promises
        harm: The depositor loses the difference.
        level: warning
        prop: "#if_succeeds ordinary && is_actor(receiver) ==> balanceOf(receiver) >= old(balanceOf(receiver)) + shares;"
      - msg: vault emits no `Deposit` event
        harm: Indexers show wrong positions.
        prop: "#if_succeeds ordinary && is_actor(receiver) ==> emits(Deposit(msg.sender, receiver));"
      - msg: vault rejects an amount below `maxDeposit` and `maxMint`
        harm: A caller that relies on the maximum cannot deposit.
        succeeds_if: >-
          ordinary && is_actor(receiver) && assets <= funds
          && assets <= old(maxDeposit(receiver)) && shares <= old(maxMint(receiver)) && assets > 1000003 && shares > 1000003
          && with(assets == 1000003 && shares == 1000003, $succeeds)

  - functions:
      - withdraw(uint256 assets, address receiver, address owner)
      - redeem(uint256 shares, address receiver, address owner)
    define:
      assets: old(previewRedeem(shares))
      amount: assets
      allowed: old(allowance(owner, msg.sender))
      received: asset().balanceOf(receiver)
      # The fee of the asset's own transfer is not the vault's fault.
      keeps_some: asset().balanceOf(this) + assets > old(asset().balanceOf(this))
    properties:
      - msg: vault pays less than it promises
        harm: The owner loses the difference.
        level: warning
        prop: >-
          #if_succeeds ordinary && is_actor(receiver) && keeps_some && received > old(received)
          ==> received + 2 >= old(received) + assets;
      - msg: vault emits no `Withdraw` event
        harm: Indexers show wrong positions.
        prop: "#if_succeeds ordinary && is_actor(receiver) ==> emits(Withdraw(msg.sender, receiver, owner));"
      - msg: a withdrawal does not spend the allowance
        harm: The spender can repeat it until the owner has nothing left.
        level: warning
        prop: >-
          #if_succeeds ordinary && owner != msg.sender && is_user(msg.sender) && allowed > 0 && allowed < 2 ** 96
          && balanceOf(owner) < old(balanceOf(owner)) ==> allowance(owner, msg.sender) < allowed;
        in_full: allowance(owner, msg.sender) + old(balanceOf(owner)) <= allowed + balanceOf(owner)
