{{- define "holdfast.restorePod" -}}
{{- $backup := .Values.backup }}
{{- $at := $backup.restore.at | default "latest" }}
{{- /* The role for the store belongs to the servers' account. */}}
{{- $part := dict "root" . "component" "restore" "account" (or (include "holdfast.backupIdentity" .) .Values.cluster.enabled | not | ternary "sentinel" "server") }}
metadata:
  labels:
    {{- include "holdfast.podLabels" . | nindent 4 }}
    app.kubernetes.io/component: restore
    # With the proxy of a service mesh, the pod might never end.
    sidecar.istio.io/inject: "false"
  annotations:
    linkerd.io/inject: disabled
spec:
  restartPolicy: OnFailure
  {{- include "holdfast.podSpec" $part | nindent 2 }}
  {{- include "holdfast.taskPlacement" . | nindent 2 }}
  containers:
    - name: restore
      command: [node, /app/kubernetes/main.js, restore]
      {{- /* It holds one shard at a time. */}}
      resources:
        {{- include "holdfast.serverResources" . | nindent 8 }}
      {{- include "holdfast.container" $part | nindent 6 }}
        {{- include "holdfast.expectedEnvironment" . | nindent 8 }}
        {{- if .Values.cluster.enabled }}
        # The cluster's Service has no pod until the restore has ended.
        - name: HOLDFAST_RESTORE_NODE
          value: {{ include "holdfast.firstServerSet" . }}-0.{{ include "holdfast.dataDomain" . }}:{{ int .Values.server.port }}
        {{- end }}
        - name: HOLDFAST_RESTORE_FROM
          value: {{ $backup.restore.from | quote }}
        {{- with $backup.restore.history }}
        - name: HOLDFAST_RESTORE_HISTORY
          value: {{ . | quote }}
        {{- end }}
        - name: HOLDFAST_RESTORE_AT
          value: {{ $at | quote }}
        - name: HOLDFAST_BACKUP_S3_ENDPOINT
          value: {{ $backup.s3.endpoint | quote }}
        - name: HOLDFAST_BACKUP_S3_REGION
          value: {{ $backup.s3.region | quote }}
        - name: HOLDFAST_BACKUP_S3_ADDRESSING
          value: {{ $backup.s3.addressing | quote }}
        {{- include "holdfast.backupEnvironment" . | trim | nindent 8 }}
        {{- include "holdfast.yaml" .Values.server.extraEnv | nindent 8 }}
      volumeMounts:
        - name: tmp
          mountPath: /tmp
        {{- include "holdfast.mounts" $part | nindent 8 }}
        {{- include "holdfast.backupMounts" . | trim | nindent 8 }}
        {{- include "holdfast.yaml" .Values.server.extraVolumeMounts | nindent 8 }}
  volumes:
    - name: tmp
      emptyDir: {}
    {{- include "holdfast.volumes" $part | nindent 4 }}
    {{- include "holdfast.backupVolumes" . | trim | nindent 4 }}
    {{- include "holdfast.yaml" .Values.server.extraVolumes | nindent 4 }}
{{- end }}

{{- /* The name of the Job, if the release may need it. A Job cannot change, so corrected values give another. */ -}}
{{- define "holdfast.restoreJob" -}}
{{- if and .Values.backup.restore.from (ne (get (include "holdfast.state" . | fromJson) "stage") "serving") -}}
{{ include "holdfast.fullname" . }}-restore-{{ include "holdfast.restorePod" . | sha256sum | trunc 5 }}
{{- end -}}
{{- end }}
{{- with include "holdfast.restoreJob" . }}
# Fills a new release from a backup. No pod is ready before that, so a hook would never start under helm --wait.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ . }}
  {{- include "holdfast.metadata" (dict "root" $ "component" "restore") }}
spec:
  backoffLimit: 10000
  template:
    {{- include "holdfast.restorePod" $ | trim | nindent 4 }}
{{- end }}
