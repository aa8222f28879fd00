#!/bin/bash
# `make kube-test`: starts a cluster of three nodes, loads this checkout and the last release as images, runs the
# tests of this folder in the cluster's network, and ends the cluster. The arguments are vitest's.
set -euo pipefail
cd "$(dirname "$0")/../.."

readonly RELEASED=039cc481
dir=${KUBE_DIR:-/var/tmp/holdfast-kube}
cluster() { test/kube/cluster/cluster.sh "$dir" "$@"; }

build_released() {
  [ ! -f "$dir/released/$RELEASED" ] || return 0
  rm -rf "$dir/released"
  mkdir "$dir/released"
  git archive $RELEASED | tar -x -C "$dir/released"
  ln -s "$PWD/node_modules" "$dir/released/node_modules"
  node "$dir/released/bundle/main.ts"
  touch "$dir/released/$RELEASED"
}

# A cluster that somebody has started with cluster.sh is used and left running.
if ! cluster run true 2>/dev/null; then
  trap 'cluster down' EXIT
  echo "Starting Kubernetes in $dir; the first time, its packages take some minutes"
  cluster up 3
fi
build_released
cluster image "$dir/released/dist" released
cluster image dist current
cluster run vitest run --project kube --no-file-parallelism --reporter verbose "$@"
