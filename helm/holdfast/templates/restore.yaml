{{- if dig "restore" "from" "" (default dict .Values.backup) }}
{{- $backup := .Values.backup }}
{{- $at := $backup.restore.at | default "latest" }}
{{- $reader := include "holdfast.readerAccount" . }}
{{- /* An upgrade that adds the servers, or corrects their installation or this hook, must not leave them empty. */}}
{{- $last := lookup "v1" "Pod" (include "holdfast.namespaceName" .) (printf "%s-restore" (include "holdfast.fullname" .)) | default dict }}
{{- $hasFailed := has (dig "status" "phase" "" $last) (list "Pending" "Failed") }}
{{- /* The release of an earlier chart may have been filled by hand since. */}}
{{- $isDue := or (include "holdfast.stage" .) (and $hasFailed (dig "metadata" "annotations" "holdfast.io/retry" "" $last)) }}
# Fills a new release from a backup.
apiVersion: v1
kind: Pod
metadata:
  name: {{ include "holdfast.fullname" . }}-restore
  namespace: {{ include "holdfast.namespace" . }}
  labels:
    {{- include "holdfast.labels" . | nindent 4 }}
    app.kubernetes.io/component: restore
    # With the proxy of a service mesh, the pod might never end.
    sidecar.istio.io/inject: "false"
  annotations:
    linkerd.io/inject: disabled
    holdfast.io/retry: "true"
    helm.sh/hook: post-install{{ if $isDue }},post-upgrade{{ end }}
    helm.sh/hook-delete-policy: before-hook-creation
spec:
  {{- /* The role for the store belongs to the servers' account. */}}
  {{- with include "holdfast.backupIdentity" . | empty | ternary $reader (include "holdfast.serviceAccount" .) }}
  serviceAccountName: {{ quote . }}
  {{- end }}
  {{- include "holdfast.taskPod" . | nindent 2 }}
  containers:
    - name: restore
      command: [node, /app/kubernetes/main.js, restore]
      {{- /* It holds one shard at a time. */}}
      {{- include "holdfast.taskContainer" (set (omit . "resources") "resources" (include "holdfast.serverResources" . | fromYaml)) | nindent 6 }}
        {{- if include "holdfast.isCluster" . }}
        - name: HOLDFAST_CLUSTER_SERVICE
          value: {{ include "holdfast.entryHost" . }}:{{ include "holdfast.entryPort" . }}
        {{- end }}
        - name: HOLDFAST_QUORUM_WRITES
          value: {{ include "holdfast.quorumWrites" . | quote }}
        - name: HOLDFAST_SHARED_CONFIG
          value: {{ include "holdfast.sharedConfig" . | quote }}
        - name: HOLDFAST_RESTORE_FROM
          value: {{ $backup.restore.from | quote }}
        {{- with $backup.restore.history }}
        - name: HOLDFAST_RESTORE_HISTORY
          value: {{ . | quote }}
        {{- end }}
        - name: HOLDFAST_RESTORE_AT
          value: {{ $at | quote }}
        - name: HOLDFAST_BACKUP_S3_ENDPOINT
          value: {{ dig "s3" "endpoint" "" $backup | quote }}
        - name: HOLDFAST_BACKUP_S3_REGION
          value: {{ dig "s3" "region" "us-east-1" $backup | quote }}
        - name: HOLDFAST_BACKUP_S3_ADDRESSING
          value: {{ dig "s3" "addressing" "auto" $backup | quote }}
        {{- include "holdfast.backupEnvironment" . | trim | nindent 8 }}
        {{- if $reader }}
        {{- include "holdfast.apiEnvironment" . | nindent 8 }}
        {{- end }}
        {{- with .Values.server.extraEnv }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      volumeMounts:
        - name: tmp
          mountPath: /tmp
        {{- include "holdfast.authMount" . | trim | nindent 8 }}
        {{- include "holdfast.backupMounts" . | trim | nindent 8 }}
        {{- if $reader }}
        {{- include "holdfast.tokenMount" . | nindent 8 }}
        {{- end }}
        {{- with .Values.server.extraVolumeMounts }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
  volumes:
    - name: tmp
      emptyDir: {}
    {{- include "holdfast.authVolume" . | trim | nindent 4 }}
    {{- include "holdfast.backupVolumes" . | trim | nindent 4 }}
    {{- if $reader }}
    {{- include "holdfast.tokenVolume" . | nindent 4 }}
    {{- end }}
    {{- with .Values.server.extraVolumes }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
{{- end }}
