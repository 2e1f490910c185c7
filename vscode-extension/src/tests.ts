// The project's tests as the server sends them (`bellwether/tests`). Pure; testView.ts shows them.

export const TESTS = "bellwether/tests";
export const RUN_TEST = "bellwether/runTest";

const STATES = ["failed", "notRun", "pending", "skipped", "passed"] as const;

export interface Place {
  uri: string;
  range: { start: { line: number; character: number }; end: { line: number; character: number } };
}

/** A test, an invariant or a property, with its verdict on the current code. */
export interface Test {
  id: string;
  /** The name of its project, if several are open. */
  project?: string;
  file: string;
  contract: string;
  name: string;
  location: Place;
  state: (typeof STATES)[number];
  /** What keeps it from running, in a few words. */
  obstacle?: string;
  message?: string;
  /** The failing assertion. */
  failure?: Place;
}

/** The tests in the parameters, without those that are malformed: a server of another version must not break the client. */
export function parseTests(params: unknown): Test[] {
  const tests = field(params, "tests");
  return Array.isArray(tests) ? tests.filter(isTest) : [];
}

/** The answer to `bellwether/runTest`. */
export interface TestOutput extends Test {
  /** The trace, with the test's `console.log`. */
  output: string;
  /** The sides of a failed equality. */
  actual?: string;
  expected?: string;
}

/** The answer as a `TestOutput`, or undefined if it is malformed. */
export function parseTestOutput(answer: unknown): TestOutput | undefined {
  return isTest(answer) && typeof field(answer, "output") === "string" ? (answer as TestOutput) : undefined;
}

/** The id of a test's contract. */
export function contractId(test: Test): string {
  return test.id.slice(0, test.id.lastIndexOf(":"));
}

/** The tests that a run asks for, by their own ids or those of their contracts. */
export function selected(tests: readonly Test[], include: readonly string[], exclude: readonly string[]): Test[] {
  const isIn = (test: Test, ids: readonly string[]) => ids.includes(test.id) || ids.includes(contractId(test));
  return tests.filter((test) => isIn(test, include) && !isIn(test, exclude));
}

function isTest(value: unknown): value is Test {
  const failure = field(value, "failure");
  return (
    ["id", "file", "contract", "name"].every((key) => typeof field(value, key) === "string") &&
    STATES.some((state) => state === field(value, "state")) &&
    isPlace(field(value, "location")) &&
    (failure === undefined || isPlace(failure))
  );
}

function isPlace(value: unknown): value is Place {
  const isPosition = (end: string) => ["line", "character"].every((key) => typeof field(field(field(value, "range"), end), key) === "number");
  return typeof field(value, "uri") === "string" && isPosition("start") && isPosition("end");
}

function field(value: unknown, key: string): unknown {
  return typeof value === "object" && value !== null ? (value as Record<string, unknown>)[key] : undefined;
}

/** Whether two lists give each test the same verdict, wherever its lines are. */
export function haveSameVerdicts(one: readonly Test[], other: readonly Test[]): boolean {
  const isSame = (test: Test, at: number) => test.id === other[at]?.id && test.state === other[at].state && test.message === other[at].message;
  return one.length === other.length && one.every(isSame);
}
