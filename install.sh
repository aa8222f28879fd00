#!/bin/sh
# Builds this checkout, and installs it into the npm project of the current directory. Arguments go to
# `npm install`: with --global it is installed for the whole machine.
#
# npm 12 refuses git URLs and skips install scripts, and many users switch them off in any version. So the
# package is built here and has no scripts.
set -eu
checkout=$(dirname -- "$(readlink -f -- "$0")")
draft=$(mktemp -d)
trap 'rm -rf "$draft"' EXIT
trap 'exit 130' HUP INT TERM

# A project's package.json names the tarball, so it stays there.
case " $* " in
  *' -g '* | *' --global '* | *' --location=global '*) home=$draft ;;
  *) home=$(npm prefix --loglevel=error) ;;
esac
if [ "$home" -ef "$checkout" ]; then
  echo "Run $checkout/install.sh in the directory of your project, or with --global. Here, run: make up" >&2
  exit 1
fi

(
  cd "$checkout"
  [ node_modules/.package-lock.json -nt package-lock.json ] || sh bundle/dependencies.sh
  PATH=$checkout/node_modules/.bin:$PATH node bundle/main.ts
  # A running server may be writing its compiled code to dist/node_modules.
  tar -cf "$draft/files.tar" --exclude node_modules dist LICENSE README.md package.json
)
tarball=$(
  cd "$draft" && tar -xf files.tar && npm pkg delete scripts devDependencies --loglevel=error &&
    npm pack --loglevel=error --pack-destination "$home"
)
# Shallow: our Node stays inside the package, and is not linked where the project's scripts would find it.
npm install --install-strategy=shallow "$@" "$home/$tarball"
