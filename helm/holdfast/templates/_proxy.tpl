{{- /* "true" if proxies are rendered. A rendering that cannot see the release gives idle ones to one that has none. */ -}}
{{- define "holdfast.hasProxy" -}}
{{- $isOn := .Values.proxy.enabled -}}
{{- $advice := "" -}}
{{- if eq (toString $isOn) "auto" -}}
{{- $isOn = or (include "holdfast.has" . | fromJson).proxy (and (include "holdfast.mayBeNew" .) (not (include "holdfast.againstProxy" .))) -}}
{{- $advice = ". The release keeps its proxies until you set proxy.enabled=false" -}}
{{- end -}}
{{- if $isOn -}}
{{- with include "holdfast.proxyConflict" . }}{{ include "holdfast.refuse" (print . $advice) }}{{ end -}}
true
{{- end -}}
{{- end -}}

{{- /* Where the URL leads, as host:port. */ -}}
{{- define "holdfast.address" -}}
{{- if include "holdfast.hasProxy" . -}}
{{ include "holdfast.proxyHost" . }}:{{ int .Values.services.proxy.port }}
{{- else -}}
{{ include "holdfast.entryHost" . }}:{{ include "holdfast.entryPort" . }}
{{- end -}}
{{- end -}}

{{- /* Why proxies cannot work, or nothing. */ -}}
{{- define "holdfast.proxyConflict" -}}
{{- if .Values.follow.host -}}
follow.host does not go with proxy.enabled: proxies need the sentinels, which start at the takeover. Afterwards, empty follow.host and enable them
{{- else if eq (int .Values.proxy.port) (int .Values.proxy.controlPort) -}}
proxy.controlPort: {{ int .Values.proxy.port }} is the port of clients, too
{{- end -}}
{{- end -}}

{{- /* Why a new release gets no proxies unasked, or nothing. */ -}}
{{- define "holdfast.againstProxy" -}}
{{- $conflict := include "holdfast.proxyConflict" . -}}
{{- $known := "auth|hello|reset|select|client|proxy|info|role|ping|command|multi|exec|discard|(un)?watch|[ps]?(un)?subscribe|script" -}}
{{- $renamed := get .Values.server.config "rename-command" | toJson | regexFind (printf "(?i)\" *(%s)\\b" $known) -}}
{{- $service := lookup "v1" "Service" (include "holdfast.namespaceName" .) (printf "%s-proxy" (include "holdfast.fullname" .)) | default dict -}}
{{- $hasOwn := false -}}
{{- range .Values.extraObjects -}}
{{- $text := kindIs "string" . | ternary . (toYaml .) -}}
{{- if and (regexMatch "(?m)^kind: \"?(Service|Deployment)\\b" $text) (regexMatch (printf "name: ['\"]?(.*\\}\\}(-%s)?|%s)-prox(y|ies)\\b" $.Chart.Name (include "holdfast.fullname" $)) $text) }}{{ $hasOwn = true }}{{ end -}}
{{- end -}}
{{- if $conflict -}}
{{- $conflict -}}
{{- else if $renamed -}}
server.config.rename-command: the proxy needs {{ trimAll "\" " $renamed }} under that name
{{- else if $hasOwn -}}
extraObjects: they have a proxy of their own, whose names the chart's might take
{{- else if and $service (ne (dig "metadata" "labels" "app.kubernetes.io/component" "" $service) "proxy") -}}
another Service has the name {{ include "holdfast.fullname" . }}-proxy
{{- end -}}
{{- end -}}

{{- define "holdfast.proxyHost" -}}
{{ include "holdfast.fullname" . }}-proxy.{{ include "holdfast.namespaceName" . }}.svc.{{ .Values.clusterDomain }}
{{- end -}}

{{- /*
Where a proxy asks for the nodes of a cluster, as host:port, joined by commas. No scaling removes these pods, and so none
replaces the proxies. The pods answer before they are ready, and the Service leads to another node while they are down.
*/ -}}
{{- define "holdfast.seeds" -}}
{{- range until (include "holdfast.shardsMin" . | atoi) -}}
{{ include "holdfast.serverSet" (dict "root" $ "shard" (toString .)) }}-0.{{ include "holdfast.dataDomain" $ }}:{{ int $.Values.server.port }},
{{- end -}}
{{ include "holdfast.entryHost" . }}:{{ include "holdfast.entryPort" . }}
{{- end -}}

{{- /* The directives of a proxy, as YAML. */ -}}
{{- define "holdfast.proxyDirectives" -}}
{{- $proxy := .Values.proxy -}}
{{- $isGiven := kindIs "bool" $proxy.crossShardWrites -}}
{{- $order := $proxy.pipelineOrder -}}
{{- if .Values.cluster.enabled -}}
shards: {{ include "holdfast.seeds" . | quote }}
cross-shard-writes: "{{ if ternary $proxy.crossShardWrites .Values.cache $isGiven }}yes{{ else }}no{{ end }}"
pipeline-order: {{ $order }}
{{- else if or $isGiven (ne $order "connection") -}}
{{- include "holdfast.refuse" (printf "proxy.%s: this applies only with cluster.enabled" (ternary "crossShardWrites" "pipelineOrder" $isGiven)) -}}
{{- else -}}
sentinels: {{ include "holdfast.sentinels" . | quote }}
primary-name: {{ quote .Values.primaryName }}
{{- end }}
bind: {{ quote .Values.listen }}
control-bind: {{ quote .Values.listen }}
control-port: "{{ int $proxy.controlPort }}"
tcp-backlog: "4096"
{{- if ne .Values.logFormat "legacy" }}
log-format: {{ .Values.logFormat }}
{{- end }}
{{- with int $proxy.maxclients }}
maxclients: "{{ . }}"
{{- end }}
hold-timeout: "{{ mul $proxy.holdSeconds 1000 }}"
drain-timeout: "{{ mul $proxy.drainSeconds 1000 }}"
tls-auth-clients: {{ ternary "yes" "no" .Values.tls.clientCertificates | quote }}
{{- if .Values.tls.enabled }}
port: "0"
tls-port: "{{ int $proxy.port }}"
tls-replication: "yes"
tls-ca-cert-file: /etc/holdfast/tls/ca.crt
tls-cert-file: /etc/holdfast/tls/tls.crt
tls-key-file: /etc/holdfast/tls/tls.key
{{- else }}
port: "{{ int $proxy.port }}"
{{- end }}
{{- end -}}
