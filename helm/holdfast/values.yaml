# The chart's values. A line that begins with "# --" describes the value below it; README.md is made of these
# (npm run chart), and values.schema.json checks what you set. A value that is null here is off. Once a release has it, an
# upgrade may not leave it out: false or "" switches it off.

# -- Replaces the chart's name in the names of objects.
nameOverride: ""
# -- Replaces the whole name: `<fullname>-0`, `<fullname>-primary` and so on.
fullnameOverride: ""
# -- Namespace of all objects; empty: that of the release.
namespaceOverride: ""
# -- Labels that all objects get.
commonLabels: {}
# -- Annotations that all objects get, but for pods.
commonAnnotations: {}
# -- Domain of the cluster; pods know each other by full names below it.
clusterDomain: cluster.local
# -- Addresses on which pods listen, as `bind` takes them. `$(POD_IP)` stands for the pod's own.
listen: "* -::*"
# -- Name under which the sentinels watch the primary, and by which clients ask for it.
primaryName: mymaster
# -- The format in which all pods log: `legacy` (that of Redis), `logfmt` or `json`.
logFormat: legacy
# -- The `deployment-id`; empty: `<fullname>.<namespace>`. A release cannot change this.
deploymentId: ""
# -- Makes a new release [a cache](../../docs/cache.md): it evicts, its servers have no volumes, and it comes back by
# itself after any loss, empty if need be. A release cannot change this.
cache: false

image:
  # -- Where the image is. It is built from the Dockerfile of this project.
  repository: holdfast
  # -- Tag; empty: the chart's appVersion.
  tag: ""
  # -- `sha256:...`; wins over the tag.
  digest: ""
  # -- When the kubelet pulls it.
  pullPolicy: IfNotPresent
  # -- Names of Secrets for the registry.
  pullSecrets: []

auth:
  # -- Whether a password is needed, by servers and sentinels alike.
  enabled: true
  # -- The password. Empty: one is made at the first installation. Another one starts [a rotation](#a-new-password).
  password: ""
  # -- A Secret of yours that has the password; the chart makes none then. A new password in it starts a rotation too.
  existingSecret: ""
  # -- The key in that Secret, and in the one that the chart makes.
  secretKey: password
  # -- How long the old password stays valid after the Secret has got a new one, seconds.
  oldPasswordSeconds: 3600
  # -- The token for what the control ports show and do: metrics, API, topology page. Empty: one is made at the first
  # installation.
  controlToken: ""
  # -- The key of that token in auth.existingSecret. Empty: the password is the token.
  controlTokenKey: ""
  # -- A Secret with further users, as lines of an ACL file (`user shop on >secret ~shop:* +@all`): those of the
  # servers under the key `server.acl`, those of the sentinels under `sentinel.acl`. A change of it restarts the pods.
  usersSecret: null

tls:
  # -- Whether clients, servers and sentinels speak TLS, and nothing else, and the control ports HTTPS. Clients must [switch with it](#tls).
  enabled: null
  # -- A Secret with `tls.crt`, `tls.key` and `ca.crt`, as cert-manager makes them; renewed files are read anew. Empty: the
  # release makes a CA and a certificate once, for ten years.
  existingSecret: null
  # -- Whether the pods [encrypt their links](../../docs/security.md#links-between-nodes) without TLS for clients. `auto`: a new release does, and
  # another keeps what it has; true or false restarts the pods.
  encryptLinks: auto
  # -- Whether clients need a certificate of that CA.
  clientCertificates: null
  # -- Further DNS names for the certificate that the chart makes, such as a load balancer's. Later ones need a new CA, and an event says how to get it.
  extraNames: []
  # -- Further IP addresses, likewise.
  extraAddresses: []

