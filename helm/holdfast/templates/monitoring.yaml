{{- $byPod := .Values.metrics.podMonitor.enabled }}
{{- if and $byPod (eq (toString .Values.metrics.serviceMonitor.enabled) "true") }}
{{- include "holdfast.refuse" "metrics.podMonitor.enabled: with metrics.serviceMonitor.enabled, every pod would be scraped twice" }}
{{- end }}
{{- if include "holdfast.hasMonitor" . }}
{{- $monitor := ternary .Values.metrics.podMonitor .Values.metrics.serviceMonitor $byPod }}
---
apiVersion: monitoring.coreos.com/v1
kind: {{ ternary "PodMonitor" "ServiceMonitor" $byPod }}
metadata:
  name: {{ include "holdfast.fullname" . | quote }}
  {{- include "holdfast.metadata" (dict "root" . "labels" $monitor.labels) }}
spec:
  selector:
    matchLabels:
      {{- include "holdfast.selector" . | nindent 6 }}
    {{- if $byPod }}
    matchExpressions:
      - {key: app.kubernetes.io/component, operator: In, values: [server, sentinel, manager{{ if include "holdfast.hasProxy" . }}, proxy{{ end }}]}
    {{- else }}
      holdfast.io/metrics: "yes"
    {{- end }}
  namespaceSelector:
    matchNames: [{{ include "holdfast.namespace" . }}]
  {{ ternary "podMetricsEndpoints" "endpoints" $byPod }}:
    - port: control
      path: /metrics
      interval: {{ $monitor.interval }}
      {{- $endpoint := default dict $monitor.endpoint }}
      relabelings:
        # A pod keeps its name when its address changes, so series, dashboards and alerts go on.
        - sourceLabels: [__meta_kubernetes_pod_name]
          targetLabel: instance
        {{- if $byPod }}
        # The same jobs as with a ServiceMonitor: dashboards and alerts group by them.
        {{- range $component, $service := dict "server" "data" "sentinel" "sentinels" }}
        - sourceLabels: [__meta_kubernetes_pod_label_app_kubernetes_io_component]
          regex: {{ $component }}
          targetLabel: job
          replacement: {{ include "holdfast.fullname" $ }}-{{ $service }}
        {{- end }}
        {{- end }}
        {{- include "holdfast.yaml" $endpoint.relabelings | nindent 8 }}
      {{- with omit $endpoint "relabelings" }}
      {{- toYaml . | nindent 6 }}
      {{- end }}
      {{- if .Values.tls.enabled }}
      scheme: https
      tlsConfig:
        ca:
          secret:
            name: {{ include "holdfast.tlsSecret" . | quote }}
            key: ca.crt
        # Prometheus asks by address; the certificate is for names, the one that applications use among them.
        serverName: {{ include "holdfast.entryHost" . }}
      {{- end }}
      {{- if and .Values.auth.enabled (not .Values.metrics.anonymousReads) }}
      authorization:
        type: Bearer
        credentials:
          name: {{ include "holdfast.authSecret" . | quote }}
          key: {{ include "holdfast.tokenKey" . | quote }}
      {{- end }}
    {{- range include "holdfast.hasProxy" . | empty | ternary (list "manager") (list "proxy" "manager") }}
    - port: {{ . }}-control
      path: /metrics
      interval: {{ $monitor.interval }}
      relabelings:
        - sourceLabels: [__meta_kubernetes_pod_name]
          targetLabel: instance
        - targetLabel: job
          replacement: {{ include "holdfast.fullname" $ }}-{{ eq . "proxy" | ternary "proxies" . }}
        {{- include "holdfast.yaml" $endpoint.relabelings | nindent 8 }}
      {{- with omit $endpoint "relabelings" }}
      {{- toYaml . | nindent 6 }}
      {{- end }}
    {{- end }}
{{- end }}
{{- $hasRules := include "holdfast.wanted" (dict "root" . "value" .Values.metrics.prometheusRule.enabled) }}
{{- if or $hasRules (include "holdfast.reminder" .) }}
{{- $groups := list }}
{{- range $path, $_ := $hasRules | empty | ternary dict (.Files.Glob "files/rules/*.{yml,yaml,json}") }}
{{- $text := $.Files.Get $path }}
{{- with $.Values.metrics.prometheusRule.runbook }}
{{- $text = replace "docs/runbook.md" . $text }}
{{- end }}
{{- $groups = concat $groups ($text | fromYaml).groups }}
{{- end }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ include "holdfast.fullname" . | quote }}
  {{- include "holdfast.metadata" (dict "root" . "labels" .Values.metrics.prometheusRule.labels) }}
spec:
  groups:
    {{- toYaml $groups | nindent 4 }}
{{- end }}
{{- if .Values.metrics.dashboards.enabled }}
{{- range $path, $_ := .Files.Glob "files/dashboards/*.json" }}
{{- if or (ne (base $path) "cluster.json") $.Values.cluster.enabled }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "holdfast.fullname" $ }}-dashboard-{{ base $path | trimSuffix ".json" }}
  {{- include "holdfast.metadata" (dict "root" $ "labels" (dict $.Values.metrics.dashboards.label "1") "own" $.Values.metrics.dashboards.annotations) }}
data:
  {{- /* Grafana's sidecar writes the keys of all charts into one directory. */}}
  holdfast-{{ base $path }}: |-
    {{- $.Files.Get $path | nindent 4 }}
{{- end }}
{{- end }}
{{- end }}
