- apiVersion: networking.k8s.io/v1
  kind: NetworkPolicy
  metadata:
    name: holdfast-server
    namespace: default
    labels:
      app.kubernetes.io/name: holdfast
      app.kubernetes.io/instance: holdfast
      app.kubernetes.io/version: 0.8.0
      app.kubernetes.io/managed-by: Helm
      helm.sh/chart: holdfast-0.8.0
      app.kubernetes.io/component: server
    annotations:
      holdfast.io/clients: limited
  spec:
    podSelector:
      matchLabels:
        app.kubernetes.io/name: holdfast
        app.kubernetes.io/instance: holdfast
        app.kubernetes.io/component: server
    policyTypes:
      - Ingress
      - Egress
    ingress:
      - from:
          - podSelector:
              matchLabels:
                app.kubernetes.io/name: holdfast
                app.kubernetes.io/instance: holdfast
        ports:
          - protocol: TCP
            port: 6379
          - protocol: TCP
            port: 6378
          - protocol: TCP
            port: 9379
      - ports:
          - protocol: TCP
            port: 6379
          - protocol: TCP
            port: 6378
        from:
          - podSelector: {}
      - ports:
          - protocol: TCP
            port: 9379
    egress:
      - to:
          - podSelector:
              matchLabels:
                app.kubernetes.io/name: holdfast
                app.kubernetes.io/instance: holdfast
        ports:
          - protocol: TCP
            port: 6379
          - protocol: TCP
            port: 6378
          - protocol: TCP
            port: 26379
          - protocol: TCP
            port: 6379
          - protocol: TCP
            port: 9379
      - ports:
          - protocol: UDP
            port: 53
          - protocol: TCP
            port: 53
          - protocol: UDP
            port: 5353
          - protocol: TCP
            port: 5353
      - ports:
          - protocol: TCP
            port: 443
          - protocol: TCP
            port: 6443
          - protocol: TCP
            port: 8443
          - protocol: TCP
            port: 16443
- apiVersion: networking.k8s.io/v1
  kind: NetworkPolicy
  metadata:
    name: holdfast-manager
    namespace: default
    labels:
      app.kubernetes.io/name: holdfast
      app.kubernetes.io/instance: holdfast
      app.kubernetes.io/version: 0.8.0
      app.kubernetes.io/managed-by: Helm
      helm.sh/chart: holdfast-0.8.0
      app.kubernetes.io/component: manager
    annotations:
      holdfast.io/clients: limited
  spec:
    podSelector:
      matchLabels:
        app.kubernetes.io/name: holdfast
        app.kubernetes.io/instance: holdfast
        app.kubernetes.io/component: manager
    policyTypes:
      - Ingress
      - Egress
    ingress:
      - ports:
          - protocol: TCP
            port: 9379
    egress:
      - to:
          - podSelector:
              matchLabels:
                app.kubernetes.io/name: holdfast
                app.kubernetes.io/instance: holdfast
        ports:
          - protocol: TCP
            port: 6379
          - protocol: TCP
            port: 6378
          - protocol: TCP
            port: 26379
          - protocol: TCP
            port: 6379
          - protocol: TCP
            port: 9379
      - ports:
          - protocol: UDP
            port: 53
          - protocol: TCP
            port: 53
          - protocol: UDP
            port: 5353
          - protocol: TCP
            port: 5353
      - ports:
          - protocol: TCP
            port: 443
          - protocol: TCP
            port: 6443
          - protocol: TCP
            port: 8443
          - protocol: TCP
            port: 16443
- apiVersion: networking.k8s.io/v1
  kind: NetworkPolicy
  metadata:
    name: holdfast-sentinel
    namespace: default
    labels:
      app.kubernetes.io/name: holdfast
      app.kubernetes.io/instance: holdfast
      app.kubernetes.io/version: 0.8.0
      app.kubernetes.io/managed-by: Helm
      helm.sh/chart: holdfast-0.8.0
      app.kubernetes.io/component: sentinel
    annotations:
      holdfast.io/clients: limited
  spec:
    podSelector:
      matchLabels:
        app.kubernetes.io/name: holdfast
        app.kubernetes.io/instance: holdfast
        app.kubernetes.io/component: sentinel
    policyTypes:
      - Ingress
      - Egress
    ingress:
      - from:
          - podSelector:
              matchLabels:
                app.kubernetes.io/name: holdfast
                app.kubernetes.io/instance: holdfast
        ports:
          - protocol: TCP
            port: 26379
          - protocol: TCP
            port: 29379
      - ports:
          - protocol: TCP
            port: 26379
        from:
          - podSelector: {}
      - ports:
          - protocol: TCP
            port: 29379
    egress:
      - to:
          - podSelector:
              matchLabels:
                app.kubernetes.io/name: holdfast
                app.kubernetes.io/instance: holdfast
        ports:
          - protocol: TCP
            port: 6379
          - protocol: TCP
            port: 6378
          - protocol: TCP
            port: 26379
          - protocol: TCP
            port: 6379
          - protocol: TCP
            port: 9379
      - ports:
          - protocol: UDP
            port: 53
          - protocol: TCP
            port: 53
          - protocol: UDP
            port: 5353
          - protocol: TCP
            port: 5353
      - ports:
          - protocol: TCP
            port: 443
          - protocol: TCP
            port: 6443
          - protocol: TCP
            port: 8443
          - protocol: TCP
            port: 16443
- apiVersion: networking.k8s.io/v1
  kind: NetworkPolicy
  metadata:
    name: holdfast-proxy
    namespace: default
    labels:
      app.kubernetes.io/name: holdfast
      app.kubernetes.io/instance: holdfast
      app.kubernetes.io/version: 0.8.0
      app.kubernetes.io/managed-by: Helm
      helm.sh/chart: holdfast-0.8.0
      app.kubernetes.io/component: proxy
    annotations:
      holdfast.io/clients: limited
  spec:
    podSelector:
      matchLabels:
        app.kubernetes.io/name: holdfast
        app.kubernetes.io/instance: holdfast
        app.kubernetes.io/component: proxy
    policyTypes:
      - Ingress
      - Egress
    ingress:
      - from:
          - podSelector:
              matchLabels:
                app.kubernetes.io/name: holdfast
                app.kubernetes.io/instance: holdfast
        ports:
          - protocol: TCP
            port: 6379
          - protocol: TCP
            port: 9379
      - ports:
          - protocol: TCP
            port: 6379
          - protocol: TCP
            port: redis
        from:
          - podSelector: {}
      - ports:
          - protocol: TCP
            port: 9379
    egress:
      - to:
          - podSelector:
              matchLabels:
                app.kubernetes.io/name: holdfast
                app.kubernetes.io/instance: holdfast
        ports:
          - protocol: TCP
            port: 6379
          - protocol: TCP
            port: 6378
          - protocol: TCP
            port: 26379
          - protocol: TCP
            port: 6379
          - protocol: TCP
            port: 9379
      - ports:
          - protocol: UDP
            port: 53
          - protocol: TCP
            port: 53
          - protocol: UDP
            port: 5353
          - protocol: TCP
            port: 5353
      - ports:
          - protocol: TCP
            port: 443
          - protocol: TCP
            port: 6443
          - protocol: TCP
            port: 8443
          - protocol: TCP
            port: 16443
- apiVersion: policy/v1
  kind: PodDisruptionBudget
  metadata:
    name: holdfast
    namespace: default
    labels:
      app.kubernetes.io/name: holdfast
      app.kubernetes.io/instance: holdfast
      app.kubernetes.io/version: 0.8.0
      app.kubernetes.io/managed-by: Helm
      helm.sh/chart: holdfast-0.8.0
      app.kubernetes.io/component: server
  spec:
    maxUnavailable: 1
    unhealthyPodEvictionPolicy: AlwaysAllow
    selector:
      matchLabels:
        app.kubernetes.io/name: holdfast
        app.kubernetes.io/instance: holdfast
        app.kubernetes.io/component: server
      matchExpressions:
        - key: holdfast.io/shard
          operator: DoesNotExist
- apiVersion: policy/v1
  kind: PodDisruptionBudget
  metadata:
    name: holdfast-sentinel
    namespace: default
    labels:
      app.kubernetes.io/name: holdfast
      app.kubernetes.io/instance: holdfast
      app.kubernetes.io/version: 0.8.0
      app.kubernetes.io/managed-by: Helm
      helm.sh/chart: holdfast-0.8.0
      app.kubernetes.io/component: sentinel
  spec:
    maxUnavailable: 1
    unhealthyPodEvictionPolicy: AlwaysAllow
    selector:
      matchLabels:
        app.kubernetes.io/name: holdfast
        app.kubernetes.io/instance: holdfast
        app.kubernetes.io/component: sentinel
- apiVersion: policy/v1
  kind: PodDisruptionBudget
  metadata:
    name: holdfast-proxy
    namespace: default
    labels:
      app.kubernetes.io/name: holdfast
      app.kubernetes.io/instance: holdfast
      app.kubernetes.io/version: 0.8.0
      app.kubernetes.io/managed-by: Helm
      helm.sh/chart: holdfast-0.8.0
      app.kubernetes.io/component: proxy
  spec:
    maxUnavailable: 1
    unhealthyPodEvictionPolicy: AlwaysAllow
    selector:
      matchLabels:
        app.kubernetes.io/name: holdfast
        app.kubernetes.io/instance: holdfast
        app.kubernetes.io/component: proxy
- apiVersion: v1
  kind: ServiceAccount
  metadata:
    name: holdfast
    namespace: default
    labels:
      app.kubernetes.io/name: holdfast
      app.kubernetes.io/instance: holdfast
      app.kubernetes.io/version: 0.8.0
      app.kubernetes.io/managed-by: Helm
      helm.sh/chart: holdfast-0.8.0
  automountServiceAccountToken: false
- apiVersion: v1
  kind: ServiceAccount
  metadata:
    name: holdfast-manager
    namespace: default
    labels:
      app.kubernetes.io/name: holdfast
      app.kubernetes.io/instance: holdfast
      app.kubernetes.io/version: 0.8.0
      app.kubernetes.io/managed-by: Helm
      helm.sh/chart: holdfast-0.8.0
  automountServiceAccountToken: false
- apiVersion: v1
  kind: ServiceAccount
  metadata:
    name: holdfast-sentinel
    namespace: default
    labels:
      app.kubernetes.io/name: holdfast
      app.kubernetes.io/instance: holdfast
      app.kubernetes.io/version: 0.8.0
      app.kubernetes.io/managed-by: Helm
      helm.sh/chart: holdfast-0.8.0
  automountServiceAccountToken: false
