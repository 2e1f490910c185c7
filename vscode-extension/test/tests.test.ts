import assert from "node:assert/strict";
import { test } from "node:test";
import { withoutDuplicates } from "../src/duplicates";
import { haveSameVerdicts, parseTestOutput, parseTests, selected, type Test } from "../src/tests";

const at = (line: number) => ({ uri: "file:///p/A.t.sol", range: { start: { line, character: 0 }, end: { line, character: 9 } } });
const passing: Test = { id: "A.t.sol:A:test_a()", file: "A.t.sol", contract: "A", name: "test_a", location: at(3), state: "passed" };

void test("malformed tests are left out", () => {
  const malformed = [null, { ...passing, state: "green" }, { ...passing, location: { uri: "" } }, { ...passing, failure: 1 }];
  assert.deepEqual(parseTests({ tests: [...malformed, passing] }), [passing]);
  assert.deepEqual(parseTests(null), []);
});

void test("a run has the chosen tests and those of the chosen contracts", () => {
  const [second, other] = [{ ...passing, id: "A.t.sol:A:test_b()" }, { ...passing, id: "A.t.sol:B:test_a()" }];
  assert.deepEqual(selected([passing, second, other], [other.id], []), [other]);
  assert.deepEqual(selected([passing, second, other], ["A.t.sol:A"], [passing.id]), [second]);
});

void test("a result needs an output", () => {
  assert.deepEqual(parseTestOutput({ ...passing, output: "1. setUp()" })?.output, "1. setUp()");
  assert.equal(parseTestOutput(passing), undefined);
});

void test("a test that only moved keeps its verdict", () => {
  assert.ok(haveSameVerdicts([passing], [{ ...passing, location: at(4) }]));
  assert.ok(!haveSameVerdicts([passing], [{ ...passing, state: "pending" }]));
  assert.ok(!haveSameVerdicts([passing], []));
});

void test("only a compiler error that another extension shows on the same line is hidden", () => {
  const said = (source: string, line: number, message: string) => ({ source, message, range: at(line).range });
  const ours = [said("solc", 1, "Undeclared identifier."), said("solc", 2, "Undeclared identifier."), said("bellwether", 1, "Undeclared")];
  assert.deepEqual(withoutDuplicates(ours, [said("other", 1, "DeclarationError: Undeclared identifier.")]), ours.slice(1));
});
