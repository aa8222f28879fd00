{{- /*
Stops with a message that begins with the path of a value. helm lint only logs a `fail` and goes on; it then stops at
the template that does not exist, and prints the message as its name.
*/ -}}
{{- define "holdfast.refuse" -}}
{{- fail . -}}
{{- include . dict -}}
{{- end -}}

{{- /* Unlike the name of a release or an alias, that of a Service has no dots or capitals, and begins with a letter. */ -}}
{{- define "holdfast.fullname" -}}
{{- $name := default .Chart.Name .Values.nameOverride | lower | replace "_" "-" -}}
{{- $full := contains $name .Release.Name | ternary .Release.Name (printf "%s-%s" .Release.Name $name) -}}
{{- $full = regexMatch "^[0-9]" $full | ternary (print "r" $full) $full | replace "." "-" | trimAll "-" -}}
{{- if .Values.fullnameOverride -}}
{{ .Values.fullnameOverride }}
{{- else if gt (len (trimSuffix "-holdfast" $full)) 40 -}}
{{- if not .Values.rbac.fullname }}{{ $_ := include "holdfast.shortened" (dict "root" . "full" $full) | set .Values.rbac "fullname" }}{{ end -}}
{{ .Values.rbac.fullname }}
{{- else -}}
{{ trunc 40 $full | trimAll "-" }}
{{- end -}}
{{- end -}}

{{- /*
A name that is too long ends with a digest; takes the root and that name. 0.7.0 only cut it, and its objects and volumes
keep that name. A rendering that cannot see them must not guess, because the release would begin empty under the other.
*/ -}}
{{- define "holdfast.shortened" -}}
{{- $cut := trunc 40 .full | trimAll "-" -}}
{{- $name := printf "%s-%s" (trunc 31 .full | trimAll "-") (sha256sum .full | trunc 8) -}}
{{- if not (include "holdfast.seesCluster" .root) -}}
{{- include "holdfast.refuse" (printf "fullnameOverride: %s has more than 40 characters. Set this value to %s, or to %s if the release began with 0.7.0" .full $name $cut) -}}
{{- end -}}
{{- $own := include "holdfast.selector" .root | fromYaml -}}
{{- range list (list "Secret" "%s-state") (list "PersistentVolumeClaim" "data-%s-0") (list "PersistentVolumeClaim" "data-%s-shard-0-0") -}}
{{- $labels := lookup "v1" (first .) (include "holdfast.namespaceName" $.root) (printf (last .) $cut) | dig "metadata" "labels" dict -}}
{{- if deepEqual $own (pick $labels "app.kubernetes.io/name" "app.kubernetes.io/instance") }}{{ $name = $cut }}{{ end -}}
{{- end -}}
{{- $name -}}
{{- end -}}

{{- /* The namespace as a value of YAML, where 2024 without quotes is a number. */ -}}
{{- define "holdfast.namespace" -}}
{{- include "holdfast.namespaceName" . | quote -}}
{{- end -}}

{{- define "holdfast.namespaceName" -}}
{{- default .Release.Namespace .Values.namespaceOverride -}}
{{- end -}}

{{- define "holdfast.selector" -}}
app.kubernetes.io/name: {{ default .Chart.Name .Values.nameOverride | trunc 63 | trimSuffix "-" | quote }}
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end -}}

