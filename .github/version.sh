#!/usr/bin/env bash
# Prints the release tag of these sources: `v` and the version in Cargo.toml.
set -euo pipefail
sed -n 's/^version = "\(.*\)".*/v\1/p' "$(dirname "$0")/../Cargo.toml" | grep -m 1 .
