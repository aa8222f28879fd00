- apiVersion: networking.k8s.io/v1
  kind: NetworkPolicy
  metadata:
    name: holdfast-server
    namespace: default
    labels:
      app.kubernetes.io/name: holdfast
      app.kubernetes.io/instance: holdfast
      app.kubernetes.io/version: 0.7.0
      app.kubernetes.io/managed-by: Helm
      helm.sh/chart: holdfast-0.7.0
      app.kubernetes.io/component: server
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
      app.kubernetes.io/version: 0.7.0
      app.kubernetes.io/managed-by: Helm
      helm.sh/chart: holdfast-0.7.0
      app.kubernetes.io/component: sentinel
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
      app.kubernetes.io/version: 0.7.0
      app.kubernetes.io/managed-by: Helm
      helm.sh/chart: holdfast-0.7.0
      app.kubernetes.io/component: server
  spec:
    maxUnavailable: 1
    unhealthyPodEvictionPolicy: AlwaysAllow
    selector:
      matchLabels:
        app.kubernetes.io/name: holdfast
        app.kubernetes.io/instance: holdfast
        app.kubernetes.io/component: server
- apiVersion: policy/v1
  kind: PodDisruptionBudget
  metadata:
    name: holdfast-sentinel
    namespace: default
    labels:
      app.kubernetes.io/name: holdfast
      app.kubernetes.io/instance: holdfast
      app.kubernetes.io/version: 0.7.0
      app.kubernetes.io/managed-by: Helm
      helm.sh/chart: holdfast-0.7.0
      app.kubernetes.io/component: sentinel
  spec:
    maxUnavailable: 1
    unhealthyPodEvictionPolicy: AlwaysAllow
    selector:
      matchLabels:
        app.kubernetes.io/name: holdfast
        app.kubernetes.io/instance: holdfast
        app.kubernetes.io/component: sentinel
- apiVersion: v1
  kind: ServiceAccount
  metadata:
    name: holdfast
    namespace: default
    labels:
      app.kubernetes.io/name: holdfast
      app.kubernetes.io/instance: holdfast
      app.kubernetes.io/version: 0.7.0
      app.kubernetes.io/managed-by: Helm
      helm.sh/chart: holdfast-0.7.0
  automountServiceAccountToken: false
- apiVersion: v1
  kind: ServiceAccount
  metadata:
    name: holdfast-sentinel
    namespace: default
    labels:
      app.kubernetes.io/name: holdfast
      app.kubernetes.io/instance: holdfast
      app.kubernetes.io/version: 0.7.0
      app.kubernetes.io/managed-by: Helm
      helm.sh/chart: holdfast-0.7.0
  automountServiceAccountToken: false
- apiVersion: v1
  kind: Secret
  metadata:
    name: holdfast-auth
    namespace: default
    labels:
      app.kubernetes.io/name: holdfast
      app.kubernetes.io/instance: holdfast
      app.kubernetes.io/version: 0.7.0
      app.kubernetes.io/managed-by: Helm
      helm.sh/chart: holdfast-0.7.0
    annotations:
      argocd.argoproj.io/compare-options: IgnoreExtraneous
      argocd.argoproj.io/sync-options: Prune=false,Delete=false
      helm.sh/resource-policy: keep
  type: Opaque
  data:
    password: b2YtdGhlLXRlc3Q=
    control-token: dG9rZW4tb2YtdGhlLXRlc3Q=
