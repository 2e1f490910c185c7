# shellcheck shell=bash
# Shared by the scripts in this folder. Builds and tools go into the user's cache folder, so every clone reuses them.
set -euo pipefail
cd "$(dirname "$0")/.."
cache="${XDG_CACHE_HOME:-$HOME/.cache}/bellwether"
export CARGO_TARGET_DIR="${CARGO_TARGET_DIR:-$cache/target}"
# A new clone cannot reuse incremental state, and a panic names its line without debug information. Both lengthen the build.
export CARGO_INCREMENTAL="${CARGO_INCREMENTAL:-0}" CARGO_PROFILE_DEV_DEBUG="${CARGO_PROFILE_DEV_DEBUG:-false}"

# `tool NAME VERSION ARGUMENT...` runs a pinned tool. The first run installs it from conda-forge, or else builds it.
tool() {
  local name=$1 version=$2 root="$cache/tools/$1-$2"
  shift 2
  if [ ! -x "$root/bin/$name" ]; then
    rm -rf "$root"
    if ! micromamba create --quiet --yes --prefix "$root" --override-channels --channel conda-forge "$name=$version" &>/dev/null; then
      echo "$name $version is not available through micromamba; building it"
      # Unoptimised: the build takes much longer than the run.
      CARGO_PROFILE_RELEASE_OPT_LEVEL=0 CARGO_PROFILE_RELEASE_DEBUG=false CARGO_PROFILE_RELEASE_LTO=off \
        cargo install --locked --root "$root" --target-dir "$root/target" "$name@$version"
      rm -rf "$root/target"
    fi
  fi
  "$root/bin/$name" "$@"
}
