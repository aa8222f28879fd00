{{- /* What applications need to connect, as YAML whose values are all strings. */ -}}
{{- define "holdfast.binding" -}}
{{- $entry := printf "%s:%s" (include "holdfast.entryHost" .) (include "holdfast.entryPort" .) }}
{{- $host := include "holdfast.entryHost" . }}
{{- $port := include "holdfast.entryPort" . }}
{{- if include "holdfast.hasProxy" . }}
{{- $host = include "holdfast.proxyHost" . }}
{{- $port = int .Values.services.proxy.port | toString }}
{{- end }}
{{- $uris := dict "uri" (printf "%s:%s" $host $port) }}
{{- $sentinel := printf "%s-sentinel.%s.svc.%s" (include "holdfast.fullname" .) (include "holdfast.namespaceName" .) .Values.clusterDomain }}
{{- $password := .Values.auth.enabled | ternary (include "holdfast.password64" . | b64dec) "" }}
{{- $scheme := ternary "rediss" "redis" .Values.tls.enabled }}
type: redis
provider: holdfast
host: {{ $host }}
port: {{ quote $port }}
{{- if include "holdfast.isCluster" . }}
{{- $_ := set $uris "clusterUri" $entry }}
cluster.nodes: {{ $entry }}
clusterHost: {{ include "holdfast.entryHost" . }}
clusterPort: {{ include "holdfast.entryPort" . | quote }}
{{- else }}
{{- if .Values.services.replica.enabled }}
replicaHost: {{ include "holdfast.fullname" . }}-replica.{{ include "holdfast.namespaceName" . }}.svc.{{ .Values.clusterDomain }}
replicaPort: {{ .Values.services.replica.port | quote }}
{{- end }}
sentinelHost: {{ $sentinel }}
sentinelPort: {{ .Values.services.sentinel.port | quote }}
sentinels: {{ include "holdfast.sentinels" . | quote }}
primaryName: {{ .Values.primaryName | quote }}
{{- end }}
{{- if .Values.tls.enabled }}
tls: "true"
{{- with get (include "holdfast.tlsData" . | fromJson) "ca.crt" }}
caData: {{ . | b64dec | quote }}
{{- end }}
{{- end }}
{{- if $password }}
username: default
password: {{ $password | quote }}
{{- range $key, $address := $uris }}
{{ $key }}: {{ printf "%s://default:%s@%s" $scheme ($password | urlquery | replace "+" "%20") $address | quote }}
{{- end }}
{{- else if .Values.auth.enabled }}
# The password is in this Secret, which could not be read at rendering.
username: default
passwordSecret: {{ include "holdfast.authSecret" . | quote }}
passwordSecretKey: {{ .Values.auth.secretKey | quote }}
{{- else }}
{{- range $key, $address := $uris }}
{{ $key }}: {{ printf "%s://%s" $scheme $address | quote }}
{{- end }}
{{- end }}
{{- end }}
{{- if .Values.binding.enabled }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ include "holdfast.fullname" . }}-binding
  namespace: {{ include "holdfast.namespace" . }}
  labels:
    {{- include "holdfast.labels" . | nindent 4 }}
  {{- include "holdfast.annotations" (dict "root" .) }}
type: servicebinding.io/redis
# Not stringData: Kubernetes merges that into data, where a key stays after the chart has dropped it.
data:
  {{- range $key, $value := include "holdfast.binding" . | fromYaml }}
  {{ $key }}: {{ $value | b64enc | quote }}
  {{- end }}
{{- end }}