cluster:
  # -- Whether the keys are divided among shards, as in Redis Cluster, without sentinels. A running release [moves to them](../../docs/to-shards.md#on-kubernetes), and never back.
  enabled: false
  # -- Number of shards, each with `server.replicas` servers. 3 to 64. Another number moves the slots.
  shards: 3
  # -- Port of the bus between the nodes.
  busPort: 16379
  # -- What nodes must know to use the bus: 16 characters or more. Empty: one is made at the first installation.
  secret: ""
  # -- A Secret of yours that has it, under the key `secret`.
  existingSecret: ""
  growth:
    # -- Whether the servers and sentinels stay beside the shards, for a move. `auto`: until the release has moved. Rendered manifests need `true` for that time.
    enabled: auto
    # -- How long the applications are watched before a move, seconds; 0 for not at all.
    watchSeconds: 60
    # -- Whether the release moves although that would break a client.
    force: false
  manager:
    # -- Processor and memory of a cluster's manager. Without a cluster, the manager has the sentinels' resources and nodes.
    resources:
      requests:
        cpu: 20m
        memory: 128Mi
      limits:
        memory: 512Mi
    # -- Labels that its node must have.
    nodeSelector: {}
    # -- Taints that it tolerates.
    tolerations: []
    # -- Its priority class.
    priorityClassName: ""

server:
  # -- Number of servers, in a cluster of each shard: one primary, the rest replicas. 1 to 7.
  replicas: 3
  # -- `durable`: a write is acknowledged when a majority of the servers has it, in two zones or else on their disks;
  # `receipt`: never waits for the disks; `fsync`: always does; `optional`: for connections that ask; `no`:
  # asynchronous. Needs three servers. `auto`: `durable` for [a new release](#what-a-release-gets); an upgrade keeps what it has.
  quorumWrites: auto
  # -- Whether ACL changes, loaded scripts and `CONFIG SET` reach all servers: `yes` or `no`. `auto`: `yes` for a
  # new release; an upgrade keeps what it has.
  sharedConfig: auto
  # -- Port that clients use.
  port: 6379
  # -- Port of the pods to which the primary's Service leads. A replica relays it to the primary.
  primaryPort: 6378
  # -- Port of probes and metrics.
  controlPort: 9379
  # -- maxmemory, such as `2gb`. Empty: three quarters of what the memory limit leaves beside 128 MiB,
  # 30 GiB at most. A new release takes less where the proxy or backups [need the room](../../docs/kubernetes.md#memory).
  maxmemory: ""
  # -- What happens when maxmemory is reached. With `cache`, `noeviction` stands for `allkeys-lru`.
  maxmemoryPolicy: noeviction
  # -- Further directives of redis.conf, by name; a list stands for several lines. What the chart sets itself
  # (ports, addresses, TLS, passwords, replication) is refused; helm calls that a "false schema".
  config: {}
  # -- How long a primary that is told to end may take to hand over, seconds (shutdown-timeout).
  handoverSeconds: 10
  # -- RollingUpdate replaces the replicas first and the primary last; with OnDelete you delete the pods yourself.
  updateStrategy: RollingUpdate
  # -- Whether helm runs [a hook](#upgrades) that moves the role of primary to pod 0 before the servers are replaced.
  primaryLastHook: true
  # -- How long a new replica waits at most for the sentinels and DNS to find it before it is ready, seconds.
  # Keep it above the time for which the cluster caches names (30 s in CoreDNS).
  minReadySeconds: 35
  # -- How long the save at the end may take, seconds, and before it the wait for another server to load its data.
  # With handoverSeconds and a margin they make terminationGracePeriodSeconds.
  saveSeconds: 60
  # -- Processor and memory of each server.
  resources:
    requests:
      cpu: 250m
      # -- `auto`: [what a full server uses](../../docs/kubernetes.md#memory), within the limit.
      memory: auto
    limits:
      memory: 1Gi
  persistence:
    # -- Whether data is kept on a volume. Without one, a pod that moves to another node begins empty.
    enabled: true
    # -- Size of each volume. With helm, a larger one [grows the volumes](../../docs/kubernetes.md#growing-volumes).
    size: 8Gi
    # -- Grows the volumes to this size, for rendered manifests, whose `size` cannot change.
    growTo: ""
    # -- Storage class; empty: the cluster's default; `-`: none, for volumes that somebody has made.
    storageClass: ""
    # -- Access modes of the volumes.
    accessModes: [ReadWriteOnce]
    # -- Annotations of the volume claims.
    annotations: {}
    # -- Whether every write is kept in an append only file.
    appendonly: true
    # -- When it is synced to the disk: always, everysec or no.
    appendfsync: everysec
    # -- What happens to volumes when the StatefulSet is deleted: Retain or Delete.
    whenDeleted: Retain
    # -- What happens to the volumes of pods that a smaller number of replicas removes: Retain or Delete.
    whenScaled: Retain
  # -- Intervals of the probes, seconds. startupSeconds is how long loading may take before the pod is restarted.
  probes:
    startupSeconds: 3600
    livenessPeriodSeconds: 10
    livenessFailureThreshold: 6
    readinessPeriodSeconds: 2
    readinessFailureThreshold: 5
  # -- How many servers may be missing at a time when nodes are drained.
  podDisruptionBudget:
    enabled: true
    maxUnavailable: 1
  # -- `soft`: servers prefer nodes of their own, and the manager [parts those that share one](../../docs/kubernetes.md#placement); `hard`: they demand them; `none`.
  antiAffinity: soft
  # -- Whether servers are spread over the zones.
  topologySpread: true
  # -- Affinity in place of the above.
  affinity: {}
  # -- Labels that nodes must have.
  nodeSelector: {}
  # -- Taints that are tolerated.
  tolerations: []
  # -- Priority class of the pods.
  priorityClassName: ""
  # -- Annotations of the pods.
  podAnnotations: {}
  # -- Labels of the pods.
  podLabels: {}
  # -- Further variables of the environment of the container, as Kubernetes takes them.
  extraEnv: []
  # -- Further volumes of the pods.
  extraVolumes: []
  # -- Where the container finds them.
  extraVolumeMounts: []
  # -- Further containers.
  sidecars: []
  # -- Further fields of the pods' spec, such as `initContainers`, `dnsConfig`, `schedulerName` or `runtimeClassName`.
  podSpec: {}

