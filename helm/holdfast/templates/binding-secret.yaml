{{- /* What applications need to connect, as YAML whose values are all strings. */ -}}
{{- define "holdfast.binding" -}}
{{- $entry := printf "%s:%s" (include "holdfast.entryHost" .) (include "holdfast.entryPort" .) }}
{{- $domain := printf "%s.svc.%s" (include "holdfast.namespaceName" .) .Values.clusterDomain }}
type: redis
provider: holdfast
{{- if .Values.cluster.enabled }}
cluster.nodes: {{ $entry }}
clusterHost: {{ include "holdfast.entryHost" . }}
clusterPort: {{ include "holdfast.entryPort" . | quote }}
{{- else }}
{{- if .Values.services.replica.enabled }}
replicaHost: {{ include "holdfast.fullname" . }}-replica.{{ $domain }}
replicaPort: {{ .Values.services.replica.port | quote }}
{{- end }}
sentinelHost: {{ include "holdfast.fullname" . }}-sentinel.{{ $domain }}
sentinelPort: {{ .Values.services.sentinel.port | quote }}
sentinels: {{ include "holdfast.sentinels" . | quote }}
primaryName: {{ .Values.primaryName | quote }}
{{- end }}
{{- if .Values.auth.enabled }}
username: default
passwordSecret: {{ include "holdfast.authSecret" . | quote }}
passwordSecretKey: {{ .Values.auth.secretKey | quote }}
{{- end }}
{{- end }}
{{- if .Values.binding.enabled }}
{{- $name := printf "%s-binding" (include "holdfast.fullname" .) }}
# The manager makes the Secret of this name when the release is complete, with these keys and those of the state.
# That Secret belongs to this object, and goes with it.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}
  {{- include "holdfast.metadata" (dict "root" .) }}
data:
  {{- include "holdfast.binding" . | trim | nindent 2 }}
{{- /* A Secret that helm has made stays in the manifest, or helm would delete it, and could not roll back to it. */}}
{{- $made := include "holdfast.leftover" (dict "root" . "kind" "Secret" "name" $name) | fromJson }}
{{- if and $made (not $made.metadata.ownerReferences) }}
{{- $data := pick (include "holdfast.generated" (dict "root" . "name" $name) | fromJson) "host" "port" "uri" "clusterUri" "password" "tls" "caData" }}
{{- range $key, $value := include "holdfast.binding" . | fromYaml }}{{ with $value }}{{ $_ := b64enc . | set $data $key }}{{ end }}{{ end }}
---
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}
  {{- include "holdfast.metadata" (dict "root" . "own" (include "holdfast.renderedMark" (dict "root" . "name" $name) | fromJson)) }}
type: servicebinding.io/redis
# Not stringData: Kubernetes merges that into data, where a key stays after the chart has dropped it.
data:
  {{- toYaml $data | nindent 2 }}
{{- end }}
{{- end }}
