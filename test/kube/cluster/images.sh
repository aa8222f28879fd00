# The programs of the cluster, and the images of its pods. A part of cluster.sh.

install_tools() {
  local tool
  for tool in micromamba:micromamba nft:nftables ip:iproute2 jq:jq openssl:openssl pgrep:procps; do
    PATH=$PATH:$path command -v "${tool%:*}" >/dev/null || fail "${tool%:*} is missing: install ${tool#*:}"
  done
  [ -x "$dir/conda/bin/kubelet" ] || micromamba create -qy -p "$dir/conda" -c conda-forge \
    "kubernetes-server=$KUBERNETES" "kubernetes-client=$KUBERNETES" kubernetes-helm etcd coredns
  [ ! -d "$dir/debian" ] || return 0
  # Unpacked, not installed: containerd's package would start a daemon on this machine.
  mkdir -p "$dir/debs"
  (cd "$dir/debs" && apt-get -qq -o APT::Sandbox::User=root download containerd runc containernetworking-plugins debootstrap)
  for each in "$dir"/debs/*.deb; do dpkg -x "$each" "$dir/debian"; done
}

# Stands for node:26-trixie-slim, without Node.js.
make_base() {
  [ ! -f "$dir/base.tar" ] || return 0
  rm -rf "$dir/base"
  DEBOOTSTRAP_DIR=$dir/debian/usr/share/debootstrap unshare --mount "$dir/debian/usr/sbin/debootstrap" \
    --variant=minbase --include=libatomic1 trixie "$dir/base" >"$dir/debootstrap.log"
  tar -C "$dir/base" -cf "$dir/base.new" --exclude='./dev/*' --exclude='./var/cache/apt/*' \
    --exclude='./var/lib/apt/lists/*' --exclude='./usr/share/doc/*' --exclude='./usr/share/locale/*' .
  mv "$dir/base.new" "$dir/base.tar"
  rm -rf "$dir/base"
}

# load_image NAME CONFIG LAYER...: packs layers of DIR as `docker save` does, and gives that to every node.
load_image() {
  local name=$1 config=$2 digests node
  shift 2
  digests=$(cd "$dir" && sha256sum "$@" | jq -Rn '[inputs | "sha256:" + .[:64]]')
  jq -n --argjson config "$config" --argjson digests "$digests" \
    '{architecture: "amd64", os: "linux", $config, rootfs: {type: "layers", diff_ids: $digests}}' >"$dir/config.json"
  jq -n --arg name "$name" '[{Config: "config.json", RepoTags: [$name], Layers: $ARGS.positional}]' --args "$@" \
    >"$dir/manifest.json"
  tar -C "$dir" -cf "$dir/image.tar" manifest.json config.json "$@"
  for node in "$state"/node-*; do
    "$dir/debian/usr/bin/ctr" --address "$node/containerd.sock" --namespace k8s.io images import "$dir/image.tar" >/dev/null
  done
  rm "$dir/image.tar"
}

# The last stage of the Dockerfile, with the Node.js that is first on the PATH.
image() {
  local dist=${1:?a dist/} tag=${2:?a tag} root=$dir/layer
  rm -rf "$root"
  install -D "$(type -P node)" "$root/usr/local/bin/node"
  tar -C "$root" --mtime=@0 -cf "$dir/node.tar" .
  rm -rf "$root/usr"
  cp -r "$dist" "$root/app"
  for program in "$root"/app/{server,sentinel,proxy}/main.js; do
    node "$program" --version >/dev/null
  done
  chmod -R a+rX "$root/app"
  mkdir "$root/app/bin"
  ln -s ../cli/main.js "$root/app/bin/holdfast"
  install -d -o 65532 -g 65532 -m 0750 "$root/data"
  tar -C "$root" -cf "$dir/app.tar" .
  load_image "holdfast:$tag" '{
    "Env": ["PATH=/app/bin:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "NODE_ENV=production"],
    "User": "65532:65532", "WorkingDir": "/app", "Volumes": {"/data": {}}, "StopSignal": "SIGTERM",
    "Entrypoint": ["node"], "Cmd": ["server/main.js", "--dir", "/data"]}' base.tar node.tar app.tar
  rm -rf "$root" "$dir/node.tar" "$dir/app.tar"
}
