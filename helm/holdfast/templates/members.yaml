{{- /* What the manager takes the release to, as YAML (cli/kubernetes/manager/wish.ts). */ -}}
{{- define "holdfast.wish" -}}
{{- $values := .Values -}}
{{- $given := dict -}}
{{- if ne (toString $values.server.quorumWrites) "auto" }}{{ $_ := include "holdfast.quorumWrites" . | default "no" | set $given "quorumWrites" }}{{ end -}}
{{- with include "holdfast.sharedConfig" . }}{{ $_ := set $given "sharedConfig" . }}{{ end -}}
{{- if kindIs "bool" $values.proxy.enabled }}{{ $_ := set $given "proxy" $values.proxy.enabled }}{{ end -}}
{{- $evicted := ternary (list "sentinel" "proxy") (list "server" "sentinel" "proxy") (or (eq $values.server.updateStrategy "OnDelete") (eq (int $values.server.replicas) 1)) -}}
{{- $spreads := dict "node" list "zone" list -}}
{{- range $evicted -}}
{{- $part := get $values . -}}
{{- if and (eq $part.antiAffinity "soft") (not $part.affinity) }}{{ $_ := append $spreads.node . | set $spreads "node" }}{{ end -}}
{{- if and $part.topologySpread (not $part.podSpec.topologySpreadConstraints) }}{{ $_ := append $spreads.zone . | set $spreads "zone" }}{{ end -}}
{{- end -}}
selector: {{ include "holdfast.selector" . | replace "\n" "," | replace ": " "=" | replace "\"" "" }}
revision: {{ include "holdfast.seesCluster" . | empty | ternary 0 .Release.Revision }}
checksum: {{ include "holdfast.serverChecksum" . | quote }}
fixed: {{ include "holdfast.fixed" . }}
given: {{ toJson $given }}
forNew: {quorumWrites: "{{ include "holdfast.againstQuorum" . | empty | ternary "durable" "no" }}", sharedConfig: "yes"}
againstQuorum: {{ include "holdfast.quorumConflict" (dict "server" $values.server "mode" "durable") | quote }}
memory: {{ include "holdfast.memory" . }}
bringsData: {{ or $values.backup.restore.from $values.follow.host $values.site.standbyOf | empty | not }}
isStandby: {{ empty $values.site.standbyOf | not }}
{{- if kindIs "bool" $values.tls.encryptLinks }}
encryptLinks: {{ $values.tls.encryptLinks }}
{{- end }}
servers: {{ omit (include "holdfast.statefulSets" . | fromJson) (printf "%s-sentinel" (include "holdfast.fullname" .)) | toJson }}
auth:
  {{- with $values.auth }}{{ if .enabled }}
  secret: {{ include "holdfast.authSecret" $ | quote }}
  isOwn: {{ empty .existingSecret }}
  passwordKey: {{ quote .secretKey }}
  tokenKey: {{ include "holdfast.tokenKey" $ | quote }}
  oldPasswordSeconds: {{ int .oldPasswordSeconds }}
  {{- end }}{{ end }}
tls:
  secret: {{ include "holdfast.tlsSecret" . | quote }}
  isOwn: {{ empty $values.tls.existingSecret }}
  isOn: {{ $values.tls.enabled }}
  names: {{ $values.tls.enabled | ternary (include "holdfast.tlsNames" .) "[]" }}
  extras: {{ concat $values.tls.extraNames $values.tls.extraAddresses | default list | toJson }}
  addresses: {{ prepend $values.tls.extraAddresses "127.0.0.1" | toJson }}
bus: {{ if $values.cluster.enabled }}{secret: {{ include "holdfast.busSecret" . | quote }}, isOwn: {{ empty $values.cluster.existingSecret }}}{{ end }}
inputs: {{ list $values.auth.usersSecret $values.events.webhookSecret | compact | toJson }}
binding: "{{ if $values.binding.enabled }}{{ include "holdfast.fullname" . }}-binding{{ end }}"
direct: {host: {{ include "holdfast.entryHost" . }}, port: {{ include "holdfast.entryPort" . }}}
proxy: {{ if include "holdfast.hasProxy" . }}{host: {{ include "holdfast.proxyHost" . }}, port: {{ int $values.services.proxy.port }}}{{ end }}
sizes: {{ include "holdfast.hasProxy" . | empty | ternary dict (dict (printf "%s-proxy" (include "holdfast.fullname" .)) $values.proxy.replicas) | merge (include "holdfast.statefulSets" . | fromJson) | toJson }}
objects: {{ include "holdfast.objects" . }}
growing: {{ include "holdfast.growing" . }}
restore: {{ include "holdfast.restoreJob" . | quote }}
reminder: {{ include "holdfast.reminder" . | quote }}
inUse: {{ toJson $values.rbac.guarded.inUse }}
leftOut: {{ toJson $values.rbac.guarded.leftOut }}
evicted: {{ toJson $evicted }}
spreads: {{ toJson $spreads }}
{{- with .Former }}
former: {{ include "holdfast.wish" . | fromYaml | toJson }}
{{- end }}
{{- end -}}
# A pod adds the annotation holdfast.io/founded. It is in no manifest, so upgrades and Argo CD leave it alone.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "holdfast.roster" . }}
  {{- include "holdfast.metadata" (dict "root" .) }}
{{- $active := include "holdfast.standbyOf" . }}
data:
  wish: {{ include "holdfast.wish" . | fromYaml | toJson | quote }}
  {{- if or .Former (not .Values.cluster.enabled) }}
  {{- with $active }}
  standby-of: {{ quote . }}
  {{- end }}
  servers: |
    {{- include "holdfast.servers" . | trim | nindent 4 }}
  sentinels: |
    {{- include "holdfast.sentinels" . | replace "," "\n" | nindent 4 }}
  {{- end }}
