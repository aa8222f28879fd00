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
  *' -g '* | *' --global '* | *' --location=global '*) home=$draft command=holdfast ;;
  *) home=$(npm prefix --loglevel=error) command='npx holdfast' ;;
esac
if [ "$home" -ef "$checkout" ]; then
  echo "Run $checkout/install.sh in the directory of your project, or with --global. Here, run: make up" >&2
  exit 1
fi

echo 'Building Holdfast. The first time, this can take a few minutes ...'
tarball=$(sh "$checkout/bundle/pack.sh" "$home")
echo "Installing $tarball ..."
npm install "$@" "$home/$tarball"
echo "Holdfast is installed. To start it, run: $command up"
