{{- /*
The manager decides what `auto` means, and keeps that in the state (cli/kubernetes/state). So no pod template depends
on a look into the cluster. Helm looks there only to refuse, to write its notes, and to keep what it has rendered before.
*/ -}}

{{- /* "true" for helm install and upgrade, which can look into the cluster. A list has items even if it is empty. */ -}}
{{- define "holdfast.seesCluster" -}}
{{- if not (hasKey .Values.rbac "sees") -}}
{{- $_ := hasKey (lookup "v1" "Secret" (include "holdfast.namespaceName" .) "" | default dict) "items" | set .Values.rbac "sees" -}}
{{- end -}}
{{- if .Values.rbac.sees }}true{{ end -}}
{{- end -}}

{{- /* The data of a Secret or ConfigMap in the cluster, as JSON; takes the root, the kind and the name. */ -}}
{{- define "holdfast.liveData" -}}
{{- $key := print .kind "/" .name -}}
{{- if not (hasKey .root.Values.rbac $key) -}}
{{- $_ := lookup "v1" .kind (include "holdfast.namespaceName" .root) .name | default dict | dig "data" dict | set .root.Values.rbac $key -}}
{{- end -}}
{{- get .root.Values.rbac $key | toJson -}}
{{- end -}}

{{- /* An object that helm has made for this release, as JSON; empty if there is none. Takes the same. */ -}}
{{- define "holdfast.leftover" -}}
{{- $live := lookup "v1" .kind (include "holdfast.namespaceName" .root) .name | default dict -}}
{{- eq (dig "metadata" "annotations" "meta.helm.sh/release-name" "" $live) .root.Release.Name | ternary $live dict | toJson -}}
{{- end -}}

{{- define "holdfast.stateSecret" -}}
{{ include "holdfast.fullname" . }}-state
{{- end -}}

{{- /* The state as JSON; empty if there is none. */ -}}
{{- define "holdfast.state" -}}
{{- $data := include "holdfast.liveData" (dict "root" . "kind" "Secret" "name" (include "holdfast.stateSecret" .)) | fromJson -}}
{{- get $data "state" | b64dec | default "{}" -}}
{{- end -}}

{{- /* The configuration that the servers have in the cluster, or nothing. */ -}}
{{- define "holdfast.installedConfig" -}}
{{- get (include "holdfast.liveData" (dict "root" . "kind" "ConfigMap" "name" (include "holdfast.serverConfigMap" .)) | fromJson) "server.conf" -}}
{{- end -}}

{{- /* The modes and the maxmemory that the release has, as JSON; empty if it is new, or if that cannot be seen. */ -}}
{{- define "holdfast.has" -}}
{{- $state := include "holdfast.state" . | fromJson -}}
{{- if and $state (ne $state.stage "new") }}{{ set $state.modes "maxmemory" $state.maxmemory | toJson }}{{ else }}{}{{ end -}}
{{- end -}}

{{- /* "true" if what a new release gets stands for `auto`. If the release is not new, the manager corrects that. */ -}}
{{- define "holdfast.mayBeNew" -}}
{{- if not (include "holdfast.has" . | fromJson) }}true{{ end -}}
{{- end -}}

{{- /* server.sharedConfig as yes or no; empty for `auto`. */ -}}
{{- define "holdfast.sharedConfig" -}}
{{- get (dict "true" "yes" "yes" "yes" "false" "no" "no" "no") (toString .Values.server.sharedConfig) -}}
{{- end -}}

{{- /* Refuses a release whose state this chart cannot go on with (cli/kubernetes/state/state.ts). */ -}}
{{- define "holdfast.guardState" -}}
{{- $state := include "holdfast.state" . | fromJson -}}
{{- $name := include "holdfast.stateSecret" . -}}
{{- $running := include "holdfast.running" (dict "root" . "kind" "StatefulSet" "name" (include "holdfast.firstServerSet" .)) | fromJson -}}
{{- if gt (int $state.format) 1 -}}
{{- include "holdfast.refuse" (printf "The Secret %s has a state of format %d, and this chart reads only format 1. Use the later release that has written it" $name (int $state.format)) -}}
{{- else if and $state (not (and (kindIs "map" $state.modes) (kindIs "map" $state.fixed) (kindIs "map" $state.needs))) -}}
{{- include "holdfast.refuse" (printf "The Secret %s has a damaged state. docs/runbook.md tells how to get it back" $name) -}}
{{- else if and $running (not (toJson $running.spec | contains "\"HOLDFAST_STATE\"")) -}}
{{- include "holdfast.refuse" "This release runs without a manager. Upgrade it to 0.7.0 with rbac.create=true first, or uninstall it and install this chart over its volumes" -}}
{{- end -}}
{{- end -}}

