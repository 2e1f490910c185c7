// Preloaded into every Node.js process of `bellwether record`. It watches Hardhat's providers and appends their mined
// transactions to a log, one file per provider, which `crates/recorder/src/log.rs` reads. Its own requests only read, and it
// logs neither keys nor the signatures of transactions.
"use strict";

const { AsyncLocalStorage } = require("node:async_hooks");
const { randomUUID } = require("node:crypto");
const { tracingChannel } = require("node:diagnostics_channel");
const EventEmitter = require("node:events");
const { appendFileSync } = require("node:fs");
const path = require("node:path");

/**
 * @typedef {{ method: string, params?: unknown[] }} Request
 * @typedef {(request: Request) => Promise<unknown>} Send
 * @typedef {{ address: string, topics: string[], data: string }} Log
 * @typedef {{ transactionHash: string, transactionIndex: string, blockNumber: string, status?: string,
 *   contractAddress: string | null, logs: Log[] }} Receipt
 * @typedef {{ from: string, to: string | null, nonce: string, value: string, input: string,
 *   authorizationList?: unknown[] }} Transaction
 * @typedef {{ number: string, timestamp: string, transactions: string[] }} Block
 * @typedef {{ currentRunnable?: { type: string, file?: string, fullTitle(): string } }} MochaRunner
 * @typedef {{ name: string, fixture: boolean, file?: string | undefined }} Test
 */

const FOLDER = process.env.BELLWETHER_RECORD_LOG ?? "";
/** The innermost providers: of Hardhat up to 2.20, of later Hardhat 2, of Hardhat 3, and of a node in another process. */
const PROVIDERS = ["HardhatNetworkProvider", "EdrProviderWrapper", "EdrProvider", "HttpProvider"];
const SENDS = /^eth_send(Raw)?Transaction$/;
const SIGNS = /^(eth_sign|personal_sign|eth_signTypedData(_v\d)?)$/;
const CONTROLS = /^(?:evm|hardhat|anvil)_(snapshot|revert|reset|mine|increaseTime|set(?:NextBlockTimestamp|Balance|Code|StorageAt))$/;
/** The most blocks that are read from the history of a node that was already running. */
const MAX_HISTORY = 10_000;
/** The most addresses of one transaction that are checked for new code. */
const MAX_ADDRESSES = 64;

/** What this process may still log. */
const budget = { events: 200_000, bytes: 512 << 20 };
/** @type {AsyncLocalStorage<Test>} The running test or suite of `node:test`. */
const nodeTest = new AsyncLocalStorage();
/** @type {AsyncLocalStorage<{ chain: Chain, isOpen: boolean }>} The request on whose behalf code runs. */
const outerRequest = new AsyncLocalStorage();
/** @type {MochaRunner | undefined} */
let mocha;

/** The log of one provider. */
class Chain {
  /** @type {"new" | "recording" | "ignored"} */
  state = "new";
  file = path.join(FOLDER, `${randomUUID()}.jsonl`);
  /** @type {Promise<unknown>} Ends when all earlier changes are logged. */
  queue = Promise.resolve();
  /** @type {Set<string>} The hashes of unmined transactions. */
  pending = new Set();
  /** @type {Map<string, number>} The addresses of known origin, with the block of their creation. */
  known = new Map();
  /** @type {Map<number, string[]>} The unmined transactions at each snapshot. */
  snapshots = new Map();
  test = currentTest();

  /** @param {Send} send @param {boolean} isInProcess */
  constructor(send, isInProcess) {
    this.send = send;
    this.isInProcess = isInProcess;
  }

  /** Forwards a request. Requests keep their order, and none runs between a change and its logging. @type {Send} */
  request(request) {
    const mayBeMined = request.method === "eth_getTransactionReceipt" && this.pending.size > 0;
    const isChange = [SENDS, SIGNS, CONTROLS].some((methods) => methods.test(request.method));
    const test = isChange ? currentTest() : this.test;
    const outer = outerRequest.getStore();
    // Hardhat 3 and its plugins call the provider while it serves a request. Queueing those calls would deadlock.
    if (outer?.chain === this && outer.isOpen) return isChange ? this.change(request, test) : this.send(request);
    const scope = { chain: this, isOpen: true };
    const serve = () => (isChange || mayBeMined ? this.change(request, test) : this.send(request));
    const result = this.queue.then(() => outerRequest.run(scope, serve)).finally(() => (scope.isOpen = false));
    if (isChange || mayBeMined) this.queue = result.catch(() => undefined);
    return result;
  }

  /** @param {Request} request @param {Test} test */
  async change(request, test) {
    const control = CONTROLS.exec(request.method)?.[1];
    this.test = test;
    if (this.state === "new" && control !== "reset") await this.guard(() => this.start());
    if (this.state === "recording" && control) await this.guard(() => this.logMined());
    const result = await this.send(request).catch(async (/** @type {unknown} */ error) => {
      if (this.state === "recording" && SENDS.test(request.method)) await this.guard(() => this.logReverted(error));
      throw error;
    });
    if (control === "reset") this.state = "new";
    if (this.state !== "recording") return result;
    const { method, params = [] } = request;
    await this.guard(async () => {
      if (SENDS.test(method)) await this.logSent(String(result));
      else if (SIGNS.test(method)) this.log({ signed: { r: String(result).slice(0, 66), by: params[method === "personal_sign" ? 1 : 0] } });
      else await this.logControl(control, params, result);
    });
    return result;
  }

