{{- /* Only nodes may use the bus. */ -}}
{{- define "holdfast.serverPeer" -}}
- podSelector:
    matchLabels:
      {{- include "holdfast.selector" . | nindent 6 }}
      app.kubernetes.io/component: server
{{- end }}
{{- define "holdfast.portOf" -}}
{{- regexFind "^\\w+://[^/?#]*" . | regexFind ":[0-9]+$" | trimPrefix ":" | default (hasPrefix "http:" . | ternary 80 443) -}}
{{- end }}
{{- /* "true" if a release of 0.7.0 admits every pod, and the values name no clients. They may be anywhere, so that stays. */ -}}
{{- define "holdfast.staysOpen" -}}
{{- $live := lookup "networking.k8s.io/v1" "NetworkPolicy" (include "holdfast.namespaceName" .) (printf "%s-server" (include "holdfast.fullname" .)) | default dict -}}
{{- if and .Values.networkPolicy.enabled (not .Values.networkPolicy.clients) (not (dig "metadata" "annotations" "holdfast.io/clients" "" $live)) -}}
{{- range dig "spec" "ingress" list $live -}}
{{- if and (not .from) .ports (eq (toString (first .ports).port) (toString $.Values.server.port)) }}true{{ end -}}
{{- end -}}
{{- end -}}
{{- end }}
{{- if .Values.networkPolicy.enabled }}
{{- $staysOpen := include "holdfast.staysOpen" . }}
{{- $isCluster := .Values.cluster.enabled }}
{{- range $component := include "holdfast.components" . | fromJsonArray }}
{{- $part := get $.Values $component }}
{{- $hasBus := and $isCluster (eq $component "server") }}
{{- if $hasBus }}
{{- $part = omit $part "primaryPort" }}
{{- end }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "holdfast.fullname" $ }}-{{ $component }}
  {{- include "holdfast.metadata" (dict "root" $ "component" $component "own" (empty $staysOpen | ternary (dict "holdfast.io/clients" "limited") dict)) }}
spec:
  podSelector:
    matchLabels:
      {{- include "holdfast.selector" $ | nindent 6 }}
      app.kubernetes.io/component: {{ $component }}
  policyTypes: [Ingress, Egress]
  {{- if eq $component "manager" }}
  ingress:
    - ports:
        - protocol: TCP
          port: {{ $.Values.server.controlPort }}
      {{- with $.Values.networkPolicy.monitoring }}
      from:
        {{- toYaml . | nindent 8 }}
      {{- end }}
    {{- include "holdfast.yaml" $.Values.networkPolicy.extraIngress | nindent 4 }}
  {{- else }}
  ingress:
    {{- if $hasBus }}
    - from:
        {{- include "holdfast.serverPeer" $ | nindent 8 }}
      ports:
        - protocol: TCP
          port: {{ $.Values.cluster.busPort }}
    {{- end }}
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
        {{- if eq $component "proxy" }}
        # After a change of proxy.port, the proxies that have not been replaced yet have the old number.
        - protocol: TCP
          port: redis
        {{- end }}
        {{- with $part.primaryPort }}
        - protocol: TCP
          port: {{ . }}
        {{- end }}
      {{- $isOpen := $staysOpen }}
      {{- range get (dict "server" (list "primary" "replica")) $component | default (list $component) }}
      {{- $isOpen = or $isOpen (ne (get $.Values.services .).type "ClusterIP") }}
      {{- end }}
      {{- with $.Values.networkPolicy.clients }}
      from:
        {{- toYaml . | nindent 8 }}
      {{- else }}
      {{- if not $isOpen }}
      from:
        - podSelector: {}
      {{- end }}
      {{- end }}
    - ports:
        - protocol: TCP
          port: {{ $part.controlPort }}
      {{- with $.Values.networkPolicy.monitoring }}
      from:
        {{- toYaml . | nindent 8 }}
      {{- end }}
    {{- if and $.Values.networkPolicy.otherSite (ne $component "proxy") }}
    - from:
        {{- toYaml $.Values.networkPolicy.otherSite | nindent 8 }}
      ports:
        - protocol: TCP
          port: {{ $part.port }}
    {{- end }}
    {{- include "holdfast.yaml" $.Values.networkPolicy.extraIngress | nindent 4 }}
  {{- end }}
  egress:
    {{- if $hasBus }}
    - to:
        {{- include "holdfast.serverPeer" $ | nindent 8 }}
      ports:
        - protocol: TCP
          port: {{ $.Values.cluster.busPort }}
    {{- end }}
    - to:
        - podSelector:
            matchLabels:
              {{- include "holdfast.selector" $ | nindent 14 }}
      ports:
        - protocol: TCP
          port: {{ $.Values.server.port }}
        {{- if not $isCluster }}
        - protocol: TCP
          port: {{ $.Values.server.primaryPort }}
        - protocol: TCP
          port: {{ $.Values.sentinel.port }}
        {{- end }}
        {{- /* For the tools in any pod, and for proxies that look after each other. */}}
        {{- range include "holdfast.hasProxy" $ | empty | ternary list (list $.Values.proxy.port $.Values.proxy.controlPort) }}
        - protocol: TCP
          port: {{ . }}
        {{- end }}
    {{- with $.Values.networkPolicy.otherSite }}
    - to:
        {{- toYaml . | nindent 8 }}
      ports:
        - protocol: TCP
          port: {{ $.Values.server.port }}
        - protocol: TCP
          port: {{ $.Values.sentinel.port }}
    {{- end }}
    # Names; on OpenShift by 5353.
    - ports:
        {{- range $port := list 53 5353 }}
        - protocol: UDP
          port: {{ $port }}
        - protocol: TCP
          port: {{ $port }}
        {{- end }}
    # The Kubernetes API, whose address is not known here.
    - ports:
        {{- range $.Values.networkPolicy.apiPorts }}
        - protocol: TCP
          port: {{ . }}
        {{- end }}
    {{- if and (eq $component "server") (hasPrefix "s3://" $.Values.backup.to) }}
    # The store of the backups.
    - ports:
        - protocol: TCP
          port: {{ include "holdfast.portOf" $.Values.backup.s3.endpoint }}
    {{- if eq (include "holdfast.backupIdentity" $) "web-identity" }}
    # STS.
    - ports:
        - protocol: TCP
          port: 443
    {{- else if include "holdfast.backupIdentity" $ }}
    # The node's agent of EKS Pod Identity.
    - to:
        - ipBlock: { cidr: 169.254.170.23/32 }
        - ipBlock: { cidr: "fd00:ec2::23/128" }
      ports:
        - protocol: TCP
          port: 80
    {{- end }}
    {{- end }}
    {{- if and (eq $component "server") (include "holdfast.follows" $) }}
    # The server that the release follows, and its sentinels.
    - ports:
        {{- range list $.Values.follow.port 6379 26379 | toStrings | uniq }}
        - protocol: TCP
          port: {{ . }}
        {{- end }}
    {{- end }}
    {{- if and $.Values.events.webhookSecret (has $component (list "server" "sentinel")) }}
    {{- $url := get (include "holdfast.liveData" (dict "root" $ "kind" "Secret" "name" $.Values.events.webhookSecret) | fromJson) "url" | b64dec | trim }}
    # The webhook. Only helm can read the port of its URL.
    - ports:
        {{- range include "holdfast.portOf" $url | append $.Values.networkPolicy.webhookPorts | toStrings | uniq }}
        - protocol: TCP
          port: {{ . }}
        {{- end }}
    {{- end }}
    {{- include "holdfast.yaml" $.Values.networkPolicy.extraEgress | nindent 4 }}
{{- end }}
{{- end }}