sentinel:
  # -- Number of sentinels, which are pods of their own, so that an update of servers never removes voters. Odd.
  replicas: 3
  # -- Port of the sentinels.
  port: 26379
  # -- Port of probes and metrics.
  controlPort: 29379
  # -- How many must agree that the primary is down; 0: a majority.
  quorum: 0
  # -- How long a primary must be silent to count as down, ms.
  downAfterMilliseconds: 5000
  # -- Longest time for a failover, ms; half of the wait before the next attempt.
  failoverTimeoutMilliseconds: 60000
  # -- How many replicas turn to a new primary at a time.
  parallelSyncs: 1
  # -- As for servers: the others must have found an updated sentinel at its new address before the next one is updated.
  minReadySeconds: 35
  # -- Whether clients that cannot log in to sentinels, such as Harbor, may ask them for the primary. They can do nothing else.
  anonymousDiscovery: false
  # -- Further directives of sentinel.conf, by name.
  config: {}
  # -- Processor and memory of each sentinel, and of the manager.
  resources:
    requests:
      cpu: 50m
      memory: 128Mi
    limits:
      memory: 256Mi
  persistence:
    # -- Whether votes and configuration are kept on a volume. Without one, a sentinel that moves learns them anew.
    enabled: true
    # -- Size of each volume. With helm, a larger one [grows the volumes](../../docs/kubernetes.md#growing-volumes).
    size: 128Mi
    # -- Grows the volumes to this size, for rendered manifests, whose `size` cannot change.
    growTo: ""
    # -- Storage class; empty: the cluster's default; `-`: none, for volumes that somebody has made.
    storageClass: ""
  # -- Intervals of the probes, seconds.
  probes:
    startupSeconds: 300
    livenessPeriodSeconds: 10
    livenessFailureThreshold: 6
    readinessPeriodSeconds: 2
    readinessFailureThreshold: 3
  # -- How many sentinels may be missing at a time when nodes are drained.
  podDisruptionBudget:
    enabled: true
    maxUnavailable: 1
  # -- `soft`, `hard` or `none`, as for servers.
  antiAffinity: soft
  # -- Whether sentinels are spread over the zones.
  topologySpread: true
  # -- Affinity in place of the above.
  affinity: {}
  # -- Labels that nodes must have.
  nodeSelector: {}
  # -- Taints that are tolerated.
  tolerations: []
  # -- Priority class of the pods.
  priorityClassName: ""
  # -- Annotations of the pods.
  podAnnotations: {}
  # -- Labels of the pods.
  podLabels: {}
  # -- Further variables of the environment of the container, as Kubernetes takes them.
  extraEnv: []
  # -- Further volumes of the pods.
  extraVolumes: []
  # -- Where the container finds them.
  extraVolumeMounts: []
  # -- Further containers.
  sidecars: []
  # -- Further fields of the pods' spec, such as `initContainers`, `dnsConfig`, `schedulerName` or `runtimeClassName`.
  podSpec: {}