- apiVersion: v1
  kind: ServiceAccount
  metadata:
    name: holdfast-proxy
    namespace: default
    labels:
      app.kubernetes.io/name: holdfast
      app.kubernetes.io/instance: holdfast
      app.kubernetes.io/version: 0.8.0
      app.kubernetes.io/managed-by: Helm
      helm.sh/chart: holdfast-0.8.0
  automountServiceAccountToken: false
- apiVersion: v1
  kind: Secret
  metadata:
    name: holdfast-auth
    namespace: default
    labels:
      app.kubernetes.io/name: holdfast
      app.kubernetes.io/instance: holdfast
      app.kubernetes.io/version: 0.8.0
      app.kubernetes.io/managed-by: Helm
      helm.sh/chart: holdfast-0.8.0
    annotations:
      argocd.argoproj.io/sync-options: Prune=false,Delete=false
      helm.sh/resource-policy: keep
  data:
    control-token: dG9rZW4tb2YtdGhlLXRlc3Q=
    password: b2YtdGhlLXRlc3Q=
- apiVersion: v1
  kind: Secret
  metadata:
    name: holdfast-state
    namespace: default
    labels:
      app.kubernetes.io/name: holdfast
      app.kubernetes.io/instance: holdfast
      app.kubernetes.io/version: 0.8.0
      app.kubernetes.io/managed-by: Helm
      helm.sh/chart: holdfast-0.8.0
- apiVersion: v1
  kind: ConfigMap
  metadata:
    name: holdfast-binding
    namespace: default
    labels:
      app.kubernetes.io/name: holdfast
      app.kubernetes.io/instance: holdfast
      app.kubernetes.io/version: 0.8.0
      app.kubernetes.io/managed-by: Helm
      helm.sh/chart: holdfast-0.8.0
  data:
    type: redis
    provider: holdfast
    replicaHost: holdfast-replica.default.svc.cluster.local
    replicaPort: "6379"
    sentinelHost: holdfast-sentinel.default.svc.cluster.local
    sentinelPort: "26379"
    sentinels: holdfast-sentinel-0.holdfast-sentinels.default.svc.cluster.local:26379,holdfast-sentinel-1.holdfast-sentinels.default.svc.cluster.local:26379,holdfast-sentinel-2.holdfast-sentinels.default.svc.cluster.local:26379
    primaryName: mymaster
    username: default
    passwordSecret: holdfast-auth
    passwordSecretKey: password
- apiVersion: v1
  kind: ConfigMap
  metadata:
    name: holdfast-status
    namespace: default
    labels:
      app.kubernetes.io/name: holdfast
      app.kubernetes.io/instance: holdfast
      app.kubernetes.io/version: 0.8.0
      app.kubernetes.io/managed-by: Helm
      helm.sh/chart: holdfast-0.8.0
      app.kubernetes.io/component: manager
- apiVersion: v1
  kind: ConfigMap
  metadata:
    name: holdfast-members
    namespace: default
    labels:
      app.kubernetes.io/name: holdfast
      app.kubernetes.io/instance: holdfast
      app.kubernetes.io/version: 0.8.0
      app.kubernetes.io/managed-by: Helm
      helm.sh/chart: holdfast-0.8.0
  data:
    wish: '{"againstQuorum":"","auth":{"isOwn":true,"oldPasswordSeconds":3600,"passwordKey":"password","secret":"holdfast-auth","tokenKey":"control-token"},"binding":"holdfast-binding","bringsData":false,"bus":null,"checksum":"81f254c40ce59bb0a80fdee2582c79f8612480bac35aef7b68e2555e1c2504f5","direct":{"host":"holdfast-primary.default.svc.cluster.local","port":6379},"evicted":["server","sentinel","proxy"],"fixed":{"auth.enabled":true,"cache":false,"cluster.enabled":false,"clusterDomain":"cluster.local","deploymentId":"holdfast.default","primaryName":"mymaster","sentinel.port":26379,"server.persistence.enabled":true,"server.port":6379,"server.primaryPort":6378},"forNew":{"quorumWrites":"durable","sharedConfig":"yes"},"given":{},"growing":{},"inUse":[],"inputs":[],"isStandby":false,"leftOut":["tls.enabled","backup.to","auth.usersSecret","events.webhookSecret"],"memory":{"hasBackups":false,"isCluster":false,"isComputed":true,"limit":1073741824,"maxmemory":704643072},"objects":{"api/v1/configmaps":["holdfast-members","holdfast-status","holdfast-binding","holdfast-server","holdfast-sentinel"],"api/v1/serviceaccounts":["holdfast","holdfast-manager","holdfast-sentinel","holdfast-proxy"],"api/v1/services":["holdfast-data","holdfast-manager","holdfast-primary","holdfast-sentinel","holdfast-sentinels","holdfast-replica","holdfast-proxy","holdfast-proxies"],"apis/apps/v1/deployments":["holdfast-proxy","holdfast-manager"],"apis/apps/v1/statefulsets":["holdfast","holdfast-sentinel"],"apis/networking.k8s.io/v1/networkpolicies":["holdfast-server","holdfast-manager","holdfast-sentinel","holdfast-proxy"],"apis/policy/v1/poddisruptionbudgets":["holdfast","holdfast-sentinel","holdfast-proxy"],"apis/rbac.authorization.k8s.io/v1/rolebindings":["holdfast-endpoints","holdfast-label","holdfast-manager","holdfast-proxy"],"apis/rbac.authorization.k8s.io/v1/roles":["holdfast-endpoints","holdfast-label","holdfast-manager","holdfast-proxy"]},"proxy":{"host":"holdfast-proxy.default.svc.cluster.local","port":6379},"reminder":"","restore":"","revision":0,"selector":"app.kubernetes.io/name=holdfast,app.kubernetes.io/instance=holdfast","servers":{"holdfast":3},"sizes":{"holdfast":3,"holdfast-proxy":2,"holdfast-sentinel":3},"spreads":{"node":["server","sentinel","proxy"],"zone":["server","sentinel","proxy"]},"tls":{"addresses":["127.0.0.1"],"extras":[],"isOn":false,"isOwn":true,"names":[],"secret":"holdfast-tls"}}'
    servers: |
      holdfast-0.holdfast-data.default.svc.cluster.local:6379
      holdfast-1.holdfast-data.default.svc.cluster.local:6379
      holdfast-2.holdfast-data.default.svc.cluster.local:6379
    sentinels: |
      holdfast-sentinel-0.holdfast-sentinels.default.svc.cluster.local:26379
      holdfast-sentinel-1.holdfast-sentinels.default.svc.cluster.local:26379
      holdfast-sentinel-2.holdfast-sentinels.default.svc.cluster.local:26379
- apiVersion: v1
  kind: ConfigMap
  metadata:
    name: holdfast-sentinel
    namespace: default
    labels:
      app.kubernetes.io/name: holdfast
      app.kubernetes.io/instance: holdfast
      app.kubernetes.io/version: 0.8.0
      app.kubernetes.io/managed-by: Helm
      helm.sh/chart: holdfast-0.8.0
      app.kubernetes.io/component: sentinel
  data:
    servers: |
      holdfast-0.holdfast-data.default.svc.cluster.local:6379
      holdfast-1.holdfast-data.default.svc.cluster.local:6379
      holdfast-2.holdfast-data.default.svc.cluster.local:6379
    sentinel.conf: >
      port 26379

      tls-auth-clients no

      control-port 29379

      control-anonymous-reads no

      # Pods are known by name, and keep it when their address changes.

      sentinel resolve-hostnames yes

      sentinel announce-hostnames yes

      sentinel monitor mymaster
      holdfast-0.holdfast-data.default.svc.cluster.local 6379 2

      sentinel down-after-milliseconds mymaster 5000

      sentinel failover-timeout mymaster 60000

      sentinel parallel-syncs mymaster 1

      # Further directives
- apiVersion: v1
  kind: ConfigMap
  metadata:
    name: holdfast-server
    namespace: default
    labels:
      app.kubernetes.io/name: holdfast
      app.kubernetes.io/instance: holdfast
      app.kubernetes.io/version: 0.8.0
      app.kubernetes.io/managed-by: Helm
      helm.sh/chart: holdfast-0.8.0
      app.kubernetes.io/component: server
  data:
    server.conf: |
      port 6379
      tls-auth-clients no
      primary-port 6378
      control-port 9379
      control-anonymous-reads no
      maxmemory 704643072
      maxmemory-policy noeviction
      appendonly yes
      save ""
      appendfsync everysec
      repl-diskless-sync-delay 0
      busy-reply-threshold 25000
      tcp-backlog 4096
      shutdown-timeout 10
      shutdown-on-sigterm failover
      shutdown-successor holdfast-0.holdfast-data.default.svc.cluster.local:6379
      # Further directives
- apiVersion: rbac.authorization.k8s.io/v1
  kind: Role
  metadata:
    name: holdfast-endpoints
    namespace: default
    labels:
      app.kubernetes.io/name: holdfast
      app.kubernetes.io/instance: holdfast
      app.kubernetes.io/version: 0.8.0
      app.kubernetes.io/managed-by: Helm
      helm.sh/chart: holdfast-0.8.0
  rules:
    - apiGroups:
        - discovery.k8s.io
      resources:
        - endpointslices
      verbs:
        - list
        - watch
    - apiGroups:
        - ""
      resources:
        - secrets
      verbs:
        - list
        - watch
      resourceNames:
        - holdfast-state
    - apiGroups:
        - ""
      resources:
        - configmaps
      verbs:
        - get
      resourceNames:
        - holdfast-status
