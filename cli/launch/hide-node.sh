#!/bin/sh
# Keeps our Node out of the user's scripts. It runs in the package's directory, as npm's `postinstall`, and
# from launcher.sh where npm has skipped that. install.sh needs neither.
#
# npm links the programs of all hoisted packages into the project's node_modules/.bin, which is first on the
# PATH of every npm script. If the link were only removed, the next `npm install` would make it again. So a
# file that is not executable takes its place: npm leaves it alone, and a search of the PATH passes over it.
project=$(pwd -P)
while [ "$project" != "${project%/node_modules/?*}" ]; do
  project=${project%/node_modules/?*}
  link=$project/node_modules/.bin/node
  target=$(readlink "$link") || continue
  package=${target#../}
  package=${package%/bin/node}
  # Only the link to a package that we depend on, and the project does not.
  grep -qF "\"$package\":" package.json || continue
  case $package in node-*64) ;; *) continue ;; esac
  grep -qF "\"$package\":" "$project/package.json" && continue
  rm "$link" && echo "Holdfast keeps npm from linking $package here, so that your scripts use your Node." >"$link"
done
exit 0
