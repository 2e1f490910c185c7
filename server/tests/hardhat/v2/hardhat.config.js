require("@nomicfoundation/hardhat-ethers");
const { subtask } = require("hardhat/config");

subtask("compile:solidity:solc:get-build", async ({ solcVersion: version }) => {
  return { compilerPath: require.resolve("solc/soljson.js"), isSolcJs: true, version, longVersion: version };
});

module.exports = { solidity: "0.8.37" };