{{- /* The values that a running release cannot change, as JSON. Where helm does not refuse, the pods wait. */ -}}
{{- define "holdfast.fixed" -}}
{{- with .Values -}}
{{- $fixed := dict "cache" .cache "cluster.enabled" .cluster.enabled "auth.enabled" .auth.enabled "deploymentId" (include "holdfast.deploymentId" $) "server.port" .server.port "clusterDomain" .clusterDomain -}}
{{- if not .cache }}{{ $_ := set $fixed "server.persistence.enabled" .server.persistence.enabled }}{{ end -}}
{{- if .follow.host }}{{ $_ := set $fixed "tls.enabled (with follow.host)" .tls.enabled }}{{ end -}}
{{- .cluster.enabled | ternary (dict "cluster.busPort" .cluster.busPort) (dict "primaryName" .primaryName "sentinel.port" .sentinel.port "server.primaryPort" .server.primaryPort) | mergeOverwrite $fixed | toJson -}}
{{- end -}}
{{- end -}}

{{- define "holdfast.guardFixed" -}}
{{- $state := include "holdfast.state" . | fromJson -}}
{{- range $name, $value := include "holdfast.fixed" . | fromJson -}}
{{- if and (eq (get $state "stage") "serving") (hasKey $state.fixed $name) (ne (get $state.fixed $name | toJson) (toJson $value)) -}}
{{- include "holdfast.refuse" (printf "%s: a running release cannot change this. Set it to %s again" $name (get $state.fixed $name | toJson)) -}}
{{- end -}}
{{- end -}}
{{- if and (dig "growth" "isSwitched" false $state) (not .Values.cluster.enabled) (not .IsFormer) -}}
{{- include "holdfast.refuse" "cluster.enabled: the release has moved to its shards already. Set it to true again" -}}
{{- end -}}
{{- if and (eq (get $state "stage") "serving") (not (has (include "holdfast.sharedConfig" .) (list "" $state.sharing))) -}}
{{- include "holdfast.refuse" "server.sharedConfig: a running release cannot change this. Set it to auto" -}}
{{- end -}}
{{- end -}}

{{- /* Under another name there is no state, and the release would begin empty. Its Secrets still have the former name. */ -}}
{{- define "holdfast.guardName" -}}
{{- if not (include "holdfast.state" . | fromJson) -}}
{{- range $namespace := list .Release.Namespace (include "holdfast.namespaceName" .) | uniq -}}
{{- range (lookup "v1" "Secret" $namespace "" | default dict).items -}}
{{- $labels := .metadata.labels | default dict -}}
{{- $isOwn := and (eq (get $labels "app.kubernetes.io/instance") $.Release.Name) (get $labels "helm.sh/chart" | regexMatch (printf "^%s-\\d+\\." $.Chart.Name)) -}}
{{- if and $isOwn (hasSuffix "-state" .metadata.name) (eq ((.data).state | default "" | b64dec | default "{}" | fromJson | dig "stage" "") "serving") -}}
{{- include "holdfast.refuse" (printf "nameOverride, fullnameOverride, namespaceOverride: this release runs as %s in the namespace %s, and would begin empty under another name" (trimSuffix "-state" .metadata.name) $namespace) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{- /* The servers' directives that the state decides, because the values do not. */ -}}
{{- define "holdfast.openDirectives" -}}
{{- $isOpen := dict "quorum-writes" (eq (toString .Values.server.quorumWrites) "auto") -}}
{{- if .Values.cluster.enabled -}}
{{- $_ := and (eq (toString .Values.proxy.enabled) "auto") (not (hasKey .Values.server.config "cluster-require-full-coverage")) | set $isOpen "cluster-require-full-coverage" -}}
{{- $_ = hasKey .Values.server.config "cluster-preferred-endpoint-type" | not | set $isOpen "cluster-preferred-endpoint-type" -}}
{{- end -}}
{{- range $name, $is := $isOpen }}{{ if $is }}{{ $name }} {{ end }}{{ end -}}
{{- end -}}

{{- /* A digest of the servers' configuration. Values stand for the lines that a lookup may change. */ -}}
{{- define "holdfast.serverChecksum" -}}
{{- $config := index (include (print .Template.BasePath "/server-config.yaml") . | fromYaml).data "server.conf" -}}
{{- $config = regexReplaceAll "(?m)^(#|save ).*\n" $config "" -}}
{{- list $config .Values.server.config .Values.server.quorumWrites (include "holdfast.memory" .) (and .Values.cluster.enabled .Values.proxy.enabled) | toJson | sha256sum -}}
{{- end -}}
