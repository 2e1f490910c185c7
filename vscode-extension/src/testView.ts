// VS Code's Testing view: every test with its live verdict, the output of the tests that the user runs, and the fuzzer's coverage.

import {
  commands,
  EventEmitter,
  FileCoverage as Shown,
  Location,
  MarkdownString,
  Position,
  Range,
  StatementCoverage,
  TestMessage,
  TestRunProfileKind,
  TestRunRequest,
  tests,
  Uri,
  window,
  type CancellationToken,
  type Disposable,
  type TestItem,
  type TestRun,
} from "vscode";
import { MANAGE_TRUST } from "./commands";
import { runs, type FileCoverage } from "./coverage";
import { DEBUG_COMMAND } from "./debug";
import { contractId, haveSameVerdicts, selected, type Place, type Test, type TestOutput } from "./tests";

/** VS Code's command that opens its side bar for tests. */
const TESTING = "workbench.view.extension.test";
const COVERAGE = "What the fuzzer reached";
/** The obstacles that are the user's choice, and no errors. */
const CHOSEN = ["paused", "off", "out of time"];
const NEEDS_TRUST = "needs trust";

export class TestView implements Disposable {
  readonly #controller = tests.createTestController("bellwether", "Bellwether");
  readonly #coverage: (tests?: string[]) => Promise<FileCoverage[]>;
  readonly #runTest: (id: string) => Promise<TestOutput | undefined>;
  readonly #updated = new EventEmitter<void>();
  readonly #items = new Map<string, TestItem>();
  #tests: readonly Test[] = [];
  /** The run that stays open while tests are pending, so that they show as queued. */
  #open: TestRun | undefined;

