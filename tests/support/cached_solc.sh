#!/bin/sh
# `cached_solc.sh FOLDER SOLC ARGUMENT...` runs solc for forge, and stores its answers in FOLDER.
# Forge puts the text of every source into the input, so the input determines the answer.
set -eu
folder=$1 solc=$2
shift 2
mkdir -p "$folder"
work=$(mktemp -d "$folder/.XXXXXX")
trap 'rm -rf "$work"' EXIT
case " $* " in
  *" --standard-json "*) cat ;;
  *) echo "$*" ;;
esac >"$work/input"
answer=$folder/$(git hash-object --stdin <"$work/input")
if [ ! -f "$answer" ]; then
  "$solc" "$@" <"$work/input" >"$work/output"
  mv "$work/output" "$answer"
fi
cat "$answer"