- apiVersion: v1
  kind: Secret
  metadata:
    name: holdfast-binding
    namespace: default
    labels:
      app.kubernetes.io/name: holdfast
      app.kubernetes.io/instance: holdfast
      app.kubernetes.io/version: 0.7.0
      app.kubernetes.io/managed-by: Helm
      helm.sh/chart: holdfast-0.7.0
  type: servicebinding.io/redis
  data:
    host: aG9sZGZhc3QtcHJpbWFyeS5kZWZhdWx0LnN2Yy5jbHVzdGVyLmxvY2Fs
    password: b2YtdGhlLXRlc3Q=
    port: NjM3OQ==
    primaryName: bXltYXN0ZXI=
    provider: aG9sZGZhc3Q=
    replicaHost: aG9sZGZhc3QtcmVwbGljYS5kZWZhdWx0LnN2Yy5jbHVzdGVyLmxvY2Fs
    replicaPort: NjM3OQ==
    sentinelHost: aG9sZGZhc3Qtc2VudGluZWwuZGVmYXVsdC5zdmMuY2x1c3Rlci5sb2NhbA==
    sentinelPort: MjYzNzk=
    sentinels: aG9sZGZhc3Qtc2VudGluZWwtMC5ob2xkZmFzdC1zZW50aW5lbHMuZGVmYXVsdC5zdmMuY2x1c3Rlci5sb2NhbDoyNjM3OSxob2xkZmFzdC1zZW50aW5lbC0xLmhvbGRmYXN0LXNlbnRpbmVscy5kZWZhdWx0LnN2Yy5jbHVzdGVyLmxvY2FsOjI2Mzc5LGhvbGRmYXN0LXNlbnRpbmVsLTIuaG9sZGZhc3Qtc2VudGluZWxzLmRlZmF1bHQuc3ZjLmNsdXN0ZXIubG9jYWw6MjYzNzk=
    type: cmVkaXM=
    uri: cmVkaXM6Ly9kZWZhdWx0Om9mLXRoZS10ZXN0QGhvbGRmYXN0LXByaW1hcnkuZGVmYXVsdC5zdmMuY2x1c3Rlci5sb2NhbDo2Mzc5
    username: ZGVmYXVsdA==
- apiVersion: v1
  kind: ConfigMap
  metadata:
    name: holdfast-members
    namespace: default
    labels:
      app.kubernetes.io/name: holdfast
      app.kubernetes.io/instance: holdfast
      app.kubernetes.io/version: 0.7.0
      app.kubernetes.io/managed-by: Helm
      helm.sh/chart: holdfast-0.7.0
  data:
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
    name: holdfast-revision
    namespace: default
    labels:
      app.kubernetes.io/name: holdfast
      app.kubernetes.io/instance: holdfast
      app.kubernetes.io/version: 0.7.0
      app.kubernetes.io/managed-by: Helm
      helm.sh/chart: holdfast-0.7.0
      app.kubernetes.io/component: primary-last
  data:
    servers: 0cc5058746b17ea8cd538ee262f356e2b7e561c278f8641fa99a1e5d002f414b
- apiVersion: v1
  kind: ConfigMap
  metadata:
    name: holdfast-sentinel
    namespace: default
    labels:
      app.kubernetes.io/name: holdfast
      app.kubernetes.io/instance: holdfast
      app.kubernetes.io/version: 0.7.0
      app.kubernetes.io/managed-by: Helm
      helm.sh/chart: holdfast-0.7.0
      app.kubernetes.io/component: sentinel
  data:
    servers: |
      holdfast-0.holdfast-data.default.svc.cluster.local:6379
      holdfast-1.holdfast-data.default.svc.cluster.local:6379
      holdfast-2.holdfast-data.default.svc.cluster.local:6379
    sentinel.conf: >
      port 26379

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
- apiVersion: v1
  kind: ConfigMap
  metadata:
    name: holdfast-server
    namespace: default
    labels:
      app.kubernetes.io/name: holdfast
      app.kubernetes.io/instance: holdfast
      app.kubernetes.io/version: 0.7.0
      app.kubernetes.io/managed-by: Helm
      helm.sh/chart: holdfast-0.7.0
      app.kubernetes.io/component: server
  data:
    server.conf: |
      port 6379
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
- apiVersion: rbac.authorization.k8s.io/v1
  kind: Role
  metadata:
    name: holdfast-label
    namespace: default
    labels:
      app.kubernetes.io/name: holdfast
      app.kubernetes.io/instance: holdfast
      app.kubernetes.io/version: 0.7.0
      app.kubernetes.io/managed-by: Helm
      helm.sh/chart: holdfast-0.7.0
  rules:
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
  kind: Role
  metadata:
    name: holdfast-endpoints
    namespace: default
    labels:
      app.kubernetes.io/name: holdfast
      app.kubernetes.io/instance: holdfast
      app.kubernetes.io/version: 0.7.0
      app.kubernetes.io/managed-by: Helm
      helm.sh/chart: holdfast-0.7.0
  rules:
    - apiGroups:
        - discovery.k8s.io
      resources:
        - endpointslices
      verbs:
        - list
        - watch
