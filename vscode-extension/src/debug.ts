// Starts `bellwether dap` for a finding or a test. The server gives the launch configuration, so no launch file is needed.

import { commands, debug, DebugAdapterExecutable, Disposable, Uri, window, workspace, type DebugConfiguration } from "vscode";
import { serverEnvironment } from "./server";
import { SECTION } from "./settings";

export const DEBUG_COMMAND = "bellwether.debug";
const TYPE = "bellwether";

/** The id of what is debugged. */
export type DebugTarget = { finding: string } | { test: string } | { fact: string };

export interface DebugSource {
  /** The server's executable. Throws if there is none. */
  executable(): string;
  /** Undefined without a server. Rejects if the target is gone. */
  debugConfiguration(target: DebugTarget): Promise<DebugConfiguration | undefined>;
}

/** Registers the adapter, and the command that the server's code actions name. */
export function registerDebugger(source: DebugSource): Disposable {
  return Disposable.from(
    debug.registerDebugAdapterDescriptorFactory(TYPE, { createDebugAdapterDescriptor: () => adapter(source.executable()) }),
    debug.registerDebugConfigurationProvider(TYPE, {
      resolveDebugConfiguration: (folder, configuration) => {
        if (Object.keys(configuration).length === 0) {
          void window.showInformationMessage("Choose “Debug this finding” or “Debug this test” from the light bulb.");
          return undefined;
        }
        return { project: folder?.uri.fsPath, ...configuration };
      },
    }),
    commands.registerCommand(DEBUG_COMMAND, (target: DebugTarget) => startDebugging(source, target)),
  );
}

/** Trust comes from VS Code, and never from a launch file. */
function adapter(executable: string): DebugAdapterExecutable {
  const extraEnv: unknown = workspace.getConfiguration(SECTION).get("server.extraEnv");
  const variables = Object.entries(serverEnvironment({}, extraEnv)).filter((entry): entry is [string, string] => entry[1] !== undefined);
  return new DebugAdapterExecutable(executable, workspace.isTrusted ? ["dap", "--trust"] : ["dap"], { env: Object.fromEntries(variables) });
}

async function startDebugging(source: DebugSource, target: DebugTarget): Promise<void> {
  try {
    const configuration = await source.debugConfiguration(target);
    if (configuration !== undefined) {
      const folder = workspace.getWorkspaceFolder(Uri.file(String(configuration["project"])));
      // Saving first would change the code under the run that was asked for.
      await debug.startDebugging(folder, configuration, { suppressSaveBeforeStart: true });
    }
  } catch (error) {
    void window.showWarningMessage(error instanceof Error ? error.message : String(error));
  }
}
