// Packs a stand-in executable for each platform, and installs the packages with npm from a registry on loopback.

"use strict";
const assert = require("node:assert/strict");
const { execFile, execFileSync, spawnSync } = require("node:child_process");
const { createHash } = require("node:crypto");
const events = require("node:events");
const fs = require("node:fs");
const http = require("node:http");
const os = require("node:os");
const path = require("node:path");
const { test } = require("node:test");
const { promisify } = require("node:util");
const PLATFORMS = require("../../.github/platforms.json");

/** @typedef {import("node:test").TestContext} TestContext */

const PACK = path.join(__dirname, "../pack.cjs");
const UNIX = { skip: process.platform === "win32" && "the stand-in executable is a shell script" };

/**
 * @param {TestContext} context
 * @returns {string}
 */
function temporary(context) {
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), "bellwether pack "));
  context.after(() => fs.rmSync(folder, { recursive: true, force: true }));
  return folder;
}

/**
 * Adds the archive of an executable that prints its target.
 * @param {TestContext} context
 * @param {string} dist
 * @param {string} target
 * @param {string} executable
 */
function addArchive(context, dist, target, executable) {
  const folder = temporary(context);
  fs.writeFileSync(path.join(folder, executable), `#!/bin/sh\necho ${target}\n`, { mode: 0o755 });
  execFileSync(path.join(__dirname, "../../.github/pack.sh"), [target, folder, dist], { env: { ...process.env, STRIP: "true" } });
}

/**
 * Serves the packages of a folder as a registry does.
 * @param {TestContext} context
 * @param {string} dist
 * @returns {Promise<string>} The registry's URL.
 */
async function serve(context, dist) {
  /** @type {Map<string, string | Buffer>} */
  const bodies = new Map();
  const server = http.createServer((request, response) => {
    const body = bodies.get(decodeURIComponent(request.url ?? ""));
    response.writeHead(body === undefined ? 404 : 200).end(body);
  });
  context.after(() => server.close());
  await events.once(server.listen(0, "127.0.0.1"), "listening");
  const url = `http://127.0.0.1:${/** @type {import("node:net").AddressInfo} */ (server.address()).port}`;
  for (const file of fs.readdirSync(dist).filter((name) => name.endsWith(".tgz"))) {
    /** @type {unknown} */
    const parsed = JSON.parse(execFileSync("tar", ["-xzOf", file, "package/package.json"], { cwd: dist, encoding: "utf8" }));
    const manifest = /** @type {{ name: string, version: string }} */ (parsed);
    const versions = { [manifest.version]: { ...manifest, dist: { tarball: `${url}/${file}` } } };
    bodies.set(`/${manifest.name}`, JSON.stringify({ name: manifest.name, "dist-tags": { latest: manifest.version }, versions }));
    bodies.set(`/${file}`, fs.readFileSync(path.join(dist, file)));
  }
  return url;
}

test("the packages of all platforms", UNIX, async (context) => {
  const [dist, project, cache] = [temporary(context), temporary(context), temporary(context)];
  for (const platform of PLATFORMS) {
    addArchive(context, dist, platform.target, platform.os === "win32" ? "bellwether.exe" : "bellwether");
  }
  execFileSync(process.execPath, [PACK, dist]);
  const options = [`--registry=${await serve(context, dist)}`, "--noproxy=127.0.0.1", `--cache=${cache}`];
  options.push("--no-audit", "--no-fund", "--no-update-notifier");
  fs.writeFileSync(path.join(project, "package.json"), "{}");
  /** @param {string[]} words */
  const npm = (...words) => promisify(execFile)("npm", [...words, ...options], { cwd: project });
  const bellwether = () => spawnSync(path.join(project, "node_modules/.bin/bellwether"), { encoding: "utf8" });
  const installed = () => fs.readdirSync(path.join(project, "node_modules/@bellwether"));

  await context.test("have checksums", () => {
    const files = fs.readdirSync(dist).filter((name) => name !== "SHA256SUMS");
    assert.equal(files.length, 2 * PLATFORMS.length + 1);
    const lines = files.sort().map((name) => `${createHash("sha256").update(fs.readFileSync(path.join(dist, name))).digest("hex")}  ${name}\n`);
    assert.equal(fs.readFileSync(path.join(dist, "SHA256SUMS"), "utf8"), lines.join(""));
  });
  await context.test("say what is missing after an install without optional packages", async () => {
    await npm("install", "--save-dev", "--omit=optional", "bellwether");
    assert.match(bellwether().stderr, /npm install --include=optional/);
  });
  await context.test("install only this platform's executable with that remedy", async () => {
    await npm("install", "--include=optional");
    const here = PLATFORMS.find((platform) => platform.os === process.platform && platform.cpu === process.arch);
    assert.deepEqual([bellwether().stdout.trim(), installed()], [here?.target, [`cli-${process.platform}-${process.arch}`]]);
  });
  await context.test("give a lock file that serves another platform", async () => {
    await npm("ci", "--os=win32", "--cpu=x64");
    assert.deepEqual(installed(), ["cli-win32-x64"]);
    assert.ok(fs.existsSync(path.join(project, "node_modules/@bellwether/cli-win32-x64/bellwether.exe")));
  });
});

test("a folder without archives is refused", (context) => {
  const { status, stderr } = spawnSync(process.execPath, [PACK, temporary(context)], { encoding: "utf8" });
  assert.equal(status, 2);
  assert.match(stderr, /has no bellwether-TARGET\.tar\.gz; run \.github\/pack\.sh first/);
});

test("an archive with another system's executable is refused", UNIX, (context) => {
  const dist = temporary(context);
  addArchive(context, dist, "x86_64-pc-windows-msvc", "bellwether");
  const { status, stderr } = spawnSync(process.execPath, [PACK, dist], { encoding: "utf8" });
  assert.deepEqual([status, fs.readdirSync(dist).length], [2, 1]);
  assert.match(stderr, /cannot take bellwether\.exe and the licences from .*windows-msvc\.tar\.gz/);
});
