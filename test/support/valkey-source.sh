#!/usr/bin/env bash
# Prints the path of the archive with Valkey's sources, for `make peer-tests`. It is Debian's source
# package, which apt-get fetches once into ~/.cache/holdfast-lua, from the mirror that this machine uses.
set -euo pipefail
cache=${XDG_CACHE_HOME:-$HOME/.cache}/holdfast-lua
source=valkey_8.1.1+dfsg1.orig.tar.xz
sum=d9bbd82eecb82f359e649a0007ad3dc1b47cc15afa626348ca86b73c4ae2c7ee

mkdir -p "$cache"
cd "$cache"
if ! test -e "$source"; then
  mkdir -p apt/lists/partial apt/archives/partial
  sed '/^$/q; s/^Types:.*/Types: deb-src/; s/^Suites:.*/Suites: trixie/' \
    /etc/apt/sources.list.d/debian.sources > apt/debian.sources
  apt=(apt-get -q -o Dir::Etc::sourcelist=/dev/null -o "Dir::Etc::sourceparts=$cache/apt")
  apt+=(-o "Dir::State::lists=$cache/apt/lists" -o "Dir::Cache=$cache/apt")
  "${apt[@]}" update >&2
  "${apt[@]}" source --download-only --tar-only valkey >&2
fi
echo "$sum  $source" | sha256sum --check --quiet >&2
echo "$cache/$source"
