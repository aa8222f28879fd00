{{- if and .Values.auth.enabled (not .Values.auth.existingSecret) }}
{{- if not (include "holdfast.password64" .) }}
# No Secret {{ include "holdfast.authSecret" . }} is here, since this rendering does not see the cluster: make it once, with the
# keys {{ .Values.auth.secretKey }} and {{ include "holdfast.tokenKey" . }}. The pods wait for it.
{{- else }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ include "holdfast.authSecret" . | quote }}
  namespace: {{ include "holdfast.namespace" . }}
  labels:
    {{- include "holdfast.labels" . | nindent 4 }}
  {{- /* Volumes outlive a release, and a password made anew would lock out whoever has the old one. */}}
  {{- include "holdfast.kept" . }}
type: Opaque
data:
  {{ .Values.auth.secretKey }}: {{ include "holdfast.password64" . }}
  {{- $token := include "holdfast.tokenKey" . }}
  {{- if ne $token .Values.auth.secretKey }}
  {{ $token }}: {{ include "holdfast.token64" . }}
  {{- end }}
{{- end }}
{{- end }}
{{- if and .Values.tls.enabled (not .Values.tls.existingSecret) }}
{{- if not (include "holdfast.tlsData" . | fromJson) }}
---
# No Secret {{ include "holdfast.tlsSecret" . }} is here, since this rendering does not see the cluster: have cert-manager make it,
# or make it once yourself. The pods wait for it.
{{- else }}
---
apiVersion: v1
kind: Secret
metadata:
  name: {{ include "holdfast.tlsSecret" . | quote }}
  namespace: {{ include "holdfast.namespace" . }}
  labels:
    {{- include "holdfast.labels" . | nindent 4 }}
  {{- /* Applications trust this CA: another one would lock them out. */}}
  {{- include "holdfast.kept" . }}
type: kubernetes.io/tls
data:
  {{- include "holdfast.tlsData" . | fromJson | toYaml | nindent 2 }}
{{- end }}
{{- end }}
