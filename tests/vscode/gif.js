// Makes a GIF of screenshots. A frame holds only the pixels that differ from the frame before, which keeps typing small.

"use strict";
const fs = require("node:fs");
const path = require("node:path");
const { provide, run } = require("./cache");

const PACKAGES = ["gifenc@1.0.3", "pngjs@7.0.0"];
/** The index that no colour has. */
const UNCHANGED = 255;
/** How many of the commonest colours are kept as they are. The quantiser would merge white with the panels' grey. */
const EXACT = 32;
/** GIF's disposal method that leaves a frame under the next one. */
const KEEP = 1;

/** Encodes `frames`, each a `png` and the `ms` for which it is shown. */
function gif(frames) {
  const folder = provide(PACKAGES.join("-"), (staging) => {
    fs.writeFileSync(path.join(staging, "package.json"), '{"private":true}');
    run("npm", ["install", "--ignore-scripts", "--no-audit", "--no-fund", ...PACKAGES], { cwd: staging, remedy: "npm must be able to fetch packages." });
  });
  const { GIFEncoder, nearestColorIndex, quantize } = require(path.join(folder, "node_modules/gifenc"));
  const { PNG } = require(path.join(folder, "node_modules/pngjs"));

  const images = frames.map(({ png }) => PNG.sync.read(png));
  const all = new Uint8Array(Buffer.concat(images.map(({ data }) => data)));
  const colours = byFrequency(all);
  const palette = [...colours.slice(0, EXACT).map(channels), ...quantize(all, UNCHANGED - EXACT)];
  const indices = new Map(colours.map((colour) => [colour, nearestColorIndex(palette, channels(colour))]));
  const table = Array.from({ length: UNCHANGED + 1 }, (_, index) => palette[index] ?? [0, 0, 0]);
  const encoder = GIFEncoder();
  let before;
  for (const [number, { data, width, height }] of images.entries()) {
    const pixels = Uint8Array.from({ length: width * height }, (_, at) => indices.get(colourAt(data, 4 * at)));
    const changes = pixels.map((colour, at) => (colour === before?.[at] ? UNCHANGED : colour));
    const options = before === undefined ? { palette: table } : { transparent: true, transparentIndex: UNCHANGED };
    encoder.writeFrame(changes, width, height, { ...options, delay: frames[number].ms, dispose: KEEP });
    before = pixels;
  }
  encoder.finish();
  return encoder.bytes();
}

/** The colours of RGBA pixels, the commonest first. */
function byFrequency(data) {
  const counts = new Map();
  for (let at = 0; at < data.length; at += 4) {
    const colour = colourAt(data, at);
    counts.set(colour, (counts.get(colour) ?? 0) + 1);
  }
  return [...counts.keys()].sort((one, other) => counts.get(other) - counts.get(one));
}

function colourAt(data, at) {
  return (data[at] << 16) | (data[at + 1] << 8) | data[at + 2];
}

function channels(colour) {
  return [colour >> 16, (colour >> 8) & 255, colour & 255];
}

module.exports = { gif };
