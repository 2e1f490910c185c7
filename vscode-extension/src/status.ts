// The status: what the server says it is doing (`bellwether/status`), or what the client knows while there is no server to
// say it, and how that reads in the status bar. Pure; statusItem.ts shows it.

export const STATUS_NOTIFICATION = "bellwether/status";

export const OFF = "Fuzzing is off. Change the setting bellwether.run to switch it on.";

const STATES = ["compiling", "fuzzing", "quiet", "paused", "error", "off"] as const;

/** How what the last save made worth reaching stands, in lines. */
export interface Targets {
  reached: number;
  unreachable: number;
  open: number;
}

const TEST_STATES = ["passed", "failed", "notRun", "skipped", "pending"] as const;

/** The number of tests in each state. */
export type TestCounts = Record<(typeof TEST_STATES)[number], number>;

/** The parameters of `bellwether/status`. */
export interface ServerStatus {
  state: (typeof STATES)[number];
  contracts: number;
  /** How many are not fuzzed although they should be. */
  notFuzzed?: number;
  executionsPerSecond: number;
  findings: number;
  /** Those that the Problems view lists, which leaves out hints. */
  listedFindings?: number;
  /** An older server does not say. */
  hasAcceptedBehaviour?: boolean;
  tests?: TestCounts;
  /** What keeps tests from running. */
  obstacles?: string[];
  targets?: Targets;
  message?: string;
}

export type Status =
  | { from: "client"; state: "starting" | "running" | "stopped" }
  /** There is no server to start. */
  | { from: "client"; state: "missing"; message: string }
  /** It ended by itself, for the `crashes`th time in a row, and is started again in so many seconds. */
  | { from: "client"; state: "restarting"; why: string; crashes: number; seconds: number }
  | ({ from: "server" } & ServerStatus);

export interface Shown {
  text: string;
  tooltip: string;
  alarming: boolean;
}

/** The parameters as a `ServerStatus`, or undefined if they are none: a server of another version must not break the client. */
export function parseServerStatus(params: unknown): ServerStatus | undefined {
  if (typeof params !== "object" || params === null) {
    return undefined;
  }
  const { state, contracts, notFuzzed, executionsPerSecond, findings, listedFindings, hasAcceptedBehaviour, tests, obstacles, targets, message } = params as Record<string, unknown>;
  const known = STATES.find((name) => name === state);
  if (known === undefined || !isCount(contracts) || !isCount(executionsPerSecond) || !isCount(findings)) {
    return undefined;
  }
  return {
    state: known,
    contracts,
    executionsPerSecond,
    findings,
    ...(isCount(notFuzzed) ? { notFuzzed } : {}),
    ...(isCount(listedFindings) ? { listedFindings } : {}),
    ...(typeof hasAcceptedBehaviour === "boolean" ? { hasAcceptedBehaviour } : {}),
    ...(areTestCounts(tests) ? { tests } : {}),
    ...(Array.isArray(obstacles) ? { obstacles: obstacles.map(String) } : {}),
    ...(areTargets(targets) ? { targets } : {}),
    ...(typeof message === "string" ? { message } : {}),
  };
}

function areTestCounts(value: unknown): value is TestCounts {
  return typeof value === "object" && value !== null && TEST_STATES.every((state) => isCount((value as Record<string, unknown>)[state]));
}

function areTargets(value: unknown): value is Targets {
  if (typeof value !== "object" || value === null) {
    return false;
  }
  const { reached, unreachable, open } = value as Record<string, unknown>;
  return isCount(reached) && isCount(unreachable) && isCount(open);
}

/** Whether there is a server that can be told something. */
export function isRunning(status: Status): boolean {
  return status.from === "server" || status.state === "running";
}

export function show(status: Status): Shown {
  const lines = status.from === "client" ? clientLines(status) : serverLines(status);
  return {
    text: [`bellwether${headline(status)}`, ...(status.from === "server" ? results(status) : [])].join(" · "),
    tooltip: [...lines, isRunning(status) ? "Click to see the overview." : "Click to see the commands."].join("\n"),
    alarming: ["missing", "restarting", "error"].includes(status.state) || (status.from === "server" && (status.tests?.failed ?? 0) > 0),
  };
}

/** `405,186`, as in all reports. */
function grouped(value: number): string {
  return Math.round(value).toLocaleString("en-US");
}

function headline(status: Status): string {
  switch (status.state) {
    case "fuzzing":
      return status.contracts + (status.notFuzzed ?? 0) === 0 ? ": fuzzing" : `: fuzzing ${fuzzedContracts(status)}`;
    case "quiet":
      return (status.notFuzzed ?? 0) === 0 ? ": quiet" : `: quiet, fuzzed ${fuzzedContracts(status)}`;
    case "running":
      return "";
    case "missing":
      return ": not found";
    case "restarting":
      return `: restarting in ${status.seconds} s`;
    default:
      return `: ${status.state}`;
  }
}

/** `2 problems`, `tests: 13 failed, 40 passed, 2 not run (does not compile)`. */
function results({ findings, listedFindings = findings, tests, obstacles = [] }: ServerStatus): string[] {
  const verbs = { failed: "failed", passed: "passed", notRun: "not run", pending: "pending" } as const;
  const counts = Object.entries(verbs).flatMap(([state, verb]) => {
    const count = tests?.[state as keyof typeof verbs] ?? 0;
    const why = state === "notRun" && obstacles.length > 0 ? ` (${obstacles.join(", ")})` : "";
    return count === 0 ? [] : [`${grouped(count)} ${verb}${why}`];
  });
  return [...(listedFindings === 0 ? [] : [counted(listedFindings, "problem")]), ...(counts.length === 0 ? [] : [`tests: ${counts.join(", ")}`])];
}

function clientLines(status: Extract<Status, { from: "client" }>): string[] {
  switch (status.state) {
    case "starting":
      return ["The server is starting."];
    case "running":
      return ["The server is running."];
    case "stopped":
      return ["The server is stopped."];
    case "missing":
      return [status.message];
    case "restarting": {
      const again = status.crashes === 1 ? "" : `, ${status.crashes} times in a row by now`;
      return [`The server ended by itself: ${status.why}${again}.`, `It is started again in ${status.seconds} s.`];
    }
  }
}

function serverLines(status: ServerStatus): string[] {
  const lines = [counted(status.listedFindings ?? status.findings, "problem")];
  if (status.state === "fuzzing") {
    lines.unshift(`${grouped(status.executionsPerSecond)} transactions per second`);
  }
  if (status.state === "off") {
    lines.unshift(OFF);
  }
  if (status.message !== undefined) {
    lines.unshift(status.message);
  }
  return lines;
}

/** `3 contracts`, or `1 of 3 contracts` where the others are not fuzzed. */
function fuzzedContracts({ contracts, notFuzzed = 0 }: ServerStatus): string {
  return notFuzzed === 0 ? counted(contracts, "contract") : `${contracts} of ${counted(contracts + notFuzzed, "contract")}`;
}

function counted(count: number, noun: string): string {
  return `${grouped(count)} ${noun}${count === 1 ? "" : "s"}`;
}

function isCount(value: unknown): value is number {
  return typeof value === "number" && Number.isFinite(value) && value >= 0;
}
