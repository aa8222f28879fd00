#!/bin/sh
# Builds this checkout, writes its npm tarball into the given absolute directory, and prints the file's name.
#
# npm 12 refuses git URLs and skips install scripts, and many users switch them off in any version. So the
# package is built here and has no scripts.
set -eu
cd "$(dirname -- "$0")/.."
draft=$(mktemp -d)
trap 'rm -rf "$draft"' EXIT
trap 'exit 130' HUP INT TERM

node --input-type=module <shared/io/check-node.ts
[ node_modules/.package-lock.json -nt package-lock.json ] || sh bundle/dependencies.sh >&2
node bundle/main.ts
# A running server may be writing its compiled code to dist/node_modules.
tar -cf "$draft/files.tar" --exclude node_modules dist LICENSE README.md package.json
# The build reads .git itself, and finds no commit in a linked work tree or among packed refs.
commit=$(git --git-dir=.git rev-parse --short=8 HEAD 2>/dev/null) || commit=
cd "$draft"
tar -xf files.tar
[ -z "$commit" ] || (cd dist && npm pkg set commit="$commit" --loglevel=error)
# npm's trusted publishing compares this with the repository whose workflow publishes.
[ -z "${REPOSITORY-}" ] || npm pkg set repository.type=git repository.url="$REPOSITORY" --loglevel=error
npm pkg delete scripts devDependencies --loglevel=error
npm pack --loglevel=error --pack-destination "$1"