- apiVersion: rbac.authorization.k8s.io/v1
  kind: Role
  metadata:
    name: holdfast-manager
    namespace: default
    labels:
      app.kubernetes.io/name: holdfast
      app.kubernetes.io/instance: holdfast
      app.kubernetes.io/version: 0.8.0
      app.kubernetes.io/managed-by: Helm
      helm.sh/chart: holdfast-0.8.0
  rules:
    - apiGroups:
        - ""
      resources:
        - secrets
      verbs:
        - get
        - patch
        - create
      resourceNames:
        - holdfast-auth
        - holdfast-binding
        - holdfast-state
    - apiGroups:
        - ""
      resources:
        - configmaps
      verbs:
        - get
        - list
      resourceNames:
        - holdfast-members
        - holdfast-status
        - holdfast-binding
        - holdfast-server
        - holdfast-sentinel
    - apiGroups:
        - ""
      resources:
        - serviceaccounts
      verbs:
        - list
    - apiGroups:
        - ""
      resources:
        - services
      verbs:
        - list
    - apiGroups:
        - apps
      resources:
        - deployments
      verbs:
        - list
    - apiGroups:
        - apps
      resources:
        - statefulsets
      verbs:
        - list
    - apiGroups:
        - networking.k8s.io
      resources:
        - networkpolicies
      verbs:
        - list
    - apiGroups:
        - policy
      resources:
        - poddisruptionbudgets
      verbs:
        - list
    - apiGroups:
        - rbac.authorization.k8s.io
      resources:
        - rolebindings
      verbs:
        - list
    - apiGroups:
        - rbac.authorization.k8s.io
      resources:
        - roles
      verbs:
        - list
    - apiGroups:
        - ""
      resources:
        - pods
      verbs:
        - list
    - apiGroups:
        - ""
      resources:
        - configmaps
      verbs:
        - patch
      resourceNames:
        - holdfast-status
    - apiGroups:
        - apps
      resources:
        - statefulsets/scale
      verbs:
        - patch
      resourceNames:
        - holdfast
        - holdfast-sentinel
    - apiGroups:
        - apps
      resources:
        - deployments/scale
      verbs:
        - patch
      resourceNames:
        - holdfast-proxy
    - apiGroups:
        - ""
      resources:
        - events
      verbs:
        - create
    - apiGroups:
        - apps
      resources:
        - deployments
      verbs:
        - get
      resourceNames:
        - holdfast-manager
    - apiGroups:
        - ""
      resources:
        - pods/eviction
      verbs:
        - create
    - apiGroups:
        - apps
      resources:
        - statefulsets
      verbs:
        - delete
      resourceNames:
        - holdfast-shard-0
        - holdfast-shard-1
        - holdfast-shard-2
        - holdfast-shard-3
        - holdfast-shard-4
        - holdfast-shard-5
        - holdfast-shard-6
        - holdfast-shard-7
        - holdfast-shard-8
        - holdfast-shard-9
        - holdfast-shard-10
        - holdfast-shard-11
        - holdfast-shard-12
        - holdfast-shard-13
        - holdfast-shard-14
        - holdfast-shard-15
        - holdfast-shard-16
        - holdfast-shard-17
        - holdfast-shard-18
        - holdfast-shard-19
        - holdfast-shard-20
        - holdfast-shard-21
        - holdfast-shard-22
        - holdfast-shard-23
        - holdfast-shard-24
        - holdfast-shard-25
        - holdfast-shard-26
        - holdfast-shard-27
        - holdfast-shard-28
        - holdfast-shard-29
        - holdfast-shard-30
        - holdfast-shard-31
        - holdfast-shard-32
        - holdfast-shard-33
        - holdfast-shard-34
        - holdfast-shard-35
        - holdfast-shard-36
        - holdfast-shard-37
        - holdfast-shard-38
        - holdfast-shard-39
        - holdfast-shard-40
        - holdfast-shard-41
        - holdfast-shard-42
        - holdfast-shard-43
        - holdfast-shard-44
        - holdfast-shard-45
        - holdfast-shard-46
        - holdfast-shard-47
        - holdfast-shard-48
        - holdfast-shard-49
        - holdfast-shard-50
        - holdfast-shard-51
        - holdfast-shard-52
        - holdfast-shard-53
        - holdfast-shard-54
        - holdfast-shard-55
        - holdfast-shard-56
        - holdfast-shard-57
        - holdfast-shard-58
        - holdfast-shard-59
        - holdfast-shard-60
        - holdfast-shard-61
        - holdfast-shard-62
        - holdfast-shard-63
    - apiGroups:
        - ""
      resources:
        - persistentvolumeclaims
      verbs:
        - get
        - delete
      resourceNames:
        - data-holdfast-shard-0-0
        - data-holdfast-shard-0-1
        - data-holdfast-shard-0-2
        - data-holdfast-shard-0-3
        - data-holdfast-shard-0-4
        - data-holdfast-shard-0-5
        - data-holdfast-shard-0-6
        - data-holdfast-shard-1-0
        - data-holdfast-shard-1-1
        - data-holdfast-shard-1-2
        - data-holdfast-shard-1-3
        - data-holdfast-shard-1-4
        - data-holdfast-shard-1-5
        - data-holdfast-shard-1-6
        - data-holdfast-shard-2-0
        - data-holdfast-shard-2-1
        - data-holdfast-shard-2-2
        - data-holdfast-shard-2-3
        - data-holdfast-shard-2-4
        - data-holdfast-shard-2-5
        - data-holdfast-shard-2-6
        - data-holdfast-shard-3-0
        - data-holdfast-shard-3-1
        - data-holdfast-shard-3-2
        - data-holdfast-shard-3-3
        - data-holdfast-shard-3-4
        - data-holdfast-shard-3-5
        - data-holdfast-shard-3-6
        - data-holdfast-shard-4-0
        - data-holdfast-shard-4-1
        - data-holdfast-shard-4-2
        - data-holdfast-shard-4-3
        - data-holdfast-shard-4-4
        - data-holdfast-shard-4-5
        - data-holdfast-shard-4-6
        - data-holdfast-shard-5-0
        - data-holdfast-shard-5-1
        - data-holdfast-shard-5-2
        - data-holdfast-shard-5-3
        - data-holdfast-shard-5-4
        - data-holdfast-shard-5-5
        - data-holdfast-shard-5-6
        - data-holdfast-shard-6-0
        - data-holdfast-shard-6-1
        - data-holdfast-shard-6-2
        - data-holdfast-shard-6-3
        - data-holdfast-shard-6-4
        - data-holdfast-shard-6-5
        - data-holdfast-shard-6-6
        - data-holdfast-shard-7-0
        - data-holdfast-shard-7-1
        - data-holdfast-shard-7-2
        - data-holdfast-shard-7-3
        - data-holdfast-shard-7-4
        - data-holdfast-shard-7-5
        - data-holdfast-shard-7-6
        - data-holdfast-shard-8-0
        - data-holdfast-shard-8-1
        - data-holdfast-shard-8-2
        - data-holdfast-shard-8-3
        - data-holdfast-shard-8-4
        - data-holdfast-shard-8-5
        - data-holdfast-shard-8-6
        - data-holdfast-shard-9-0
        - data-holdfast-shard-9-1
        - data-holdfast-shard-9-2
        - data-holdfast-shard-9-3
        - data-holdfast-shard-9-4
        - data-holdfast-shard-9-5
        - data-holdfast-shard-9-6
        - data-holdfast-shard-10-0
        - data-holdfast-shard-10-1
        - data-holdfast-shard-10-2
        - data-holdfast-shard-10-3
        - data-holdfast-shard-10-4
        - data-holdfast-shard-10-5
        - data-holdfast-shard-10-6
        - data-holdfast-shard-11-0
        - data-holdfast-shard-11-1
        - data-holdfast-shard-11-2
        - data-holdfast-shard-11-3
        - data-holdfast-shard-11-4
        - data-holdfast-shard-11-5
        - data-holdfast-shard-11-6
        - data-holdfast-shard-12-0
        - data-holdfast-shard-12-1
        - data-holdfast-shard-12-2
        - data-holdfast-shard-12-3
        - data-holdfast-shard-12-4
        - data-holdfast-shard-12-5
        - data-holdfast-shard-12-6
        - data-holdfast-shard-13-0
        - data-holdfast-shard-13-1
        - data-holdfast-shard-13-2
        - data-holdfast-shard-13-3
        - data-holdfast-shard-13-4
        - data-holdfast-shard-13-5
        - data-holdfast-shard-13-6
        - data-holdfast-shard-14-0
        - data-holdfast-shard-14-1
        - data-holdfast-shard-14-2
        - data-holdfast-shard-14-3
        - data-holdfast-shard-14-4
        - data-holdfast-shard-14-5
        - data-holdfast-shard-14-6
        - data-holdfast-shard-15-0
        - data-holdfast-shard-15-1
        - data-holdfast-shard-15-2
        - data-holdfast-shard-15-3
        - data-holdfast-shard-15-4
        - data-holdfast-shard-15-5
        - data-holdfast-shard-15-6
        - data-holdfast-shard-16-0
        - data-holdfast-shard-16-1
        - data-holdfast-shard-16-2
        - data-holdfast-shard-16-3
        - data-holdfast-shard-16-4
        - data-holdfast-shard-16-5
        - data-holdfast-shard-16-6
        - data-holdfast-shard-17-0
        - data-holdfast-shard-17-1
        - data-holdfast-shard-17-2
        - data-holdfast-shard-17-3
        - data-holdfast-shard-17-4
        - data-holdfast-shard-17-5
        - data-holdfast-shard-17-6
        - data-holdfast-shard-18-0
        - data-holdfast-shard-18-1
        - data-holdfast-shard-18-2
        - data-holdfast-shard-18-3
        - data-holdfast-shard-18-4
        - data-holdfast-shard-18-5
        - data-holdfast-shard-18-6
        - data-holdfast-shard-19-0
        - data-holdfast-shard-19-1
        - data-holdfast-shard-19-2
        - data-holdfast-shard-19-3
        - data-holdfast-shard-19-4
        - data-holdfast-shard-19-5
        - data-holdfast-shard-19-6
        - data-holdfast-shard-20-0
        - data-holdfast-shard-20-1
        - data-holdfast-shard-20-2
        - data-holdfast-shard-20-3
        - data-holdfast-shard-20-4
        - data-holdfast-shard-20-5
        - data-holdfast-shard-20-6
        - data-holdfast-shard-21-0
        - data-holdfast-shard-21-1
        - data-holdfast-shard-21-2
        - data-holdfast-shard-21-3
        - data-holdfast-shard-21-4
        - data-holdfast-shard-21-5
        - data-holdfast-shard-21-6
        - data-holdfast-shard-22-0
        - data-holdfast-shard-22-1
        - data-holdfast-shard-22-2
        - data-holdfast-shard-22-3
        - data-holdfast-shard-22-4
        - data-holdfast-shard-22-5
        - data-holdfast-shard-22-6
        - data-holdfast-shard-23-0
        - data-holdfast-shard-23-1
        - data-holdfast-shard-23-2
        - data-holdfast-shard-23-3
        - data-holdfast-shard-23-4
        - data-holdfast-shard-23-5
        - data-holdfast-shard-23-6
        - data-holdfast-shard-24-0
        - data-holdfast-shard-24-1
        - data-holdfast-shard-24-2
        - data-holdfast-shard-24-3
        - data-holdfast-shard-24-4
        - data-holdfast-shard-24-5
        - data-holdfast-shard-24-6
        - data-holdfast-shard-25-0
        - data-holdfast-shard-25-1
        - data-holdfast-shard-25-2
        - data-holdfast-shard-25-3
        - data-holdfast-shard-25-4
        - data-holdfast-shard-25-5
        - data-holdfast-shard-25-6
        - data-holdfast-shard-26-0
        - data-holdfast-shard-26-1
        - data-holdfast-shard-26-2
        - data-holdfast-shard-26-3
        - data-holdfast-shard-26-4
        - data-holdfast-shard-26-5
        - data-holdfast-shard-26-6
        - data-holdfast-shard-27-0
        - data-holdfast-shard-27-1
        - data-holdfast-shard-27-2
        - data-holdfast-shard-27-3
        - data-holdfast-shard-27-4
        - data-holdfast-shard-27-5
        - data-holdfast-shard-27-6
        - data-holdfast-shard-28-0
        - data-holdfast-shard-28-1
        - data-holdfast-shard-28-2
        - data-holdfast-shard-28-3
        - data-holdfast-shard-28-4
        - data-holdfast-shard-28-5
        - data-holdfast-shard-28-6
        - data-holdfast-shard-29-0
        - data-holdfast-shard-29-1
        - data-holdfast-shard-29-2
        - data-holdfast-shard-29-3
        - data-holdfast-shard-29-4
        - data-holdfast-shard-29-5
        - data-holdfast-shard-29-6
        - data-holdfast-shard-30-0
        - data-holdfast-shard-30-1
        - data-holdfast-shard-30-2
        - data-holdfast-shard-30-3
        - data-holdfast-shard-30-4
        - data-holdfast-shard-30-5
        - data-holdfast-shard-30-6
        - data-holdfast-shard-31-0
        - data-holdfast-shard-31-1
        - data-holdfast-shard-31-2
        - data-holdfast-shard-31-3
        - data-holdfast-shard-31-4
        - data-holdfast-shard-31-5
        - data-holdfast-shard-31-6
        - data-holdfast-shard-32-0
        - data-holdfast-shard-32-1
        - data-holdfast-shard-32-2
        - data-holdfast-shard-32-3
        - data-holdfast-shard-32-4
        - data-holdfast-shard-32-5
        - data-holdfast-shard-32-6
        - data-holdfast-shard-33-0
        - data-holdfast-shard-33-1
        - data-holdfast-shard-33-2
        - data-holdfast-shard-33-3
        - data-holdfast-shard-33-4
        - data-holdfast-shard-33-5
        - data-holdfast-shard-33-6
        - data-holdfast-shard-34-0
        - data-holdfast-shard-34-1
        - data-holdfast-shard-34-2
        - data-holdfast-shard-34-3
        - data-holdfast-shard-34-4
        - data-holdfast-shard-34-5
        - data-holdfast-shard-34-6
        - data-holdfast-shard-35-0
        - data-holdfast-shard-35-1
        - data-holdfast-shard-35-2
        - data-holdfast-shard-35-3
        - data-holdfast-shard-35-4
        - data-holdfast-shard-35-5
        - data-holdfast-shard-35-6
        - data-holdfast-shard-36-0
        - data-holdfast-shard-36-1
        - data-holdfast-shard-36-2
        - data-holdfast-shard-36-3
        - data-holdfast-shard-36-4
        - data-holdfast-shard-36-5
        - data-holdfast-shard-36-6
        - data-holdfast-shard-37-0
        - data-holdfast-shard-37-1
        - data-holdfast-shard-37-2
        - data-holdfast-shard-37-3
        - data-holdfast-shard-37-4
        - data-holdfast-shard-37-5
        - data-holdfast-shard-37-6
        - data-holdfast-shard-38-0
        - data-holdfast-shard-38-1
        - data-holdfast-shard-38-2
        - data-holdfast-shard-38-3
        - data-holdfast-shard-38-4
        - data-holdfast-shard-38-5
        - data-holdfast-shard-38-6
        - data-holdfast-shard-39-0
        - data-holdfast-shard-39-1
        - data-holdfast-shard-39-2
        - data-holdfast-shard-39-3
        - data-holdfast-shard-39-4
        - data-holdfast-shard-39-5
        - data-holdfast-shard-39-6
        - data-holdfast-shard-40-0
        - data-holdfast-shard-40-1
        - data-holdfast-shard-40-2
        - data-holdfast-shard-40-3
        - data-holdfast-shard-40-4
        - data-holdfast-shard-40-5
        - data-holdfast-shard-40-6
        - data-holdfast-shard-41-0
        - data-holdfast-shard-41-1
        - data-holdfast-shard-41-2
        - data-holdfast-shard-41-3
        - data-holdfast-shard-41-4
        - data-holdfast-shard-41-5
        - data-holdfast-shard-41-6
        - data-holdfast-shard-42-0
        - data-holdfast-shard-42-1
        - data-holdfast-shard-42-2
        - data-holdfast-shard-42-3
        - data-holdfast-shard-42-4
        - data-holdfast-shard-42-5
        - data-holdfast-shard-42-6
        - data-holdfast-shard-43-0
        - data-holdfast-shard-43-1
        - data-holdfast-shard-43-2
        - data-holdfast-shard-43-3
        - data-holdfast-shard-43-4
        - data-holdfast-shard-43-5
        - data-holdfast-shard-43-6
        - data-holdfast-shard-44-0
        - data-holdfast-shard-44-1
        - data-holdfast-shard-44-2
        - data-holdfast-shard-44-3
        - data-holdfast-shard-44-4
        - data-holdfast-shard-44-5
        - data-holdfast-shard-44-6
        - data-holdfast-shard-45-0
        - data-holdfast-shard-45-1
        - data-holdfast-shard-45-2
        - data-holdfast-shard-45-3
        - data-holdfast-shard-45-4
        - data-holdfast-shard-45-5
        - data-holdfast-shard-45-6
        - data-holdfast-shard-46-0
        - data-holdfast-shard-46-1
        - data-holdfast-shard-46-2
        - data-holdfast-shard-46-3
        - data-holdfast-shard-46-4
        - data-holdfast-shard-46-5
        - data-holdfast-shard-46-6
        - data-holdfast-shard-47-0
        - data-holdfast-shard-47-1
        - data-holdfast-shard-47-2
        - data-holdfast-shard-47-3
        - data-holdfast-shard-47-4
        - data-holdfast-shard-47-5
        - data-holdfast-shard-47-6
        - data-holdfast-shard-48-0
        - data-holdfast-shard-48-1
        - data-holdfast-shard-48-2
        - data-holdfast-shard-48-3
        - data-holdfast-shard-48-4
        - data-holdfast-shard-48-5
        - data-holdfast-shard-48-6
        - data-holdfast-shard-49-0
        - data-holdfast-shard-49-1
        - data-holdfast-shard-49-2
        - data-holdfast-shard-49-3
        - data-holdfast-shard-49-4
        - data-holdfast-shard-49-5
        - data-holdfast-shard-49-6
        - data-holdfast-shard-50-0
        - data-holdfast-shard-50-1
        - data-holdfast-shard-50-2
        - data-holdfast-shard-50-3
        - data-holdfast-shard-50-4
        - data-holdfast-shard-50-5
        - data-holdfast-shard-50-6
        - data-holdfast-shard-51-0
        - data-holdfast-shard-51-1
        - data-holdfast-shard-51-2
        - data-holdfast-shard-51-3
        - data-holdfast-shard-51-4
        - data-holdfast-shard-51-5
        - data-holdfast-shard-51-6
        - data-holdfast-shard-52-0
        - data-holdfast-shard-52-1
        - data-holdfast-shard-52-2
        - data-holdfast-shard-52-3
        - data-holdfast-shard-52-4
        - data-holdfast-shard-52-5
        - data-holdfast-shard-52-6
        - data-holdfast-shard-53-0
        - data-holdfast-shard-53-1
        - data-holdfast-shard-53-2
        - data-holdfast-shard-53-3
        - data-holdfast-shard-53-4
        - data-holdfast-shard-53-5
        - data-holdfast-shard-53-6
        - data-holdfast-shard-54-0
        - data-holdfast-shard-54-1
        - data-holdfast-shard-54-2
        - data-holdfast-shard-54-3
        - data-holdfast-shard-54-4
        - data-holdfast-shard-54-5
        - data-holdfast-shard-54-6
        - data-holdfast-shard-55-0
        - data-holdfast-shard-55-1
        - data-holdfast-shard-55-2
        - data-holdfast-shard-55-3
        - data-holdfast-shard-55-4
        - data-holdfast-shard-55-5
        - data-holdfast-shard-55-6
        - data-holdfast-shard-56-0
        - data-holdfast-shard-56-1
        - data-holdfast-shard-56-2
        - data-holdfast-shard-56-3
        - data-holdfast-shard-56-4
        - data-holdfast-shard-56-5
        - data-holdfast-shard-56-6
        - data-holdfast-shard-57-0
        - data-holdfast-shard-57-1
        - data-holdfast-shard-57-2
        - data-holdfast-shard-57-3
        - data-holdfast-shard-57-4
        - data-holdfast-shard-57-5
        - data-holdfast-shard-57-6
        - data-holdfast-shard-58-0
        - data-holdfast-shard-58-1
        - data-holdfast-shard-58-2
        - data-holdfast-shard-58-3
        - data-holdfast-shard-58-4
        - data-holdfast-shard-58-5
        - data-holdfast-shard-58-6
        - data-holdfast-shard-59-0
        - data-holdfast-shard-59-1
        - data-holdfast-shard-59-2
        - data-holdfast-shard-59-3
        - data-holdfast-shard-59-4
        - data-holdfast-shard-59-5
        - data-holdfast-shard-59-6
        - data-holdfast-shard-60-0
        - data-holdfast-shard-60-1
        - data-holdfast-shard-60-2
        - data-holdfast-shard-60-3
        - data-holdfast-shard-60-4
        - data-holdfast-shard-60-5
        - data-holdfast-shard-60-6
        - data-holdfast-shard-61-0
        - data-holdfast-shard-61-1
        - data-holdfast-shard-61-2
        - data-holdfast-shard-61-3
        - data-holdfast-shard-61-4
        - data-holdfast-shard-61-5
        - data-holdfast-shard-61-6
        - data-holdfast-shard-62-0
        - data-holdfast-shard-62-1
        - data-holdfast-shard-62-2
        - data-holdfast-shard-62-3
        - data-holdfast-shard-62-4
        - data-holdfast-shard-62-5
        - data-holdfast-shard-62-6
        - data-holdfast-shard-63-0
        - data-holdfast-shard-63-1
        - data-holdfast-shard-63-2
        - data-holdfast-shard-63-3
        - data-holdfast-shard-63-4
        - data-holdfast-shard-63-5
        - data-holdfast-shard-63-6
