{{- if not .Values.cluster.enabled }}
{{- $name := .Values.primaryName }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "holdfast.fullname" . }}-sentinel
  {{- include "holdfast.metadata" (dict "root" . "component" "sentinel") }}
data:
  {{- with include "holdfast.standbyOf" . }}
  standby-of: {{ quote . }}
  {{- end }}
  # A sentinel without state asks them who is the primary.
  servers: |
    {{- include "holdfast.servers" . | trim | nindent 4 }}
  sentinel.conf: |
    {{- include "holdfast.ports" (dict "root" . "part" "sentinel" "port" .Values.sentinel.port "control" .Values.sentinel.controlPort) | nindent 4 }}
    control-port {{ .Values.sentinel.controlPort }}
    control-anonymous-reads {{ ternary "yes" "no" .Values.metrics.anonymousReads }}
    # Pods are known by name, and keep it when their address changes.
    sentinel resolve-hostnames yes
    sentinel announce-hostnames yes
    sentinel monitor {{ $name }} {{ include "holdfast.fullname" . }}-0.{{ include "holdfast.dataDomain" . }} {{ .Values.server.port }} {{ include "holdfast.quorum" . }}
    sentinel down-after-milliseconds {{ $name }} {{ int .Values.sentinel.downAfterMilliseconds }}
    sentinel failover-timeout {{ $name }} {{ int .Values.sentinel.failoverTimeoutMilliseconds }}
    sentinel parallel-syncs {{ $name }} {{ .Values.sentinel.parallelSyncs }}
    {{- if .Values.sentinel.anonymousDiscovery }}
    anonymous-discovery yes
    {{- end }}
    {{- if ne .Values.logFormat "legacy" }}
    log-format {{ .Values.logFormat }}
    {{- end }}
    {{- include "holdfast.directives" .Values.sentinel.config | nindent 4 }}
{{- end }}
