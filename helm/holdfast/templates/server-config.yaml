{{- /* The schema refuses the other directives that the chart sets, but cannot say which value to use. */ -}}
{{- $own := dict "maxmemory" "maxmemory" "maxmemory-policy" "maxmemoryPolicy" "appendonly" "persistence.appendonly" "appendfsync" "persistence.appendfsync" "quorum-writes" "quorumWrites" "shared-config" "sharedConfig" "shutdown-timeout" "handoverSeconds" }}
{{- range $name, $_ := .Values.server.config }}
{{- with get $own $name }}
{{- include "holdfast.refuse" (printf "server.config.%s: set server.%s instead" $name .) }}
{{- end }}
{{- end }}
{{- /* The pods add the directives that the state decides (cli/kubernetes/state/directives.ts). */}}
{{- $maxmemory := include "holdfast.maxmemory" . }}
{{- /* A running release keeps its save points. Only helm install and upgrade can see that it has some. */}}
{{- $running := and (include "holdfast.has" . | fromJson) (include "holdfast.installedConfig" .) | default "" }}
{{- $unsaved := contains "\nappendonly yes\nsave \"\"\n" $running }}
{{- $persistence := .Values.server.persistence }}
{{- if and $unsaved $persistence.enabled (not $persistence.appendonly) }}
{{- include "holdfast.refuse" "server.persistence.appendonly: the servers have no snapshot to start from. Set server.config.save in an upgrade of its own, first" }}
{{- end -}}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "holdfast.serverConfigMap" . }}
  {{- include "holdfast.metadata" (dict "root" . "component" "server") }}
data:
  server.conf: |
    {{- include "holdfast.ports" (dict "root" . "part" "server" "port" .Values.server.port "control" .Values.server.controlPort) | nindent 4 }}
    {{- if .Values.cluster.enabled }}
    {{- include "holdfast.nodeDirectives" . | nindent 4 }}
    {{- if and (eq (toString .Values.proxy.enabled) "true") (not (hasKey .Values.server.config "cluster-require-full-coverage")) }}
    cluster-require-full-coverage no
    {{- end }}
    {{- else }}
    {{- if has (int .Values.server.primaryPort) (list (int .Values.server.port) (int .Values.server.controlPort)) }}
    {{- include "holdfast.refuse" (printf "server.primaryPort: %d is another port of the server, too" (int .Values.server.primaryPort)) }}
    {{- end }}
    primary-port {{ .Values.server.primaryPort }}
    {{- end }}
    control-port {{ .Values.server.controlPort }}
    control-anonymous-reads {{ ternary "yes" "no" .Values.metrics.anonymousReads }}
    {{- if not .Values.auth.enabled }}
    protected-mode no
    {{- end }}
    maxmemory {{ $maxmemory }}
    maxmemory-policy {{ include "holdfast.maxmemoryPolicy" . }}
    {{- if .Values.cache }}
    cache-mode yes
    appendonly no
    save ""
    {{- else }}
    appendonly {{ ternary "yes" "no" .Values.server.persistence.appendonly }}
    {{- if and $persistence.appendonly (not (hasKey .Values.server.config "save")) (or $unsaved (not $running)) }}
    save ""
    {{- end }}
    appendfsync {{ .Values.server.persistence.appendfsync }}
    {{- end }}
    {{- with and (ne (toString .Values.server.quorumWrites) "auto") (include "holdfast.quorumWrites" .) }}
    quorum-writes {{ . }}
    {{- end }}
    {{- if .Values.backup.to }}
    {{- include "holdfast.backupDirectives" . | trim | nindent 4 }}
    backup-buffer-size {{ include "holdfast.backupBufferBytes" $maxmemory }}
    {{- end }}
    repl-diskless-sync-delay 0
    busy-reply-threshold 25000
    tcp-backlog 4096
    shutdown-timeout {{ .Values.server.handoverSeconds }}
    shutdown-on-sigterm failover
    {{- if not .Values.cluster.enabled }}
    shutdown-successor {{ include "holdfast.firstServer" . }}
    {{- end }}
    {{- if ne .Values.logFormat "legacy" }}
    log-format {{ .Values.logFormat }}
    {{- end }}
    {{- include "holdfast.directives" .Values.server.config | nindent 4 }}