- apiVersion: rbac.authorization.k8s.io/v1
  kind: Role
  metadata:
    name: holdfast-proxy
    namespace: default
    labels:
      app.kubernetes.io/name: holdfast
      app.kubernetes.io/instance: holdfast
      app.kubernetes.io/version: 0.8.0
      app.kubernetes.io/managed-by: Helm
      helm.sh/chart: holdfast-0.8.0
  rules:
    - apiGroups:
        - ""
      resources:
        - pods/eviction
      verbs:
        - create
- apiVersion: rbac.authorization.k8s.io/v1
  kind: Role
  metadata:
    name: holdfast-label
    namespace: default
    labels:
      app.kubernetes.io/name: holdfast
      app.kubernetes.io/instance: holdfast
      app.kubernetes.io/version: 0.8.0
      app.kubernetes.io/managed-by: Helm
      helm.sh/chart: holdfast-0.8.0
  rules:
    - apiGroups:
        - ""
      resources:
        - secrets
      verbs:
        - patch
      resourceNames:
        - holdfast-state
    - apiGroups:
        - ""
      resources:
        - pods
      verbs:
        - patch
      resourceNames:
        - holdfast-0
        - holdfast-1
        - holdfast-2
        - holdfast-3
        - holdfast-4
        - holdfast-5
        - holdfast-6
    - apiGroups:
        - apps
      resources:
        - statefulsets
      verbs:
        - get
      resourceNames:
        - holdfast
        - holdfast-sentinel
    - apiGroups:
        - ""
      resources:
        - pods
      verbs:
        - get
        - delete
      resourceNames:
        - holdfast-0
        - holdfast-1
        - holdfast-2
        - holdfast-sentinel-0
        - holdfast-sentinel-1
        - holdfast-sentinel-2
    - apiGroups:
        - ""
      resources:
        - configmaps
      verbs:
        - list
        - watch
        - patch
      resourceNames:
        - holdfast-members
