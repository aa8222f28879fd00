{{- if include "holdfast.isCluster" . }}
{{- with include "holdfast.busSecret64" . }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ include "holdfast.busSecret" $ | quote }}
  namespace: {{ include "holdfast.namespace" $ }}
  labels:
    {{- include "holdfast.labels" $ | nindent 4 }}
  {{- include "holdfast.kept" $ }}
type: Opaque
data:
  secret: {{ . }}
{{- else }}
{{- if not $.Values.cluster.existingSecret }}
# No Secret {{ include "holdfast.busSecret" $ }} is here, since this rendering does not see the cluster: make it once, with the
# key secret. The pods wait for it.
{{- end }}
{{- end }}
{{- end }}
