// Records `docs/loop.gif` and the walkthrough's images in a real workbench. An assertion is typed, underlined, explained, tested and fixed.
// Then a contract without any rule shows a theft and the facts of a function.
//
// No test runs this. It takes the variables of `day.test.js`, and leaves each frame in BELLWETHER_TEST_OUTPUT. forge-std comes from the
// packages that `cargo test` has installed in BELLWETHER_TEST_CACHE.

"use strict";
const assert = require("node:assert/strict");
const fs = require("node:fs");
const os = require("node:os");
const path = require("node:path");
const { browser: findBrowser, ripgrep } = require("./browser");
const { Editor, written } = require("./editor");
const { gif } = require("./gif");
const { killAll } = require("./processes");
const { Workbench } = require("./workbench");

const { BELLWETHER_SERVER, BELLWETHER_COMPILERS, BELLWETHER_FORGE, BELLWETHER_SOLC, BELLWETHER_TEST_CACHE, BELLWETHER_TEST_OUTPUT } = process.env;
const ROOT = path.join(__dirname, "../..");
const ASSERTION = "assert(address(this).balance >= totalShares + totalQueued);";
const SKIM = "Sends what belongs to no depositor";
const FIX = " - totalQueued";
/** The project's own test, which the regression test is made from. */
const UNIT_TEST = `// SPDX-License-Identifier: MIT
pragma solidity ^0.8.20;

import {Test} from "forge-std/Test.sol";
import {Vault} from "../src/Vault.sol";

contract VaultTest is Test {
    uint256 constant AMOUNT = 1 ether;
    address treasury = makeAddr("treasury");
    address alice = address(0xA11CE);
    Vault vault;

    function setUp() public {
        vault = new Vault(treasury);
        vm.deal(alice, AMOUNT);
    }

    function test_skim_sendsTheFee() public {
        vm.startPrank(alice);
        vault.deposit{value: AMOUNT}();
        vault.requestWithdrawal(AMOUNT);
        vault.withdraw();
        vm.stopPrank();

        vault.skim();

        assertEq(treasury.balance, 0.005 ether);
    }
}
`;
const REGRESSION_TEST = "test_skim_withoutWithdraw_doesNotPanic";

/** 1280×720 pixels, with text that can be read at the width of a README. */
const SCREEN = { viewport: { width: 960, height: 540 }, deviceScaleFactor: 4 / 3 };
const STATUS_BAR_HEIGHT = 24;
/** Where the pointer highlights nothing: beside the tabs. */
const AWAY = [700, 15];
const SETTINGS = {
  "workbench.activityBar.location": "hidden",
  "workbench.reduceMotion": "on",
  "window.menuBarVisibility": "hidden",
  "window.customTitleBarVisibility": "never",
  "breadcrumbs.enabled": false,
  "editor.fontSize": 14,
  "editor.cursorBlinking": "solid",
  "editor.matchBrackets": "never",
  "editor.autoClosingBrackets": "never",
  "editor.inlayHints.maximumLength": 36,
  "editor.scrollBeyondLastColumn": 0,
  "editor.scrollbar.horizontal": "hidden",
  "files.autoSave": "off",
};

const folder = fs.realpathSync(fs.mkdtempSync(path.join(os.tmpdir(), "bellwether-record-")));
const project = path.join(folder, "vault");
const vault = path.join(project, "src/Vault.sol");
const tests = path.join(project, "test/Vault.t.sol");
const streams = path.join(project, "src/Streams.sol");
const frames = [];
const images = {};
let editor;

process.once("exit", () => {
  killAll(folder);
  fs.rmSync(folder, { recursive: true, force: true, maxRetries: 5 });
});
for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"]) {
  process.once(signal, () => process.exit(1));
}

