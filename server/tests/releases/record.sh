#!/usr/bin/env bash
# `record.sh COMMIT EXECUTABLE` records what a release writes and accepts, for `cli/compatibility.rs`. Needs jq.
# The folder COMMIT holds the release's bellwether.toml, and any sources to add to those of `project`.
# Since 5e34eea8, the project COMMIT-tests is recorded too. So is each of these folders, if it exists: COMMIT-mutants; COMMIT-inputs; COMMIT-formats;
# COMMIT-recording, which needs the node_modules of Hardhat 2's test in HARDHAT_MODULES; COMMIT-fork, which needs anvil and curl.
set -euo pipefail
executable=$(realpath "$2")
cd "$(dirname "$0")/$1"
release=$PWD

# Prints one line for a command and for each of its subcommands, with their flags.
flags() {
  local help
  help=$("$executable" "$@" -h)
  echo "$*: $(grep -oE '^ +(-[a-zA-Z], )?--[a-z-]+' <<<"$help" | tr -d , | xargs)"
  awk '/^$/ { listed = 0 } listed && $1 != "help" { print $1 } /^Commands:/ { listed = 1 }' <<<"$help" |
    while read -r command; do flags "$@" "$command"; done
}
flags >flags.txt

# Every setting, with its default and its choices.
git show "$1:vscode-extension/package.json" |
  jq -c '[.contributes.configuration] | flatten | .[].properties | to_entries[]
    | {key: (.key | ltrimstr("bellwether.")), values: (.value.enum // [.value.default])}' >settings.jsonl

# Prints an LSP message with these fields.
send() {
  local message="{\"jsonrpc\":\"2.0\",$1}"
  printf 'Content-Length: %d\r\n\r\n%s' "${#message}" "$message"
}

answer=$({ send '"id":1,"method":"initialize","params":{"capabilities":{}}' && sleep 2; } | "$executable" lsp || true)
grep '"capabilities"' <<<"$answer" | sed 's/Content-Length.*//' | jq .result.capabilities >capabilities.json

rm -rf corpus findings shared accepted-1.json
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cp -R ../project/. . "$work"
cd "$work"
"$executable" fuzz . --workers 1 --seed 1 --executions 30000 --format json \
  --out "$release/report.json" --corpus "$release/corpus" --findings "$release/findings" || [ $? = 1 ]

# The first two releases have no samples of a fleet's findings and of accepted behaviour.
if [[ $1 == 4b5604b || $1 == 5b796c7 ]]; then exit; fi
"$executable" fuzz . --workers 1 --seed 1 --executions 30000 --join "$release/shared" >/dev/null || [ $? = 1 ]
rm -rf "$release"/shared/1/*/corpus
find "$release/shared" -mindepth 1 -maxdepth 1 ! -name 1 -exec rm -rf {} +

cp -R "$release/../accepted" fees
cd fees
git init --quiet && git add . && git -c user.name=test -c user.email=test@example.org commit --quiet --message first
{
  options=$(jq -nc --arg cache "$work/cache" '{cache: $cache, workers: 1}')
  send '"id":1,"method":"initialize","params":{"capabilities":{},"rootUri":"file://'"$PWD"'","initializationOptions":'"$options"'}'
  sleep 2
  send '"method":"initialized","params":{}'
  document=$(jq -Rsc --arg uri "file://$PWD/Fees.sol" '{uri: $uri, languageId: "solidity", version: 1, text: .}' Fees.sol)
  send '"method":"textDocument/didOpen","params":{"textDocument":'"$document"'}'
  for id in $(seq 2 60); do
    # Before the first build, nothing is accepted.
    if grep -qs Fees.sol "$work"/cache/projects/*/accepted-1.json; then break; fi
    sleep 2
    send '"id":'"$id"',"method":"workspace/executeCommand","params":{"command":"bellwether.acceptBehaviour","arguments":[]}'
  done
} | "$executable" lsp >/dev/null || true
sed "s|$PWD|ROOT|g; s|$(git rev-parse HEAD)|COMMIT|" "$work"/cache/projects/*/accepted-1.json >"$release/accepted-1.json"

if [[ $1 == 82cbfae ]]; then exit; fi

# Test steps, annotation findings, and a regression test with its support file.
rm -rf "$release"-tests/{corpus,findings,generated}
cp -R "$release-tests" "$work/tests"
cd "$work/tests"
"$executable" fuzz . --workers 1 --seed 1 --executions 5000 --format json \
  --out "$release-tests/report.json" --corpus "$release-tests/corpus" --findings "$release-tests/findings" || [ $? = 1 ]
"$executable" test "$(grep -l '"invariant can be broken' "$release-tests"/findings/*)"
"$executable" test "$(grep -l '"assertion can fail' "$release-tests"/findings/*)"
mkdir "$release-tests/generated"
cp test/*.bellwether.* "$release-tests/generated"

# Mutants with their ids, suppressions, stored results and tests.
if [ -d "$release-mutants" ]; then
  rm -rf "$release-mutants/generated"
  cp -R "$release-mutants" "$work/mutants"
  cd "$work/mutants"
  echo 'cache = "../mutants-cache"' >bellwether.toml
  "$executable" mutate --trust --workers 1 --seed 1 --executions 2000 --format json --write-tests |
    sed "s|$PWD|ROOT|g" >"$release-mutants/report.json"
  cp ../mutants-cache/projects/*/mutants-*.json "$release-mutants"
  mkdir "$release-mutants/generated"
  cp test/*.bellwether.* "$release-mutants/generated"
fi

# Gas limits, proxies and long sequences: in findings, in a corpus and in a fleet's records.
if [ -d "$release-inputs" ]; then
  cd "$release-inputs"
  rm -rf corpus findings shared
  # The search does not make every kind of call that a corpus can hold.
  if [ -d given ]; then cp -R given corpus; fi
  "$executable" fuzz . --workers 1 --seed 1 --executions 30000 --format json \
    --out report.json --corpus corpus --findings findings || [ $? = 1 ]
  "$executable" fuzz . --workers 1 --seed 1 --executions 30000 --join ./shared >/dev/null || [ $? = 1 ]
  find shared -mindepth 1 -maxdepth 1 ! -name 1 -exec rm -rf {} +
fi

# Sealed secrets, calls that share a transaction, and a named acceptance. The secret is made up.
if [ -d "$release-formats" ]; then
  cd "$release-formats"
  rm -rf corpus findings
  SAFE_CODE=0x$(printf 'made up' | sha256sum | cut -d' ' -f1) "$executable" fuzz . --trust --workers 1 --seed 1 --executions 3000 \
    --format json --out report.json --corpus corpus --findings findings || [ $? = 1 ]
  cd "$work/fees"
  sed -i 's/fee = to;/fee = to + 1;/' Fees.sol
  "$executable" accept Fees.sol:"$(grep -n 'fee = to' Fees.sol | cut -d: -f1)" "the fee is one more"
  cp Fees.sol "$release-formats/accepted.txt"
fi

# A recording, and a corpus and findings in its worlds.
if [ -d "$release-recording" ]; then
  rm -rf "$release"-recording/{corpus,findings}
  cp -R "$release/../../hardhat/v2" "$work/hardhat"
  cd "$work/hardhat"
  cp -R "$release-recording/contracts" .
  ln -s "$HARDHAT_MODULES" node_modules
  CI=true HARDHAT_DISABLE_TELEMETRY=true "$executable" record -- npx hardhat test
  cp -R bellwether-recordings "$release-recording"
  cd "$release-recording"
  "$executable" fuzz . --workers 1 --seed 1 --executions 3000 --format json \
    --out report.json --corpus corpus --findings findings || [ $? = 1 ]
fi

if [ ! -d "$release-fork" ]; then exit; fi

# The fork cache. It knows a node by its URL, so the port is that of the project's foundry.toml.
rm -rf "$release-fork/forks"
cp -R "$release-fork" "$work/fork"
cd "$work/fork"
HOME=$work anvil --port 18547 --chain-id 1 >anvil.log &
anvil=$!
trap 'kill "$anvil"; rm -rf "$work"' EXIT
until grep -q 'Listening on' anvil.log; do
  kill -0 "$anvil"
  sleep 0.1
done
export NO_PROXY=127.0.0.1
rpc() {
  curl --silent --fail --json "{\"jsonrpc\":\"2.0\",\"id\":1,\"method\":\"$1\",\"params\":[$2]}" 127.0.0.1:18547 >/dev/null
}
cell=$(printf '"0x%040x"' 0xce11)
# This code returns slot 0.
rpc anvil_setCode "$cell"',"0x5f545f5260205ff3"'
rpc anvil_setStorageAt "$cell,$(printf '"0x0","0x%064x"' 7)"
rpc anvil_setBalance "$cell"',"0x5"'
rpc anvil_mine '"0x2"'
echo 'cache = "../cache"' >bellwether.toml
"$executable" fuzz . --trust --workers 1 --seed 1 --executions 100
cp -R ../cache/forks "$release-fork"