- apiVersion: rbac.authorization.k8s.io/v1
  kind: RoleBinding
  metadata:
    name: holdfast-endpoints
    namespace: default
    labels:
      app.kubernetes.io/name: holdfast
      app.kubernetes.io/instance: holdfast
      app.kubernetes.io/version: 0.8.0
      app.kubernetes.io/managed-by: Helm
      helm.sh/chart: holdfast-0.8.0
  roleRef:
    apiGroup: rbac.authorization.k8s.io
    kind: Role
    name: holdfast-endpoints
  subjects:
    - kind: ServiceAccount
      name: holdfast
      namespace: default
    - kind: ServiceAccount
      name: holdfast-manager
      namespace: default
    - kind: ServiceAccount
      name: holdfast-sentinel
      namespace: default
    - kind: ServiceAccount
      name: holdfast-proxy
      namespace: default
- apiVersion: rbac.authorization.k8s.io/v1
  kind: RoleBinding
  metadata:
    name: holdfast-manager
    namespace: default
    labels:
      app.kubernetes.io/name: holdfast
      app.kubernetes.io/instance: holdfast
      app.kubernetes.io/version: 0.8.0
      app.kubernetes.io/managed-by: Helm
      helm.sh/chart: holdfast-0.8.0
  roleRef:
    apiGroup: rbac.authorization.k8s.io
    kind: Role
    name: holdfast-manager
  subjects:
    - kind: ServiceAccount
      name: holdfast-manager
      namespace: default
- apiVersion: rbac.authorization.k8s.io/v1
  kind: RoleBinding
  metadata:
    name: holdfast-proxy
    namespace: default
    labels:
      app.kubernetes.io/name: holdfast
      app.kubernetes.io/instance: holdfast
      app.kubernetes.io/version: 0.8.0
      app.kubernetes.io/managed-by: Helm
      helm.sh/chart: holdfast-0.8.0
  roleRef:
    apiGroup: rbac.authorization.k8s.io
    kind: Role
    name: holdfast-proxy
  subjects:
    - kind: ServiceAccount
      name: holdfast-proxy
      namespace: default
- apiVersion: rbac.authorization.k8s.io/v1
  kind: RoleBinding
  metadata:
    name: holdfast-label
    namespace: default
    labels:
      app.kubernetes.io/name: holdfast
      app.kubernetes.io/instance: holdfast
      app.kubernetes.io/version: 0.8.0
      app.kubernetes.io/managed-by: Helm
      helm.sh/chart: holdfast-0.8.0
  roleRef:
    apiGroup: rbac.authorization.k8s.io
    kind: Role
    name: holdfast-label
  subjects:
    - kind: ServiceAccount
      name: holdfast
      namespace: default
- apiVersion: v1
  kind: Service
  metadata:
    name: holdfast-manager
    namespace: default
    labels:
      app.kubernetes.io/name: holdfast
      app.kubernetes.io/instance: holdfast
      app.kubernetes.io/version: 0.8.0
      app.kubernetes.io/managed-by: Helm
      helm.sh/chart: holdfast-0.8.0
      app.kubernetes.io/component: manager
      holdfast.io/metrics: yes
  spec:
    clusterIP: None
    publishNotReadyAddresses: true
    selector:
      app.kubernetes.io/name: holdfast
      app.kubernetes.io/instance: holdfast
      app.kubernetes.io/component: manager
    ports:
      - name: manager-control
        port: 9379
        targetPort: manager-control
- apiVersion: v1
  kind: Service
  metadata:
    name: holdfast-proxies
    namespace: default
    labels:
      app.kubernetes.io/name: holdfast
      app.kubernetes.io/instance: holdfast
      app.kubernetes.io/version: 0.8.0
      app.kubernetes.io/managed-by: Helm
      helm.sh/chart: holdfast-0.8.0
      app.kubernetes.io/component: proxy
      holdfast.io/metrics: yes
  spec:
    clusterIP: None
    publishNotReadyAddresses: true
    selector:
      app.kubernetes.io/name: holdfast
      app.kubernetes.io/instance: holdfast
      app.kubernetes.io/component: proxy
    ports:
      - name: proxy-control
        port: 9379
        targetPort: proxy-control
- apiVersion: v1
  kind: Service
  metadata:
    name: holdfast-data
    namespace: default
    labels:
      app.kubernetes.io/name: holdfast
      app.kubernetes.io/instance: holdfast
      app.kubernetes.io/version: 0.8.0
      app.kubernetes.io/managed-by: Helm
      helm.sh/chart: holdfast-0.8.0
      app.kubernetes.io/component: server
      holdfast.io/metrics: yes
  spec:
    clusterIP: None
    publishNotReadyAddresses: true
    selector:
      app.kubernetes.io/name: holdfast
      app.kubernetes.io/instance: holdfast
      app.kubernetes.io/component: server
    ports:
      - name: redis
        port: 6379
        targetPort: redis
      - name: control
        port: 9379
        targetPort: control
- apiVersion: v1
  kind: Service
  metadata:
    name: holdfast-sentinels
    namespace: default
    labels:
      app.kubernetes.io/name: holdfast
      app.kubernetes.io/instance: holdfast
      app.kubernetes.io/version: 0.8.0
      app.kubernetes.io/managed-by: Helm
      helm.sh/chart: holdfast-0.8.0
      app.kubernetes.io/component: sentinel
      holdfast.io/metrics: yes
  spec:
    clusterIP: None
    publishNotReadyAddresses: true
    selector:
      app.kubernetes.io/name: holdfast
      app.kubernetes.io/instance: holdfast
      app.kubernetes.io/component: sentinel
    ports:
      - name: sentinel
        port: 26379
        targetPort: sentinel
      - name: control
        port: 29379
        targetPort: control
- apiVersion: v1
  kind: Service
  metadata:
    name: holdfast-primary
    namespace: default
    labels:
      app.kubernetes.io/name: holdfast
      app.kubernetes.io/instance: holdfast
      app.kubernetes.io/version: 0.8.0
      app.kubernetes.io/managed-by: Helm
      helm.sh/chart: holdfast-0.8.0
      app.kubernetes.io/component: server
  spec:
    type: ClusterIP
    selector:
      app.kubernetes.io/name: holdfast
      app.kubernetes.io/instance: holdfast
      app.kubernetes.io/component: server
      holdfast.io/role: primary
    ports:
      - name: redis
        port: 6379
        targetPort: primary
- apiVersion: v1
  kind: Service
  metadata:
    name: holdfast-proxy
    namespace: default
    labels:
      app.kubernetes.io/name: holdfast
      app.kubernetes.io/instance: holdfast
      app.kubernetes.io/version: 0.8.0
      app.kubernetes.io/managed-by: Helm
      helm.sh/chart: holdfast-0.8.0
      app.kubernetes.io/component: proxy
  spec:
    type: ClusterIP
    selector:
      app.kubernetes.io/name: holdfast
      app.kubernetes.io/instance: holdfast
      app.kubernetes.io/component: proxy
    ports:
      - name: redis
        port: 6379
        targetPort: redis
- apiVersion: v1
  kind: Service
  metadata:
    name: holdfast-replica
    namespace: default
    labels:
      app.kubernetes.io/name: holdfast
      app.kubernetes.io/instance: holdfast
      app.kubernetes.io/version: 0.8.0
      app.kubernetes.io/managed-by: Helm
      helm.sh/chart: holdfast-0.8.0
      app.kubernetes.io/component: server
  spec:
    type: ClusterIP
    selector:
      app.kubernetes.io/name: holdfast
      app.kubernetes.io/instance: holdfast
      app.kubernetes.io/component: server
      holdfast.io/role: replica
    ports:
      - name: redis
        port: 6379
        targetPort: redis
