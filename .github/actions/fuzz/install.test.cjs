// Runs install.sh as runners do, with a mock `gh` that has one release.

"use strict";
const assert = require("node:assert/strict");
const { execFileSync, spawnSync } = require("node:child_process");
const fs = require("node:fs");
const os = require("node:os");
const path = require("node:path");
const { test } = require("node:test");
const PLATFORMS = require("../../platforms.json");

const UNIX = { skip: process.platform === "win32" && "the mocks are shell scripts" };
const MOCKS = {
  gh: 'echo "$3 $7" > asked; [ "$3" = v7.8.9 ] && cp release.tar.gz "$9/$7"',
  // GNU tar would try to reach the host.
  tar: 'for word; do case $word in ?:*) echo "tar: Cannot connect to $word" >&2; exit 2;; esac; done; PATH=/usr/bin:/bin exec tar "$@"',
};

/**
 * Runs a copy of the action whose sources have version 7.8.9, like the one that a runner downloads for any ref.
 * @param {import("node:test").TestContext} context
 * @param {Record<string, string>} environment
 * @param {{ isDamaged?: boolean }} [release]
 * @returns {{ status: number | null, stdout: string, asked: string, path: string }}
 */
function install(context, environment, { isDamaged = false } = {}) {
  const cwd = fs.mkdtempSync(path.join(os.tmpdir(), "bellwether action "));
  context.after(() => fs.rmSync(cwd, { recursive: true, force: true }));
  fs.cpSync(path.join(__dirname, "../.."), path.join(cwd, ".github"), { recursive: true });
  fs.writeFileSync(path.join(cwd, "Cargo.toml"), '[workspace.package]\nversion = "7.8.9"\nrust-version = "1.100"\n');
  fs.writeFileSync(path.join(cwd, "bellwether"), "#!/bin/sh\necho started\n", { mode: 0o755 });
  execFileSync("tar", ["-czf", "release.tar.gz", "bellwether"], { cwd });
  if (isDamaged) {
    fs.truncateSync(path.join(cwd, "release.tar.gz"), 30);
  }
  fs.mkdirSync(path.join(cwd, "mocks"));
  for (const [name, script] of Object.entries(MOCKS)) {
    fs.writeFileSync(path.join(cwd, "mocks", name), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  }
  const env = {
    PATH: `${cwd}/mocks:/usr/bin:/bin`,
    RUNNER_OS: "Linux",
    RUNNER_ARCH: "X64",
    RUNNER_TEMP: "temp",
    GITHUB_PATH: "path",
    BELLWETHER_REPOSITORY: "owner/bellwether",
    BELLWETHER_VERSION: "",
    ...environment,
  };
  const { status, stdout } = spawnSync(path.join(cwd, ".github/actions/fuzz/install.sh"), { cwd, env, encoding: "utf8" });
  /** @param {string} name */
  const read = (name) => (fs.existsSync(path.join(cwd, name)) ? fs.readFileSync(path.join(cwd, name), "utf8").trim() : "");
  return { status, stdout, asked: read("asked"), path: read("path") };
}

test("each released platform gets its archive, of the version in the action's sources", UNIX, (context) => {
  /** @type {Record<string, string>} */
  const systems = { linux: "Linux", darwin: "macOS", win32: "Windows" };
  for (const platform of PLATFORMS) {
    const result = install(context, { RUNNER_OS: systems[platform.os] ?? "", RUNNER_ARCH: platform.cpu.toUpperCase() });
    const asked = `v7.8.9 bellwether-${platform.target}.tar.gz`;
    assert.deepEqual(result, { status: 0, stdout: "started\n", asked, path: "temp/bellwether" });
  }
});

test("the action does not take its ref for a release", () => {
  assert.match(fs.readFileSync(path.join(__dirname, "action.yml"), "utf8"), /BELLWETHER_VERSION: \$\{\{ inputs\.version \}\}/);
});

test("a temporary folder with a drive letter works", UNIX, (context) => {
  const result = install(context, { RUNNER_OS: "Windows", RUNNER_TEMP: "D:\\a\\_temp" });
  assert.deepEqual([result.status, result.stdout, result.path], [0, "started\n", "D:\\a\\_temp/bellwether"]);
});

test("a version without a release is an error with a remedy", UNIX, (context) => {
  const result = install(context, { BELLWETHER_VERSION: "v9.9.9" });
  assert.deepEqual([result.status, result.path], [2, ""]);
  assert.match(result.stdout, /^::error::cannot download .* of release v9\.9\.9 from owner\/bellwether; set the input `version`/);
});

test("a damaged archive is not put on PATH", UNIX, (context) => {
  const result = install(context, {}, { isDamaged: true });
  assert.deepEqual([result.status, result.path], [2, ""]);
  assert.match(result.stdout, /^::error::.* is damaged/);
});

test("an action that is used by its path downloads nothing", UNIX, (context) => {
  const result = install(context, { BELLWETHER_REPOSITORY: "" });
  assert.deepEqual([result.status, result.asked], [2, ""]);
  assert.match(result.stdout, /^::error::an action that is used by its path .* put it on PATH/);
});
