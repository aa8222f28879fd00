#!/usr/bin/env bash
# Builds the last release, or that of the given commit, from git and with its own dependencies, unless the cache has it.
# Prints its directory.
set -euo pipefail
cd "$(dirname "$0")/../.."

readonly RELEASED=${1:-e5657b6e}
built="${XDG_CACHE_HOME:-$HOME/.cache}/holdfast/releases/$RELEASED"

if [ ! -f "$built/dist/package.json" ]; then
  echo "Building the release $RELEASED in $built"
  if ! git cat-file -e "$RELEASED^{commit}" 2>/dev/null && ! git fetch --quiet --unshallow; then
    echo "This checkout lacks the commit $RELEASED: use a clone with the whole history."
    exit 1
  fi
  mkdir -p "${built%/*}"
  draft=$(mktemp -d "$built.XXXXXX")
  trap 'rm -rf "$draft"' EXIT
  git archive "$RELEASED" | tar -x -C "$draft"
  (cd "$draft" && sh bundle/dependencies.sh && node bundle/main.ts)
  rm -rf "$draft/node_modules" "$built"
  mv "$draft" "$built"
fi >&2
echo "$built"
