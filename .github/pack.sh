#!/usr/bin/env bash
# Packs the executable of a folder for a platform: `pack.sh TARGET FOLDER DIST` writes DIST/bellwether-TARGET.tar.gz.
# STRIP names the target's strip, if that is not the host's.
set -euo pipefail
target=$1 folder=$2 dist=$3
root=$(cd "$(dirname "$0")/.." && pwd)
staging=$(mktemp -d)
trap 'rm -rf "$staging"' EXIT

executable=bellwether
if [ -f "$folder/bellwether.exe" ]; then executable=bellwether.exe; fi
cp "$folder/$executable" "$staging/"
# On Windows, debug information is in a file of its own.
if [ "$executable" = bellwether ] && ! "${STRIP:-strip}" -S "$staging/$executable"; then
  echo "cannot remove the debug information: set STRIP to a strip for $target" >&2
  exit 1
fi
cp "$root/LICENSE-MIT" "$root/LICENSE-APACHE" "$staging/"
mkdir -p "$dist"
# Git Bash's tar takes a drive letter for a host, so it gets no path. That of macOS would add `._` files.
(cd "$staging" && COPYFILE_DISABLE=1 tar -cf - "$executable" LICENSE-MIT LICENSE-APACHE) | gzip > "$dist/bellwether-$target.tar.gz"
