// Steps in other kinds of workspaces: two folders, a Hardhat project, and Restricted Mode. Each has a window of its own.

"use strict";
const assert = require("node:assert/strict");
const fs = require("node:fs");
const path = require("node:path");
const { Editor, written } = require("./editor");

const { BELLWETHER_HARDHAT, BELLWETHER_TEST_OUTPUT } = process.env;

const DIAL = `// SPDX-License-Identifier: MIT
pragma solidity ^0.8.20;

contract Dial {
    uint8 public position;

    function turn(uint8 to) external {
        position = to;
        assert(to != 7);
    }
}
`;

/** A test contract of `Dial` with one more statement. */
function dialTest(statement = "") {
  return `// SPDX-License-Identifier: MIT
pragma solidity ^0.8.20;

import "../src/Dial.sol";

interface Vm {
    function envUint(string calldata name) external returns (uint256);
}

contract DialTest {
    function test_turn() public {
        ${statement}
        new Dial().turn(1);
    }
}
`;
}

function write(root, files) {
  for (const [name, text] of Object.entries(files)) {
    fs.mkdirSync(path.dirname(path.join(root, name)), { recursive: true });
    fs.writeFileSync(path.join(root, name), text);
  }
  return root;
}

/** `around` gives the running browser and workbench. `watch` is told of each window, for the picture of a failure. */
function projectSteps(step, around, watch) {
  const open = async (root, file, workspace) => {
    const { browser, workbench } = around();
    const editor = await Editor.open(browser, workbench.address(root, file, workspace), BELLWETHER_TEST_OUTPUT);
    watch(editor);
    return editor;
  };
  const overviewRow = (editor, text) => editor.page.locator(".part.panel .monaco-list-row", { hasText: text }).first();
  const testRow = (editor, text) => editor.page.locator(".test-explorer .monaco-list-row", { hasText: text }).first();

  step("each of two folders has its own settings and its name, and tests say why they do not run", async () => {
    const root = write(path.join(around().folder, "two"), {
      "east/.vscode/settings.json": JSON.stringify({ "bellwether.oracles.assertion": "off" }),
    });
    const configure = (settings) => write(root, { "both.code-workspace": JSON.stringify({ folders: [{ path: "east" }, { path: "west" }], settings }) });
    configure({});
    for (const name of ["east", "west"]) {
      write(path.join(root, name), { "foundry.toml": "", "src/Dial.sol": DIAL, "test/Dial.t.sol": dialTest() });
    }
    const editor = await open(root, "west/src/Dial.sol", "both.code-workspace");
    // In a browser, VS Code sometimes starts without the folders of a workspace file, and reads it again when it changes.
    await editor.insist(async (limit) => {
      configure({});
      await editor.page.locator(".explorer-folders-view .monaco-list-row", { hasText: "east" }).waitFor(limit);
    });
    await editor.statusSays("bellwether: quiet · 1 problem · tests: 2 passed");
    await editor.squiggle.first().waitFor();
    await editor.command("View: Show Testing");
    await editor.status.click();
    for (const name of ["east", "west"]) {
      await testRow(editor, `${name} · test/Dial.t.sol`).waitFor();
    }
    await overviewRow(editor, "west · 1 problem").waitFor();
    await editor.picture("16-two-folders");

    write(root, { "west/src/Dial.sol": DIAL.replace("turn", "spin") });
    await editor.statusSays("bellwether: quiet · 1 problem · tests: 1 passed, 1 not run (does not compile)");
    await testRow(editor, "west · test/Dial.t.sol").locator(".codicon-testing-error-icon").waitFor();
    await overviewRow(editor, "test/Dial.t.sol does not compile").waitFor();
    await editor.picture("16-does-not-compile");

    configure({ "bellwether.run": "off" });
    await editor.statusSays("bellwether: off · tests: 2 not run (does not compile, off)");
    await editor.picture("16-off");
    await editor.close();
  });

  step("in a Hardhat project, Hardhat runs the generated test", async () => {
    const root = write(path.join(around().folder, "hardhat"), {
      "package.json": JSON.stringify({ name: "dial", private: true, type: "module" }),
      "hardhat.config.js": 'export default { solidity: { version: "0.8.37", path: `${import.meta.dirname}/node_modules/solc/soljson.js` } };\n',
      "contracts/Dial.sol": DIAL,
    });
    fs.symlinkSync(BELLWETHER_HARDHAT, path.join(root, "node_modules"));
    const editor = await open(root, "contracts/Dial.sol");
    await editor.statusSays("bellwether: quiet · 1 problem");
    await editor.status.click();
    await overviewRow(editor, "Write a regression test").click();
    await editor.lens("Run with Hardhat").waitFor();
    await editor.command("File: Save All Files");
    await written(path.join(root, "test/Dial.bellwether.t.sol"), (text) => text.includes("function test_turn"));
    await overviewRow(editor, "Fix the code, so that test_turn").waitFor();
    await editor.picture("17-hardhat");
    await editor.command("Notifications: Clear All Notifications");
    await editor.lens("Run with Hardhat").click();
    await editor.terminalSays(/test_turn[^]*panic|[Pp]anic[^]*test_turn|1 failing/);
    await editor.picture("17-hardhat-run");
    await editor.close();
  });

  step("in Restricted Mode, a test says that it needs trust, and a click leads there", async () => {
    const { workbench, folder } = around();
    const reads = 'Vm(0x7109709ECfa91a80626fF3989D68f67F5b1DD12D).envUint("DIAL");';
    const root = write(path.join(folder, "restricted"), { "foundry.toml": "", ".env": "DIAL=1\n", "src/Dial.sol": DIAL, "test/Dial.t.sol": dialTest(reads) });
    workbench.configure({ "security.workspace.trust.enabled": true, "security.workspace.trust.startupPrompt": "never" });
    const editor = await open(root, "src/Dial.sol");
    await editor.statusSays("bellwether: quiet · 1 problem · tests: 1 not run (needs trust)");
    assert.ok(await editor.page.locator(".statusbar-item", { hasText: "Restricted Mode" }).isVisible());
    await editor.status.click();
    await overviewRow(editor, "Trust this workspace").waitFor();
    await editor.picture("18-restricted");
    await overviewRow(editor, "Trust this workspace").click();
    await editor.page.locator(".workspace-trust-editor .monaco-button", { hasText: /^\s*Trust\s*$/ }).first().click();
    await editor.statusSays("tests: 1 passed");
    await editor.picture("18-trusted");
    await editor.close();
    workbench.configure({ "security.workspace.trust.enabled": false });
  });
}

module.exports = { projectSteps };
