// Which commands do something now: the menu offers those, and the others say why they do nothing. Pure.

import type { Command } from "./commands";
import { isRunning, OFF, type Status } from "./status";

export interface Situation {
  status: Status;
  /** Whether fuzzing was paused by a command. That outlasts a restart of the server. */
  paused: boolean;
}

/** Why a command would do nothing, as a sentence; undefined where it does something. */
export function whyNot(command: Command, { status, paused }: Situation): string | undefined {
  const running = isRunning(status);
  if (status.state === "off" && (command === "bellwether.pause" || command === "bellwether.resume")) {
    return OFF;
  }
  switch (command) {
    case "bellwether.start":
      return running || status.state === "starting" ? "The server is running already." : undefined;
    case "bellwether.stop":
      return status.state === "stopped" || status.state === "missing" ? "No server is running." : undefined;
    case "bellwether.pause":
      return running ? (isPaused(status, paused) ? "Fuzzing is paused already." : undefined) : NO_SERVER;
    case "bellwether.resume":
      return running ? (isPaused(status, paused) ? undefined : "Fuzzing is not paused: each save is fuzzed.") : NO_SERVER;
    case "bellwether.clear":
    case "bellwether.mutateFile":
    case "bellwether.toggleCoverage":
    case "bellwether.showCoverage":
      return running ? undefined : NO_SERVER;
    case "bellwether.undoAcceptance":
      if (!running) {
        return NO_SERVER;
      }
      return status.from === "server" && status.hasAcceptedBehaviour !== false ? undefined : "No behaviour is accepted, so there is nothing to undo.";
    case "bellwether.generateTests":
      if (!running) {
        return NO_SERVER;
      }
      return status.from === "server" && status.findings === 0 ? "There are no problems, so there is no test to generate." : undefined;
    case "bellwether.showTargets":
      if (!running) {
        return NO_SERVER;
      }
      return status.from === "server" && status.targets === undefined ? "There are no targets: the last save changed no line that a transaction can reach." : undefined;
    default:
      return undefined;
  }
}

const NO_SERVER = 'No server is running. Start it with "Bellwether: Start Server".';

function isPaused(status: Status, paused: boolean): boolean {
  return paused || status.state === "paused";
}
