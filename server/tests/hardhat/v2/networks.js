// Serves a local node on the loopback interface, and sends one transfer each to it, to a fork of it, and to the same
// node while it answers like a live one. The values are 1, 2 and 3 wei.
const { once } = require("node:events");
const { createServer } = require("node:http");
const { json } = require("node:stream/consumers");
const { config, network } = require("hardhat");
const { createProvider } = require("hardhat/internal/core/providers/construction");

async function transfer(name, settings, value) {
  const networks = { [name]: { ...config.networks[name], ...settings } };
  const provider = await createProvider({ ...config, networks }, name);
  const [from, to] = await provider.send("eth_accounts");
  await provider.send("eth_sendTransaction", [{ from, to, value }]);
}

async function main() {
  const server = createServer(async (request, response) => {
    const { id, method, params } = await json(request);
    const isLive = request.url === "/live";
    let answer;
    if (isLive && method.startsWith("hardhat_")) answer = { error: { code: -32601, message: "no such method" } };
    else if (isLive && method === "eth_sendTransaction") answer = { result: `0x${"11".repeat(32)}` };
    else answer = { result: await network.provider.send(method, params ?? []) };
    response.end(JSON.stringify({ jsonrpc: "2.0", id, ...answer }));
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const url = `http://127.0.0.1:${server.address().port}`;
  await transfer("localhost", { url }, "0x1");
  await transfer("hardhat", { forking: { enabled: true, url, blockNumber: 1 } }, "0x2");
  await transfer("localhost", { url: `${url}/live` }, "0x3");
  process.exit(0);
}

main();
