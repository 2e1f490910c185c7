#!/usr/bin/env bash
# `check-packages.sh TARGET DIST [--vsix]` installs this machine's packages from DIST as a user without Rust does: the archive, the
# npm packages and, if asked, the executable in the .vsix. Each must match its checksum and find a planted bug.
set -euo pipefail
target=$1 dist=$(cd "$2" && pwd) vsix=${3:-}
scripts=$(cd "$(dirname "$0")" && pwd)
version=$("$scripts/version.sh")
version=${version#v}
platform=$(node -p 'process.platform + "-" + process.arch')
work=$(mktemp -d)
trap 'cd / && rm -rf "$work"' EXIT

# A folder that cargo shares with node or the shell has to stay.
IFS=: read -ra folders <<<"$PATH"
path=""
for folder in "${folders[@]}"; do
  if [ ! -x "$folder/cargo" ] || [ -x "$folder/node" ] || [ -x "$folder/sh" ]; then path+="${path:+:}$folder"; fi
done
PATH=$path
if command -v cargo >/dev/null; then echo "note: cargo stays on PATH, in a folder with other programs"; fi

cd "$dist"
if command -v sha256sum >/dev/null; then sha256sum -c SHA256SUMS; else shasum -a 256 -c SHA256SUMS; fi

cd "$work"
tar -xzf - <"$dist/bellwether-$target.tar.gz"
"$scripts/find-bug.sh" ./bellwether
# Without `crt-static`, it starts on a runner, but not on a Windows that lacks the Visual C++ runtime.
if [ -f bellwether.exe ] && grep -qi 'vcruntime[0-9_]*\.dll' bellwether.exe; then
  echo "bellwether.exe needs the Visual C++ runtime: build it with -C target-feature=+crt-static" >&2
  exit 1
fi

if [ "$vsix" = --vsix ]; then
  unzip -q "$dist/bellwether-$platform-$version.vsix" -d vsix
  "$scripts/find-bug.sh" vsix/extension/server/bellwether
fi

mkdir "$work/my project"
cd "$work/my project"
echo '{ "private": true }' >package.json
# Offline, so that nothing comes from a registry, and with a cache that is deleted afterwards.
npm install --offline --cache "$work/npm-cache" --no-audit --no-fund --save-dev "$dist/bellwether-$version.tgz" "$dist/bellwether-cli-$platform-$version.tgz"
"$scripts/find-bug.sh" npx --no bellwether
