#!/bin/sh
# npm's `prepare`: makes dist/ after an installation in a checkout, before `npm pack`, and for an installation
# from git. In a global installation from git, npm leaves out the dependencies that this needs.
set -e
node --input-type=module <shared/io/check-node.ts
if [ ! -d node_modules/rolldown ]; then
  echo 'Holdfast cannot be built without its devDependencies: run "npm ci" in a checkout, or, to install it' \
    'globally from git, clone it and run "./install.sh --global".' >&2
  exit 1
fi
node bundle/main.ts
