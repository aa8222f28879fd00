{{- if and (include "holdfast.hasVolumes" .) (include "holdfast.seesCluster" .) (not (include "holdfast.isManaged" .)) }}
# Stays with the volumes, and tells an installation over them what this release had. A manager asks the volumes.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "holdfast.serverConfigMap" . }}-modes
  namespace: {{ include "holdfast.namespace" . }}
  labels:
    {{- include "holdfast.labels" . | nindent 4 }}
  {{- include "holdfast.annotations" (dict "root" . "own" (dict "helm.sh/resource-policy" "keep")) }}
data:
  quorumWrites: {{ include "holdfast.quorumWrites" . | quote }}
  proxy: {{ include "holdfast.hasProxy" . | quote }}
{{- end }}
