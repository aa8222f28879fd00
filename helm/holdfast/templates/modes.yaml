{{- if and (include "holdfast.hasVolumes" .) (include "holdfast.seesCluster" .) }}
{{- $name := include "holdfast.modesConfigMap" . }}
{{- $found := lookup "v1" "ConfigMap" (include "holdfast.namespaceName" .) $name | default dict }}
{{- /* Helm refuses to install over an object that a release of another name has left. */}}
{{- if eq (dig "metadata" "annotations" "meta.helm.sh/release-name" .Release.Name $found) .Release.Name }}
# Stays with the volumes, and tells an installation over them what this release had.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}
  namespace: {{ include "holdfast.namespace" . }}
  labels:
    {{- include "holdfast.labels" . | nindent 4 }}
  {{- include "holdfast.annotations" (dict "root" . "own" (dict "helm.sh/resource-policy" "keep")) }}
data:
  quorumWrites: {{ include "holdfast.quorumWrites" . | quote }}
  maxmemory: {{ include "holdfast.maxmemory" . | quote }}
  proxy: {{ include "holdfast.hasProxy" . | quote }}
  {{- /* With Roles of the user's, the pods may be unable to mark the founding. */}}
  wasNew: "{{ if and .Values.rbac.create (or (.Values.server.earlier).isNew (include "holdfast.isFresh" .)) }}true{{ end }}"
{{- end }}
{{- end }}