proxy:
  # -- Whether proxies keep the connections of applications open through failovers, and give a cluster one URL for plain clients.
  # `auto`: true for [a new release](#what-a-release-gets); an upgrade keeps what it has.
  enabled: auto
  # -- Number of proxies.
  replicas: 2
  # -- Port that clients use.
  port: 6379
  # -- Port of probes and metrics: plain HTTP, without the token.
  controlPort: 9379
  # -- How many clients each proxy takes; 0 for as many as the `maxclients` of the servers allows.
  maxclients: 0
  # -- In a cluster: whether `MSET` and transactions without `WATCH` may [span shards](../../docs/shards.md#directives), and so are not atomic. `auto`: true with `cache`.
  crossShardWrites: auto
  # -- In a cluster: [the order of a pipeline](../../docs/shards.md#the-order-of-a-pipeline). `release` suits nearly all applications, and is much faster than `connection`; `slot` keeps the order only within a slot.
  pipelineOrder: connection
  # -- How long requests wait for a primary, seconds.
  holdSeconds: 30
  # -- How long a pod that is terminated still takes connections, seconds. Load balancers must have dropped it by then.
  leaveSeconds: 5
  # -- How long it may then serve its clients while they finish their jobs and transactions, seconds.
  drainSeconds: 10
  # -- Processor and memory of each proxy.
  resources:
    requests:
      cpu: 100m
      memory: 128Mi
    limits:
      memory: 1Gi
  # -- How many proxies may be missing at a time when nodes are drained.
  podDisruptionBudget:
    enabled: true
    maxUnavailable: 1
  # -- `soft`, `hard` or `none`, as for servers.
  antiAffinity: soft
  # -- Whether proxies are spread over the zones.
  topologySpread: true
  # -- Affinity in place of the above.
  affinity: {}
  # -- Labels that nodes must have.
  nodeSelector: {}
  # -- Taints that are tolerated.
  tolerations: []
  # -- Priority class of the pods.
  priorityClassName: ""
  # -- Annotations of the pods.
  podAnnotations: {}
  # -- Labels of the pods.
  podLabels: {}
  # -- Further fields of the pods' spec, such as `dnsConfig`.
  podSpec: {}

