// The project's tests as the server sends them (`bellwether/tests`). Pure; testView.ts shows them.

export const TESTS = "bellwether/tests";

const STATES = ["failed", "notRun", "pending", "skipped", "passed"] as const;

export interface Place {
  uri: string;
  range: { start: { line: number; character: number }; end: { line: number; character: number } };
}

/** A test, an invariant or a property, with its verdict on the current code. */
export interface Test {
  id: string;
  file: string;
  contract: string;
  name: string;
  location: Place;
  state: (typeof STATES)[number];
  message?: string;
  /** The failing assertion. */
  failure?: Place;
}

/** The tests in the parameters, without those that are malformed: a server of another version must not break the client. */
export function parseTests(params: unknown): Test[] {
  const tests = field(params, "tests");
  return Array.isArray(tests) ? tests.filter(isTest) : [];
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