{{- /* The labels of pods: without the chart's version, which would restart them at each change of it. */ -}}
{{- define "holdfast.podLabels" -}}
{{ include "holdfast.selector" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
{{- with .Values.commonLabels }}
{{ toYaml . }}
{{- end }}
{{- end -}}

{{- define "holdfast.labels" -}}
{{ include "holdfast.podLabels" . }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | replace "+" "_" }}
{{- end -}}

{{- /* The metadata after an object's name; takes the root, and if it has them its component, shard, labels and `own` annotations. */ -}}
{{- define "holdfast.metadata" }}
  namespace: {{ include "holdfast.namespace" .root }}
  labels:
    {{- include "holdfast.labels" .root | nindent 4 }}
    {{- if .component }}{{ include "holdfast.partLabels" . | nindent 4 }}{{ end }}
    {{- include "holdfast.yaml" .labels | nindent 4 }}
  {{- with merge dict (default dict .own) .root.Values.commonAnnotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
{{- end -}}

{{- /* Further items of a list, or fields of an object; nothing if there are none. */ -}}
{{- define "holdfast.yaml" -}}
{{- with . }}{{ toYaml . }}{{ end -}}
{{- end -}}

{{- /* OpenShift gives each namespace IDs of its own, and refuses pods that ask for those of the chart. */ -}}
{{- define "holdfast.podSecurityContext" -}}
{{- $context := .Values.podSecurityContext -}}
{{- if .Capabilities.APIVersions.Has "security.openshift.io/v1" -}}
{{- range $name := list "runAsUser" "runAsGroup" "fsGroup" -}}
{{- if eq (get $context $name | toString) "65532" -}}
{{- $context = omit $context $name -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- toYaml $context -}}
{{- end -}}

{{- /* global.imageRegistry takes the place of the repository's host, which has a dot or a port, or is localhost. */ -}}
{{- define "holdfast.image" -}}
{{- $repository := .Values.image.repository -}}
{{- with (.Values.global).imageRegistry -}}
{{- $repository = printf "%s/%s" (trimSuffix "/" .) (regexReplaceAll "^([^/]*[.:][^/]*|localhost)/" $repository "") -}}
{{- end -}}
{{- if .Values.image.digest -}}
{{ $repository }}@{{ .Values.image.digest }}
{{- else -}}
{{ $repository }}:{{ default .Chart.AppVersion .Values.image.tag }}
{{- end -}}
{{- end -}}

{{- define "holdfast.serviceAccount" -}}
{{- default (include "holdfast.fullname" .) .Values.serviceAccount.name -}}
{{- end -}}

{{- /* The label by which the Services choose: each server sets it on its own pod. */ -}}
{{- define "holdfast.roleLabel" -}}holdfast.io/role{{- end -}}

{{- define "holdfast.dataDomain" -}}
{{ include "holdfast.fullname" . }}-data.{{ include "holdfast.namespaceName" . }}.svc.{{ .Values.clusterDomain }}
{{- end -}}

{{- define "holdfast.sentinelDomain" -}}
{{ include "holdfast.fullname" . }}-sentinels.{{ include "holdfast.namespaceName" . }}.svc.{{ .Values.clusterDomain }}
{{- end -}}

{{- /* All sentinels by name, host:port, joined by commas. */ -}}
{{- define "holdfast.sentinels" -}}
{{- $root := . -}}
{{- $list := list -}}
{{- range $i := until (int .Values.sentinel.replicas) -}}
{{- $list = append $list (printf "%s-sentinel-%d.%s:%d" (include "holdfast.fullname" $root) $i (include "holdfast.sentinelDomain" $root) (int $root.Values.sentinel.port)) -}}
{{- end -}}
{{- join "," $list -}}
{{- end -}}

{{- define "holdfast.quorum" -}}
{{- if .Values.sentinel.quorum -}}
{{- if gt (int .Values.sentinel.quorum) (int .Values.sentinel.replicas) -}}
{{- include "holdfast.refuse" (printf "sentinel.quorum: %d sentinels cannot agree when there are %d" (int .Values.sentinel.quorum) (int .Values.sentinel.replicas)) -}}
{{- end -}}
{{- int .Values.sentinel.quorum -}}
{{- else -}}
{{- add (div (int .Values.sentinel.replicas) 2) 1 -}}
{{- end -}}
{{- end -}}

{{- define "holdfast.authSecret" -}}
{{- default (printf "%s-auth" (include "holdfast.fullname" .)) .Values.auth.existingSecret -}}
{{- end -}}

{{- /* The key of the control ports' token in the Secret; that of the password where there is no other. */ -}}
{{- define "holdfast.tokenKey" -}}
{{- if .Values.auth.existingSecret -}}
{{- default .Values.auth.secretKey .Values.auth.controlTokenKey -}}
{{- else -}}
control-token
{{- end -}}
{{- end -}}

{{- define "holdfast.tlsSecret" -}}
{{- default (printf "%s-tls" (include "holdfast.fullname" .)) .Values.tls.existingSecret -}}
{{- end -}}

{{- /* The names of a new certificate as JSON. It is made once, so it also has the Services that are not switched on. */ -}}
{{- define "holdfast.tlsNames" -}}
{{- $name := include "holdfast.fullname" . -}}
{{- $namespace := include "holdfast.namespaceName" . -}}
{{- $domain := printf "%s.svc.%s" $namespace .Values.clusterDomain -}}
{{- $names := list "localhost" (printf "*.%s" $domain) (printf "*.%s-data.%s" $name $domain) (printf "*.%s-sentinels.%s" $name $domain) -}}
{{- range $service := list "primary" "replica" "sentinel" "proxy" "cluster" "data" "sentinels" -}}
{{- range $ending := list "" (printf ".%s" $namespace) (printf ".%s.svc" $namespace) -}}
{{- $names = append $names (printf "%s-%s%s" $name $service $ending) -}}
{{- end -}}
{{- end -}}
{{- concat $names .Values.tls.extraNames | toJson -}}
{{- end -}}

{{- /* How the control ports are asked: HTTP or HTTPS. */ -}}
{{- define "holdfast.controlScheme" -}}
{{- ternary "HTTPS" "HTTP" .Values.tls.enabled -}}
{{- end -}}

{{- /* The ports of a server or a sentinel, and TLS between all of them; takes the root and the port. */ -}}
{{- define "holdfast.ports" -}}
{{- if eq (int .port) (int .control) -}}
{{- include "holdfast.refuse" (printf "%s.controlPort: %d is the port of clients, too" .part (int .control)) -}}
{{- end -}}
{{- if .root.Values.tls.enabled -}}
port 0
tls-port {{ .port }}
tls-replication yes
tls-cluster yes
control-tls yes
{{- else -}}
port {{ .port }}
{{- end }}
tls-auth-clients {{ ternary "yes" "no" .root.Values.tls.clientCertificates }}
{{- end -}}

{{- /* Directives as lines: strings and numbers as they are, booleans as yes and no, lists as several lines. The pods put theirs above the comment. */ -}}
{{- define "holdfast.directives" -}}
# Further directives
{{- range $name, $value := . }}
{{- range $each := (kindIs "slice" $value | ternary $value (list $value)) }}
{{- if kindIs "bool" $each }}
{{ $name }} {{ ternary "yes" "no" $each }}
{{- else if kindIs "float64" $each }}
{{ $name }} {{ $each | toJson }}
{{- else }}
{{ $name }} {{ eq (toString $each) "" | ternary "\"\"" $each }}
{{- end }}
{{- end }}
{{- end }}
{{- end -}}

{{- /* With sentinels, a former primary relays for up to 30 s, until its successor is in the Service. */ -}}
{{- define "holdfast.grace" -}}
{{- add (int .Values.server.handoverSeconds) (ternary 0 30 .Values.cluster.enabled) (mul 2 .Values.server.saveSeconds) 10 -}}
{{- end -}}

{{- /* "true" when a monitoring object is wanted; takes the root and the value. */ -}}
{{- define "holdfast.wanted" -}}
{{- if eq (toString .value) "auto" -}}
{{- if .root.Capabilities.APIVersions.Has "monitoring.coreos.com/v1" -}}true{{- end -}}
{{- else if eq (toString .value) "true" -}}true{{- end -}}
{{- end -}}

{{- define "holdfast.hasMonitor" -}}
{{- if or .Values.metrics.podMonitor.enabled (include "holdfast.wanted" (dict "root" . "value" .Values.metrics.serviceMonitor.enabled)) }}true{{ end -}}
{{- end -}}

{{- /*
The name of the PrometheusRule, if the monitor names keys of Secrets. The Prometheus operator rejects a monitor whose keys
are missing, and does not watch this namespace's Secrets. So the manager labels the rule when they are filled or changed,
which makes the operator look again. With a right on the monitor itself, it could have any Secret sent anywhere.
*/ -}}
{{- define "holdfast.reminder" -}}
{{- $hasKeys := or .Values.tls.enabled (and .Values.auth.enabled (not .Values.metrics.anonymousReads)) -}}
{{- if and $hasKeys (include "holdfast.hasMonitor" .) }}{{ include "holdfast.fullname" . }}{{ end -}}
{{- end -}}
