{{- if .Values.backup.restore.from }}
{{- $backup := .Values.backup }}
{{- $at := $backup.restore.at | default "latest" }}
{{- /* The role for the store belongs to the servers' account. */}}
{{- $part := dict "root" . "component" "restore" "account" (or (include "holdfast.backupIdentity" .) .Values.cluster.enabled | not | ternary "sentinel" "server") }}
{{- /* An upgrade that adds the servers, or corrects their installation or this hook, must not leave them empty. */}}
{{- $last := lookup "v1" "Pod" (include "holdfast.namespaceName" .) (printf "%s-restore" (include "holdfast.fullname" .)) | default dict }}
{{- $hasFailed := has (dig "status" "phase" "" $last) (list "Pending" "Failed") }}
{{- /* A release whose hook lacks the annotation may have been filled by hand since. */}}
{{- $isDue := or (and (include "holdfast.seesCluster" .) (include "holdfast.mayBeNew" .)) (and $hasFailed (dig "metadata" "annotations" "holdfast.io/retry" "" $last)) }}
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
  restartPolicy: Never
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
