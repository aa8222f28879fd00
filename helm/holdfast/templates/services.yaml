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
  namespace: {{ include "holdfast.namespace" $root }}
  labels:
    {{- include "holdfast.labels" $root | nindent 4 }}
    app.kubernetes.io/component: {{ index $headless 1 }}
    holdfast.io/metrics: "yes"
  {{- include "holdfast.annotations" (dict "root" $root) }}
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
{{- if .Values.cluster.enabled }}
---
# Any ready node: clients ask it for the others.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-cluster
  namespace: {{ include "holdfast.namespace" . }}
  labels:
    {{- include "holdfast.labels" . | nindent 4 }}
    app.kubernetes.io/component: server
  {{- include "holdfast.annotations" (dict "root" . "own" .Values.services.cluster.annotations) }}
spec:
  type: ClusterIP
  {{- with .Values.services.cluster.spec }}
  {{- toYaml . | nindent 2 }}
  {{- end }}
  selector:
    {{- include "holdfast.selector" . | nindent 4 }}
    app.kubernetes.io/component: server
  ports:
    - name: redis
      port: {{ .Values.services.cluster.port }}
      targetPort: redis
{{- else }}
{{- range $role := list "primary" "replica" }}
{{- $service := get $root.Values.services $role }}
{{- if or (eq $role "primary") $service.enabled }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-{{ $role }}
  namespace: {{ include "holdfast.namespace" $root }}
  labels:
    {{- include "holdfast.labels" $root | nindent 4 }}
    app.kubernetes.io/component: server
  {{- include "holdfast.annotations" (dict "root" $root "own" $service.annotations) }}
spec:
  type: {{ $service.type }}
  {{- with $service.spec }}
  {{- toYaml . | nindent 2 }}
  {{- end }}
  selector:
    {{- include "holdfast.selector" $root | nindent 4 }}
    app.kubernetes.io/component: server
    {{ include "holdfast.roleLabel" $root }}: {{ $role }}
  ports:
    - name: redis
      port: {{ $service.port }}
      targetPort: {{ eq $role "primary" | ternary "primary" "redis" }}
      {{- if and $service.nodePort (ne $service.type "ClusterIP") }}
      nodePort: {{ $service.nodePort }}
      {{- end }}
{{- end }}
{{- end }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-sentinel
  namespace: {{ include "holdfast.namespace" . }}
  labels:
    {{- include "holdfast.labels" . | nindent 4 }}
    app.kubernetes.io/component: sentinel
  {{- include "holdfast.annotations" (dict "root" . "own" .Values.services.sentinel.annotations) }}
spec:
  type: {{ .Values.services.sentinel.type }}
  {{- with .Values.services.sentinel.spec }}
  {{- toYaml . | nindent 2 }}
  {{- end }}
  selector:
    {{- include "holdfast.selector" . | nindent 4 }}
    app.kubernetes.io/component: sentinel
  ports:
    - name: sentinel
      port: {{ .Values.services.sentinel.port }}
      targetPort: sentinel
      {{- if and .Values.services.sentinel.nodePort (ne .Values.services.sentinel.type "ClusterIP") }}
      nodePort: {{ .Values.services.sentinel.nodePort }}
      {{- end }}
{{- end }}
