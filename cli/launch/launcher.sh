# The first lines of each program in the package's "bin"; bundle/programs.ts hides them from JavaScript.
#
# The shell replaces itself with Node. So the process that an init system starts, and whose pid it knows, is
# the server itself. The Node that came with the package is preferred: it is in the package's node_modules, or
# in one that the package is in.
holdfast_folder=$(command -p readlink -f -- "$0" 2>/dev/null || readlink -f -- "$0")
holdfast_folder=${holdfast_folder%/dist/cli/?*}
# npm may have linked that Node for the project's scripts, and skipped the script that undoes it.
if [ -L "$holdfast_folder/../.bin/node" ]; then
  (cd "$holdfast_folder" && sh dist/cli/launch/hide-node.sh) >/dev/null 2>&1 </dev/null
fi
# The operator's choice is never passed over: it may be the one with a patch.
if [ -n "${HOLDFAST_NODE-}" ]; then
  case $HOLDFAST_NODE:$("$HOLDFAST_NODE" -v 2>/dev/null </dev/null) in
    /*:v2[6-9].* | /*:v[3-9][0-9].*) exec "$HOLDFAST_NODE" "$0" "$@" ;;
  esac
  printf 'HOLDFAST_NODE must be the absolute path of a Node 26 or newer with node:ffi, and %s is not.\n' "$HOLDFAST_NODE" >&2
  exit 1
fi
while :; do
  for holdfast_node in "$holdfast_folder"/node_modules/node-*64/bin/node; do
    case $("$holdfast_node" -v 2>/dev/null </dev/null) in
      v2[6-9].* | v[3-9][0-9].*) exec "$holdfast_node" "$0" "$@" ;;
    esac
  done
  [ "$holdfast_folder" != "${holdfast_folder%/node_modules/?*}" ] || break
  holdfast_folder=${holdfast_folder%/node_modules/?*}
done
# Any other Node runs the program, or looks further (launch.ts).
command -v node >/dev/null && exec node "$0" "$@"
echo 'Holdfast needs Node 26 or newer, but there is no node on the PATH and none came with the package.' >&2
exit 1
