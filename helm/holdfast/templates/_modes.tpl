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
{{- $stage := include "holdfast.stage" . -}}
{{- if or (eq $stage "stalled") (and (eq $stage "absent") (not (include "holdfast.hasKeptVolumes" .))) -}}
{{- $other := lookup "v1" "Service" $namespace (printf "%s-proxy" (include "holdfast.fullname" .)) | default dict -}}
{{- $isOurs := and (eq $stage "stalled") (eq (dig "metadata" "labels" "app.kubernetes.io/component" "" $other) "proxy") -}}
{{- $earlier = dict "isNew" true "isNameTaken" (not (or (empty $other) $isOurs)) -}}
{{- else -}}
{{- $earlier = lookup "v1" "ConfigMap" $namespace (include "holdfast.modesConfigMap" .) | default dict | dig "data" dict -}}
{{- end -}}
{{- end -}}
{{- $_ := set .Values.server "earlier" $earlier -}}
{{- end -}}
{{- toJson .Values.server.earlier -}}
{{- end -}}

{{- /*
How far the servers have come. Helm's verb does not tell: an upgrade may add this chart to a release, or correct an
installation that failed. Looked up once per rendering.

  absent   they have neither a StatefulSet nor a configuration
  stalled  they were installed as a new release, which is not founded, and none of them is ready
  (empty)  they may have served, or this rendering does not see the cluster
*/ -}}
{{- define "holdfast.stage" -}}
{{- if not (hasKey .Values.server "stage") -}}
{{- $namespace := include "holdfast.namespaceName" . -}}
{{- $servers := lookup "apps/v1" "StatefulSet" $namespace (include "holdfast.firstServerSet" .) | default dict -}}
{{- $stage := "" -}}
{{- if not (or $servers (include "holdfast.installedConfig" .)) -}}
{{- if include "holdfast.seesCluster" . }}{{ $stage = "absent" }}{{ end -}}
{{- else if and $servers.status (not (dig "status" "readyReplicas" 0 $servers)) -}}
{{- $roster := lookup "v1" "ConfigMap" $namespace (include "holdfast.roster" .) | default dict -}}
{{- $modes := lookup "v1" "ConfigMap" $namespace (include "holdfast.modesConfigMap" .) | default dict -}}
{{- if and (dig "data" "wasNew" "" $modes) $roster (not (dig "metadata" "annotations" "holdfast.io/founded" "" $roster)) -}}
{{- $stage = "stalled" -}}
{{- end -}}
{{- end -}}
{{- $_ := set .Values.server "stage" $stage -}}
{{- end -}}
{{- .Values.server.stage -}}
{{- end -}}

{{- /* The configuration that the servers have in the cluster, or nothing. Looked up once per rendering. */ -}}
{{- define "holdfast.installedConfig" -}}
{{- if not (hasKey .Values.server "running") -}}
{{- $_ := lookup "v1" "ConfigMap" (include "holdfast.namespaceName" .) (include "holdfast.serverConfigMap" .) | default dict | dig "data" "server.conf" "" | set .Values.server "running" -}}
{{- end -}}
{{- .Values.server.running -}}
{{- end -}}

{{- /* The same, if they may have served with it. */ -}}
{{- define "holdfast.runningConfig" -}}
{{- if not (include "holdfast.stage" .) }}{{ include "holdfast.installedConfig" . }}{{ end -}}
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

{{- /* Not empty if the release is known to be new without a look at the claims. */ -}}
{{- define "holdfast.isFresh" -}}
{{- $stage := include "holdfast.stage" . -}}
{{- if or (eq $stage "stalled") (and (eq $stage "absent") (not (include "holdfast.hasLeftovers" .))) }}true{{ end -}}
{{- end -}}

{{- define "holdfast.modesConfigMap" -}}
{{ include "holdfast.serverConfigMap" . }}-modes
{{- end -}}
