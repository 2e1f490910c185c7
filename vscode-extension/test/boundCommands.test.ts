import assert from "node:assert/strict";
import { test } from "node:test";
import { BoundCommands, MAX_COMMANDS } from "../src/boundCommands";

function start() {
  const registered = new Map<string, () => unknown>();
  const bound = new BoundCommands({
    registerCommand: (name, run) => {
      registered.set(name, run);
      return { dispose: () => registered.delete(name) };
    },
    executeCommand: (name, ...values) => [name, ...values],
  });
  const debug = (finding: string) => bound.bind({ title: "Debug", command: "bellwether.debug", arguments: [{ finding }] });
  return { registered, bound, debug };
}

test("an action of an earlier list still runs with its own arguments", () => {
  const { registered, debug } = start();
  const earlier = debug("a");
  debug("b");
  assert.equal(earlier.arguments, undefined);
  assert.deepEqual(registered.get(earlier.command)?.(), ["bellwether.debug", { finding: "a" }]);
});

test("a command without arguments is left alone", () => {
  const { registered, bound } = start();
  assert.deepEqual(bound.bind({ title: "Hide", command: "bellwether.hideRun", arguments: [] }), { title: "Hide", command: "bellwether.hideRun" });
  assert.equal(registered.size, 0);
});

test("the commands that were used least recently are removed", () => {
  const { registered, bound, debug } = start();
  const often = debug("often");
  const once = debug("once");
  for (let number = 0; number < MAX_COMMANDS; number++) {
    debug(String(number));
    assert.deepEqual(debug("often"), often);
  }
  assert.deepEqual([registered.size, registered.has(often.command), registered.has(once.command)], [MAX_COMMANDS, true, false]);
  bound.dispose();
  assert.equal(registered.size, 0);
});