- apiVersion: rbac.authorization.k8s.io/v1
  kind: RoleBinding
  metadata:
    name: holdfast-label
    namespace: default
    labels:
      app.kubernetes.io/name: holdfast
      app.kubernetes.io/instance: holdfast
      app.kubernetes.io/version: 0.7.0
      app.kubernetes.io/managed-by: Helm
      helm.sh/chart: holdfast-0.7.0
  roleRef:
    apiGroup: rbac.authorization.k8s.io
    kind: Role
    name: holdfast-label
  subjects:
    - kind: ServiceAccount
      name: holdfast
      namespace: default
- apiVersion: rbac.authorization.k8s.io/v1
  kind: RoleBinding
  metadata:
    name: holdfast-endpoints
    namespace: default
    labels:
      app.kubernetes.io/name: holdfast
      app.kubernetes.io/instance: holdfast
      app.kubernetes.io/version: 0.7.0
      app.kubernetes.io/managed-by: Helm
      helm.sh/chart: holdfast-0.7.0
  roleRef:
    apiGroup: rbac.authorization.k8s.io
    kind: Role
    name: holdfast-endpoints
  subjects:
    - kind: ServiceAccount
      name: holdfast
      namespace: default
    - kind: ServiceAccount
      name: holdfast-sentinel
      namespace: default
