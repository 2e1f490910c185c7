'use strict';

// A solc that answers at once: every contract in a requested file gets an empty ABI and a STOP as its code.
// It serves as the `soljson.js` of an npm package, and as a program that reads standard JSON from stdin.

function compile(input) {
  const { sources, settings } = JSON.parse(input);
  const output = { sources: {}, contracts: {} };
  const code = { object: '00' };
  Object.keys(settings.outputSelection).forEach((file, id) => {
    output.sources[file] = { id };
    output.contracts[file] = {};
    for (const [, name] of sources[file].content.matchAll(/\bcontract (\w+)/g)) {
      output.contracts[file][name] = { abi: [], evm: { bytecode: code, deployedBytecode: code } };
    }
  });
  return JSON.stringify(output);
}

let input;
const functions = { solidity_version: () => '0.8.37+commit.00000000', solidity_compile: () => compile(input) };

module.exports = {
  _solidity_version: 1,
  _solidity_compile: 1,
  _solidity_reset() {},
  _malloc: () => 1,
  addFunction: () => 1,
  cwrap: (name) => functions[name],
  lengthBytesUTF8: (text) => text.length,
  stringToUTF8: (text) => (input = text),
};

if (require.main === module) process.stdout.write(compile(require('fs').readFileSync(0, 'utf8')));
