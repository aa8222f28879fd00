{{- /* During a move to shards the proxies stay as they are, so that no connection closes. */ -}}
{{- with and (include "holdfast.hasProxy" .) (.Former | default .) }}
{{- $name := include "holdfast.fullname" . }}
{{- $proxy := .Values.proxy }}
{{- /* Values that do not mention proxies may still say which nodes take the release's pods. */}}
{{- if and (eq (toString $proxy.enabled) "auto") (not (or $proxy.nodeSelector $proxy.tolerations $proxy.affinity)) }}
{{- $proxy = merge (pick (include "holdfast.taskValues" . | fromJson) "nodeSelector" "tolerations") (omit $proxy "nodeSelector" "tolerations") }}
{{- end }}
{{- $part := dict "root" . "part" $proxy "component" "proxy" }}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}-proxy
  {{- include "holdfast.metadata" (dict "root" . "component" "proxy") }}
spec:
  {{ include "holdfast.replicas" (dict "root" . "kind" "Deployment" "name" (printf "%s-proxy" $name) "count" $proxy.replicas) }}
  strategy:
    rollingUpdate:
      maxSurge: 1
      # A quota, or the nodes, may have no room for a further pod.
      maxUnavailable: {{ or (gt (int $proxy.replicas) 1) (eq $proxy.antiAffinity "hard") | ternary 1 0 }}
  {{- if .Values.backup.restore.from }}
  # They start when the restore has ended.
  progressDeadlineSeconds: 86400
  {{- end }}
  selector:
    matchLabels:
      {{- include "holdfast.selector" . | nindent 6 }}
      app.kubernetes.io/component: proxy
  template:
    metadata:
      labels:
        {{- include "holdfast.podLabels" . | nindent 8 }}
        app.kubernetes.io/component: proxy
        {{- include "holdfast.yaml" $proxy.podLabels | nindent 8 }}
      {{- with $proxy.podAnnotations }}
      annotations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      terminationGracePeriodSeconds: {{ add $proxy.leaveSeconds $proxy.drainSeconds 5 }}
      {{- include "holdfast.podSpec" $part | nindent 6 }}
      {{- include "holdfast.placement" $part | trim | nindent 6 }}
      containers:
        - name: proxy
          command: [node, /app/kubernetes/main.js, proxy]
          args:
            {{- range $directive, $value := include "holdfast.proxyDirectives" . | fromYaml }}
            - --{{ $directive }}
            - {{ quote $value }}
            {{- end }}
          {{- include "holdfast.container" $part | nindent 10 }}
            - name: HOLDFAST_ANNOUNCE_URL
              value: "redis{{ if .Values.tls.enabled }}s{{ end }}://{{ include "holdfast.address" . }}"
            {{- range $name, $port := dict "PORT" $proxy.port "PROBE_PORT" $proxy.controlPort "SERVER_PORT" .Values.server.port }}
            - name: HOLDFAST_{{ $name }}
              value: {{ quote $port }}
            {{- end }}
            {{- with include "holdfast.standbyOf" . }}
            - name: HOLDFAST_STANDBY_OF
              value: {{ quote . }}
            {{- end }}
          ports:
            - name: redis
              containerPort: {{ $proxy.port }}
            # Not `control`, which monitors ask with the token, and by HTTPS.
            - name: proxy-control
              containerPort: {{ $proxy.controlPort }}
          {{- range $probe, $timing := dict "startup" (list "healthz" 1 86400) "liveness" (list "healthz" 10 6) "readiness" (list "readyz" 2 3) }}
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
          volumeMounts:
            {{- include "holdfast.mounts" $part | nindent 12 }}
      volumes:
        {{- include "holdfast.volumes" $part | nindent 8 }}
---
# For Prometheus: the other Service may be open to the outside.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-proxies
  {{- include "holdfast.metadata" (dict "root" . "component" "proxy" "labels" (dict "holdfast.io/metrics" "yes")) }}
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
