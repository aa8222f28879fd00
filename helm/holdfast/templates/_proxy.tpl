{{- /* "true" with proxies. The values of an earlier release, which --reuse-values keeps, have no such group. */ -}}
{{- define "holdfast.hasProxy" -}}
{{- if (.Values.proxy).enabled -}}
{{- if include "holdfast.isCluster" . -}}
{{- include "holdfast.refuse" "proxy.enabled: the proxy follows one primary through its sentinels, so it does not go with cluster.enabled" -}}
{{- end -}}
{{- if not (and .Values.proxy.port .Values.services.proxy) -}}
{{- include "holdfast.refuse" "proxy.enabled: the proxy's other values are missing; upgrade with --reset-then-reuse-values instead of --reuse-values" -}}
{{- end -}}
{{- if eq (int .Values.proxy.port) (int .Values.proxy.controlPort) -}}
{{- include "holdfast.refuse" (printf "proxy.controlPort: %d is the port of clients, too" (int .Values.proxy.port)) -}}
{{- end -}}
true
{{- end -}}
{{- end -}}

{{- define "holdfast.proxyHost" -}}
{{ include "holdfast.fullname" . }}-proxy.{{ include "holdfast.namespaceName" . }}.svc.{{ .Values.clusterDomain }}
{{- end -}}

{{- /* The directives of a proxy, as YAML. */ -}}
{{- define "holdfast.proxyDirectives" -}}
{{- $proxy := .Values.proxy -}}
sentinels: {{ include "holdfast.sentinels" . | quote }}
primary-name: {{ quote .Values.primaryName }}
bind: {{ quote .Values.listen }}
control-bind: {{ quote .Values.listen }}
control-port: "{{ int $proxy.controlPort }}"
tcp-backlog: "4096"
maxclients: "{{ int $proxy.maxclients }}"
hold-timeout: "{{ mul $proxy.holdSeconds 1000 }}"
drain-timeout: "{{ mul $proxy.drainSeconds 1000 }}"
{{- if .Values.tls.enabled }}
port: "0"
tls-port: "{{ int $proxy.port }}"
tls-replication: "yes"
tls-auth-clients: {{ ternary "yes" "no" .Values.tls.clientCertificates | quote }}
tls-ca-cert-file: /etc/holdfast/tls/ca.crt
tls-cert-file: /etc/holdfast/tls/tls.crt
tls-key-file: /etc/holdfast/tls/tls.key
{{- else }}
port: "{{ int $proxy.port }}"
{{- end }}
{{- end -}}