- apiVersion: v1
  kind: Service
  metadata:
    name: holdfast-data
    namespace: default
    labels:
      app.kubernetes.io/name: holdfast
      app.kubernetes.io/instance: holdfast
      app.kubernetes.io/version: 0.7.0
      app.kubernetes.io/managed-by: Helm
      helm.sh/chart: holdfast-0.7.0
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
      app.kubernetes.io/version: 0.7.0
      app.kubernetes.io/managed-by: Helm
      helm.sh/chart: holdfast-0.7.0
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
      app.kubernetes.io/version: 0.7.0
      app.kubernetes.io/managed-by: Helm
      helm.sh/chart: holdfast-0.7.0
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
    name: holdfast-replica
    namespace: default
    labels:
      app.kubernetes.io/name: holdfast
      app.kubernetes.io/instance: holdfast
      app.kubernetes.io/version: 0.7.0
      app.kubernetes.io/managed-by: Helm
      helm.sh/chart: holdfast-0.7.0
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
      app.kubernetes.io/version: 0.7.0
      app.kubernetes.io/managed-by: Helm
      helm.sh/chart: holdfast-0.7.0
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
  kind: StatefulSet
  metadata:
    name: holdfast-sentinel
    namespace: default
    labels:
      app.kubernetes.io/name: holdfast
      app.kubernetes.io/instance: holdfast
      app.kubernetes.io/version: 0.7.0
      app.kubernetes.io/managed-by: Helm
      helm.sh/chart: holdfast-0.7.0
      app.kubernetes.io/component: sentinel
  spec:
    serviceName: holdfast-sentinels
    replicas: 3
    podManagementPolicy: Parallel
    updateStrategy:
      type: RollingUpdate
    minReadySeconds: 35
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
          app.kubernetes.io/version: 0.7.0
          app.kubernetes.io/component: sentinel
        annotations:
          checksum/config: 2bc35cff9ff6da2f133accb400b44235bbb3d70cfc6249b780b3b5d4477db830
      spec:
        serviceAccountName: holdfast-sentinel
        automountServiceAccountToken: false
        enableServiceLinks: false
        terminationGracePeriodSeconds: 15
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
            image: holdfast:0.7.0
            imagePullPolicy: IfNotPresent
            command:
              - node
              - /app/kubernetes/main.js
              - sentinel
            env:
              - name: POD_NAME
                valueFrom:
                  fieldRef:
                    fieldPath: metadata.name
              - name: POD_NAMESPACE
                valueFrom:
                  fieldRef:
                    fieldPath: metadata.namespace
              - name: POD_IP
                valueFrom:
                  fieldRef:
                    fieldPath: status.podIP
              - name: HOLDFAST_MACHINE
                valueFrom:
                  fieldRef:
                    fieldPath: spec.nodeName
              - name: HOLDFAST_DEPLOYMENT_ID
                value: holdfast.default
              - name: HOLDFAST_BIND
                value: "* -::*"
              - name: HOLDFAST_DATA
                value: /data
              - name: TMPDIR
                value: /data
              - name: HOLDFAST_CONFIG
                value: /etc/holdfast/config/sentinel.conf
              - name: HOLDFAST_PRIMARY_NAME
                value: mymaster
              - name: HOLDFAST_SENTINELS
                value: holdfast-sentinel-0.holdfast-sentinels.default.svc.cluster.local:26379,holdfast-sentinel-1.holdfast-sentinels.default.svc.cluster.local:26379,holdfast-sentinel-2.holdfast-sentinels.default.svc.cluster.local:26379
              - name: HOLDFAST_FOUND_WITHIN_SECONDS
                value: "35"
              - name: HOLDFAST_PASSWORD_FILE
                value: /etc/holdfast/auth/password
              - name: HOLDFAST_CONTROL_TOKEN_FILE
                value: /etc/holdfast/auth/control-token
              - name: HOLDFAST_DOMAIN
                value: holdfast-sentinels.default.svc.cluster.local
              - name: HOLDFAST_PORT
                value: "26379"
              - name: HOLDFAST_SERVERS_FILE
                value: /etc/holdfast/config/servers
              - name: HOLDFAST_SERVICE_ACCOUNT
                value: /var/run/secrets/kubernetes.io/serviceaccount
              - name: HOLDFAST_SERVICES
                value: holdfast-data.default.svc.cluster.local,holdfast-sentinels.default.svc.cluster.local,holdfast-primary.default.svc.cluster.local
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
            securityContext:
              allowPrivilegeEscalation: false
              capabilities:
                drop:
                  - ALL
              privileged: false
              readOnlyRootFilesystem: true
            volumeMounts:
              - name: data
                mountPath: /data
              - name: config
                mountPath: /etc/holdfast/config
                readOnly: true
              - name: auth
                mountPath: /etc/holdfast/auth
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
              secretName: holdfast-auth
              defaultMode: 440
              items:
                - key: password
                  path: password
                - key: control-token
                  path: control-token
          - name: token
            projected:
              defaultMode: 440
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
      app.kubernetes.io/version: 0.7.0
      app.kubernetes.io/managed-by: Helm
      helm.sh/chart: holdfast-0.7.0
      app.kubernetes.io/component: server
  spec:
    serviceName: holdfast-data
    replicas: 3
    podManagementPolicy: Parallel
    updateStrategy:
      type: RollingUpdate
    minReadySeconds: 35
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
          app.kubernetes.io/version: 0.7.0
          app.kubernetes.io/component: server
        annotations:
          checksum/config: a310c27dd1fb7c22df3b76047275ee0c36cd6644e768b7b87a400ee7d5adc4e1
      spec:
        serviceAccountName: holdfast
        automountServiceAccountToken: false
        enableServiceLinks: false
        terminationGracePeriodSeconds: 110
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
            image: holdfast:0.7.0
            imagePullPolicy: IfNotPresent
            command:
              - node
              - /app/kubernetes/main.js
              - server
            env:
              - name: POD_NAME
                valueFrom:
                  fieldRef:
                    fieldPath: metadata.name
              - name: POD_NAMESPACE
                valueFrom:
                  fieldRef:
                    fieldPath: metadata.namespace
              - name: POD_IP
                valueFrom:
                  fieldRef:
                    fieldPath: status.podIP
              - name: HOLDFAST_MACHINE
                valueFrom:
                  fieldRef:
                    fieldPath: spec.nodeName
              - name: HOLDFAST_DEPLOYMENT_ID
                value: holdfast.default
              - name: HOLDFAST_BIND
                value: "* -::*"
              - name: HOLDFAST_DATA
                value: /data
              - name: TMPDIR
                value: /data
              - name: HOLDFAST_CONFIG
                value: /etc/holdfast/config/server.conf
              - name: HOLDFAST_PRIMARY_NAME
                value: mymaster
              - name: HOLDFAST_SENTINELS
                value: holdfast-sentinel-0.holdfast-sentinels.default.svc.cluster.local:26379,holdfast-sentinel-1.holdfast-sentinels.default.svc.cluster.local:26379,holdfast-sentinel-2.holdfast-sentinels.default.svc.cluster.local:26379
              - name: HOLDFAST_FOUND_WITHIN_SECONDS
                value: "35"
              - name: HOLDFAST_PASSWORD_FILE
                value: /etc/holdfast/auth/password
              - name: HOLDFAST_CONTROL_TOKEN_FILE
                value: /etc/holdfast/auth/control-token
              - name: HOLDFAST_DOMAIN
                value: holdfast-data.default.svc.cluster.local
              - name: HOLDFAST_PORT
                value: "6379"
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
              - name: HOLDFAST_SERVICE_ACCOUNT
                value: /var/run/secrets/kubernetes.io/serviceaccount
              - name: HOLDFAST_SERVICES
                value: holdfast-data.default.svc.cluster.local,holdfast-sentinels.default.svc.cluster.local,holdfast-primary.default.svc.cluster.local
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
            securityContext:
              allowPrivilegeEscalation: false
              capabilities:
                drop:
                  - ALL
              privileged: false
              readOnlyRootFilesystem: true
            volumeMounts:
              - name: data
                mountPath: /data
              - name: config
                mountPath: /etc/holdfast/config
                readOnly: true
              - name: auth
                mountPath: /etc/holdfast/auth
                readOnly: true
              - name: holdfast-members
                mountPath: /etc/holdfast/members
                readOnly: true
              - name: token
                mountPath: /var/run/secrets/kubernetes.io/serviceaccount
                readOnly: true
        volumes:
          - name: config
            configMap:
              name: holdfast-server
          - name: auth
            secret:
              secretName: holdfast-auth
              defaultMode: 440
              items:
                - key: password
                  path: password
                - key: control-token
                  path: control-token
          - name: holdfast-members
            configMap:
              name: holdfast-members
          - name: token
            projected:
              defaultMode: 440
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
            app.kubernetes.io/component: server
        spec:
          accessModes:
            - ReadWriteOnce
          resources:
            requests:
              storage: 8Gi
