#!/usr/bin/env bash
# Stands first on PATH as `node`, and relays the input of `solc_worker.js PACKAGE` to shared_solc.cjs. Anything else runs in Node.
node='@NODE@' compilers='@COMPILERS@'
package=${2-}
release=${package%/node_modules/solc}
release=${release##*/}
if [[ ${1-} != */solc_worker.js || $* == *--version* || ! $package -ef $compilers/$release/node_modules/solc ]]; then
  # A version manager's `node` may search PATH again.
  PATH=${PATH//"${0%/*}:"/} exec "$node" "$@"
fi

read -r port <"${0%/*}/port"
exec 3<>"/dev/tcp/127.0.0.1/$port"
echo "$release" >&3
if [[ $* == *--standard-json* ]]; then
  echo "{\"id\":0,\"input\":$(tr -d '\n')}" >&3
  # Fails if there is no output, so that cached_solc.sh stores nothing.
  export LC_ALL=C
  head -n 2 <&3 | sed -n 's/}$//; s/^{"id":0,"output"://p' | grep .
else
  cat <&3 &
  cat >&3
  kill $!
fi
