#!/usr/bin/env bash
# `record.sh COMMIT EXECUTABLE` records what a release writes and accepts, for `cli/compatibility.rs`. Needs jq.
# The folder COMMIT holds the release's bellwether.toml, and any sources to add to those of `project`.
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

request='{"jsonrpc":"2.0","id":1,"method":"initialize","params":{"capabilities":{}}}'
answer=$({ printf 'Content-Length: %d\r\n\r\n%s' "${#request}" "$request" && sleep 2; } | "$executable" lsp || true)
grep '"capabilities"' <<<"$answer" | sed 's/Content-Length.*//' | jq .result.capabilities >capabilities.json

rm -rf corpus findings
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cp -R ../project/. . "$work"
cd "$work"
"$executable" fuzz . --workers 1 --seed 1 --executions 30000 --format json \
  --out "$release/report.json" --corpus "$release/corpus" --findings "$release/findings" || [ $? = 1 ]