  /** `coverage` gets the coverage of all files by some tests or by the fuzzer, and `runTest` runs the test with an id. */
  constructor(coverage: (tests?: string[]) => Promise<FileCoverage[]>, runTest: (id: string) => Promise<TestOutput | undefined>) {
    this.#coverage = coverage;
    this.#runTest = runTest;
    // Tests run all the time, so a run of all of them shows the current verdicts.
    const run = (request: TestRunRequest, token: CancellationToken) => (request.include === undefined ? this.#report(request) : this.#run(request, token));
    this.#controller.createRunProfile("Run with output", TestRunProfileKind.Run, run, true);
    this.#controller.createRunProfile("Debug", TestRunProfileKind.Debug, (request) => this.#debug(request), true);
    const profile = this.#controller.createRunProfile("Run with coverage", TestRunProfileKind.Coverage, (request) => this.#cover(request), true);
    profile.loadDetailedCoverage = (_run, file) => Promise.resolve(details.get(file) ?? []);
  }

  /** Shows these tests in place of the last ones. */
  update(list: readonly Test[]): void {
    const isSame = haveSameVerdicts(list, this.#tests);
    this.#tests = list;
    this.#place(list);
    if (!isSame) {
      // Nothing may open or take the focus while the user types.
      this.#report(new TestRunRequest(undefined, undefined, undefined, true, true));
    }
    this.#updated.fire();
  }

  /** Shows what is reached now, and opens the side bar that the view is in. */
  async showCoverage(): Promise<void> {
    await this.#cover(new TestRunRequest());
    await commands.executeCommand(TESTING);
  }

  dispose(): void {
    this.#controller.dispose();
    this.#updated.dispose();
  }

  #place(list: readonly Test[]): void {
    const contracts = new Map<string, { item: TestItem; children: TestItem[] }>();
    const known = new Map(this.#items);
    this.#items.clear();
    for (const test of list) {
      const id = contractId(test);
      const item = known.get(test.id) ?? this.#controller.createTestItem(test.id, test.name, Uri.parse(test.location.uri));
      item.range = location(test.location).range;
      item.description = test.obstacle ?? "";
      const contract = contracts.get(id) ?? { item: this.#controller.items.get(id) ?? this.#controller.createTestItem(id, test.contract), children: [] };
      contract.item.description = test.project === undefined ? test.file : `${test.project} · ${test.file}`;
      contract.children.push(item);
      contracts.set(id, contract);
      this.#items.set(test.id, item);
    }
    if (known.size !== this.#items.size || list.some((test) => !known.has(test.id))) {
      contracts.forEach(({ item, children }) => item.children.replace(children));
      this.#controller.items.replace([...contracts.values()].map(({ item }) => item));
    }
  }

  #report(request: TestRunRequest): void {
    this.#open?.end();
    this.#open = undefined;
    if (this.#tests.length === 0) {
      return;
    }
    const run = this.#controller.createTestRun(request, "Live verdicts", false);
    this.#tests.forEach((test) => this.#verdict(run, test));
    if (this.#tests.some((test) => test.state === "pending")) {
      this.#open = run;
    } else {
      run.end();
    }
  }

  /** Runs the chosen tests one by one, and shows their output. */
  async #run(request: TestRunRequest, token: CancellationToken): Promise<void> {
    const run = this.#controller.createTestRun(request);
    for (const test of selected(this.#tests, ids(request.include), ids(request.exclude))) {
      const item = this.#items.get(test.id);
      if (item === undefined || token.isCancellationRequested) {
        continue;
      }
      run.started(item);
      try {
        const result = await this.#settled(test.id, token);
        if (result !== undefined) {
          const text = `${test.contract}.${test.name}: ${result.state}\n${result.output || (result.message ?? "")}\n`;
          run.appendOutput(text.replaceAll("\n", "\r\n"), undefined, item);
          this.#verdict(run, result);
        }
      } catch (error) {
        run.errored(item, new TestMessage(error instanceof Error ? error.message : String(error)));
      }
    }
    run.end();
  }

  /** The debugger takes one test: of several, the first that fails, or else the first. */
  async #debug(request: TestRunRequest): Promise<void> {
    const chosen = request.include === undefined ? this.#tests : selected(this.#tests, ids(request.include), ids(request.exclude));
    const test = chosen.find(({ state }) => state === "failed") ?? chosen[0];
    if (test !== undefined) {
      await commands.executeCommand(DEBUG_COMMAND, { test: test.id });
    }
  }

  /** A test's result once it is no longer pending, as it is after a save. Undefined if the run is cancelled first. */
  async #settled(id: string, token: CancellationToken): Promise<TestOutput | undefined> {
    while (!token.isCancellationRequested) {
      const listeners: Disposable[] = [];
      const changed = new Promise((resolve) => listeners.push(this.#updated.event(resolve), token.onCancellationRequested(resolve)));
      try {
        const result = await this.#runTest(id);
        if (result?.state !== "pending") {
          return result;
        }
        await changed;
      } finally {
        listeners.forEach((listener) => void listener.dispose());
      }
    }
    return undefined;
  }

  #verdict(run: TestRun, test: Test & Partial<TestOutput>): void {
    const item = this.#items.get(test.id);
    if (item === undefined) {
      return;
    }
    const { message: text = "", expected, actual } = test;
    const message = expected === undefined || actual === undefined ? new TestMessage(explanation(test)) : TestMessage.diff(text, expected, actual);
    message.location = location(test.failure ?? test.location);
    switch (test.state) {
      case "passed":
        run.passed(item);
        break;
      case "failed":
        run.failed(item, message);
        break;
      case "notRun":
        if (CHOSEN.includes(test.obstacle ?? "")) {
          run.skipped(item);
        } else {
          run.errored(item, message);
        }
        break;
      case "skipped":
        run.skipped(item);
        break;
      case "pending":
        run.enqueued(item);
        break;
    }
  }

  async #cover(request: TestRunRequest): Promise<void> {
    const chosen = request.include && selected(this.#tests, ids(request.include), ids(request.exclude));
    const files = await this.#coverage(chosen?.map(({ id }) => id));
    if (files.length === 0) {
      void window.showInformationMessage("There is no coverage: no contract is fuzzed yet.");
      return;
    }
    const run = this.#controller.createTestRun(request, chosen === undefined ? COVERAGE : undefined);
    for (const file of files) {
      const statements = runs(file).map(({ line, count }) => new StatementCoverage(count, new Position(line, 0)));
      const shown = Shown.fromDetails(Uri.parse(file.uri), statements);
      details.set(shown, statements);
      run.addCoverage(shown);
    }
    (chosen ?? this.#tests).forEach((test) => this.#verdict(run, test));
    run.end();
  }
}

/** Why a test does not pass. If it needs trust, a link leads there. */
function explanation({ message = "", obstacle }: Test): string | MarkdownString {
  if (obstacle !== NEEDS_TRUST) {
    return message;
  }
  const text = new MarkdownString().appendText(`${message}.\n`).appendMarkdown(`[Manage Workspace Trust](command:${MANAGE_TRUST})`);
  text.isTrusted = { enabledCommands: [MANAGE_TRUST] };
  return text;
}

function ids(items: readonly TestItem[] | undefined): string[] {
  return (items ?? []).map((item) => item.id);
}

function location({ uri, range: { start, end } }: Place): Location {
  return new Location(Uri.parse(uri), new Range(start.line, start.character, end.line, end.character));
}

/** The lines of each file that was handed over. */
const details = new WeakMap<Shown, StatementCoverage[]>();
