const assert = require("node:assert");
const { artifacts, ethers, network } = require("hardhat");
const helpers = require("@nomicfoundation/hardhat-network-helpers");

const WHALE = `0x${"77".repeat(20)}`;

async function deploy() {
  const Codes = await ethers.deployContract("Codes");
  return ethers.deployContract("Bank", [7391256084n], { libraries: { Codes } });
}

it("travels", async () => {
  const bank = await helpers.loadFixture(deploy);
  await assert.rejects(bank.visit({ gasLimit: 100000 }));
  await helpers.time.increase(30 * 86400);
  await bank.visit();
});

it("impersonates", async () => {
  const bank = await helpers.loadFixture(deploy);
  await helpers.setBalance(WHALE, 10n ** 18n);
  await bank.connect(await ethers.getImpersonatedSigner(WHALE)).rent();
  await helpers.setStorageAt(bank.target, 0, 9);
  await (await ethers.getContractAt("Box", await bank.box())).fill();
  await helpers.setCode(WHALE, (await artifacts.readArtifact("Box")).deployedBytecode);
});

it("signs", async () => {
  const bank = await helpers.loadFixture(deploy);
  const wallet = new ethers.Wallet(`0x${"5e".repeat(32)}`, ethers.provider);
  await helpers.setBalance(wallet.address, 10n ** 18n);
  await network.provider.send("evm_setAutomine", [false]);
  await bank.connect(wallet).rent();
  await helpers.mine();
  await network.provider.send("evm_setAutomine", [true]);
  const [signer] = await ethers.getSigners();
  await signer.signMessage("unused");
  await signer.sendTransaction({ to: WHALE, data: await signer.signMessage("used") });
});

it("uses a proxy", async () => {
  const bank = await helpers.loadFixture(deploy);
  const { abi, bytecode } = require("@openzeppelin/contracts/build/contracts/ERC1967Proxy.json");
  const proxy = await (await ethers.getContractFactory(abi, bytecode)).deploy(bank, "0x");
  await bank.attach(proxy.target).rent();
});

it("uses a deployment proxy", async () => {
  await helpers.loadFixture(deploy);
  // create2(0, calldata[32:], calldata[:32])
  await helpers.setCode(WHALE, "0x3660006000376000516020360360206000f500");
  const [sender] = await ethers.getSigners();
  const [salt, { bytecode }] = [ethers.id("salt"), await artifacts.readArtifact("Box")];
  await sender.sendTransaction({ to: WHALE, data: ethers.concat([salt, bytecode]) });
  await (await ethers.getContractAt("Box", ethers.getCreate2Address(WHALE, salt, ethers.keccak256(bytecode)))).fill();
});
