{{- $server := .Values.server }}
{{- if and $server.primaryLastHook (eq $server.updateStrategy "RollingUpdate") (gt (int $server.replicas) 1) }}
{{- $name := include "holdfast.fullname" . }}
# Moves the role of primary to pod 0, which Kubernetes updates last.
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
  {{- include "holdfast.taskPod" . | nindent 2 }}
  containers:
    - name: primary-last
      command: [node, /app/kubernetes/main.js, primary-last]
      {{- include "holdfast.taskContainer" . | nindent 6 }}
        - name: HOLDFAST_LAST_SERVER
          value: {{ include "holdfast.firstServer" . | quote }}
  {{- with include "holdfast.authVolume" . | fromYamlArray }}
  {{- range . }}
  {{- $_ := set .secret "optional" true }}
  {{- end }}
  # Optional, because it may be this upgrade that creates a Secret.
  volumes:
    {{- toYaml . | nindent 4 }}
  {{- end }}
{{- end }}
