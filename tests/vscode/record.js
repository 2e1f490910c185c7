// Records `docs/loop.gif` and the walkthrough's images in a real workbench: an assertion is typed, underlined, explained and tested. No test
// runs this. It takes the variables of `day.test.js`, and leaves each frame in BELLWETHER_TEST_OUTPUT.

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

const { BELLWETHER_SERVER, BELLWETHER_COMPILERS, BELLWETHER_FORGE, BELLWETHER_SOLC, BELLWETHER_TEST_OUTPUT } = process.env;
const ROOT = path.join(__dirname, "../..");
const ASSERTION = "assert(address(this).balance >= totalShares + totalQueued);";
const SKIM = "Sends what belongs to no depositor";
const FIX = " - totalQueued";

/** 1280×720 pixels, with text that can be read at the width of a README. */
const SCREEN = { viewport: { width: 960, height: 540 }, deviceScaleFactor: 4 / 3 };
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
  "terminal.integrated.fontSize": 13,
};

const folder = fs.realpathSync(fs.mkdtempSync(path.join(os.tmpdir(), "bellwether-record-")));
const project = path.join(folder, "vault");
const vault = path.join(project, "src/Vault.sol");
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

/** Opens the vault of the fixtures, without its assertion. */
async function open() {
  fs.mkdirSync(BELLWETHER_TEST_OUTPUT, { recursive: true });
  fs.cpSync(path.join(ROOT, "fixtures/vault"), project, { recursive: true });
  fs.rmSync(path.join(project, "src/VaultFixed.sol"));
  fs.writeFileSync(vault, fs.readFileSync(vault, "utf8").replace(/^ *assert\(.*\n/m, ""));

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
  for (const part of text.match(/.{1,5}/g)) {
    await editor.page.keyboard.type(part);
    await frame(130);
  }
}

function lineOf(text) {
  return fs.readFileSync(vault, "utf8").split("\n").findIndex((line) => line.includes(text)) + 1;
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

/** Points at the squiggle, and drags the hover's lower edge down until the last call shows. */
async function openHover() {
  const { mouse } = editor.page;
  const squiggle = await editor.squiggle.first().boundingBox();
  await mouse.move(squiggle.x + 20, squiggle.y + squiggle.height / 2);
  const hover = editor.page.locator(".monaco-editor .monaco-hover:not(.hidden)");
  await hover.getByText(/Found after/).waitFor();
  const { x, y, height } = await hover.boundingBox();
  const call = await hover.getByText("skim() → panic").first().boundingBox();
  await mouse.move(x + 20, y + height, { steps: 20 });
  await mouse.down();
  await mouse.move(x + 20, call.y + call.height + 6, { steps: 5 });
  await mouse.up();
  await mouse.move(x + 20, y + height - 50);
  await editor.page.waitForTimeout(500);
}

/** Runs the test, waits for the `end` of its output, and scrolls back to its result. */
async function runWithForge(end) {
  const { page } = editor;
  await editor.lens("Run with forge").click();
  await editor.terminalSays(end);
  const terminal = page.locator(".terminal-wrapper.active");
  await terminal.hover();
  while (!/Ran\s1\stest\sfor/.test(await terminal.locator(".xterm-rows").innerText())) {
    await page.mouse.wheel(0, -10);
    await page.waitForTimeout(150);
  }
  await page.mouse.move(...AWAY);
  await settle();
}

async function record() {
  await open();
  const { page } = editor;
  await editor.goToEndOf(lineOf("_send(treasury"));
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

  await openHover();
  images.finding = await frame(5_000);
  await page.mouse.move(...AWAY);

  await page.keyboard.press("Control+1");
  await page.keyboard.press("Home");
  // VS Code asks for the actions again, and those of a menu that opens before then no longer run.
  await settle();
  await editor.lightBulb("Generate regression test");
  images["light-bulb"] = await frame(2_200, fs.readFileSync(path.join(BELLWETHER_TEST_OUTPUT, "4-light-bulb.png")));
  await editor.tab("Vault.bellwether.t.sol", ".active").waitFor();
  await page.locator(".view-line", { hasText: "test_skim_doesNotPanic" }).waitFor();
  await page.keyboard.press("Control+S");
  await written(path.join(project, "test/Vault.bellwether.t.sol"), (text) => text.includes("test_skim_doesNotPanic"));
  await editor.lens("✗ failing").waitFor();
  await scrollTo("Bellwether finding");
  await settle();
  await frame(3_000);
  await runWithForge(/Terminal will be reused/);
  images.test = await frame(3_000);

  await editor.hidePanel();
  await editor.tab("Vault.sol").click();
  await editor.goToEndOf(lineOf("surplus = "));
  await page.keyboard.press("ArrowLeft");
  await page.mouse.move(...AWAY);
  await scrollTo(SKIM);
  await settle();
  await frame(1_000);
  await type(FIX);
  await frame(700);
  await page.keyboard.press("Control+S");
  await editor.statusSays("tests: 1 passed");
  await settle();
  await frame(2_200);

  await editor.tab("Vault.bellwether.t.sol").click();
  await runWithForge(/1 tests? passed, 0 failed[^]*Terminal will be reused/);
  await frame(3_500);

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
