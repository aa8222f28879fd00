{{- if .Values.networkPolicy.enabled }}
{{- range $component := list "server" "sentinel" }}
{{- $part := get $.Values $component }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "holdfast.fullname" $ }}-{{ $component }}
  namespace: {{ include "holdfast.namespace" $ }}
  labels:
    {{- include "holdfast.labels" $ | nindent 4 }}
    app.kubernetes.io/component: {{ $component }}
  {{- include "holdfast.annotations" (dict "root" $) }}
spec:
  podSelector:
    matchLabels:
      {{- include "holdfast.selector" $ | nindent 6 }}
      app.kubernetes.io/component: {{ $component }}
  policyTypes: [Ingress, Egress]
  ingress:
    # The pods of this release, its tests among them.
    - from:
        - podSelector:
            matchLabels:
              {{- include "holdfast.selector" $ | nindent 14 }}
      ports:
        - protocol: TCP
          port: {{ $part.port }}
        {{- with $part.primaryPort }}
        - protocol: TCP
          port: {{ . }}
        {{- end }}
        - protocol: TCP
          port: {{ $part.controlPort }}
    - ports:
        - protocol: TCP
          port: {{ $part.port }}
        {{- with $part.primaryPort }}
        - protocol: TCP
          port: {{ . }}
        {{- end }}
      {{- with $.Values.networkPolicy.clients }}
      from:
        {{- toYaml . | nindent 8 }}
      {{- end }}
    - ports:
        - protocol: TCP
          port: {{ $part.controlPort }}
      {{- with $.Values.networkPolicy.monitoring }}
      from:
        {{- toYaml . | nindent 8 }}
      {{- end }}
    {{- with $.Values.networkPolicy.extraIngress }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
  egress:
    - to:
        - podSelector:
            matchLabels:
              {{- include "holdfast.selector" $ | nindent 14 }}
      ports:
        - protocol: TCP
          port: {{ $.Values.server.port }}
        - protocol: TCP
          port: {{ $.Values.sentinel.port }}
    # Names; on OpenShift by 5353.
    - ports:
        {{- range $port := list 53 5353 }}
        - protocol: UDP
          port: {{ $port }}
        - protocol: TCP
          port: {{ $port }}
        {{- end }}
    {{- if eq $component "server" }}
    # The Kubernetes API, for the pod's own label; its address is not known here.
    - ports:
        {{- range $.Values.networkPolicy.apiPorts }}
        - protocol: TCP
          port: {{ . }}
        {{- end }}
    {{- end }}
    {{- with $.Values.networkPolicy.extraEgress }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
{{- end }}
{{- end }}
