{{- $root := . }}
{{- $name := include "holdfast.fullname" . }}
{{- $control := dict "server" .Values.server.controlPort "sentinel" .Values.sentinel.controlPort }}
{{- /* Names of pods: known before they are ready, since pods find each other by them. */}}
{{- $names := list (list "data" "server" "redis" .Values.server.port) }}
{{- if not .Values.cluster.enabled }}
{{- $names = append $names (list "sentinels" "sentinel" "sentinel" .Values.sentinel.port) }}
{{- end }}
{{- range $headless := $names }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-{{ index $headless 0 }}
  {{- include "holdfast.metadata" (dict "root" $root "component" (index $headless 1) "labels" (dict "holdfast.io/metrics" "yes")) }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    {{- include "holdfast.selector" $root | nindent 4 }}
    app.kubernetes.io/component: {{ index $headless 1 }}
  ports:
    - name: {{ index $headless 2 }}
      port: {{ index $headless 3 }}
      targetPort: {{ index $headless 2 }}
    - name: control
      port: {{ get $control (index $headless 1) }}
      targetPort: control
{{- end }}
{{- /* The Services of applications: the component behind each, and the name of its port there. */}}
{{- $services := .Values.cluster.enabled | ternary (dict "cluster" "server redis") (dict "primary" "server primary" "sentinel" "sentinel sentinel") }}
{{- if and .Values.services.replica.enabled (not .Values.cluster.enabled) }}{{ $_ := set $services "replica" "server redis" }}{{ end }}
{{- if include "holdfast.hasProxy" . }}{{ $_ := set $services "proxy" "proxy redis" }}{{ end }}
{{- range $kind, $behind := $services }}
{{- $service := get $.Values.services $kind }}
{{- $component := splitList " " $behind | first }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-{{ $kind }}
  {{- include "holdfast.metadata" (dict "root" $ "component" $component "own" $service.annotations) }}
spec:
  type: {{ default "ClusterIP" $service.type }}
  {{- include "holdfast.yaml" $service.spec | nindent 2 }}
  selector:
    {{- include "holdfast.selector" $ | nindent 4 }}
    app.kubernetes.io/component: {{ $component }}
    {{- if has $kind (list "primary" "replica") }}
    {{ include "holdfast.roleLabel" $ }}: {{ $kind }}
    {{- end }}
  ports:
    - name: {{ eq $kind "sentinel" | ternary "sentinel" "redis" }}
      port: {{ $service.port }}
      targetPort: {{ splitList " " $behind | last }}
      {{- if and $service.nodePort (ne $service.type "ClusterIP") }}
      nodePort: {{ $service.nodePort }}
      {{- end }}
{{- end }}