- apiVersion: v1
  kind: Service
  metadata:
    name: holdfast-sentinel
    namespace: default
    labels:
      app.kubernetes.io/name: holdfast
      app.kubernetes.io/instance: holdfast
      app.kubernetes.io/version: 0.8.0
      app.kubernetes.io/managed-by: Helm
      helm.sh/chart: holdfast-0.8.0
      app.kubernetes.io/component: sentinel
  spec:
    type: ClusterIP
    selector:
      app.kubernetes.io/name: holdfast
      app.kubernetes.io/instance: holdfast
      app.kubernetes.io/component: sentinel
    ports:
      - name: sentinel
        port: 26379
        targetPort: sentinel
- apiVersion: apps/v1
  kind: Deployment
  metadata:
    name: holdfast-manager
    namespace: default
    labels:
      app.kubernetes.io/name: holdfast
      app.kubernetes.io/instance: holdfast
      app.kubernetes.io/version: 0.8.0
      app.kubernetes.io/managed-by: Helm
      helm.sh/chart: holdfast-0.8.0
      app.kubernetes.io/component: manager
  spec:
    replicas: 1
    strategy:
      type: Recreate
    progressDeadlineSeconds: 86400
    selector:
      matchLabels:
        app.kubernetes.io/name: holdfast
        app.kubernetes.io/instance: holdfast
        app.kubernetes.io/component: manager
    template:
      metadata:
        labels:
          app.kubernetes.io/name: holdfast
          app.kubernetes.io/instance: holdfast
          app.kubernetes.io/version: 0.8.0
          app.kubernetes.io/component: manager
      spec:
        terminationGracePeriodSeconds: 10
        serviceAccountName: holdfast-manager
        automountServiceAccountToken: false
        enableServiceLinks: false
        securityContext:
          fsGroup: 65532
          fsGroupChangePolicy: OnRootMismatch
          runAsGroup: 65532
          runAsNonRoot: true
          runAsUser: 65532
          seccompProfile:
            type: RuntimeDefault
        containers:
          - name: manager
            command:
              - node
              - /app/kubernetes/main.js
              - manager
            resources:
              limits:
                memory: 256Mi
              requests:
                cpu: 50m
                memory: 128Mi
            image: holdfast:0.8.0
            imagePullPolicy: IfNotPresent
            securityContext:
              allowPrivilegeEscalation: false
              capabilities:
                drop:
                  - ALL
              privileged: false
              readOnlyRootFilesystem: true
            env:
              - name: HOLDFAST_MACHINE
                valueFrom:
                  fieldRef:
                    fieldPath: spec.nodeName
              - name: HOLDFAST_ZONE
                valueFrom:
                  fieldRef:
                    fieldPath: metadata.labels['topology.kubernetes.io/zone']
              - name: POD_IP
                valueFrom:
                  fieldRef:
                    fieldPath: status.podIP
              - name: POD_NAME
                valueFrom:
                  fieldRef:
                    fieldPath: metadata.name
              - name: POD_NAMESPACE
                valueFrom:
                  fieldRef:
                    fieldPath: metadata.namespace
              - name: HOLDFAST_CONTROL_TOKEN_FILE
                value: /etc/holdfast/auth/control-token
              - name: HOLDFAST_DEPLOYMENT_ID
                value: holdfast.default
              - name: HOLDFAST_FULLNAME
                value: holdfast
              - name: HOLDFAST_PASSWORD_FILE
                value: /etc/holdfast/auth/password
              - name: HOLDFAST_PRIMARY_NAME
                value: mymaster
              - name: HOLDFAST_PRIMARY_SERVICE
                value: holdfast-primary.default.svc.cluster.local:6379
              - name: HOLDFAST_RELEASE
                value: holdfast
              - name: HOLDFAST_RUN
                value: /dev/shm/holdfast
              - name: HOLDFAST_SENTINELS
                value: holdfast-sentinel-0.holdfast-sentinels.default.svc.cluster.local:26379,holdfast-sentinel-1.holdfast-sentinels.default.svc.cluster.local:26379,holdfast-sentinel-2.holdfast-sentinels.default.svc.cluster.local:26379
              - name: HOLDFAST_STATE
                value: holdfast-state
              - name: HOLDFAST_STATE_FILE
                value: /etc/holdfast/state/state
              - name: HOLDFAST_VALUES
                value: '{"fixed":{"auth.enabled":true,"cache":false,"cluster.enabled":false,"clusterDomain":"cluster.local","deploymentId":"holdfast.default","primaryName":"mymaster","sentinel.port":26379,"server.persistence.enabled":true,"server.port":6379,"server.primaryPort":6378},"hasControlTls":false}'
              - name: HOLDFAST_SERVICE_ACCOUNT
                value: /var/run/secrets/kubernetes.io/serviceaccount
              - name: HOLDFAST_SERVICES
                value: holdfast-data.default.svc.cluster.local,holdfast-sentinels.default.svc.cluster.local,holdfast-primary.default.svc.cluster.local
              - name: HOLDFAST_DOMAIN
                value: holdfast-data.default.svc.cluster.local
              - name: HOLDFAST_PORT
                value: "6379"
              - name: HOLDFAST_PROBE_PORT
                value: "9379"
              - name: HOLDFAST_ROSTER
                value: holdfast-members
            ports:
              - name: manager-control
                containerPort: 9379
            livenessProbe:
              httpGet:
                path: /healthz
                port: manager-control
              periodSeconds: 10
              timeoutSeconds: 5
              failureThreshold: 6
            readinessProbe:
              httpGet:
                path: /readyz
                port: manager-control
              periodSeconds: 2
              timeoutSeconds: 5
              failureThreshold: 1
            startupProbe:
              httpGet:
                path: /healthz
                port: manager-control
              periodSeconds: 1
              timeoutSeconds: 5
              failureThreshold: 300
            volumeMounts:
              - name: auth
                mountPath: /etc/holdfast/auth
                readOnly: true
              - name: holdfast-state
                mountPath: /etc/holdfast/state
                readOnly: true
              - name: token
                mountPath: /var/run/secrets/kubernetes.io/serviceaccount
                readOnly: true
        volumes:
          - name: auth
            secret:
              defaultMode: 288
              items:
                - key: password
                  path: password
                - key: control-token
                  path: control-token
              optional: true
              secretName: holdfast-auth
          - name: holdfast-state
            secret:
              defaultMode: 288
              items:
                - key: state
                  path: state
              optional: true
              secretName: holdfast-state
          - name: token
            projected:
              defaultMode: 288
              sources:
                - serviceAccountToken:
                    path: token
                    expirationSeconds: 3600
                - configMap:
                    name: kube-root-ca.crt
                    items:
                      - key: ca.crt
                        path: ca.crt