- apiVersion: v1
  kind: Pod
  metadata:
    name: holdfast-primary-last
    namespace: default
    labels:
      app.kubernetes.io/name: holdfast
      app.kubernetes.io/instance: holdfast
      app.kubernetes.io/version: 0.7.0
      app.kubernetes.io/managed-by: Helm
      helm.sh/chart: holdfast-0.7.0
      app.kubernetes.io/component: primary-last
      sidecar.istio.io/inject: "false"
    annotations:
      linkerd.io/inject: disabled
      helm.sh/hook: pre-upgrade,pre-rollback
      helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
  spec:
    restartPolicy: Never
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
      - name: primary-last
        command:
          - node
          - /app/kubernetes/main.js
          - primary-last
        image: holdfast:0.7.0
        imagePullPolicy: IfNotPresent
        resources:
          limits:
            memory: 256Mi
          requests:
            cpu: 50m
            memory: 128Mi
        securityContext:
          allowPrivilegeEscalation: false
          capabilities:
            drop:
              - ALL
          privileged: false
          readOnlyRootFilesystem: true
        env:
          - name: HOLDFAST_PRIMARY_NAME
            value: mymaster
          - name: HOLDFAST_SENTINELS
            value: holdfast-sentinel-0.holdfast-sentinels.default.svc.cluster.local:26379,holdfast-sentinel-1.holdfast-sentinels.default.svc.cluster.local:26379,holdfast-sentinel-2.holdfast-sentinels.default.svc.cluster.local:26379
          - name: HOLDFAST_PASSWORD_FILE
            value: /etc/holdfast/auth/password
          - name: HOLDFAST_LAST_SERVER
            value: holdfast-0.holdfast-data.default.svc.cluster.local:6379
          - name: HOLDFAST_REVISION
            value: 0cc5058746b17ea8cd538ee262f356e2b7e561c278f8641fa99a1e5d002f414b
          - name: HOLDFAST_REVISION_FILE
            value: /etc/holdfast/revision/servers
        volumeMounts:
          - name: revision
            mountPath: /etc/holdfast/revision
            readOnly: true
          - name: auth
            mountPath: /etc/holdfast/auth
            readOnly: true
    volumes:
      - name: revision
        configMap:
          name: holdfast-revision
          optional: true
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
- apiVersion: v1
  kind: Pod
  metadata:
    name: holdfast-check
    namespace: default
    labels:
      app.kubernetes.io/name: holdfast
      app.kubernetes.io/instance: holdfast
      app.kubernetes.io/version: 0.7.0
      app.kubernetes.io/managed-by: Helm
      helm.sh/chart: holdfast-0.7.0
      app.kubernetes.io/component: check
    annotations:
      helm.sh/hook: test
      helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
  spec:
    serviceAccountName: holdfast-sentinel
    restartPolicy: Never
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
      - name: check
        command:
          - node
          - /app/kubernetes/main.js
          - check
        image: holdfast:0.7.0
        imagePullPolicy: IfNotPresent
        resources:
          limits:
            memory: 256Mi
          requests:
            cpu: 50m
            memory: 128Mi
        securityContext:
          allowPrivilegeEscalation: false
          capabilities:
            drop:
              - ALL
          privileged: false
          readOnlyRootFilesystem: true
        env:
          - name: HOLDFAST_PRIMARY_NAME
            value: mymaster
          - name: HOLDFAST_SENTINELS
            value: holdfast-sentinel-0.holdfast-sentinels.default.svc.cluster.local:26379,holdfast-sentinel-1.holdfast-sentinels.default.svc.cluster.local:26379,holdfast-sentinel-2.holdfast-sentinels.default.svc.cluster.local:26379
          - name: HOLDFAST_PASSWORD_FILE
            value: /etc/holdfast/auth/password
          - name: HOLDFAST_PRIMARY_SERVICE
            value: holdfast-primary.default.svc.cluster.local:6379
          - name: HOLDFAST_REPLICA_SERVICE
            value: holdfast-replica.default.svc.cluster.local:6379
          - name: HOLDFAST_CONTROL
            value: holdfast-0.holdfast-data.default.svc.cluster.local:9379
          - name: HOLDFAST_CONTROL_TOKEN_FILE
            value: /etc/holdfast/auth/control-token
          - name: HOLDFAST_SERVICE_ACCOUNT
            value: /var/run/secrets/kubernetes.io/serviceaccount
          - name: HOLDFAST_SERVICES
            value: holdfast-data.default.svc.cluster.local,holdfast-sentinels.default.svc.cluster.local,holdfast-primary.default.svc.cluster.local
        volumeMounts:
          - name: token
            mountPath: /var/run/secrets/kubernetes.io/serviceaccount
            readOnly: true
          - name: auth
            mountPath: /etc/holdfast/auth
            readOnly: true
    volumes:
      - name: token
        projected:
          defaultMode: 440
          sources:
            - serviceAccountToken:
                path: token
                expirationSeconds: 3600
            - configMap:
                name: kube-root-ca.crt
                items:
                  - key: ca.crt
                    path: ca.crt
      - name: auth
        secret:
          secretName: holdfast-auth
          defaultMode: 440
          items:
            - key: password
              path: password
            - key: control-token
              path: control-token
