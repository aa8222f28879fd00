{{- /* Their templates see what `auto` stands for. The copies are shallow, so they share the secrets that are made. */ -}}
{{- $values := omit .Values -}}
{{- $server := set (omit .Values.server) "resources" (include "holdfast.serverResources" . | fromYaml) -}}
{{- if eq (toString $server.quorumWrites) "auto" }}{{ $_ := include "holdfast.quorumWrites" . | default "no" | set $server "quorumWrites" }}{{ end -}}
{{- $_ := set $values "server" $server -}}
{{- $_ = include "holdfast.hasProxy" . | empty | not | set (omit .Values.proxy) "enabled" | set $values "proxy" -}}
{{- $context := set (omit .) "Values" $values -}}
{{- range .Values.extraObjects }}
---
{{ tpl (kindIs "string" . | ternary . (toYaml .)) $context }}
{{- end }}
