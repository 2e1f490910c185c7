// The browser: Chromium from PATH, or else the distribution's own packages, unpacked in the cache. Nothing is installed: apt works on
// folders of ours and downloads what the system lacks, dpkg unpacks it, and neither needs to be root.

"use strict";
const fs = require("node:fs");
const path = require("node:path");
const { onPath, provide, run } = require("./cache");

const REMEDY = "Install Chromium and ripgrep so that `chromium` and `rg` are on PATH; on Debian that needs no installation, only apt-get and dpkg.";

/** The same fonts everywhere, so that pictures look the same. */
const FONTS = `<?xml version="1.0"?>
<!DOCTYPE fontconfig SYSTEM "fonts.dtd">
<fontconfig>
  <dir prefix="relative">usr/share/fonts</dir>
  <cachedir prefix="xdg">fontconfig</cachedir>
  <alias><family>monospace</family><prefer><family>DejaVu Sans Mono</family></prefer></alias>
  <alias><family>sans-serif</family><prefer><family>DejaVu Sans</family></prefer></alias>
</fontconfig>
`;

/** Chromium's executable, and the environment that it needs. */
function browser() {
  const chromium = onPath("chromium", "chromium-browser", "google-chrome", "google-chrome-stable");
  if (chromium !== undefined) {
    return { chromium, env: {} };
  }
  const root = unpacked();
  return { chromium: path.join(root, "usr/lib/chromium/chromium"), env: environment(root) };
}

/** The executable of ripgrep, which the workbench searches with. */
function ripgrep() {
  return onPath("rg") ?? path.join(provide("ripgrep", (root) => fetch(root, ["ripgrep"])), "usr/bin/rg");
}

/** The packages, unpacked. What the system had when they were fetched is not among them, so that they are fetched anew where it is gone. */
function unpacked() {
  const root = provide("chromium", fetchChromium);
  if (works(root)) {
    return root;
  }
  fs.rmSync(root, { recursive: true, force: true });
  return provide("chromium", fetchChromium);
}

function works(root) {
  const chromium = path.join(root, "usr/lib/chromium/chromium");
  try {
    run(chromium, ["--version"], { cwd: root, env: environment(root), remedy: "" });
    return true;
  } catch {
    return false;
  }
}

function fetchChromium(root) {
  fetch(root, ["chromium", "chromium-common", "fonts-dejavu-core", "fonts-liberation"]);
  fs.writeFileSync(path.join(root, "fonts.conf"), FONTS);
}

function fetch(root, packages) {
  const apt = path.join(root, "apt");
  for (const folder of ["lists/partial", "archives/partial"]) {
    fs.mkdirSync(path.join(apt, folder), { recursive: true });
  }
  const options = {
    "Dir::State::lists": path.join(apt, "lists"),
    "Dir::State::extended_states": path.join(apt, "extended_states"),
    "Dir::Cache::archives": path.join(apt, "archives"),
    "Dir::Cache::pkgcache": "",
    "Dir::Cache::srcpkgcache": "",
    "Dir::Log": apt,
    "Debug::NoLocking": "true",
    // Root's folders are not open to the user that apt else becomes for a download.
    "APT::Sandbox::User": "root",
  };
  const flags = Object.entries(options).flatMap(([key, value]) => ["-o", `${key}=${value}`]);
  run("apt-get", [...flags, "update", "-qq"], { cwd: root, remedy: REMEDY });
  run("apt-get", [...flags, "install", "-y", "-qq", "--reinstall", "--no-install-recommends", "--download-only", ...packages], {
    cwd: root,
    remedy: REMEDY,
  });
  for (const name of fs.readdirSync(path.join(apt, "archives")).filter((name) => name.endsWith(".deb"))) {
    run("dpkg", ["-x", path.join(apt, "archives", name), root], { cwd: root, remedy: REMEDY });
  }
  fs.rmSync(apt, { recursive: true });
}

/** Libraries and fonts are where the packages were unpacked, not where they would be installed. */
function environment(root) {
  // There is no such folder if the system had every library.
  const architectures = fs.readdirSync(path.join(root, "usr/lib")).filter((name) => name.endsWith("-linux-gnu"));
  const libraries = architectures.flatMap((name) => [path.join(root, "usr/lib", name), path.join(root, "usr/lib", name, "pulseaudio")]);
  return {
    LD_LIBRARY_PATH: [...libraries, process.env.LD_LIBRARY_PATH].filter(Boolean).join(":"),
    FONTCONFIG_FILE: path.join(root, "fonts.conf"),
  };
}

module.exports = { browser, ripgrep };
