import assert from "node:assert/strict";
import { test } from "node:test";
import { parseOverview, startsExpanded, type Row } from "../src/overview";

const row = (kind: Row["kind"], children: Row[] = []): Row => ({ kind, text: kind, detail: "", children });

test("rows of an unknown kind or shape are left out", () => {
  const rows = [{ ...row("contract"), children: [row("held"), { kind: "new", text: "", detail: "" }, 7] }, null];
  assert.deepEqual(parseOverview({ rows }), [row("contract", [row("held")])]);
  assert.deepEqual([parseOverview(null), parseOverview({ rows: 1 })], [[], []]);
});

test("of many contracts, only the failing ones start expanded", () => {
  const rows = [row("failed"), row("contract", [row("open")]), row("contract", [row("held")])];
  assert.deepEqual(
    [3, 200].map((count) => rows.map((it) => startsExpanded(it, count))),
    [
      [true, true, false],
      [true, false, false],
    ],
  );
});