- apiVersion: apps/v1
  kind: Deployment
  metadata:
    name: holdfast-proxy
    namespace: default
    labels:
      app.kubernetes.io/name: holdfast
      app.kubernetes.io/instance: holdfast
      app.kubernetes.io/version: 0.8.0
      app.kubernetes.io/managed-by: Helm
      helm.sh/chart: holdfast-0.8.0
      app.kubernetes.io/component: proxy
  spec:
    replicas: 2
    strategy:
      rollingUpdate:
        maxSurge: 1
        maxUnavailable: 1
    selector:
      matchLabels:
        app.kubernetes.io/name: holdfast
        app.kubernetes.io/instance: holdfast
        app.kubernetes.io/component: proxy
    template:
      metadata:
        labels:
          app.kubernetes.io/name: holdfast
          app.kubernetes.io/instance: holdfast
          app.kubernetes.io/version: 0.8.0
          app.kubernetes.io/component: proxy
      spec:
        terminationGracePeriodSeconds: 20
        serviceAccountName: holdfast-proxy
        automountServiceAccountToken: false
        enableServiceLinks: false
        securityContext:
          fsGroup: 65532
          fsGroupChangePolicy: OnRootMismatch
          runAsGroup: 65532
          runAsNonRoot: true
          runAsUser: 65532
          seccompProfile:
            type: RuntimeDefault
        affinity:
          podAntiAffinity:
            preferredDuringSchedulingIgnoredDuringExecution:
              - weight: 100
                podAffinityTerm:
                  topologyKey: kubernetes.io/hostname
                  labelSelector:
                    matchLabels:
                      app.kubernetes.io/name: holdfast
                      app.kubernetes.io/instance: holdfast
                      app.kubernetes.io/component: proxy
                  matchLabelKeys:
                    - pod-template-hash
        topologySpreadConstraints:
          - maxSkew: 1
            topologyKey: topology.kubernetes.io/zone
            whenUnsatisfiable: ScheduleAnyway
            labelSelector:
              matchLabels:
                app.kubernetes.io/name: holdfast
                app.kubernetes.io/instance: holdfast
                app.kubernetes.io/component: proxy
            matchLabelKeys:
              - pod-template-hash
        containers:
          - name: proxy
            command:
              - node
              - /app/kubernetes/main.js
              - proxy
            args:
              - --bind
              - "* -::*"
              - --control-bind
              - "* -::*"
              - --control-port
              - "9379"
              - --drain-timeout
              - "10000"
              - --hold-timeout
              - "30000"
              - --port
              - "6379"
              - --primary-name
              - mymaster
              - --sentinels
              - holdfast-sentinel-0.holdfast-sentinels.default.svc.cluster.local:26379,holdfast-sentinel-1.holdfast-sentinels.default.svc.cluster.local:26379,holdfast-sentinel-2.holdfast-sentinels.default.svc.cluster.local:26379
              - --tcp-backlog
              - "4096"
              - --tls-auth-clients
              - no
            image: holdfast:0.8.0
            imagePullPolicy: IfNotPresent
            securityContext:
              allowPrivilegeEscalation: false
              capabilities:
                drop:
                  - ALL
              privileged: false
              readOnlyRootFilesystem: true
            env:
              - name: HOLDFAST_MACHINE
                valueFrom:
                  fieldRef:
                    fieldPath: spec.nodeName
              - name: HOLDFAST_ZONE
                valueFrom:
                  fieldRef:
                    fieldPath: metadata.labels['topology.kubernetes.io/zone']
              - name: POD_IP
                valueFrom:
                  fieldRef:
                    fieldPath: status.podIP
              - name: POD_NAME
                valueFrom:
                  fieldRef:
                    fieldPath: metadata.name
              - name: POD_NAMESPACE
                valueFrom:
                  fieldRef:
                    fieldPath: metadata.namespace
              - name: HOLDFAST_CONTROL_TOKEN_FILE
                value: /etc/holdfast/auth/control-token
              - name: HOLDFAST_DEPLOYMENT_ID
                value: holdfast.default
              - name: HOLDFAST_FULLNAME
                value: holdfast
              - name: HOLDFAST_PASSWORD_FILE
                value: /etc/holdfast/auth/password
              - name: HOLDFAST_PRIMARY_NAME
                value: mymaster
              - name: HOLDFAST_PRIMARY_SERVICE
                value: holdfast-primary.default.svc.cluster.local:6379
              - name: HOLDFAST_RELEASE
                value: holdfast
              - name: HOLDFAST_RUN
                value: /dev/shm/holdfast
              - name: HOLDFAST_SENTINELS
                value: holdfast-sentinel-0.holdfast-sentinels.default.svc.cluster.local:26379,holdfast-sentinel-1.holdfast-sentinels.default.svc.cluster.local:26379,holdfast-sentinel-2.holdfast-sentinels.default.svc.cluster.local:26379
              - name: HOLDFAST_STATE
                value: holdfast-state
              - name: HOLDFAST_STATE_FILE
                value: /etc/holdfast/state/state
              - name: HOLDFAST_VALUES
                value: '{"fixed":{"auth.enabled":true,"cache":false,"cluster.enabled":false,"clusterDomain":"cluster.local","deploymentId":"holdfast.default","primaryName":"mymaster","sentinel.port":26379,"server.persistence.enabled":true,"server.port":6379,"server.primaryPort":6378},"hasControlTls":false}'
              - name: HOLDFAST_SERVICE_ACCOUNT
                value: /var/run/secrets/kubernetes.io/serviceaccount
              - name: HOLDFAST_SERVICES
                value: holdfast-data.default.svc.cluster.local,holdfast-sentinels.default.svc.cluster.local,holdfast-primary.default.svc.cluster.local,holdfast-proxy.default.svc.cluster.local
              - name: HOLDFAST_ANNOUNCE_URL
                value: redis://holdfast-proxy.default.svc.cluster.local:6379
              - name: HOLDFAST_PORT
                value: "6379"
              - name: HOLDFAST_PROBE_PORT
                value: "9379"
              - name: HOLDFAST_SERVER_PORT
                value: "6379"
            ports:
              - name: redis
                containerPort: 6379
              - name: proxy-control
                containerPort: 9379
            livenessProbe:
              httpGet:
                path: /healthz
                port: proxy-control
              periodSeconds: 10
              timeoutSeconds: 5
              failureThreshold: 6
            readinessProbe:
              httpGet:
                path: /readyz
                port: proxy-control
              periodSeconds: 2
              timeoutSeconds: 5
              failureThreshold: 3
            startupProbe:
              httpGet:
                path: /healthz
                port: proxy-control
              periodSeconds: 1
              timeoutSeconds: 5
              failureThreshold: 86400
            lifecycle:
              preStop:
                exec:
                  command:
                    - sleep
                    - "5"
            resources:
              limits:
                memory: 1Gi
              requests:
                cpu: 100m
                memory: 128Mi
            volumeMounts:
              - name: auth
                mountPath: /etc/holdfast/auth
                readOnly: true
              - name: holdfast-state
                mountPath: /etc/holdfast/state
                readOnly: true
              - name: token
                mountPath: /var/run/secrets/kubernetes.io/serviceaccount
                readOnly: true
        volumes:
          - name: auth
            secret:
              defaultMode: 288
              items:
                - key: password
                  path: password
                - key: control-token
                  path: control-token
              optional: true
              secretName: holdfast-auth
          - name: holdfast-state
            secret:
              defaultMode: 288
              items:
                - key: state
                  path: state
              optional: true
              secretName: holdfast-state
          - name: token
            projected:
              defaultMode: 288
              sources:
                - serviceAccountToken:
                    path: token
                    expirationSeconds: 3600
                - configMap:
                    name: kube-root-ca.crt
                    items:
                      - key: ca.crt
                        path: ca.crt
- apiVersion: apps/v1
  kind: StatefulSet
  metadata:
    name: holdfast-sentinel
    namespace: default
    labels:
      app.kubernetes.io/name: holdfast
      app.kubernetes.io/instance: holdfast
      app.kubernetes.io/version: 0.8.0
      app.kubernetes.io/managed-by: Helm
      helm.sh/chart: holdfast-0.8.0
      app.kubernetes.io/component: sentinel
  spec:
    serviceName: holdfast-sentinels
    replicas: 3
    podManagementPolicy: Parallel
    updateStrategy:
      type: RollingUpdate
      rollingUpdate:
        partition: 0
    persistentVolumeClaimRetentionPolicy:
      whenDeleted: Retain
      whenScaled: Delete
    selector:
      matchLabels:
        app.kubernetes.io/name: holdfast
        app.kubernetes.io/instance: holdfast
        app.kubernetes.io/component: sentinel
    template:
      metadata:
        labels:
          app.kubernetes.io/name: holdfast
          app.kubernetes.io/instance: holdfast
          app.kubernetes.io/version: 0.8.0
          app.kubernetes.io/component: sentinel
        annotations:
          checksum/config: ad9a57081d0ec4198464795689d43ec85fda0dd0d402f29f891597a599ae31a9
      spec:
        terminationGracePeriodSeconds: 15
        serviceAccountName: holdfast-sentinel
        automountServiceAccountToken: false
        enableServiceLinks: false
        securityContext:
          fsGroup: 65532
          fsGroupChangePolicy: OnRootMismatch
          runAsGroup: 65532
          runAsNonRoot: true
          runAsUser: 65532
          seccompProfile:
            type: RuntimeDefault
        affinity:
          podAntiAffinity:
            preferredDuringSchedulingIgnoredDuringExecution:
              - weight: 100
                podAffinityTerm:
                  topologyKey: kubernetes.io/hostname
                  labelSelector:
                    matchLabels:
                      app.kubernetes.io/name: holdfast
                      app.kubernetes.io/instance: holdfast
                      app.kubernetes.io/component: sentinel
        topologySpreadConstraints:
          - maxSkew: 1
            topologyKey: topology.kubernetes.io/zone
            whenUnsatisfiable: ScheduleAnyway
            labelSelector:
              matchLabels:
                app.kubernetes.io/name: holdfast
                app.kubernetes.io/instance: holdfast
                app.kubernetes.io/component: sentinel
        containers:
          - name: sentinel
            command:
              - node
              - /app/kubernetes/main.js
              - sentinel
            image: holdfast:0.8.0
            imagePullPolicy: IfNotPresent
            securityContext:
              allowPrivilegeEscalation: false
              capabilities:
                drop:
                  - ALL
              privileged: false
              readOnlyRootFilesystem: true
            env:
              - name: HOLDFAST_MACHINE
                valueFrom:
                  fieldRef:
                    fieldPath: spec.nodeName
              - name: HOLDFAST_ZONE
                valueFrom:
                  fieldRef:
                    fieldPath: metadata.labels['topology.kubernetes.io/zone']
              - name: POD_IP
                valueFrom:
                  fieldRef:
                    fieldPath: status.podIP
              - name: POD_NAME
                valueFrom:
                  fieldRef:
                    fieldPath: metadata.name
              - name: POD_NAMESPACE
                valueFrom:
                  fieldRef:
                    fieldPath: metadata.namespace
              - name: HOLDFAST_BIND
                value: "* -::*"
              - name: HOLDFAST_CONFIG
                value: /etc/holdfast/config/sentinel.conf
              - name: HOLDFAST_CONTROL_TOKEN_FILE
                value: /etc/holdfast/auth/control-token
              - name: HOLDFAST_DATA
                value: /data
              - name: HOLDFAST_DEPLOYMENT_ID
                value: holdfast.default
              - name: HOLDFAST_FULLNAME
                value: holdfast
              - name: HOLDFAST_PASSWORD_FILE
                value: /etc/holdfast/auth/password
              - name: HOLDFAST_PRIMARY_NAME
                value: mymaster
              - name: HOLDFAST_PRIMARY_SERVICE
                value: holdfast-primary.default.svc.cluster.local:6379
              - name: HOLDFAST_RELEASE
                value: holdfast
              - name: HOLDFAST_RUN
                value: /dev/shm/holdfast
              - name: HOLDFAST_SENTINELS
                value: holdfast-sentinel-0.holdfast-sentinels.default.svc.cluster.local:26379,holdfast-sentinel-1.holdfast-sentinels.default.svc.cluster.local:26379,holdfast-sentinel-2.holdfast-sentinels.default.svc.cluster.local:26379
              - name: HOLDFAST_STATE
                value: holdfast-state
              - name: HOLDFAST_STATE_FILE
                value: /etc/holdfast/state/state
              - name: HOLDFAST_VALUES
                value: '{"fixed":{"auth.enabled":true,"cache":false,"cluster.enabled":false,"clusterDomain":"cluster.local","deploymentId":"holdfast.default","primaryName":"mymaster","sentinel.port":26379,"server.persistence.enabled":true,"server.port":6379,"server.primaryPort":6378},"hasControlTls":false}'
              - name: HOLDFAST_SERVICE_ACCOUNT
                value: /var/run/secrets/kubernetes.io/serviceaccount
              - name: HOLDFAST_SERVICES
                value: holdfast-data.default.svc.cluster.local,holdfast-sentinels.default.svc.cluster.local,holdfast-primary.default.svc.cluster.local
              - name: TMPDIR
                value: /data
              - name: HOLDFAST_FOUND_WITHIN_SECONDS
                value: "35"
              - name: HOLDFAST_DOMAIN
                value: holdfast-sentinels.default.svc.cluster.local
              - name: HOLDFAST_PORT
                value: "26379"
              - name: HOLDFAST_SERVERS_FILE
                value: /etc/holdfast/config/servers
            ports:
              - name: sentinel
                containerPort: 26379
              - name: control
                containerPort: 29379
            startupProbe:
              httpGet:
                path: /healthz
                port: control
                scheme: HTTP
              periodSeconds: 1
              timeoutSeconds: 5
              failureThreshold: 300
            livenessProbe:
              httpGet:
                path: /healthz
                port: control
                scheme: HTTP
              periodSeconds: 10
              timeoutSeconds: 5
              failureThreshold: 6
            readinessProbe:
              httpGet:
                path: /servingz
                port: control
                scheme: HTTP
              periodSeconds: 2
              timeoutSeconds: 2
              failureThreshold: 3
            resources:
              limits:
                memory: 256Mi
              requests:
                cpu: 50m
                memory: 128Mi
            volumeMounts:
              - name: data
                mountPath: /data
              - name: config
                mountPath: /etc/holdfast/config
                readOnly: true
              - name: auth
                mountPath: /etc/holdfast/auth
                readOnly: true
              - name: holdfast-state
                mountPath: /etc/holdfast/state
                readOnly: true
              - name: token
                mountPath: /var/run/secrets/kubernetes.io/serviceaccount
                readOnly: true
        volumes:
          - name: config
            configMap:
              name: holdfast-sentinel
          - name: auth
            secret:
              defaultMode: 288
              items:
                - key: password
                  path: password
                - key: control-token
                  path: control-token
              optional: true
              secretName: holdfast-auth
          - name: holdfast-state
            secret:
              defaultMode: 288
              items:
                - key: state
                  path: state
              optional: true
              secretName: holdfast-state
          - name: token
            projected:
              defaultMode: 288
              sources:
                - serviceAccountToken:
                    path: token
                    expirationSeconds: 3600
                - configMap:
                    name: kube-root-ca.crt
                    items:
                      - key: ca.crt
                        path: ca.crt
    volumeClaimTemplates:
      - metadata:
          name: data
          labels:
            app.kubernetes.io/name: holdfast
            app.kubernetes.io/instance: holdfast
            app.kubernetes.io/component: sentinel
        spec:
          accessModes:
            - ReadWriteOnce
          resources:
            requests:
              storage: 128Mi
