{{- /*
What `auto` goes by, as JSON: `isNew`, and otherwise the `quorumWrites` and the `proxy` that the release has. Running
objects count first, because a rollback to an earlier chart does not update modes.yaml. A rendering that does not see
the cluster cannot tell a new release from one that runs, and so turns nothing on. Looked up once per rendering.
*/ -}}
{{- define "holdfast.earlier" -}}
{{- if not (hasKey .Values.server "earlier") -}}
{{- $namespace := include "holdfast.namespaceName" . -}}
{{- $earlier := dict -}}
{{- with include "holdfast.runningConfig" . -}}
{{- $_ := set $earlier "quorumWrites" (regexFind "(?m)^quorum-writes \\w+" . | trimPrefix "quorum-writes ") -}}
{{- range list "proxy" "proxies" -}}
{{- $service := lookup "v1" "Service" $namespace (printf "%s-%s" (include "holdfast.fullname" $) .) | default dict -}}
{{- if eq (dig "metadata" "labels" "app.kubernetes.io/component" "" $service) "proxy" }}{{ $_ := set $earlier "proxy" "true" }}{{ end -}}
{{- end -}}
{{- else -}}
{{- if and .Release.IsInstall (include "holdfast.seesCluster" .) (not (include "holdfast.hasKeptVolumes" .)) -}}
{{- $other := lookup "v1" "Service" $namespace (printf "%s-proxy" (include "holdfast.fullname" .)) -}}
{{- $earlier = dict "isNew" true "isNameTaken" (not (empty $other)) -}}
{{- else -}}
{{- $earlier = lookup "v1" "ConfigMap" $namespace (include "holdfast.modesConfigMap" .) | default dict | dig "data" dict -}}
{{- end -}}
{{- end -}}
{{- $_ := set .Values.server "earlier" $earlier -}}
{{- end -}}
{{- toJson .Values.server.earlier -}}
{{- end -}}

{{- /* The configuration that the servers have in the cluster, or nothing. Looked up once per rendering. */ -}}
{{- define "holdfast.runningConfig" -}}
{{- if not (hasKey .Values.server "running") -}}
{{- $_ := lookup "v1" "ConfigMap" (include "holdfast.namespaceName" .) (include "holdfast.serverConfigMap" .) | default dict | dig "data" "server.conf" "" | set .Values.server "running" -}}
{{- end -}}
{{- .Values.server.running -}}
{{- end -}}

{{- define "holdfast.firstServerSet" -}}
{{- include "holdfast.serverSet" (dict "root" . "shard" (include "holdfast.shards" . | fromJsonArray | first)) -}}
{{- end -}}

{{- /* Not empty if a server would get a volume of an earlier release. A claim that was made by hand lacks the label. */ -}}
{{- define "holdfast.hasKeptVolumes" -}}
{{- if and (include "holdfast.hasVolumes" .) (include "holdfast.hasLeftovers" .) -}}
{{- range until (int .Values.server.replicas) -}}
{{- $name := printf "data-%s-%d" (include "holdfast.firstServerSet" $) . -}}
{{- $claim := lookup "v1" "PersistentVolumeClaim" (include "holdfast.namespaceName" $) $name | default dict | dig "metadata" dict -}}
{{- if and (dig "labels" "app.kubernetes.io/component" "" $claim) (not $claim.deletionTimestamp) }}true{{ end -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{- /*
Not empty if an earlier release has left its record or a generated Secret. Only then are claims looked up, because a
lookup that is forbidden ends the rendering, and nothing else in the chart needs that right.
*/ -}}
{{- define "holdfast.hasLeftovers" -}}
{{- $namespace := include "holdfast.namespaceName" . -}}
{{- if lookup "v1" "ConfigMap" $namespace (include "holdfast.modesConfigMap" .) }}true{{ end -}}
{{- range list (include "holdfast.authSecret" .) (include "holdfast.tlsSecret" .) -}}
{{- $labels := lookup "v1" "Secret" $namespace . | default dict | dig "metadata" "labels" dict -}}
{{- if get $labels "helm.sh/chart" | hasPrefix (print $.Chart.Name "-") }}true{{ end -}}
{{- end -}}
{{- end -}}

{{- define "holdfast.modesConfigMap" -}}
{{ include "holdfast.serverConfigMap" . }}-modes
{{- end -}}
