{{- $part := dict "root" (.Former | default .) "component" "manager" }}
{{- $resources := (include "holdfast.taskValues" . | fromJson).resources }}
{{- if and .Former ($resources.limits).memory }}
{{- /* A move to shards keeps the largest key and the waiting writes in memory, and the snapshot in a file. */}}
{{- $_ := include "holdfast.bytes" $resources.limits.memory | add (include "holdfast.limit" .) | toString | set $resources.limits "memory" }}
{{- end }}
# Carries out changes, and in a cluster forms and reshards it. Serving and failovers do not depend on it.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ include "holdfast.fullname" . }}-manager
  {{- include "holdfast.metadata" (dict "root" . "component" "manager") }}
spec:
  {{ include "holdfast.replicas" (dict "root" . "kind" "Deployment" "name" (printf "%s-manager" (include "holdfast.fullname" .)) "count" 1) }}
  strategy:
    type: Recreate
  # It is ready when a change or a resharding is done.
  progressDeadlineSeconds: 86400
  selector:
    matchLabels:
      {{- include "holdfast.selector" . | nindent 6 }}
      app.kubernetes.io/component: manager
  template:
    metadata:
      labels:
        {{- include "holdfast.podLabels" . | nindent 8 }}
        app.kubernetes.io/component: manager
    spec:
      terminationGracePeriodSeconds: 10
      {{- include "holdfast.podSpec" $part | nindent 6 }}
      {{- include "holdfast.taskPlacement" . | nindent 6 }}
      containers:
        - name: manager
          command: [node, /app/kubernetes/main.js, manager]
          resources:
            {{- toYaml $resources | nindent 12 }}
          {{- include "holdfast.container" $part | nindent 10 }}
            - name: HOLDFAST_DOMAIN
              value: {{ include "holdfast.dataDomain" . | quote }}
            - name: HOLDFAST_PORT
              value: {{ .Values.server.port | quote }}
            - name: HOLDFAST_PROBE_PORT
              value: {{ .Values.server.controlPort | quote }}
            {{- if .Values.cluster.enabled }}
            - name: HOLDFAST_SHARDS
              value: {{ int .Values.cluster.shards | quote }}
            {{- include "holdfast.rosterEnvironment" . | nindent 12 }}
            {{- else }}
            - name: HOLDFAST_ROSTER
              value: {{ include "holdfast.roster" . }}
            {{- end }}
            {{- if .Former }}
            - name: HOLDFAST_GROWTH
              value: {{ include "holdfast.growth" . | quote }}
            {{- end }}
          ports:
            - name: manager-control
              containerPort: {{ .Values.server.controlPort }}
          {{- range $probe, $timing := dict "startup" (list "healthz" 1 300) "liveness" (list "healthz" 10 6) "readiness" (list "readyz" .Values.server.probes.readinessPeriodSeconds 1) }}
          {{ $probe }}Probe:
            httpGet:
              path: /{{ index $timing 0 }}
              port: manager-control
            periodSeconds: {{ index $timing 1 }}
            timeoutSeconds: 5
            failureThreshold: {{ index $timing 2 }}
          {{- end }}
          volumeMounts:
            {{- include "holdfast.mounts" $part | nindent 12 }}
            {{- if .Former }}
            - {name: tmp, mountPath: /tmp}
            {{- end }}
      volumes:
        {{- include "holdfast.volumes" $part | nindent 8 }}
        {{- if .Former }}
        - {name: tmp, emptyDir: {}}
        {{- end }}
---
# For Prometheus.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "holdfast.fullname" . }}-manager
  {{- include "holdfast.metadata" (dict "root" . "component" "manager" "labels" (dict "holdfast.io/metrics" "yes")) }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    {{- include "holdfast.selector" . | nindent 4 }}
    app.kubernetes.io/component: manager
  ports:
    - name: manager-control
      port: {{ .Values.server.controlPort }}
      targetPort: manager-control
---
# The manager keeps the state of the release here, for kubectl get.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "holdfast.fullname" . }}-status
  {{- include "holdfast.metadata" (dict "root" . "component" "manager") }}
