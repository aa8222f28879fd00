{{- if include "holdfast.hasHook" . }}
# Tells the hook of the next upgrade which servers this one has made.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "holdfast.fullname" . }}-revision
  {{- include "holdfast.metadata" (dict "root" . "component" "primary-last") }}
data:
  servers: {{ include "holdfast.serverRevision" . | quote }}
{{- end }}
