# A node: the first process of its own namespaces. It has no cgroups, so it enforces no limits. A part of cluster.sh.

write_node_files() {
  local n=$1 home=$2
  cat >containerd.toml <<END
version = 2
root = "/var/lib/containerd"
grpc.address = "$home/containerd.sock"
disabled_plugins = ["io.containerd.internal.v1.opt"]
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "localhost/pause:1"
disable_cgroup = true
disable_apparmor = true
disable_hugetlb_controller = true
restrict_oom_score_adj = true
cni = {bin_dir = "$dir/debian/usr/lib/cni", conf_dir = "$home/cni"}
END
  cat >cni/pods.conflist <<END
{"cniVersion": "1.0.0", "name": "pods", "plugins": [{"type": "ptp",
  "ipam": {"type": "host-local", "subnet": "$PODS.$n.0/24", "routes": [{"dst": "0.0.0.0/0"}]}}]}
END
  cat >kubelet.yaml <<END
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
featureGates: {KubeletInUserNamespace: true}
containerRuntimeEndpoint: unix://$home/containerd.sock
authentication: {anonymous: {enabled: true}, webhook: {enabled: false}}
authorization: {mode: AlwaysAllow}
clusterDNS: [$LAN.1]
clusterDomain: cluster.local
resolvConf: ""
cgroupsPerQOS: false
enforceNodeAllocatable: []
failCgroupV1: false
failSwapOn: false
localStorageCapacityIsolation: false
makeIPTablesUtilChains: false
volumePluginDir: /var/lib/flex
# An image that is collected could not be pulled again.
imageGCHighThresholdPercent: 100
evictionHard: {memory.available: 1Mi}
END
}

# start_proxy NODE LOG: kube-proxy wants the name of a node, also where there is none. It sets no sysctl of conntrack.
start_proxy() {
  cat >proxy.yaml <<END
apiVersion: kubeproxy.config.k8s.io/v1alpha1
kind: KubeProxyConfiguration
mode: nftables
clusterCIDR: $PODS.0.0/16
clientConnection: {kubeconfig: $state/kubeconfig}
conntrack: {maxPerCore: 0, tcpEstablishedTimeout: 0s, tcpCloseWaitTimeout: 0s}
END
  start "proxy-$2" kube-proxy --config proxy.yaml --hostname-override "$1"
}

as_node() {
  local n=$1 nodes=$2 home=$state/node-$1 other
  mkdir -p "$home"/{lib,log,cni}
  cd "$home"
  hostname "node-$n"
  mount -t tmpfs tmpfs /run
  mount --bind lib /var/lib
  mount --bind log /var/log
  mount --make-rshared /
  ip link set lo up
  ip address add "$LAN.1$n/24" dev eth0
  ip link set eth0 up
  ip route add $SERVICES.0/24 dev eth0
  for other in $(seq "$nodes"); do
    [ "$other" = "$n" ] || ip route add "$PODS.$other.0/24" via "$LAN.1$other"
  done
  write_node_files "$n" "$home"
  start "containerd-$n" containerd --config containerd.toml
  within 60 test -S containerd.sock
  start "kubelet-$n" kubelet --config kubelet.yaml --kubeconfig "$state/kubeconfig" --node-ip "$LAN.1$n"
  start_proxy "node-$n" "$n"
  wait
}
