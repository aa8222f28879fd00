{{- if include "holdfast.hasHook" . }}
{{- $name := include "holdfast.fullname" . }}
{{- $part := dict "root" . "component" "primary-last" }}
# Moves the role of primary to pod 0, which Kubernetes updates last, if the servers are going to be replaced.
apiVersion: v1
kind: Pod
metadata:
  name: {{ $name }}-primary-last
  namespace: {{ include "holdfast.namespace" . }}
  labels:
    {{- include "holdfast.labels" . | nindent 4 }}
    app.kubernetes.io/component: primary-last
    # With the proxy of a service mesh, the pod might never end.
    sidecar.istio.io/inject: "false"
  annotations:
    linkerd.io/inject: disabled
    helm.sh/hook: pre-upgrade,pre-rollback
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  restartPolicy: Never
  {{- include "holdfast.podSpec" $part | nindent 2 }}
  {{- include "holdfast.taskPlacement" . | nindent 2 }}
  containers:
    - name: primary-last
      command: [node, /app/kubernetes/main.js, primary-last]
      resources:
        {{- toYaml .Values.sentinel.resources | nindent 8 }}
      {{- include "holdfast.container" $part | nindent 6 }}
        - name: HOLDFAST_LAST_SERVER
          value: {{ include "holdfast.firstServer" . | quote }}
        - name: HOLDFAST_REVISION
          value: {{ include "holdfast.serverRevision" . | quote }}
        - name: HOLDFAST_REVISION_FILE
          value: /etc/holdfast/revision/servers
      volumeMounts:
        - name: revision
          mountPath: /etc/holdfast/revision
          readOnly: true
        {{- include "holdfast.mounts" $part | nindent 8 }}
  # The hook runs before the upgrade, so these are the objects of the release as it is, and may not exist yet.
  volumes:
    - name: revision
      configMap:
        name: {{ $name }}-revision
        optional: true
    {{- include "holdfast.volumes" $part | nindent 4 }}
{{- end }}
