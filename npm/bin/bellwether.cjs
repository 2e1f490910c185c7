#!/usr/bin/env node
// The `bellwether` command of the npm package. It runs the executable of this platform's optional package, and passes on the
// standard streams, signals and exit status. It never writes to standard output, which `bellwether lsp` needs for the protocol.

"use strict";
const { spawn } = require("node:child_process");
const fs = require("node:fs");
const os = require("node:os");
const path = require("node:path");

/** The exit code of `bellwether fuzz` for "could not run". 1 would mean a finding. */
const COULD_NOT_RUN = 2;
const IS_WINDOWS = process.platform === "win32";
/** @type {NodeJS.Signals[]} */
const SIGNALS = IS_WINDOWS ? ["SIGINT", "SIGBREAK"] : ["SIGINT", "SIGTERM", "SIGHUP", "SIGQUIT"];
const SCOPE = "@bellwether/cli-";
const PLATFORM = `${process.platform}-${process.arch}`;
const FROM_SOURCE = "build it with Rust: run `cargo install --locked --path server` in a clone of Bellwether's repository";

const found = findExecutable();
if (found === undefined) {
  fail(whyMissing());
} else {
  run(found);
}

/** @returns {string | undefined} */
function findExecutable() {
  try {
    const folder = path.dirname(require.resolve(`${SCOPE}${PLATFORM}/package.json`));
    return path.join(folder, IS_WINDOWS ? "bellwether.exe" : "bellwether");
  } catch {
    return undefined;
  }
}

/** @param {string} executable */
function run(executable) {
  /** @type {import("node:child_process").ChildProcess | undefined} */
  let child;
  /** @param {NodeJS.Signals} signal */
  const forward = (signal) => {
    // A Windows console sends Ctrl-C to the child too, and `kill` there would end it before it has written its report.
    if (!IS_WINDOWS) {
      child?.kill(signal);
    }
  };
  /** @param {unknown} error */
  const cannotStart = (error) => {
    const reason = error instanceof Error && "code" in error ? String(error.code) : String(error);
    const remedy =
      reason === "EACCES"
        ? "Make it executable with `chmod +x`, on a file system that allows programs to run."
        : "Delete node_modules and install again.";
    fail(whyMusl() ?? `cannot start ${executable} (${reason}).\n${remedy}`);
  };

  for (const signal of SIGNALS) {
    process.on(signal, forward);
  }
  try {
    child = spawn(executable, process.argv.slice(2), { stdio: "inherit" });
  } catch (error) {
    cannotStart(error);
    return;
  }
  child.on("error", cannotStart);
  child.on("exit", (code, signal) => {
    if (signal === null) {
      process.exitCode = code ?? COULD_NOT_RUN;
      return;
    }
    // As a shell reports it. Node gives other signals a meaning of its own, so only the forwarded ones are raised again.
    process.exitCode = 128 + os.constants.signals[signal];
    if (SIGNALS.includes(signal)) {
      process.off(signal, forward);
      process.kill(process.pid, signal);
    }
  });
}

/** @returns {string} The cause and the remedy. */
function whyMissing() {
  /** @type {unknown} */
  const manifest = JSON.parse(fs.readFileSync(path.join(__dirname, "..", "package.json"), "utf8"));
  const { optionalDependencies = {} } = /** @type {{ optionalDependencies?: Record<string, string> }} */ (manifest);
  const version = optionalDependencies[SCOPE + PLATFORM];
  if (version === undefined) {
    const platforms = Object.keys(optionalDependencies).map((name) => name.slice(SCOPE.length));
    return `this package has no executable for ${PLATFORM}, only for: ${platforms.join(", ")}.\nUse one of these, or ${FROM_SOURCE}.`;
  }
  return (
    whyMusl() ??
    `the executable is in the optional package ${SCOPE}${PLATFORM}@${version}, which is not installed.\n` +
      "Optional packages were omitted, their download failed, or node_modules is from another platform.\n" +
      "Run `npm install --include=optional`. If that does not help, delete node_modules and the lock file first."
  );
}

/**
 * Asked only after a failure, because a process report is slow.
 * @returns {string | undefined} The cause and the remedy, on a Linux without glibc.
 */
function whyMusl() {
  if (process.platform !== "linux") {
    return undefined;
  }
  // Otherwise the report looks up the host name of each open socket.
  Object.assign(process.report, { excludeNetwork: true });
  const { header } = /** @type {{ header: { glibcVersionRuntime?: string } }} */ (process.report.getReport());
  if (header.glibcVersionRuntime !== undefined) {
    return undefined;
  }
  return (
    "the Linux executable needs glibc, and this system has another C library, such as Alpine's musl.\n" +
    `Use an image with glibc, such as node:22-slim, or ${FROM_SOURCE}.`
  );
}

/** @param {string} message */
function fail(message) {
  process.stderr.write(`error: bellwether: ${message}\n`);
  process.exitCode = COULD_NOT_RUN;
}
