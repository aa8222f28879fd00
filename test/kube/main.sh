#!/bin/bash
# `make kube-test`: starts a cluster of three nodes, loads this checkout and the last release as images, runs the
# tests of this folder in the cluster's network, and ends the cluster. The arguments are vitest's.
set -euo pipefail
cd "$(dirname "$0")/../.."

dir=${KUBE_DIR:-/var/tmp/holdfast-kube}
cluster() { test/kube/cluster/cluster.sh "$dir" "$@"; }

# A cluster that somebody has started with cluster.sh is used and left running.
if ! cluster run true 2>/dev/null; then
  trap 'cluster down' EXIT
  echo "Starting Kubernetes in $dir; the first time, its packages take some minutes"
  cluster up 3
fi
released=$(test/released/build-last.sh)
rm -rf "$dir/released"
cp -r "$released" "$dir/released"
cluster image "$dir/released/dist" released
cluster image dist current
cluster run vitest run --project kube --no-file-parallelism --reporter verbose "$@"
