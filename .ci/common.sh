# shellcheck shell=bash
# Shared by the scripts in this folder. Builds and tools go into the user's cache folder, so every clone reuses them.
set -euo pipefail
cd "$(dirname "$0")/.."
cache="${XDG_CACHE_HOME:-$HOME/.cache}/bellwether"
export CARGO_TARGET_DIR="$cache/build/target"

# Copies the work tree to a fixed folder, commits it there and enters that folder. Cargo goes by paths and modification
# times, so it would rebuild everything in each clone. In the copy, a file is touched only if its content has changed.
enter_copy() {
  local copy="$cache/build/source" tree
  # The copy gets a new commit in each run, for which cargo would build the server again.
  export BELLWETHER_COMMIT=work-tree
  if [ "$PWD" -ef "$copy" ]; then return; fi
  git init --quiet "$copy"
  # One run at a time. Close this descriptor for commands whose children may outlive them.
  exec 9>"$cache/build/lock"
  if command -v flock >/dev/null && ! flock --nonblock 9; then
    echo "waiting for another run in $copy" >&2
    flock 9
  fi
  tree=$(git ls-files -z --cached --others --exclude-standard | {
    export GIT_DIR="$copy/.git" GIT_WORK_TREE="$PWD" GIT_INDEX_FILE="$copy/.git/incoming"
    rm -f "$GIT_INDEX_FILE"
    git update-index --add --remove -z --stdin && git write-tree
  })
  cd "$copy"
  git reset --quiet --hard "$(git -c user.name=ci -c user.email= commit-tree -m "Work tree" "$tree")"
  git clean --quiet -dx --force
}

# `tool NAME VERSION ARGUMENT...` runs a pinned tool. The first run installs it from conda-forge, or else builds it.
tool() {
  local name=$1 version=$2 root="$cache/tools/$1-$2"
  shift 2
  if [ ! -x "$root/bin/$name" ]; then
    rm -rf "$root"
    if ! micromamba create --quiet --yes --prefix "$root" --override-channels --channel conda-forge "$name=$version" &>/dev/null; then
      if [ "$name" = actionlint ]; then
        echo "$name $version is not a crate: install micromamba, or put its executable in $root/bin" >&2
        return 1
      fi
      echo "$name $version is not available through micromamba; building it"
      # Unoptimised: the build takes much longer than the run.
      CARGO_PROFILE_RELEASE_OPT_LEVEL=0 CARGO_PROFILE_RELEASE_DEBUG=false CARGO_PROFILE_RELEASE_LTO=off \
        cargo install --locked --root "$root" --target-dir "$root/target" "$name@$version"
      rm -rf "$root/target"
    fi
  fi
  "$root/bin/$name" "$@"
}
