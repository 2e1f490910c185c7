#!/usr/bin/env bash
# Puts a release of Bellwether on PATH, unless there is one already.
set -euo pipefail
if command -v bellwether >/dev/null; then
  bellwether --version
  exit 0
fi

fail() {
  echo "::error::$1"
  exit 2
}

build="build it, and put it on PATH before this step"
case "$RUNNER_OS-$RUNNER_ARCH" in
  Linux-X64) target=x86_64-unknown-linux-gnu ;;
  Linux-ARM64) target=aarch64-unknown-linux-gnu ;;
  macOS-X64) target=x86_64-apple-darwin ;;
  macOS-ARM64) target=aarch64-apple-darwin ;;
  Windows-X64) target=x86_64-pc-windows-msvc ;;
  Windows-ARM64) target=aarch64-pc-windows-msvc ;;
  *) fail "there is no release of Bellwether for $RUNNER_OS on $RUNNER_ARCH; $build" ;;
esac
if [ -z "${BELLWETHER_REPOSITORY:-}" ]; then
  fail "an action that is used by its path has no repository to download Bellwether from; $build"
fi

# The action's ref may be a commit or a branch, which names no release. The sources around the action have the version.
version=${BELLWETHER_VERSION:-}
if [ -z "$version" ]; then
  version=$("$(dirname "$0")/../../version.sh") || fail "the action's sources have no version; set the input \`version\`"
fi

folder="$RUNNER_TEMP/bellwether" archive="bellwether-$target.tar.gz"
mkdir -p "$folder"
gh release download "$version" --repo "$BELLWETHER_REPOSITORY" --pattern "$archive" --dir "$folder" --clobber ||
  fail "cannot download $archive of release $version from $BELLWETHER_REPOSITORY; set the input \`version\` to a release, or $build"
# tar gets no path, because that of Git Bash takes a drive letter for a host.
(cd "$folder" && tar -xzf "$archive") || fail "$archive of release $version is damaged; run the job again"
"$folder/bellwether" --version
echo "$folder" >> "$GITHUB_PATH"
