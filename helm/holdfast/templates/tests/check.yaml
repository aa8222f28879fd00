{{- /* Only helm runs a test, and kubectl would apply it as a plain pod. */ -}}
{{- if and (include "holdfast.seesCluster" .) .Values.tests.enabled }}
{{- $name := include "holdfast.fullname" . }}
{{- $part := dict "root" . "component" "check" "account" (ternary "server" "sentinel" .Values.cluster.enabled) }}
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
  restartPolicy: Never
  {{- include "holdfast.podSpec" $part | nindent 2 }}
  {{- include "holdfast.taskPlacement" . | nindent 2 }}
  containers:
    - name: check
      command: [node, /app/kubernetes/main.js, check]
      resources:
        {{- toYaml (include "holdfast.taskValues" . | fromJson).resources | nindent 8 }}
      {{- include "holdfast.container" $part | nindent 6 }}
        {{- include "holdfast.expectedEnvironment" . | nindent 8 }}
        {{- if and (not .Values.cluster.enabled) .Values.services.replica.enabled (gt (int .Values.server.replicas) 1) }}
        - name: HOLDFAST_REPLICA_SERVICE
          value: {{ $name }}-replica.{{ include "holdfast.namespaceName" . }}.svc.{{ .Values.clusterDomain }}:{{ .Values.services.replica.port }}
        {{- end }}
        - name: HOLDFAST_CONTROL
          value: {{ include "holdfast.firstServerSet" . }}-0.{{ include "holdfast.dataDomain" . }}:{{ .Values.server.controlPort }}
      volumeMounts:
        {{- include "holdfast.mounts" $part | nindent 8 }}
  volumes:
    {{- include "holdfast.volumes" $part | nindent 4 }}
{{- end }}
