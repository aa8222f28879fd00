#!/bin/sh
# Makes dist/ before `npm pack`, and after `npm install` in a checkout. For a git URL, npm runs the latter in
# its clone, because there is a `prepack`. So the installed package needs no script of its own.
# In a global installation from git, npm leaves out the dependencies that this needs.
set -e
node --input-type=module <shared/io/check-node.ts
if [ ! -d node_modules/rolldown ]; then
  echo 'Holdfast cannot be built without its devDependencies: run "npm ci" in a checkout, or, to install it' \
    'globally from git, clone it and run "./install.sh --global".' >&2
  exit 1
fi
# npm sets this only in the clone that it makes of a git URL.
[ -n "${_PACOTE_NO_PREPARE_-}" ] || exec node bundle/main.ts

# There it hides what a script prints, so this goes to the terminal, if there is one.
say() { (printf '\r%s\n' "$@" >/dev/tty) 2>/dev/null || true; }
say 'Building Holdfast from git. This can take a few minutes ...'
node bundle/main.ts
say 'Holdfast is built. Once npm has ended, start it with: npx holdfast up'
