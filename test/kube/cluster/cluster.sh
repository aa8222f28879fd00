#!/bin/bash
# A real Kubernetes from Debian's and conda-forge's packages, without Docker and without pulling an image.
#
#   cluster.sh DIR up NODES            installs what is missing into DIR, and starts an empty cluster
#   cluster.sh DIR image DIST TAG      loads a built dist/ into the nodes, as holdfast:TAG
#   cluster.sh DIR run COMMAND...      runs kubectl, helm or a client in the cluster's network, with its DNS
#   cluster.sh DIR cut N | join N      pulls the cable of node N, or plugs it in again
#   cluster.sh DIR down                ends every process; the namespaces and mounts go with them
#
# Start it as root. The cluster runs in a user namespace whose root is an unprivileged ID outside, and in a network
# without a route out. With the real root, a kubelet would write this machine's sysctls and cgroups.
set -euo pipefail

readonly KUBERNETES=1.34
# The range is wide enough for the user IDs that OpenShift gives out.
readonly FIRST_ID=1000000 IDS=1100000000
# The control plane is .1 and node N is .1N; the pods of node N are in $PODS.N.0/24.
readonly LAN=10.200.0 PODS=10.244 SERVICES=10.96.0

[ $# -ge 2 ] || { sed -n '2,11s/^# \?//p' "$0" >&2; exit 2; }
dir=$(realpath -m "$1")
verb=$2
shift 2
here=$(dirname "$(realpath "$0")")
state=$dir/state
path=$dir/conda/bin:$dir/debian/usr/bin:$dir/debian/usr/sbin:/usr/sbin:/usr/bin:/sbin:/bin

fail() { echo "cluster.sh: $*" >&2; exit 1; }

# within SECONDS COMMAND...: repeats the command until it succeeds.
within() {
  local end=$((SECONDS + $1))
  shift
  until "$@" >/dev/null 2>&1; do
    [ $SECONDS -lt $end ] || fail "no success in time: $* (logs: $state/log)"
    sleep 0.5
  done
}

# start NAME COMMAND...: in the background, with a log. Linux divides a busy processor among sessions, so each has one.
start() { setsid "${@:2}" >>"$state/log/$1.log" 2>&1 </dev/null & }

source "$here/images.sh"
source "$here/control-plane.sh"
source "$here/node.sh"

# The first process of the cluster; fails if none runs.
first_process() {
  local parent
  parent=$(cat "$dir/pid" 2>/dev/null) && grep -qzxF "$dir/scripts/cluster.sh" "/proc/$parent/cmdline" 2>/dev/null &&
    pgrep -P "$parent"
}

# Of the cluster's namespaces it enters only the network, so that it can read and write the checkout.
run() {
  local first
  first=$(first_process) || fail "no cluster runs in $dir"
  PATH=$dir/conda/bin:$PATH:$path KUBECONFIG=$state/kubeconfig KUBECACHEDIR=$state/cache KUBE_CLUSTER=$dir \
    nsenter --target "$first" --net unshare --mount --propagation private \
    sh -c 'mount --bind "$0" /etc/resolv.conf && exec "$@"' "$state/resolv.conf" "$@"
}

up() {
  local nodes=${1:?a number of nodes} holder n
  [[ $nodes == [1-9] ]] || fail 'one to nine nodes'
  ! first_process >/dev/null || fail "a cluster runs in $dir already"
  [ "$(id -u)" = 0 ] || fail 'only root can map the user IDs that the cluster needs'
  install -d -m 0755 "$dir"
  install_tools
  make_base
  rm -rf "$state"
  install -d -o $FIRST_ID -g $FIRST_ID "$state" "$state/log"
  # The cluster's root may have no access to the checkout.
  install -D -t "$dir/scripts" "$here"/*.sh

  unshare --user sleep 60 &
  holder=$!
  within 5 test ! "/proc/$holder/ns/user" -ef /proc/self/ns/user
  echo "0 $FIRST_ID $IDS" >"/proc/$holder/uid_map"
  echo "0 $FIRST_ID $IDS" >"/proc/$holder/gid_map"
  env -i -C / PATH="$path" HOME="$state" KUBECONFIG="$state/kubeconfig" setsid nsenter --target $holder --user \
    unshare --mount --net --pid --cgroup --uts --ipc --fork --kill-child --mount-proc \
    "$dir/scripts/cluster.sh" "$dir" control-plane "$nodes" >"$state/log/start.log" 2>&1 </dev/null &
  echo $! >"$dir/pid"
  within 10 first_process
  kill $holder

  for n in $(seq "$nodes"); do within 180 test -S "$state/node-$n/containerd.sock"; done
  load_image localhost/pause:1 '{"User": "65535:65535", "Entrypoint": ["/usr/bin/sleep", "infinity"]}' base.tar
  for n in $(seq "$nodes"); do within 180 run kubectl wait --for=condition=Ready "node/node-$n"; done
  within 60 run kubectl get serviceaccount default
  # For 120 s by default, a source port whose SYN went unanswered leads to the same pod again. One scenario's fault
  # would then refuse connections in later ones. No client of the tests waits longer than 10 s for a connection.
  within 60 run sysctl net.netfilter.nf_conntrack_tcp_timeout_syn_sent=10
}

down() {
  local first
  first=$(first_process) || return 0
  kill -KILL "$first"
  within 60 test ! -e "/proc/$first"
  rm "$dir/pid"
}

case $verb in
  up | down | image | run) "$verb" "$@" ;;
  cut) run ip link set "cable-${1:?a node}" nomaster ;;
  join) run ip link set "cable-${1:?a node}" master lan ;;
  control-plane | node)
    [ $$ = 1 ] || fail "$verb is started by up"
    "as_${verb/-/_}" "$@"
    ;;
  *) fail "unknown verb '$verb'" ;;
esac
