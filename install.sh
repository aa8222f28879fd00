#!/bin/sh
# Builds this checkout, and installs it into the npm project of the current directory. Arguments go to
# `npm install`: with --global it is installed for the whole machine.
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

tarball=$(sh "$checkout/bundle/pack.sh" "$home")
# Shallow: our Node stays inside the package, and is not linked where the project's scripts would find it.
npm install --install-strategy=shallow "$@" "$home/$tarball"
