// `node npm/pack.cjs DIST` turns the archives that `.github/pack.sh` has put in DIST into npm packages: one for each platform, and
// `bellwether`, which has the launcher and those packages as optional dependencies. It then lists all of DIST in SHA256SUMS.

"use strict";
const { execFileSync, execSync } = require("node:child_process");
const { createHash } = require("node:crypto");
const fs = require("node:fs");
const os = require("node:os");
const path = require("node:path");
const PLATFORMS = require("../.github/platforms.json");

/** @typedef {(typeof PLATFORMS)[number]} Platform */

const ROOT = path.join(__dirname, "..");
const SUMS = "SHA256SUMS";
const LICENSES = ["LICENSE-MIT", "LICENSE-APACHE"];

try {
  const [dist, ...rest] = process.argv.slice(2);
  if (dist === undefined || rest.length > 0) {
    throw new Error("give one folder: node npm/pack.cjs DIST");
  }
  packAll(dist);
} catch (error) {
  process.stderr.write(`error: ${error instanceof Error ? error.message : String(error)}\n`);
  process.exitCode = 2;
}

/** @param {string} dist */
function packAll(dist) {
  const built = PLATFORMS.filter((platform) => fs.existsSync(archive(dist, platform)));
  if (built.length === 0) {
    const targets = PLATFORMS.map(({ target }) => target).join(", ");
    throw new Error(`${dist} has no bellwether-TARGET.tar.gz; run .github/pack.sh first, for one of ${targets}`);
  }
  const shared = { version: workspace("version"), license: workspace("license"), ...repository() };
  /** @type {Record<string, string>} */
  const optionalDependencies = {};
  for (const platform of built) {
    const name = `@bellwether/cli-${platform.os}-${platform.cpu}`;
    optionalDependencies[name] = shared.version;
    const manifest = {
      name,
      ...shared,
      description: `The executable of the package bellwether for ${platform.target}`,
      os: [platform.os],
      cpu: [platform.cpu],
      ...(platform.os === "linux" && { libc: ["glibc"] }),
      // Yarn cannot run a program inside its zip files.
      preferUnplugged: true,
    };
    pack(dist, manifest, (folder) => {
      unpack(archive(dist, platform), folder, platform.os === "win32" ? "bellwether.exe" : "bellwether");
    });
  }
  const launcher = {
    name: "bellwether",
    ...shared,
    description: "A Solidity fuzzer and language server for Foundry and Hardhat projects",
    keywords: ["solidity", "fuzzing", "foundry", "hardhat", "language-server"],
    bin: { bellwether: "bin/bellwether.cjs" },
    engines: { node: ">=26" },
    optionalDependencies,
  };
  pack(dist, launcher, (folder) => {
    for (const file of [path.join(__dirname, "bin"), ...["README.md", ...LICENSES].map((name) => path.join(ROOT, name))]) {
      fs.cpSync(file, path.join(folder, path.basename(file)), { recursive: true });
    }
  });
  writeSums(dist);
}

/**
 * @param {string} dist
 * @param {Platform} platform
 * @returns {string}
 */
function archive(dist, { target }) {
  return path.join(dist, `bellwether-${target}.tar.gz`);
}

/**
 * npm's trusted publishing compares a package's repository with that of the workflow.
 * @returns {{ repository?: { type: string, url: string } }}
 */
function repository() {
  const { GITHUB_SERVER_URL: server, GITHUB_REPOSITORY: name } = process.env;
  return server === undefined || name === undefined ? {} : { repository: { type: "git", url: `git+${server}/${name}.git` } };
}

/**
 * @param {string} key
 * @returns {string} Its value in `[workspace.package]` of Cargo.toml.
 */
function workspace(key) {
  const value = new RegExp(`^${key} = "(.+)"`, "m").exec(fs.readFileSync(path.join(ROOT, "Cargo.toml"), "utf8"))?.[1];
  if (value === undefined) {
    throw new Error(`Cargo.toml has no ${key} in [workspace.package]`);
  }
  return value;
}

/**
 * @param {string} file
 * @param {string} folder
 * @param {string} executable The name that the archive must have.
 */
function unpack(file, folder, executable) {
  const input = fs.openSync(file, "r");
  try {
    // Through standard input, because Git Bash's tar takes a drive letter for a host.
    execFileSync("tar", ["-xzf", "-", executable, ...LICENSES], { cwd: folder, stdio: [input, "ignore", "inherit"] });
  } catch (cause) {
    throw new Error(`cannot take ${executable} and the licences from ${file}; make it again with .github/pack.sh`, { cause });
  } finally {
    fs.closeSync(input);
  }
}

/**
 * Writes one package to `dist`.
 * @param {string} dist
 * @param {object} manifest
 * @param {(folder: string) => void} fill Puts the package's files in a folder.
 */
function pack(dist, manifest, fill) {
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), "bellwether-npm-"));
  try {
    fill(folder);
    fs.writeFileSync(path.join(folder, "package.json"), `${JSON.stringify(manifest, null, 2)}\n`);
    // Through the shell, because npm is a batch file on Windows.
    const name = execSync("npm pack --loglevel=error --no-update-notifier", { cwd: folder, encoding: "utf8" }).trim();
    fs.copyFileSync(path.join(folder, name), path.join(dist, name));
    console.log(path.join(dist, name));
  } finally {
    fs.rmSync(folder, { recursive: true, force: true });
  }
}

/**
 * In the format of `sha256sum`.
 * @param {string} dist
 */
function writeSums(dist) {
  const names = fs.readdirSync(dist).filter((name) => name !== SUMS && fs.statSync(path.join(dist, name)).isFile());
  const lines = names.sort().map((name) => {
    const sum = createHash("sha256").update(fs.readFileSync(path.join(dist, name)));
    return `${sum.digest("hex")}  ${name}\n`;
  });
  fs.writeFileSync(path.join(dist, SUMS), lines.join(""));
}
