# A pod adds the annotation holdfast.io/founded. It is in no manifest, so upgrades and Argo CD leave it alone.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "holdfast.roster" . }}
  namespace: {{ include "holdfast.namespace" . }}
  labels:
    {{- include "holdfast.labels" . | nindent 4 }}
  {{- include "holdfast.annotations" (dict "root" .) }}
{{- $active := include "holdfast.standbyOf" . }}
{{- if not (include "holdfast.isCluster" .) }}
data:
  {{- with $active }}
  standby-of: {{ quote . }}
  {{- end }}
  servers: |
    {{- include "holdfast.servers" . | trim | nindent 4 }}
  sentinels: |
    {{- include "holdfast.sentinels" . | replace "," "\n" | nindent 4 }}
{{- end }}