  /** A failure of the hook ends this chain's log, and never fails a test. @param {() => Promise<void>} work */
  async guard(work) {
    try {
      await work();
    } catch {
      // The error is not logged: it may quote a URL with an API key.
      this.ignore("unanswered");
    }
  }

  /** Why this chain is not recorded, if it is not. */
  async obstacle() {
    const metadata = /** @type {{ forkedNetwork?: unknown } | null} */ (await this.ask("hardhat_metadata").catch(() => null));
    if (!metadata && !this.isInProcess) return "live";
    const height = Number(await this.ask("eth_blockNumber"));
    // Early releases of Hardhat 2 have no metadata. There, only a fork starts above block 0.
    if (metadata ? metadata.forkedNetwork : height > 0) return "fork";
    return height > MAX_HISTORY ? "history" : undefined;
  }

  async start() {
    const obstacle = await this.obstacle();
    if (obstacle) {
      this.ignore(obstacle);
      return;
    }
    const height = Number(await this.ask("eth_blockNumber"));
    const accounts = /** @type {string[]} */ (await this.ask("eth_accounts"));
    const [chain_id, time] = [Number(await this.ask("eth_chainId")), Number((await this.block(0)).timestamp)];
    this.known = new Map(accounts.map((account) => [account.toLowerCase(), 0]));
    this.pending.clear();
    this.snapshots.clear();
    this.state = "recording";
    this.log({ start: { chain_id, accounts, time } });
    for (let number = 1; number <= height; number++) {
      for (const hash of (await this.block(number)).transactions) this.pending.add(hash);
    }
    await this.logMined();
  }

  /** @param {string | undefined} control @param {unknown[]} params @param {unknown} result */
  async logControl(control, params, result) {
    const [address, first, second] = params;
    const test = this.test;
    switch (control) {
      case "snapshot":
        this.snapshots.set(Number(result), [...this.pending]);
        this.log({ snapshot: Number(result) });
        break;
      case "revert":
        if (result) await this.logRevert(Number(params[0]));
        break;
      case "setBalance":
        this.log({ set: { test, action: { set_balance: { address, balance: first } } } });
        break;
      case "setStorageAt":
        this.log({ set: { test, action: { set_storage: { address, slot: first, value: second } } } });
        break;
      case "setCode":
        this.known.set(String(address).toLowerCase(), Number(await this.ask("eth_blockNumber")));
        this.log({ set: { test, action: { set_code: { address, code: first } } } });
        break;
      default:
        if (control && params.length > 0) this.log("travel");
        await this.logMined();
    }
  }

  /** @param {number} snapshot */
  async logRevert(snapshot) {
    const pending = this.snapshots.get(snapshot);
    // Another process took the snapshot.
    if (!pending) return this.start();
    this.pending = new Set(pending);
    const height = Number(await this.ask("eth_blockNumber"));
    for (const [address, block] of this.known) if (block > height) this.known.delete(address);
    this.log({ revert: snapshot });
  }

  /** @param {string} hash */
  async logSent(hash) {
    const receipt = await this.receipt(hash);
    if (receipt) await this.logMined([receipt]);
    else this.pending.add(hash);
  }

  /** Hardhat mines a transaction that reverts, and then throws an error with its hash. @param {unknown} error */
  async logReverted(error) {
    const { transactionHash, data } = /** @type {{ transactionHash?: unknown, data?: { txHash?: unknown } | null }} */ (error ?? {});
    const hash = transactionHash ?? data?.txHash;
    if (typeof hash === "string") await this.logSent(hash);
  }

  /** Logs these transactions and the pending ones that have been mined, in the chain's order. @param {Receipt[]} mined */
  async logMined(mined = []) {
    for (const hash of this.pending) {
      const receipt = await this.receipt(hash);
      if (receipt && this.pending.delete(hash)) mined.push(receipt);
    }
    mined.sort((a, b) => Number(a.blockNumber) - Number(b.blockNumber) || Number(a.transactionIndex) - Number(b.transactionIndex));
    for (const receipt of mined) await this.logTransaction(receipt);
  }

