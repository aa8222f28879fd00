#!/bin/sh
# Installs node_modules in the checkout, for make and install.sh. No script of any package runs.
#
# What npm says is kept for the case that it fails: then its first error is told. It writes
# node_modules/.package-lock.json last, so an interrupted installation starts again.
echo 'Installing the dependencies ...'
said=$(npm ci --include=dev --ignore-scripts --no-audit --no-fund --loglevel=error 2>&1) &&
  touch node_modules/.package-lock.json && exit 0
why=$(printf '%s\n' "$said" | sed -En 's/^npm (ERR!|error) //; /^(code|errno|syscall|path|dest) /d; /./{p;q;}')
echo "The dependencies could not be installed: $why (npm ci says more)." >&2
exit 1
