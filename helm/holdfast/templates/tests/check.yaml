{{- if .Values.tests.enabled }}
{{- $name := include "holdfast.fullname" . }}
{{- $domain := printf "%s.svc.%s" (include "holdfast.namespaceName" .) .Values.clusterDomain }}
{{- $reader := include "holdfast.readerAccount" . }}
apiVersion: v1
kind: Pod
metadata:
  name: {{ $name }}-check
  namespace: {{ include "holdfast.namespace" . }}
  labels:
    {{- include "holdfast.labels" . | nindent 4 }}
    app.kubernetes.io/component: check
  annotations:
    helm.sh/hook: test
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  {{- with $reader }}
  serviceAccountName: {{ quote . }}
  {{- end }}
  {{- include "holdfast.taskPod" . | nindent 2 }}
  containers:
    - name: check
      command: [node, /app/kubernetes/main.js, check]
      {{- include "holdfast.taskContainer" . | nindent 6 }}
        {{- if include "holdfast.isCluster" . }}
        - name: HOLDFAST_CLUSTER_SERVICE
          value: {{ include "holdfast.entryHost" . }}:{{ include "holdfast.entryPort" . }}
        {{- else }}
        - name: HOLDFAST_PRIMARY_SERVICE
          value: {{ $name }}-primary.{{ $domain }}:{{ .Values.services.primary.port }}
        {{- if and .Values.services.replica.enabled (gt (int .Values.server.replicas) 1) }}
        - name: HOLDFAST_REPLICA_SERVICE
          value: {{ $name }}-replica.{{ $domain }}:{{ .Values.services.replica.port }}
        {{- end }}
        {{- end }}
        {{- if include "holdfast.hasProxy" . }}
        - name: HOLDFAST_PROXY_SERVICE
          value: {{ include "holdfast.proxyHost" . }}:{{ .Values.services.proxy.port }}
        {{- end }}
        {{- with include "holdfast.quorumWrites" . }}
        - name: HOLDFAST_QUORUM_WRITES
          value: {{ . }}
        {{- end }}
        - name: HOLDFAST_CONTROL
          value: {{ include "holdfast.firstServerSet" . }}-0.{{ include "holdfast.dataDomain" . }}:{{ .Values.server.controlPort }}
        {{- if .Values.auth.enabled }}
        - name: HOLDFAST_CONTROL_TOKEN_FILE
          value: /etc/holdfast/auth/control-token
        {{- end }}
        {{- if $reader }}
        {{- include "holdfast.apiEnvironment" . | nindent 8 }}
        {{- end }}
      {{- with print (empty $reader | ternary "" (include "holdfast.tokenMount" .)) (include "holdfast.authMount" .) }}
      volumeMounts:
        {{- trim . | nindent 8 }}
      {{- end }}
  {{- with print (empty $reader | ternary "" (include "holdfast.tokenVolume" .)) (include "holdfast.authVolume" .) }}
  volumes:
    {{- trim . | nindent 4 }}
  {{- end }}
{{- end }}