services:
  proxy:
    # -- Type of the Service that leads to the proxies.
    type: ClusterIP
    # -- Its port.
    port: 6379
    # -- Its port on the nodes (30000 to 32767), for NodePort and LoadBalancer; 0: Kubernetes chooses one.
    nodePort: 0
    # -- Its annotations.
    annotations: {}
    # -- Further fields of its spec, such as `loadBalancerSourceRanges` or `externalTrafficPolicy`.
    spec: {}
  primary:
    # -- Type of the Service that always leads to the primary.
    type: ClusterIP
    # -- Its port.
    port: 6379
    # -- Its port on the nodes (30000 to 32767), for NodePort and LoadBalancer; 0: Kubernetes chooses one.
    nodePort: 0
    # -- Its annotations.
    annotations: {}
    # -- Further fields of its spec, such as `loadBalancerSourceRanges`.
    spec: {}
  replica:
    # -- Whether there is a Service that leads to the replicas, for reads that may be a moment old.
    enabled: true
    # -- Its type.
    type: ClusterIP
    # -- Its port.
    port: 6379
    # -- Its port on the nodes (30000 to 32767), for NodePort and LoadBalancer; 0: Kubernetes chooses one.
    nodePort: 0
    # -- Its annotations.
    annotations: {}
    # -- Further fields of its spec, such as `loadBalancerSourceRanges`.
    spec: {}
  sentinel:
    # -- Type of the Service that leads to the sentinels.
    type: ClusterIP
    # -- Its port.
    port: 26379
    # -- Its port on the nodes (30000 to 32767), for NodePort and LoadBalancer; 0: Kubernetes chooses one.
    nodePort: 0
    # -- Its annotations.
    annotations: {}
    # -- Further fields of its spec, such as `loadBalancerSourceRanges`.
    spec: {}
  cluster:
    # -- Port of the Service that leads to any node, in cluster mode.
    port: 6379
    # -- Its annotations.
    annotations: {}
    # -- Further fields of its spec, such as `ipFamilyPolicy`.
    spec: {}

binding:
  # -- Whether applications get a Secret with all that they need to connect (servicebinding.io).
  enabled: true

serviceAccount:
  # -- Whether the chart makes the account of the servers, and one each for the sentinels, the proxies and the manager.
  create: true
  # -- Its name; empty: the full name.
  name: ""
  # -- Its annotations.
  annotations: {}

rbac:
  # -- Whether the chart makes [the Roles](#rights). Otherwise you
  # [create the same](../../docs/kubernetes.md#roles-of-your-own).
  create: true

# -- Security context of the pods. On OpenShift, which gives each namespace IDs of its own, these three IDs are left out.
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 65532
  runAsGroup: 65532
  fsGroup: 65532
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile:
    type: RuntimeDefault

# -- Security context of the containers.
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  privileged: false
  capabilities:
    drop: [ALL]

networkPolicy:
  # -- Whether traffic is limited: clients to the ports of data, monitoring to the control ports, pods to each other.
  enabled: true
  # -- Who may connect to servers, sentinels and proxies, as NetworkPolicyPeers. Empty: the pods of the release's namespace, or
  # everybody if a Service that leads there is not of the type ClusterIP.
  clients: []
  # -- The pods of a [second site](#a-standby-in-a-second-site), as NetworkPolicyPeers. Both releases need it, and the same ports.
  otherSite: []
  # -- Who may read metrics; empty: everybody.
  monitoring: []
  # -- Ports of the Kubernetes API, which the pods use, as it listens on them.
  apiPorts: [443, 6443, 8443, 16443]
  # -- Ports on which the receiver of `events.webhookSecret` may listen. Helm adds that of the URL; Argo CD cannot read it.
  webhookPorts: [80, 443, 8080, 9093]
  # -- Further rules for what comes in.
  extraIngress: []
  # -- Further rules for what goes out: to a service mesh's control plane, to a Redis outside that `MIGRATE` feeds.
  extraEgress: []

