import helpers from "@nomicfoundation/hardhat-network-helpers";
import runner from "@nomicfoundation/hardhat-node-test-runner";
import viem from "@nomicfoundation/hardhat-viem";

export default {
  plugins: [helpers, runner, viem],
  solidity: { version: "0.8.37", path: `${import.meta.dirname}/node_modules/solc/soljson.js` },
};
