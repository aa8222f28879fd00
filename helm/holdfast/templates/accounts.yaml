{{- if .Values.serviceAccount.create }}
{{- range include "holdfast.components" . | fromJsonArray }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ include "holdfast.account" (dict "root" $ "component" .) | quote }}
  {{- include "holdfast.metadata" (dict "root" $ "own" (eq . "server" | ternary $.Values.serviceAccount.annotations dict)) }}
automountServiceAccountToken: false
{{- end }}
{{- end }}
