// `node shared_solc.cjs WORKER_SCRIPT COMPILERS` keeps compilers loaded for all test executables, and prints its port.
//
// A client names a release, and the rest is the protocol of solc_worker.js. A client that says `hold` keeps the server
// alive. It ends soon after the last of those has left, and its workers end with it.
"use strict";

const { spawn } = require("node:child_process");
const fs = require("node:fs");
const net = require("node:net");
const path = require("node:path");

// Long enough for cargo to run the suites that need no compiler.
const LINGER_MS = 60_000;
// Each takes a few hundred MB.
const MAX_IDLE_WORKERS = 10;

const [script, compilers] = process.argv.slice(2);
// The workers that are not compiling, the most recently used last.
const idle = [];
const greetings = new Map();
let holders = 0;
let exitTimer = setTimeout(process.exit, LINGER_MS);

const server = net.createServer({ noDelay: true }, (client) => {
  // A client may be killed at any time.
  client.on("error", () => client.destroy());
  serve(client).catch(() => client.destroy());
});
server.listen(0, "127.0.0.1", () => process.stdout.write(`${server.address().port}\n`));
// Another program may get the port next.
process.on("exit", () => fs.rmSync("port", { force: true }));

async function serve(client) {
  const requests = lines(client);
  const release = String(await nextLine(requests)).trim();
  if (release === "hold") return hold(client, requests);
  // Any local user can connect, and must not choose the code that runs.
  if (!/^\d+\.\d+\.\d+$/.test(release)) throw new Error("not a release");

  if (!greetings.has(release)) giveBack(await take(release));
  client.write(greetings.get(release));
  for await (const request of requests) {
    const worker = await take(release);
    worker.input.write(request);
    client.write(await nextLine(worker.answers));
    giveBack(worker);
  }
}

async function hold(client, requests) {
  holders += 1;
  clearTimeout(exitTimer);
  client.write("held\n");
  try {
    await requests.next();
  } finally {
    holders -= 1;
    if (holders === 0) exitTimer = setTimeout(process.exit, LINGER_MS);
  }
}

// An idle worker, or else a new one.
async function take(release) {
  const index = idle.findLastIndex((worker) => worker.release === release && worker.input.writable);
  if (index >= 0) return idle.splice(index, 1)[0];

  const folder = path.join(compilers, release, "node_modules/solc");
  const child = spawn(process.execPath, [script, folder], { stdio: ["pipe", "pipe", "ignore"] });
  child.stdin.on("error", () => child.kill());
  const answers = lines(child.stdout);
  greetings.set(release, await nextLine(answers));
  return { release, input: child.stdin, answers };
}

function giveBack(worker) {
  idle.push(worker);
  if (idle.length > MAX_IDLE_WORKERS) idle.shift().input.end();
}

async function nextLine(source) {
  const { value, done } = await source.next();
  if (done) throw new Error("the stream has ended");
  return value;
}

// Each line with its line break. `readline` would also break at U+2028, which JSON allows in a string.
async function* lines(stream) {
  let parts = [];
  for await (let chunk of stream) {
    for (let end = chunk.indexOf("\n"); end >= 0; end = chunk.indexOf("\n")) {
      yield Buffer.concat([...parts, chunk.subarray(0, end + 1)]);
      parts = [];
      chunk = chunk.subarray(end + 1);
    }
    parts.push(chunk);
  }
}
