// Runs the launcher in a node_modules folder. Node itself stands in for the executable.

"use strict";
const assert = require("node:assert/strict");
const { spawn, spawnSync } = require("node:child_process");
const events = require("node:events");
const fs = require("node:fs");
const os = require("node:os");
const path = require("node:path");
const { test } = require("node:test");

/** @typedef {import("node:test").TestContext} TestContext */

const HERE = `${process.platform}-${process.arch}`;
const UNIX = { skip: process.platform === "win32" && "Windows has no signals or execute permission" };
const MUSL = "process.report.getReport = () => ({ header: {} });";

/**
 * Installs the launcher, and this platform's package if `executable` is given, in a path with a space.
 * @param {TestContext} context
 * @param {(file: string) => void} [executable] Creates the executable.
 * @returns {string} The launcher.
 */
function install(context, executable) {
  const project = fs.mkdtempSync(path.join(os.tmpdir(), "my project "));
  context.after(() => fs.rmSync(project, { recursive: true, force: true }));
  const own = path.join(project, "node_modules/bellwether");
  fs.cpSync(path.join(__dirname, "../bin"), path.join(own, "bin"), { recursive: true });
  const optionalDependencies = { "@bellwether/cli-linux-x64": "1.2.3", [`@bellwether/cli-${HERE}`]: "1.2.3" };
  fs.writeFileSync(path.join(own, "package.json"), JSON.stringify({ optionalDependencies }));
  if (executable !== undefined) {
    const folder = path.join(project, `node_modules/@bellwether/cli-${HERE}`);
    fs.mkdirSync(folder, { recursive: true });
    fs.writeFileSync(path.join(folder, "package.json"), "{}");
    executable(path.join(folder, process.platform === "win32" ? "bellwether.exe" : "bellwether"));
  }
  return path.join(own, "bin/bellwether.cjs");
}

/** @param {string} file */
function node(file) {
  (process.platform === "win32" ? fs.copyFileSync : fs.symlinkSync)(process.execPath, file);
}

/**
 * @param {string} launcher
 * @param {string} [prelude] Runs before the launcher, to imitate another system.
 * @returns {string} The launcher's error message.
 */
function failure(launcher, prelude = "") {
  const script = `${prelude} require(${JSON.stringify(launcher)})`;
  const { status, stdout, stderr } = spawnSync(process.execPath, ["-e", script], { encoding: "utf8" });
  assert.deepEqual([status, stdout], [2, ""], stderr);
  return stderr;
}

/**
 * @param {string} platform
 * @param {string} arch
 * @returns {string} A prelude.
 */
function on(platform, arch) {
  return `Object.defineProperties(process, { platform: { value: "${platform}" }, arch: { value: "${arch}" } });`;
}

test("arguments and exit codes are passed on", (context) => {
  const launcher = install(context, node);
  const words = ["a b", "", '"$HOME" & *', "--flag=ü"];
  for (const code of [0, 1, 2, 130]) {
    const script = `console.log(JSON.stringify(process.argv.slice(1))); process.exitCode = ${code}`;
    const { status, stdout, stderr } = spawnSync(process.execPath, [launcher, "-e", script, ...words], { encoding: "utf8" });
    assert.deepEqual([status, stdout.trim(), stderr], [code, JSON.stringify(words), ""]);
  }
});

test("standard input and output carry every byte, in both directions at once", async (context) => {
  const child = spawn(process.execPath, [install(context, node), "-e", "process.stdin.pipe(process.stdout)"]);
  const closed = events.once(child, "close");
  /** @type {Buffer[]} */
  const chunks = [];
  child.stdout.on("data", (/** @type {Buffer} */ chunk) => chunks.push(chunk));
  const header = Buffer.from("Content-Length: 1048576\r\n\r\n");
  const body = Buffer.from(Uint8Array.from({ length: 1 << 20 }, (_, index) => index));
  child.stdin.write(header);
  await events.once(child.stdout, "data");
  child.stdin.end(body);
  assert.deepEqual(await closed, [0, null]);
  assert.ok(Buffer.concat(chunks).equals(Buffer.concat([header, body])));
});

for (const signal of /** @type {const} */ (["SIGINT", "SIGTERM", "SIGHUP"])) {
  test(`after ${signal}, the launcher waits for the executable's report`, UNIX, async (context) => {
    const script = `process.on("${signal}", () => { console.error("report"); process.exit(130); }); process.stdin.resume(); console.log("ready")`;
    const child = spawn(process.execPath, [install(context, node), "-e", script]);
    const [report, exited] = [events.once(child.stderr.setEncoding("utf8"), "data"), events.once(child, "exit")];
    await events.once(child.stdout, "data");
    child.kill(signal);
    assert.deepEqual(await exited, [130, null]);
    assert.deepEqual(await report, ["report\n"]);
  });
}

test("an executable that a signal kills does not look successful", UNIX, (context) => {
  const launcher = install(context, node);
  const endings = ["SIGTERM", "SIGKILL"].map((name) => {
    const { status, signal } = spawnSync(process.execPath, [launcher, "-e", `process.kill(process.pid, "${name}")`]);
    return status ?? signal;
  });
  assert.deepEqual(endings, ["SIGTERM", 137]);
});

test("a missing optional package is named, with the command that installs it", (context) => {
  const message = failure(install(context));
  assert.ok(message.includes(`@bellwether/cli-${HERE}@1.2.3, which is not installed`), message);
  assert.match(message, /npm install --include=optional/);
});

test("an unsupported platform is told the supported ones and how to build", (context) => {
  assert.match(failure(install(context), on("freebsd", "x64")), /no executable for freebsd-x64, only for: linux-x64[^]*cargo install/);
});

test("musl is the cause if npm has skipped the package", (context) => {
  assert.match(failure(install(context), on("linux", "x64") + MUSL), /needs glibc.*musl[^]*cargo install/);
});

test("musl is the cause if the executable's loader is missing", { skip: process.platform !== "linux" && "Linux only" }, (context) => {
  const launcher = install(context, (file) => fs.writeFileSync(file, "#!/no/such/loader\n", { mode: 0o755 }));
  assert.match(failure(launcher, MUSL), /needs glibc/);
});

test("a deleted executable is named", (context) => {
  assert.match(failure(install(context, () => undefined)), /cannot start .*bellwether(\.exe)? \(ENOENT\)\.\nDelete node_modules/);
});

test("an executable without permission to run is named", UNIX, (context) => {
  assert.match(failure(install(context, (file) => fs.writeFileSync(file, ""))), /cannot start .*\(EACCES\)\.\n.*chmod \+x/);
});
