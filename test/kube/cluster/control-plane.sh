# The control plane: the first process of the outer namespaces. A part of cluster.sh.

make_credentials() {
  local token
  token=$(openssl rand -hex 16)
  openssl req -x509 -newkey rsa:2048 -nodes -days 30 -subj /CN=test -keyout ca.key -out ca.crt
  openssl req -x509 -newkey rsa:2048 -nodes -days 30 -subj /CN=kubernetes -keyout api.key -out api.crt \
    -CA ca.crt -CAkey ca.key -addext basicConstraints=CA:FALSE \
    -addext "subjectAltName=IP:$LAN.1,IP:$SERVICES.1,DNS:kubernetes.default.svc"
  openssl genrsa -out accounts.key 2048
  echo "$token" >token
  echo "$token,admin,admin,system:masters" >tokens.csv
  kubectl config set-cluster local --server "https://$LAN.1:6443" --certificate-authority ca.crt --embed-certs
  kubectl config set-credentials admin --token "$token"
  kubectl config set-context local --cluster local --user admin
  kubectl config use-context local
}

# Gives each claim a new folder. The volumes are `local`, since `hostPath` would ignore fsGroup; any node may use them.
provision() {
  local phase uid namespace name size
  kubectl create -f - <<<'{"apiVersion": "storage.k8s.io/v1", "kind": "StorageClass", "provisioner": "holdfast.io/folder",
    "metadata": {"name": "folder", "annotations": {"storageclass.kubernetes.io/is-default-class": "true"}}}'
  while sleep 1; do
    kubectl get pvc --all-namespaces --watch -o jsonpath='{.status.phase} {.metadata.uid} {.metadata.namespace} '\
'{.metadata.name} {.spec.resources.requests.storage}{"\n"}' | while read -r phase uid namespace name size; do
      [ "$phase" = Pending ] && [ ! -d "$state/volumes/$uid" ] || continue
      mkdir -p "$state/volumes/$uid"
      kubectl create --validate=false -f - <<END
apiVersion: v1
kind: PersistentVolume
metadata: {name: pvc-$uid}
spec:
  storageClassName: folder
  capacity: {storage: $size}
  accessModes: [ReadWriteOnce]
  claimRef: {namespace: "$namespace", name: "$name", uid: $uid}
  local: {path: $state/volumes/$uid}
  nodeAffinity: {required: {nodeSelectorTerms: [matchExpressions: [{key: kubernetes.io/hostname, operator: Exists}]]}}
END
    done || true
  done
}

as_control_plane() {
  local nodes=$1 n
  cd "$state"
  mount -t tmpfs tmpfs /run
  ip link set lo up
  ip link add lan type bridge
  ip address add $LAN.1/24 dev lan
  ip link set lan up
  make_credentials
  start etcd etcd --data-dir etcd --unsafe-no-fsync --log-level warn
  # This etcd reports no progress of watches, which SizeBasedListCostEstimate would wait for.
  # The other gate gives pods the zone of their node, as later versions do by default.
  start apiserver kube-apiserver --etcd-servers http://127.0.0.1:2379 --advertise-address $LAN.1 \
    --service-cluster-ip-range $SERVICES.0/24 --tls-cert-file api.crt --tls-private-key-file api.key \
    --token-auth-file tokens.csv --authorization-mode RBAC --kubelet-preferred-address-types InternalIP \
    --service-account-issuer https://kubernetes.default.svc --service-account-key-file accounts.key \
    --service-account-signing-key-file accounts.key \
    --feature-gates SizeBasedListCostEstimate=false,PodTopologyLabelsAdmission=true
  within 120 kubectl get --raw /readyz
  start controllers kube-controller-manager --kubeconfig kubeconfig --leader-elect=false --secure-port 0 \
    --root-ca-file ca.crt --service-account-private-key-file accounts.key --flex-volume-plugin-dir "$state/flex"
  start scheduler kube-scheduler --kubeconfig kubeconfig --leader-elect=false --secure-port 0
  # Names are cached for 30 s, as in most clusters. Nothing is forwarded.
  printf '%s\n' '.:53 {' errors 'kubernetes cluster.local in-addr.arpa {' "kubeconfig $state/kubeconfig" \
    'pods insecure' 'ttl 30' '}' 'cache 30' '}' >Corefile
  start coredns coredns -conf Corefile
  echo "nameserver $LAN.1" >resolv.conf
  # The clients of the tests are here, so that they outlive any node, and reach Services as a node does.
  ip route add $SERVICES.0/24 dev lan
  start_proxy node-1 clients
  provision >>log/volumes.log 2>&1 &
  for n in $(seq "$nodes"); do
    ip netns add "node-$n"
    ip link add "cable-$n" type veth peer name eth0 netns "node-$n"
    ip link set "cable-$n" master lan up
    ip route add "$PODS.$n.0/24" via "$LAN.1$n"
    start "node-$n" nsenter --net="/run/netns/node-$n" unshare --mount --pid --uts --ipc --fork --mount-proc \
      "$dir/scripts/cluster.sh" "$dir" node "$n" "$nodes"
  done
  wait
}