/** Opens the vault of the fixtures, without its assertion and with a unit test. */
async function open() {
  fs.mkdirSync(BELLWETHER_TEST_OUTPUT, { recursive: true });
  fs.cpSync(path.join(ROOT, "fixtures/vault"), project, { recursive: true });
  fs.rmSync(path.join(project, "src/VaultFixed.sol"));
  fs.writeFileSync(vault, fs.readFileSync(vault, "utf8").replace(/^ *assert\(.*\n/m, ""));
  const [libraries] = fs.globSync(path.join(BELLWETHER_TEST_CACHE, "tools-*/node_modules/@layerzerolabs/toolbox-foundry/lib"));
  assert.ok(libraries, "BELLWETHER_TEST_CACHE has no forge-std: run `cargo test --workspace` first");
  fs.cpSync(path.join(libraries, "forge-std"), path.join(project, "lib/forge-std/src"), { recursive: true });
  fs.mkdirSync(path.dirname(tests));
  fs.writeFileSync(tests, UNIT_TEST);

  const workbench = await Workbench.start({
    folder,
    ripgrep: ripgrep(),
    server: BELLWETHER_SERVER,
    compilers: BELLWETHER_COMPILERS,
    forge: BELLWETHER_FORGE,
    solc: BELLWETHER_SOLC,
    overrides: SETTINGS,
  });
  const { chromium, env } = findBrowser();
  const browser = await require(path.join(workbench.modules, "playwright-core")).chromium.launch({
    executablePath: chromium,
    args: ["--no-sandbox", "--disable-lcd-text"],
    env: { ...process.env, ...env, HOME: path.join(folder, "home"), TMPDIR: folder },
  });
  editor = await Editor.open(browser, workbench.address(project, "src/Vault.sol"), BELLWETHER_TEST_OUTPUT, SCREEN);
  // Only the browser's workbench has these items, and the first shows its address.
  const items = ["status.host", "status.forwardedPorts", "status.workbench.keyboardLayout"];
  await editor.page.addStyleTag({ content: `${items.map((id) => `[id="${id}"]`).join()} { display: none !important }` });
  await editor.statusSays("bellwether: quiet");
  await editor.page.keyboard.press("Control+B");
}

/** Adds a frame that is shown for `ms`: the picture `taken`, or else the window. */
async function frame(ms, taken) {
  assert.ok(!(await editor.page.locator("body").innerText()).includes(folder), "no path of this machine is shown");
  const png = taken ?? (await editor.page.screenshot({ animations: "disabled", caret: "initial" }));
  fs.writeFileSync(path.join(BELLWETHER_TEST_OUTPUT, `frame-${String(frames.length).padStart(2, "0")}.png`), png);
  frames.push({ png, ms });
  return png;
}

/** Lenses and the status bar follow a change up to a second later, and nothing tells that they are done. */
async function settle() {
  await editor.statusSays("bellwether: quiet");
  await editor.page.waitForTimeout(3_000);
}

async function type(text) {
  for (const part of text.match(/.{1,10}/g)) {
    await editor.page.keyboard.type(part);
    await frame(200);
  }
}

function lineOf(file, text) {
  return fs.readFileSync(file, "utf8").split("\n").findIndex((line) => line.includes(text)) + 1;
}

/** Scrolls down until the line with this text is the first. */
async function scrollTo(text) {
  const line = editor.page.locator(".view-line", { hasText: text });
  const { y: top } = await editor.page.locator(".editor-instance").boundingBox();
  while ((await line.boundingBox()).y > top + 18) {
    await editor.page.keyboard.press("Control+ArrowDown");
    await editor.page.waitForTimeout(100);
  }
}

/** Points at `target`, and drags the hover's lower edge down until the text `last` shows. */
async function openHover(target, last) {
  const { mouse } = editor.page;
  const word = await target.boundingBox();
  await mouse.move(word.x + 20, word.y + word.height / 2);
  const hover = editor.page.locator(".monaco-editor .monaco-hover:not(.hidden)");
  const end = hover.getByText(last).first();
  await end.waitFor();
  await editor.page.waitForTimeout(1_000);
  const { x, y, height } = await hover.boundingBox();
  const row = await end.boundingBox();
  const bottom = Math.min(row.y + row.height + 6, SCREEN.viewport.height - STATUS_BAR_HEIGHT);
  if (bottom > y + height) {
    await mouse.move(x + 20, y + height, { steps: 20 });
    await mouse.down();
    await mouse.move(x + 20, bottom, { steps: 5 });
    await mouse.up();
    await mouse.move(x + 20, y + height - 50);
  }
  await editor.page.waitForTimeout(500);
}

async function breakAssertion() {
  const { page } = editor;
  await editor.goToEndOf(lineOf(vault, "_send(treasury"));
  await scrollTo(SKIM);
  await settle();
  await frame(1_200);

  await page.keyboard.press("Enter");
  await type(ASSERTION);
  await frame(700);
  await page.keyboard.press("Control+S");
  await editor.squiggle.first().waitFor();
  await settle();
  await frame(2_000);

  await openHover(editor.squiggle.first(), "skim() → panic");
  images.finding = await frame(5_000);
  await page.mouse.move(...AWAY);
}

async function generateTest() {
  const { page } = editor;
  await page.keyboard.press("Control+1");
  await page.keyboard.press("Home");
  // VS Code asks for the actions again, and those of a menu that opens before then no longer run.
  await settle();
  await editor.lightBulb(/Generate regression test(?! and)/);
  images["light-bulb"] = await frame(2_200, fs.readFileSync(path.join(BELLWETHER_TEST_OUTPUT, "4-light-bulb.png")));
  await editor.tab("Vault.t.sol", ".active").waitFor();
  await page.locator(".view-line", { hasText: REGRESSION_TEST }).waitFor();
  await page.keyboard.press("Control+S");
  await written(tests, (text) => text.includes(REGRESSION_TEST));
  await editor.lens("✗ failing").waitFor();
  await editor.toast.getByText("Bellwether has written").first().waitFor();
  await editor.command("Notifications: Clear All Notifications");
  await editor.goToEndOf(lineOf(tests, "function test_skim_sendsTheFee"));
  await scrollTo("function test_skim_sendsTheFee");
  await page.mouse.move(...AWAY);
  await settle();
  images.test = await frame(5_000);
}

async function fix() {
  const { page } = editor;
  await editor.tab("Vault.sol").click();
  await editor.goToEndOf(lineOf(vault, "surplus = "));
  await page.keyboard.press("ArrowLeft");
  await page.mouse.move(...AWAY);
  await scrollTo(SKIM);
  await settle();
  await frame(1_000);
  await type(FIX);
  await frame(700);
  await page.keyboard.press("Control+S");
  await editor.statusSays("tests: 2 passed");
  await settle();
  await frame(2_200);
}

/** Opens the example of `docs/funds.md`, which has no assertion and no test. */
async function showTheft() {
  const { page } = editor;
  const [, source] = /```solidity\n([^]*?)```/.exec(fs.readFileSync(path.join(ROOT, "docs/funds.md"), "utf8"));
  fs.writeFileSync(streams, `// SPDX-License-Identifier: MIT\n${source}`);
  await editor.insist(async (limit) => {
    await editor.ask("Control+P", "src/Streams.sol", limit);
    await editor.choice("Streams.sol").click(limit);
  });
  await editor.tab("Streams.sol", ".active").waitFor();
  await page.keyboard.press("Control+S");
  await editor.goToEndOf(lineOf(streams, "function cancel") - 1);
  const warning = page.locator(".editor-instance .squiggly-warning").first();
  await warning.waitFor();
  await settle();
  await scrollTo("function extend");
  await page.mouse.move(...AWAY);
  await settle();
  await frame(2_000);
  await openHover(warning, "Found after");
  await frame(6_000);
  await page.mouse.move(...AWAY);
  await page.keyboard.press("Escape");
}

async function showFacts() {
  const line = editor.page.locator(".view-line", { hasText: "function cancel" });
  await openHover(line.getByText("cancel", { exact: true }), "again");
  await frame(6_000);
}

async function record() {
  await open();
  await breakAssertion();
  await generateTest();
  await fix();
  await showTheft();
  await showFacts();

  fs.writeFileSync(path.join(ROOT, "docs/loop.gif"), gif(frames));
  for (const [name, png] of Object.entries(images)) {
    fs.writeFileSync(path.join(ROOT, `vscode-extension/media/${name}.png`), png);
  }
}

record().then(
  () => process.exit(0),
  async (error) => {
    console.error(error);
    await editor?.picture("failed");
    fs.cpSync(path.join(folder, "data/logs"), path.join(BELLWETHER_TEST_OUTPUT, "logs"), { recursive: true });
    process.exit(1);
  },
);
