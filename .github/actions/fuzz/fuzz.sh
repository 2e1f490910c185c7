#!/usr/bin/env bash
# Fuzzes as the inputs of the action say, and fails as `bellwether fuzz` does. Everything that it writes is in .bellwether.
set -uo pipefail
mkdir -p .bellwether
out=.bellwether

if [ "$BELLWETHER_MODE" = prune ]; then
  minimise=(corpus minimise "$out/corpus" "$BELLWETHER_PATH")
  if [ "${BELLWETHER_TRUST:-false}" = true ]; then minimise+=(--trust); fi
  if [ -d "$out/corpus" ]; then bellwether "${minimise[@]}"; else echo "There is no corpus yet."; fi
  code=$?
  echo "exit-code=$code" >> "$GITHUB_OUTPUT"
  exit "$code"
fi

# The first push of a branch has no commit before it, and a forced push may have dropped it.
if [ -z "${BELLWETHER_BASE:-}" ] && git cat-file -e "${BELLWETHER_BEFORE_PUSH:-none}^{commit}" 2> /dev/null; then
  BELLWETHER_BASE=$BELLWETHER_BEFORE_PUSH
fi

options=(--corpus "$out/corpus" --findings "$out/findings" --lcov "$out/lcov.info" --html "$out/report.html")
options+=(--format sarif --out "$out/bellwether.sarif")
case "$BELLWETHER_MODE" in
  code-change)
    options+=(--seconds "$BELLWETHER_SECONDS" --until-quiet)
    if [ -n "${BELLWETHER_BASE:-}" ]; then options+=(--new-since "$BELLWETHER_BASE"); fi
    ;;
  batch) options+=(--seconds "$BELLWETHER_SECONDS") ;;
  coverage) options+=(--seconds "$BELLWETHER_SECONDS" --until-quiet) ;;
  *)
    echo "::error::mode: $BELLWETHER_MODE is not a mode; give one of code-change, batch, prune and coverage"
    exit 2
    ;;
esac
if [ "${BELLWETHER_TRUST:-false}" = true ]; then options+=(--trust); fi
found="found something"
if [ "${BELLWETHER_STRICT:-false}" = true ]; then
  options+=(--strict)
  found+=", or could not check everything"
fi

bellwether fuzz "$BELLWETHER_PATH" "${options[@]}" --progress plain
code=$?
echo "exit-code=$code" >> "$GITHUB_OUTPUT"
if [ "$BELLWETHER_MODE" = code-change ] && [ -n "${BELLWETHER_BASE:-}" ] && [ -n "${GITHUB_STEP_SUMMARY:-}" ]; then
  options=(--base "$BELLWETHER_BASE" --seconds "$BELLWETHER_SECONDS" --until-quiet=100000 --format markdown)
  if [ "${BELLWETHER_TRUST:-false}" = true ]; then options+=(--trust); fi
  # A change of behaviour is usually intended, so it does not fail the job.
  bellwether diff "$BELLWETHER_PATH" "${options[@]}" >> "$GITHUB_STEP_SUMMARY"
  if [ $? = 2 ]; then echo "::warning::Behaviour was not compared with $BELLWETHER_BASE: see above, or the job summary"; fi
fi
# Code scanning opens alerts for suppressed results too.
if grep -qs '"suppressions"' "$out/bellwether.sarif"; then
  if kept=$(jq 'del(.runs[].results[] | select(.suppressions))' "$out/bellwether.sarif"); then
    echo "$kept" > "$out/bellwether.sarif"
  else
    echo "::warning::Suppressed findings will show as alerts: install jq on the runner"
  fi
fi
case $code in
  0) echo "Nothing was found that counts." ;;
  1) echo "::error::Bellwether $found: see .bellwether/report.html, or the alerts of code scanning" ;;
  2) echo "::error::Bellwether could not run, or could fuzz nothing that was asked for: the reason is above" ;;
  *) echo "::error::Bellwether was interrupted" ;;
esac
if [ "$BELLWETHER_MODE" = coverage ] && [ "$code" = 1 ]; then code=0; fi
exit "$code"
