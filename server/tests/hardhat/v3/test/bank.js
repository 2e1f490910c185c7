import { it } from "node:test";
import { network } from "hardhat";

const WHALE = `0x${"77".repeat(20)}`;
const { viem, networkHelpers: helpers } = await network.create();

async function deploy() {
  const codes = await viem.deployContract("Codes");
  return viem.deployContract("Bank", [7391256084n], { libraries: { Codes: codes.address } });
}

it("travels", async () => {
  const bank = await helpers.loadFixture(deploy);
  await helpers.time.increase(30 * 86400);
  await bank.write.visit();
});

it("impersonates", async () => {
  const bank = await helpers.loadFixture(deploy);
  await helpers.setBalance(WHALE, 10n ** 18n);
  await helpers.impersonateAccount(WHALE);
  await bank.write.rent({ account: WHALE });
  await (await viem.getContractAt("Box", await bank.read.box())).write.fill();
});

it("has a chain of its own", async () => {
  await (await network.create()).viem.deployContract("Box");
});
