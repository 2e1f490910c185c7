// Regression tests that the server wrote (`*.bellwether.t.sol`): a lens above each runs it with the project's own tool, in a
// terminal that shows the result.

import { existsSync, readFileSync } from "node:fs";
import { homedir } from "node:os";
import * as path from "node:path";
import {
  CodeLens,
  commands,
  Disposable,
  languages,
  ProcessExecution,
  Range,
  ShellExecution,
  ShellQuoting,
  Task,
  TaskPanelKind,
  TaskRevealKind,
  tasks,
  window,
  workspace,
  type Uri,
} from "vscode";
import { MANAGE_TRUST } from "./commands";
import { findForge, forgeArguments, hardhatArguments, runnerOf, testsIn, type Runner } from "./runner";
import { isExecutableFile } from "./server";

export const RUN_COMMAND = "bellwether.runRegressionTest";

export function regressionTestLenses(): Disposable {
  return languages.registerCodeLensProvider(
    { scheme: "file", pattern: "**/*.bellwether.t.sol" },
    {
      provideCodeLenses: (document) => {
        const { title } = runner(document.uri);
        return testsIn(document.getText()).map(({ name, line }) => new CodeLens(new Range(line, 0, line, 0), { title, command: RUN_COMMAND, arguments: [document.uri, name] }));
      },
    },
  );
}

function runner(uri: Uri): Runner {
  const top = workspace.getWorkspaceFolder(uri)?.uri.fsPath ?? path.dirname(uri.fsPath);
  return runnerOf(uri.fsPath, top, (file) => (existsSync(file) ? readFileSync(file, "utf8") : undefined));
}

/** Saves the file and runs the test. Both tools execute what a project names, so the folder has to be trusted. */
export async function runRegressionTest(uri: Uri, test: string): Promise<void> {
  const folder = workspace.getWorkspaceFolder(uri);
  if (folder === undefined) {
    void window.showWarningMessage("Open the folder of this test to run it.");
    return;
  }
  if (!workspace.isTrusted) {
    const manage = "Manage Workspace Trust";
    if ((await window.showWarningMessage("Running this test needs a trusted workspace.", manage)) === manage) {
      await commands.executeCommand(MANAGE_TRUST);
    }
    return;
  }
  const execution = executionOf(runner(uri), uri.fsPath, test);
  if (execution === undefined) {
    void window.showErrorMessage("There is no forge on PATH, and none in ~/.foundry/bin. Install Foundry, and restart the editor so that it sees the new PATH.");
    return;
  }
  await workspace.textDocuments.find((document) => document.uri.toString() === uri.toString())?.save();
  const task = new Task({ type: "process" }, folder, test, "Bellwether", execution);
  task.presentationOptions = { reveal: TaskRevealKind.Always, panel: TaskPanelKind.Dedicated, clear: true };
  await tasks.executeTask(task);
}

/** Undefined if forge is needed, and not installed. */
function executionOf({ tool, root }: Runner, testFile: string, test: string): ProcessExecution | ShellExecution | undefined {
  const file = path.relative(root, testFile).split(path.sep).join("/");
  if (tool === "hardhat") {
    // On Windows, npx is a script.
    const quoted = hardhatArguments(file, test).map((value) => ({ value, quoting: ShellQuoting.Strong }));
    return new ShellExecution("npx", quoted, { cwd: root });
  }
  const forge = findForge({ platform: process.platform, homeFolder: homedir(), searchPath: process.env["PATH"], isExecutable: isExecutableFile });
  return forge === undefined ? undefined : new ProcessExecution(forge, forgeArguments(file, test), { cwd: root });
}
