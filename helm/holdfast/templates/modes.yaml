{{- $name := printf "%s-modes" (include "holdfast.serverConfigMap" .) }}
{{- /* With a manager it stays as it is, if it exists: helm cannot roll back to a kept object that the manifest lacks. */}}
{{- $left := and (include "holdfast.isManaged" .) (include "holdfast.leftover" (dict "root" . "kind" "ConfigMap" "name" $name) | fromJson) }}
{{- if or $left (and (include "holdfast.hasVolumes" .) (include "holdfast.seesCluster" .) (not (include "holdfast.isManaged" .))) }}
# Stays with the volumes, and tells an installation over them what this release had. A manager asks the volumes.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}
  {{- include "holdfast.metadata" (dict "root" . "own" (dict "helm.sh/resource-policy" "keep")) }}
data:
  {{- with $left }}
  {{- toYaml .data | nindent 2 }}
  {{- else }}
  quorumWrites: {{ include "holdfast.quorumWrites" . | quote }}
  proxy: {{ include "holdfast.hasProxy" . | quote }}
  {{- end }}
{{- end }}
