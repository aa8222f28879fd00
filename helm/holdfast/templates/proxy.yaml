{{- if include "holdfast.hasProxy" . }}
{{- $name := include "holdfast.fullname" . }}
{{- $proxy := .Values.proxy }}
{{- /* Values that do not mention proxies may still say which nodes take the release's pods. */}}
{{- if and (eq (toString $proxy.enabled) "auto") (not (or $proxy.nodeSelector $proxy.tolerations $proxy.affinity)) }}
{{- $proxy = merge (pick (include "holdfast.taskValues" . | fromJson) "nodeSelector" "tolerations") (omit $proxy "nodeSelector" "tolerations") }}
{{- end }}
{{- $service := .Values.services.proxy }}
{{- $reader := include "holdfast.readerAccount" . }}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}-proxy
  namespace: {{ include "holdfast.namespace" . }}
  labels:
    {{- include "holdfast.labels" . | nindent 4 }}
    app.kubernetes.io/component: proxy
  {{- include "holdfast.annotations" (dict "root" .) }}
spec:
  replicas: {{ $proxy.replicas }}
  strategy:
    rollingUpdate:
      maxSurge: 1
      # With a node of its own for each pod, there may be none for a further one.
      maxUnavailable: {{ eq $proxy.antiAffinity "hard" | ternary 1 0 }}
  selector:
    matchLabels:
      {{- include "holdfast.selector" . | nindent 6 }}
      app.kubernetes.io/component: proxy
  template:
    metadata:
      labels:
        {{- include "holdfast.podLabels" . | nindent 8 }}
        app.kubernetes.io/component: proxy
        {{- with $proxy.podLabels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      {{- with $proxy.podAnnotations }}
      annotations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      {{- with $reader }}
      serviceAccountName: {{ quote . }}
      {{- end }}
      terminationGracePeriodSeconds: {{ add $proxy.leaveSeconds $proxy.drainSeconds 5 }}
      {{- omit (include "holdfast.taskPod" . | fromYaml) "restartPolicy" "nodeSelector" "tolerations" "priorityClassName" | toYaml | nindent 6 }}
      {{- include "holdfast.placement" (dict "root" . "part" $proxy "component" "proxy") | trim | nindent 6 }}
      containers:
        - name: proxy
          image: {{ include "holdfast.image" . | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          command: [node, /app/kubernetes/main.js, proxy]
          args:
            {{- range $directive, $value := include "holdfast.proxyDirectives" . | fromYaml }}
            - --{{ $directive }}
            - {{ quote $value }}
            {{- end }}
          env:
            {{- include "holdfast.placeEnvironment" . | nindent 12 }}
            {{- /* As an argument, it would stop an image of 0.5.0. */}}
            - name: HOLDFAST_ANNOUNCE_URL
              value: "redis{{ if .Values.tls.enabled }}s{{ end }}://{{ include "holdfast.proxyHost" . }}:{{ int .Values.services.proxy.port }}"
            {{- include "holdfast.idEnvironment" . | nindent 12 }}
            {{- if .Values.auth.enabled }}
            - name: HOLDFAST_PASSWORD_FILE
              value: /etc/holdfast/auth/password
            {{- end }}
            {{- if include "holdfast.usesNodeUser" . }}
            - name: HOLDFAST_USER
              value: holdfast-node
            {{- end }}
            {{- if include "holdfast.standbyOf" . }}
            {{- include "holdfast.pairingEnvironment" . | nindent 12 }}
            {{- end }}
            {{- if $reader }}
            {{- include "holdfast.apiEnvironment" . | nindent 12 }}
            {{- end }}
          ports:
            - name: redis
              containerPort: {{ $proxy.port }}
            # Not `control`, which monitors ask with the token, and by HTTPS.
            - name: proxy-control
              containerPort: {{ $proxy.controlPort }}
          {{- range $probe, $timing := dict "startup" (list "healthz" 1 300) "liveness" (list "healthz" 10 6) "readiness" (list "readyz" 2 3) }}
          {{ $probe }}Probe:
            httpGet:
              path: /{{ index $timing 0 }}
              port: proxy-control
            periodSeconds: {{ index $timing 1 }}
            timeoutSeconds: 5
            failureThreshold: {{ index $timing 2 }}
          {{- end }}
          # At SIGTERM it stops listening, so the Service must have dropped it by then.
          lifecycle:
            preStop:
              exec:
                command: [sleep, "{{ int $proxy.leaveSeconds }}"]
          resources:
            {{- toYaml $proxy.resources | nindent 12 }}
          securityContext:
            {{- toYaml .Values.securityContext | nindent 12 }}
          {{- if or $reader (include "holdfast.authMount" .) }}
          volumeMounts:
            {{- include "holdfast.authMount" . | trim | nindent 12 | trimSuffix "\n            " }}
            {{- if $reader }}
            {{- include "holdfast.tokenMount" . | nindent 12 }}
            {{- end }}
      volumes:
        {{- include "holdfast.authVolume" . | trim | nindent 8 | trimSuffix "\n        " }}
        {{- if $reader }}
        {{- include "holdfast.tokenVolume" . | nindent 8 }}
        {{- end }}
          {{- end }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-proxy
  namespace: {{ include "holdfast.namespace" . }}
  labels:
    {{- include "holdfast.labels" . | nindent 4 }}
    app.kubernetes.io/component: proxy
  {{- include "holdfast.annotations" (dict "root" . "own" $service.annotations) }}
spec:
  type: {{ $service.type }}
  {{- with $service.spec }}
  {{- toYaml . | nindent 2 }}
  {{- end }}
  selector:
    {{- include "holdfast.selector" . | nindent 4 }}
    app.kubernetes.io/component: proxy
  ports:
    - name: redis
      port: {{ $service.port }}
      targetPort: redis
      {{- if and $service.nodePort (ne $service.type "ClusterIP") }}
      nodePort: {{ $service.nodePort }}
      {{- end }}
---
# For Prometheus: the other Service may be open to the outside.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-proxies
  namespace: {{ include "holdfast.namespace" . }}
  labels:
    {{- include "holdfast.labels" . | nindent 4 }}
    app.kubernetes.io/component: proxy
    holdfast.io/metrics: "yes"
  {{- include "holdfast.annotations" (dict "root" .) }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    {{- include "holdfast.selector" . | nindent 4 }}
    app.kubernetes.io/component: proxy
  ports:
    - name: proxy-control
      port: {{ $proxy.controlPort }}
      targetPort: proxy-control
{{- end }}