- apiVersion: apps/v1
  kind: StatefulSet
  metadata:
    name: holdfast
    namespace: default
    labels:
      app.kubernetes.io/name: holdfast
      app.kubernetes.io/instance: holdfast
      app.kubernetes.io/version: 0.8.0
      app.kubernetes.io/managed-by: Helm
      helm.sh/chart: holdfast-0.8.0
      app.kubernetes.io/component: server
  spec:
    serviceName: holdfast-data
    replicas: 3
    podManagementPolicy: Parallel
    updateStrategy:
      type: RollingUpdate
      rollingUpdate:
        partition: 0
    persistentVolumeClaimRetentionPolicy:
      whenDeleted: Retain
      whenScaled: Retain
    selector:
      matchLabels:
        app.kubernetes.io/name: holdfast
        app.kubernetes.io/instance: holdfast
        app.kubernetes.io/component: server
    template:
      metadata:
        labels:
          app.kubernetes.io/name: holdfast
          app.kubernetes.io/instance: holdfast
          app.kubernetes.io/version: 0.8.0
          app.kubernetes.io/component: server
        annotations:
          checksum/config: 81f254c40ce59bb0a80fdee2582c79f8612480bac35aef7b68e2555e1c2504f5
      spec:
        terminationGracePeriodSeconds: 170
        serviceAccountName: holdfast
        automountServiceAccountToken: false
        enableServiceLinks: false
        securityContext:
          fsGroup: 65532
          fsGroupChangePolicy: OnRootMismatch
          runAsGroup: 65532
          runAsNonRoot: true
          runAsUser: 65532
          seccompProfile:
            type: RuntimeDefault
        affinity:
          podAntiAffinity:
            preferredDuringSchedulingIgnoredDuringExecution:
              - weight: 100
                podAffinityTerm:
                  topologyKey: kubernetes.io/hostname
                  labelSelector:
                    matchLabels:
                      app.kubernetes.io/name: holdfast
                      app.kubernetes.io/instance: holdfast
                      app.kubernetes.io/component: server
        topologySpreadConstraints:
          - maxSkew: 1
            topologyKey: topology.kubernetes.io/zone
            whenUnsatisfiable: ScheduleAnyway
            labelSelector:
              matchLabels:
                app.kubernetes.io/name: holdfast
                app.kubernetes.io/instance: holdfast
                app.kubernetes.io/component: server
        containers:
          - name: server
            command:
              - node
              - /app/kubernetes/main.js
              - server
            image: holdfast:0.8.0
            imagePullPolicy: IfNotPresent
            securityContext:
              allowPrivilegeEscalation: false
              capabilities:
                drop:
                  - ALL
              privileged: false
              readOnlyRootFilesystem: true
            env:
              - name: HOLDFAST_MACHINE
                valueFrom:
                  fieldRef:
                    fieldPath: spec.nodeName
              - name: HOLDFAST_ZONE
                valueFrom:
                  fieldRef:
                    fieldPath: metadata.labels['topology.kubernetes.io/zone']
              - name: POD_IP
                valueFrom:
                  fieldRef:
                    fieldPath: status.podIP
              - name: POD_NAME
                valueFrom:
                  fieldRef:
                    fieldPath: metadata.name
              - name: POD_NAMESPACE
                valueFrom:
                  fieldRef:
                    fieldPath: metadata.namespace
              - name: HOLDFAST_BIND
                value: "* -::*"
              - name: HOLDFAST_CONFIG
                value: /etc/holdfast/config/server.conf
              - name: HOLDFAST_CONTROL_TOKEN_FILE
                value: /etc/holdfast/auth/control-token
              - name: HOLDFAST_DATA
                value: /data
              - name: HOLDFAST_DEPLOYMENT_ID
                value: holdfast.default
              - name: HOLDFAST_FULLNAME
                value: holdfast
              - name: HOLDFAST_PASSWORD_FILE
                value: /etc/holdfast/auth/password
              - name: HOLDFAST_PRIMARY_NAME
                value: mymaster
              - name: HOLDFAST_PRIMARY_SERVICE
                value: holdfast-primary.default.svc.cluster.local:6379
              - name: HOLDFAST_RELEASE
                value: holdfast
              - name: HOLDFAST_RUN
                value: /dev/shm/holdfast
              - name: HOLDFAST_SENTINELS
                value: holdfast-sentinel-0.holdfast-sentinels.default.svc.cluster.local:26379,holdfast-sentinel-1.holdfast-sentinels.default.svc.cluster.local:26379,holdfast-sentinel-2.holdfast-sentinels.default.svc.cluster.local:26379
              - name: HOLDFAST_STATE
                value: holdfast-state
              - name: HOLDFAST_STATE_FILE
                value: /etc/holdfast/state/state
              - name: HOLDFAST_VALUES
                value: '{"fixed":{"auth.enabled":true,"cache":false,"cluster.enabled":false,"clusterDomain":"cluster.local","deploymentId":"holdfast.default","primaryName":"mymaster","sentinel.port":26379,"server.persistence.enabled":true,"server.port":6379,"server.primaryPort":6378},"hasControlTls":false,"memory":{"hasBackups":false,"isCluster":false,"isComputed":true,"limit":1073741824,"maxmemory":704643072},"open":["quorum-writes"]}'
              - name: HOLDFAST_SERVICE_ACCOUNT
                value: /var/run/secrets/kubernetes.io/serviceaccount
              - name: HOLDFAST_SERVICES
                value: holdfast-data.default.svc.cluster.local,holdfast-sentinels.default.svc.cluster.local,holdfast-primary.default.svc.cluster.local
              - name: TMPDIR
                value: /data
              - name: HOLDFAST_MEMORY_LIMIT
                valueFrom:
                  resourceFieldRef:
                    resource: limits.memory
                    divisor: "1"
              - name: HOLDFAST_DOMAIN
                value: holdfast-data.default.svc.cluster.local
              - name: HOLDFAST_PORT
                value: "6379"
              - name: HOLDFAST_RELIEF_SECONDS
                value: "60"
              - name: HOLDFAST_FOUND_WITHIN_SECONDS
                value: "35"
              - name: HOLDFAST_ROLE_LABEL
                value: holdfast.io/role
              - name: HOLDFAST_PRIMARY_PORT
                value: "6378"
              - name: HOLDFAST_PRIMARY_DOMAIN
                value: holdfast-primary.default.svc.cluster.local
              - name: HOLDFAST_SERVERS_FILE
                value: /etc/holdfast/members/servers
              - name: HOLDFAST_ROSTER
                value: holdfast-members
              - name: HOLDFAST_STATEFUL_SETS
                value: holdfast,holdfast-sentinel
            ports:
              - name: redis
                containerPort: 6379
              - name: primary
                containerPort: 6378
              - name: control
                containerPort: 9379
            startupProbe:
              httpGet:
                path: /healthz
                port: control
                scheme: HTTP
              periodSeconds: 1
              timeoutSeconds: 5
              failureThreshold: 3600
            livenessProbe:
              httpGet:
                path: /healthz
                port: control
                scheme: HTTP
              periodSeconds: 10
              timeoutSeconds: 5
              failureThreshold: 6
            readinessProbe:
              httpGet:
                path: /servingz
                port: control
                scheme: HTTP
              periodSeconds: 2
              timeoutSeconds: 6
              failureThreshold: 5
            resources:
              limits:
                memory: 1Gi
              requests:
                cpu: 250m
                memory: 1013Mi
            volumeMounts:
              - name: data
                mountPath: /data
              - name: config
                mountPath: /etc/holdfast/config
                readOnly: true
              - name: auth
                mountPath: /etc/holdfast/auth
                readOnly: true
              - name: holdfast-state
                mountPath: /etc/holdfast/state
                readOnly: true
              - name: token
                mountPath: /var/run/secrets/kubernetes.io/serviceaccount
                readOnly: true
              - name: holdfast-members
                mountPath: /etc/holdfast/members
                readOnly: true
        volumes:
          - name: config
            configMap:
              name: holdfast-server
          - name: auth
            secret:
              defaultMode: 288
              items:
                - key: password
                  path: password
                - key: control-token
                  path: control-token
              optional: true
              secretName: holdfast-auth
          - name: holdfast-state
            secret:
              defaultMode: 288
              items:
                - key: state
                  path: state
              optional: true
              secretName: holdfast-state
          - name: token
            projected:
              defaultMode: 288
              sources:
                - serviceAccountToken:
                    path: token
                    expirationSeconds: 3600
                - configMap:
                    name: kube-root-ca.crt
                    items:
                      - key: ca.crt
                        path: ca.crt
          - name: holdfast-members
            configMap:
              name: holdfast-members
    volumeClaimTemplates:
      - metadata:
          name: data
          labels:
            app.kubernetes.io/name: holdfast
            app.kubernetes.io/instance: holdfast
            app.kubernetes.io/component: server
        spec:
          accessModes:
            - ReadWriteOnce
          resources:
            requests:
              storage: 8Gi