metrics:
  # -- Whether metrics, and all else that the control ports show, can be read without the password. Actions need it always.
  anonymousReads: false
  serviceMonitor:
    # -- `auto`: where the cluster knows the kind; true or false.
    enabled: auto
    # -- How often metrics are read.
    interval: 15s
    # -- Further fields of its endpoint, such as `relabelings` or `scrapeTimeout`.
    endpoint: {}
    # -- Labels by which Prometheus chooses it.
    labels: {}
  podMonitor:
    # -- Whether a PodMonitor is installed in place of the ServiceMonitor.
    enabled: false
    # -- How often metrics are read.
    interval: 15s
    # -- Further fields of its endpoint, such as `relabelings` or `scrapeTimeout`.
    endpoint: {}
    # -- Labels by which Prometheus chooses it.
    labels: {}
  prometheusRule:
    # -- Whether the alerts are installed: `auto`, true or false.
    enabled: auto
    # -- Where the alerts' links lead: an address of docs/runbook.md. Empty: its path in the project.
    runbook: ""
    # -- Labels by which Prometheus chooses it.
    labels: {}
  dashboards:
    # -- Whether the dashboards are installed as ConfigMaps for Grafana's sidecar.
    enabled: true
    # -- The label that the sidecar looks for, set to "1".
    label: grafana_dashboard
    # -- Annotations, such as the sidecar's Grafana folder.
    annotations: {}

events:
  # -- A Secret whose `url` gets each event of the journal, such as a failover or a flush, as a POST. A change of it restarts the pods.
  webhookSecret: null

backup:
  # -- Where the servers keep continuous backups: `s3://bucket/prefix`, or a directory of `server.extraVolumeMounts` that all of them share. Each release needs its own. Empty: each server keeps a day of history on its volume.
  to: null
  s3:
    # -- The URL of the store. Empty: Amazon's.
    endpoint: ""
    # -- The region of the bucket.
    region: us-east-1
    # -- `path` for `host/bucket`, `virtual` for `bucket.host`. `auto` is `path` with an endpoint.
    addressing: auto
    # -- `file` takes the credentials from `credentialsSecret`; `web-identity` and `pod-identity` use the role of the servers' account.
    auth: file
  # -- A Secret with the keys `AWS_ACCESS_KEY_ID`, `AWS_SECRET_ACCESS_KEY` and, if needed, `AWS_SESSION_TOKEN`. A change needs no restart.
  credentialsSecret: ""
  # -- A Secret whose `key`, of 32 characters or more, encrypts the backups. Keep a copy outside the cluster.
  keySecret: null
  # -- The longest time between two snapshots.
  snapshotInterval: 6h
  # -- How far back a restore can go.
  retention: 7d
  restore:
    # -- The `backup.to` of an earlier release, from which a new release is filled before it serves, with the store and Secrets above.
    from: null
    # -- Which history, where several deployments have archived there. The restore's log names them.
    history: ""
    # -- The moment to restore, such as `2026-03-01T14:30:00Z`.
    at: latest

follow:
  # -- A Redis or Valkey primary, or its sentinels, that a new release [follows until it takes over](#from-another-chart). No effect on a release that has had a primary of its own.
  host: ""
  # -- Its port.
  port: 6379
  # -- The primary's name, if `follow.host` names sentinels that watch several.
  primaryName: ""
  # -- The key of those sentinels' password in `follow.existingSecret`, if it is not the server's.
  sentinelSecretKey: ""
  # -- A user there who may replicate, run `INFO`, `CONFIG` and `CLIENT`, and subscribe to `__sentinel__:hello`. Empty: `default`.
  user: ""
  # -- A Secret with that user's password.
  existingSecret: ""
  # -- The password's key in it.
  secretKey: password
  tls:
    # -- Whether that port has TLS.
    enabled: false
    # -- A Secret with `ca.crt` and, if it asks for a certificate, `tls.crt` and `tls.key`. Empty: the public authorities.
    existingSecret: ""
    # -- The name in its certificate. Empty: `follow.host`.
    serverName: ""

site:
  # -- The sentinels of another release, as `host[:port]` of their headless Service. An empty release becomes its [standby](#a-standby-in-a-second-site). No effect once they are paired.
  standbyOf: ""

tests:
  # -- Whether `helm test` has a pod.
  enabled: true

# -- Further objects to install, such as a Certificate or an ExternalSecret; templates in them are filled in.
extraObjects: []
