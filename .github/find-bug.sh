#!/usr/bin/env bash
# `find-bug.sh COMMAND...` fails unless that Bellwether reports a planted bug in a new project. It runs in the current folder.
set -euo pipefail
project=$(mktemp -d)
trap 'rm -rf "$project"' EXIT

cat >"$project/Counter.sol" <<'SOLIDITY'
pragma solidity ^0.8.20;
contract Counter {
    uint256 count;
    function increment() external { count++; assert(count < 2); }
}
SOLIDITY
status=0
report=$("$@" fuzz "$project" --workers 1 --seed 1 --executions 2000 --format json) || status=$?
if [ "$status" != 1 ] || ! grep -q '"oracle": *"assertion"' <<<"$report"; then
  echo "$report"
  echo "$*: expected an assertion finding and exit code 1, got exit code $status" >&2
  exit 1
fi
echo "$* reports the failing assertion"
