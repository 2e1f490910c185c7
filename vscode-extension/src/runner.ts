// The tool that runs a project's Solidity tests: which one it is, where it is, and how it runs one regression test. Pure; regressionTests.ts shows and starts it.

import * as path from "node:path";
import { executableName, onPath, type Surroundings } from "./server";

/** A test of a file that the server wrote. */
export interface RegressionTest {
  name: string;
  /** Counts from 0. */
  line: number;
}

const DECLARATION = /^\s*function\s+(test\w+)\s*\(/;

export function testsIn(text: string): RegressionTest[] {
  return text.split("\n").flatMap((content, line) => {
    const name = DECLARATION.exec(content)?.[1];
    return name === undefined ? [] : [{ name, line }];
  });
}

/** What forge is told to run this test alone; the file counts from the project's root. */
export function forgeArguments(file: string, test: string): string[] {
  return ["test", "--match-path", file, "--match-test", `^${test}(\\(|$)`, "-vv"];
}

/** The same for Hardhat, as arguments of npx, which is to download nothing. */
export function hardhatArguments(file: string, test: string): string[] {
  return ["--no", "hardhat", "test", "solidity", file, "--grep", `^${test}(\\(|$)`];
}

/** On PATH, else where Foundry's installer puts it. */
export function findForge(around: Pick<Surroundings, "platform" | "homeFolder" | "searchPath" | "isExecutable">): string | undefined {
  const installed = path.join(around.homeFolder, ".foundry/bin", executableName("forge", around.platform));
  return [...onPath("forge", around), installed].find((place) => around.isExecutable(place));
}

/** The tool for a test file, and the folder that it runs in. */
export interface Runner {
  tool: "forge" | "hardhat";
  root: string;
  /** The title of its lens. */
  title: string;
}

const HARDHAT_CONFIGS = ["ts", "js", "cjs", "mjs", "cts", "mts"].map((extension) => `hardhat.config.${extension}`);

/** The runner of the nearest project above the file, and not above `top`. `read` gives the text of a file, if there is one. */
export function runnerOf(file: string, top: string, read: (file: string) => string | undefined): Runner {
  const has = (folder: string, name: string) => read(path.join(folder, name)) !== undefined;
  const folders = ancestors(file).filter((folder) => folder.startsWith(top));
  const root = folders.find((folder) => ["foundry.toml", ...HARDHAT_CONFIGS].some((name) => has(folder, name)));
  if (root === undefined || has(root, "foundry.toml")) {
    return { tool: "forge", root: root ?? top, title: "Run with forge" };
  }
  const manifests = [root, ...ancestors(root)].map((folder) => read(path.join(folder, "node_modules/hardhat/package.json")));
  const isHardhat2 = /"version":\s*"2\./.test(manifests.find((text) => text !== undefined) ?? "");
  return isHardhat2 ? { tool: "forge", root, title: "Run with forge (Hardhat 2 runs no Solidity tests)" } : { tool: "hardhat", root, title: "Run with Hardhat" };
}

/** The folders above a path, the nearest first. */
function ancestors(inner: string): string[] {
  const parent = path.dirname(inner);
  return parent === inner ? [] : [parent, ...ancestors(parent)];
}
