// VS Code's Testing view: every test with its live verdict, and what the fuzzer reached as the coverage of a run.

import {
  commands,
  FileCoverage as Shown,
  Location,
  Position,
  Range,
  StatementCoverage,
  TestMessage,
  TestRunProfileKind,
  TestRunRequest,
  tests,
  Uri,
  window,
  type Disposable,
  type TestItem,
  type TestRun,
} from "vscode";
import { runs, type FileCoverage } from "./coverage";
import { haveSameVerdicts, type Place, type Test } from "./tests";

/** VS Code's command that opens its side bar for tests. */
const TESTING = "workbench.view.extension.test";
const COVERAGE = "What the fuzzer reached";

export class TestView implements Disposable {
  readonly #controller = tests.createTestController("bellwether", "Bellwether");
  readonly #coverage: () => Promise<FileCoverage[]>;
  readonly #items = new Map<string, TestItem>();
  #tests: readonly Test[] = [];
  /** The run that stays open while tests are pending, so that they show as queued. */
  #open: TestRun | undefined;

  /** `coverage` gets the coverage of all files. */
  constructor(coverage: () => Promise<FileCoverage[]>) {
    this.#coverage = coverage;
    // Tests run all the time, so asking for a run shows the current verdicts.
    this.#controller.createRunProfile("Live verdicts", TestRunProfileKind.Run, (request) => this.#report(request), true);
    const profile = this.#controller.createRunProfile(COVERAGE, TestRunProfileKind.Coverage, (request) => this.#cover(request), true);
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
  }

  /** Shows what is reached now, and opens the side bar that the view is in. */
  async showCoverage(): Promise<void> {
    await this.#cover(new TestRunRequest());
    await commands.executeCommand(TESTING);
  }

  dispose(): void {
    this.#controller.dispose();
  }

  #place(list: readonly Test[]): void {
    const contracts = new Map<string, { item: TestItem; children: TestItem[] }>();
    const known = new Map(this.#items);
    this.#items.clear();
    for (const test of list) {
      const id = test.id.slice(0, test.id.lastIndexOf(":"));
      const item = known.get(test.id) ?? this.#controller.createTestItem(test.id, test.name, Uri.parse(test.location.uri));
      item.range = location(test.location).range;
      const contract = contracts.get(id) ?? { item: this.#controller.items.get(id) ?? this.#controller.createTestItem(id, test.contract), children: [] };
      contract.item.description = test.file;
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

  #verdict(run: TestRun, test: Test): void {
    const item = this.#items.get(test.id);
    if (item === undefined) {
      return;
    }
    const message = new TestMessage(test.message ?? "");
    message.location = location(test.failure ?? test.location);
    switch (test.state) {
      case "passed":
        run.passed(item);
        break;
      case "failed":
        run.failed(item, message);
        break;
      case "notRun":
        run.errored(item, message);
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
    const files = await this.#coverage();
    if (files.length === 0) {
      void window.showInformationMessage("There is no coverage: no contract is fuzzed yet.");
      return;
    }
    const run = this.#controller.createTestRun(request, COVERAGE);
    for (const file of files) {
      const statements = runs(file).map(({ line, count }) => new StatementCoverage(count, new Position(line, 0)));
      const shown = Shown.fromDetails(Uri.parse(file.uri), statements);
      details.set(shown, statements);
      run.addCoverage(shown);
    }
    this.#tests.forEach((test) => this.#verdict(run, test));
    run.end();
  }
}

function location({ uri, range: { start, end } }: Place): Location {
  return new Location(Uri.parse(uri), new Range(start.line, start.character, end.line, end.character));
}

/** The lines of each file that was handed over. */
const details = new WeakMap<Shown, StatementCoverage[]>();