  /** @param {Receipt} receipt */
  async logTransaction({ transactionHash, blockNumber, contractAddress: address, logs, status }) {
    const [block, reverts] = [Number(blockNumber), Number(status) === 0];
    const [sent, { timestamp }] = await Promise.all([this.ask("eth_getTransactionByHash", transactionHash), this.block(block)]);
    const { from, to, nonce, value, input: data, authorizationList } = /** @type {Transaction} */ (sent);
    if (authorizationList?.length) this.log({ ignored: "delegation" });
    this.log({ transaction: { test: this.test, from, to, address, nonce: Number(nonce), value, data, block, time: Number(timestamp), reverts } });
    if (reverts) return;
    if (address) this.known.set(address, block);
    const inEvents = logs.flatMap((log) => [log.address, ...[...log.topics, log.data].flatMap(addressesIn)]);
    const named = [...new Set([to ?? [], inEvents, addressesIn(data)].flat())].filter((it) => !this.known.has(it));
    for (const it of named.slice(0, MAX_ADDRESSES)) await this.logCreation(it, block);
  }

  /** Bisects for the block in which an address got its code, if it has any. @param {string} address @param {number} block */
  async logCreation(address, block) {
    const hasCode = async (/** @type {number} */ number) => (await this.ask("eth_getCode", address, quantity(number))) !== "0x";
    if (!(await hasCode(block))) return;
    // Most contracts are named soon after their creation, so the steps start small.
    for (let without = -1, step = 1; block - without > 1; step *= 2) {
      const probe = Math.max(block - step, Math.floor((without + block) / 2));
      if (await hasCode(probe)) block = probe;
      else without = probe;
    }
    this.known.set(address, block);
    this.log({ created: { address, block } });
  }

  /** @param {object | string} event */
  log(event) {
    if (this.state !== "recording") return;
    const line = `${JSON.stringify(event)}\n`;
    budget.bytes -= line.length;
    if (--budget.events < 0 || budget.bytes < 0) this.ignore("limit");
    else appendFileSync(this.file, line);
  }

  /** @param {"live" | "fork" | "history" | "limit" | "unanswered"} reason */
  ignore(reason) {
    this.state = "ignored";
    try {
      appendFileSync(this.file, `${JSON.stringify({ ignored: reason })}\n`);
    } catch {
      process.emitWarning(`bellwether record cannot write ${this.file}`);
    }
  }

  /** @param {string} method @param {unknown[]} params */
  ask(method, ...params) {
    return this.send({ method, params });
  }

  /** @param {number} number */
  block(number) {
    return /** @type {Promise<Block>} */ (this.ask("eth_getBlockByNumber", quantity(number), false));
  }

  /** @param {string} hash */
  receipt(hash) {
    return /** @type {Promise<Receipt | null>} */ (this.ask("eth_getTransactionReceipt", hash));
  }
}

/** @param {number} number */
function quantity(number) {
  return `0x${number.toString(16)}`;
}

/** The words of ABI-encoded data, counted from its end, that look like addresses. @param {string} hex */
function addressesIn(hex) {
  const words = hex.slice(2 + ((hex.length - 2) % 64)).match(/.{64}/g) ?? [];
  return words.filter((word) => /^0{24}(?!0{8})/.test(word)).map((word) => `0x${word.slice(24)}`);
}

/** @returns {Test} */
function currentTest() {
  const vitest = /** @type {{ __vitest_worker__?: { filepath?: string, current?: { name: string, type: string } } }} */ (globalThis).__vitest_worker__;
  const runnable = mocha?.currentRunnable;
  const task = runnable ? { name: runnable.fullTitle(), type: runnable.type } : vitest?.current;
  const { name, fixture } = nodeTest.getStore() ?? { name: task?.name ?? "", fixture: task?.type !== "test" };
  // The round trip replaces lone surrogates, which the log's reader would reject.
  return { name: Buffer.from(name.replace(/[0-9a-f]{64,}/gi, "…").slice(0, 200)).toString(), fixture, file: runnable?.file ?? vitest?.filepath };
}

/**
 * Hardhat's providers and Mocha's runner are event emitters. `EventEmitter.init` sees each new one, from CommonJS or an
 * ES module, wherever its package is installed and without a module loader that could clash with the project's own.
 */
function watchEmitters() {
  const emitters = /** @type {{ init: (this: object, ...options: unknown[]) => void }} */ (/** @type {unknown} */ (EventEmitter));
  const init = emitters.init;
  emitters.init = function (...options) {
    init.apply(this, options);
    watch(this);
  };
}

/** @param {object} emitter */
function watch(emitter) {
  const name = typeof emitter.constructor === "function" ? emitter.constructor.name : "";
  if (name === "Runner" && "runTests" in emitter) mocha = /** @type {MochaRunner} */ (emitter);
  if (PROVIDERS.includes(name) && "request" in emitter) {
    const chain = new Chain(/** @type {Send} */ (emitter.request).bind(emitter), name !== "HttpProvider");
    emitter.request = chain.request.bind(chain);
  }
}

/** `node:test` traces the body of each test and suite. A hook runs in the context of its suite. */
function watchNodeTests() {
  tracingChannel("node.test").start.bindStore(nodeTest, (context) => {
    const { name, type } = /** @type {{ name: string, type: string }} */ (context);
    const fixture = type !== "test";
    return { name: fixture ? "" : name, fixture };
  });
}

if (FOLDER) {
  watchEmitters();
  watchNodeTests();
}
