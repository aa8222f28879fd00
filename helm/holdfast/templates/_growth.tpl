{{- /*
While a release with sentinels moves to shards, the chart renders both modes (docs/internals/growth.md). This gives the
root the key Former: another root, whose values are those of the mode with sentinels.
*/ -}}
{{- define "holdfast.noteFormer" -}}
{{- $state := include "holdfast.state" . | fromJson -}}
{{- $grows := .Values.cluster.growth.enabled -}}
{{- if eq (toString $grows) "auto" -}}
{{- $grows = and (eq (get $state "stage") "serving") (not (dig "fixed" "cluster.enabled" true $state)) -}}
{{- end -}}
{{- if and .Values.cluster.enabled $grows -}}
{{- $values := omit .Values "cluster" "proxy" -}}
{{- $_ := set (deepCopy .Values.cluster) "enabled" false | set $values "cluster" -}}
{{- $_ = mergeOverwrite (deepCopy .Values.proxy) (dict "crossShardWrites" "auto" "pipelineOrder" "connection") | set $values "proxy" -}}
{{- $_ = set (set (omit . "Values") "Values" $values) "IsFormer" true | set . "Former" -}}
{{- end -}}
{{- end -}}

{{- /* What the manager needs for the move, as JSON (cli/kubernetes/manager/growth.ts). */ -}}
{{- define "holdfast.growth" -}}
{{- $proxy := pick (include "holdfast.proxyDirectives" . | fromYaml) "shards" "cross-shard-writes" "pipeline-order" -}}
{{- $service := printf "%s:%s" (include "holdfast.entryHost" .) (include "holdfast.entryPort" .) -}}
{{- pick .Values.cluster.growth "watchSeconds" "force" | merge (dict "grown" (dict "service" $service "proxy" $proxy)) | toJson -}}
{{- end -}}

{{- /* Completes a selector of servers, so that it does not select the shards to which they move; takes the component and the shard. */ -}}
{{- define "holdfast.withoutShards" -}}
{{- if and (eq .component "server") (not .shard) -}}
matchExpressions: [{key: holdfast.io/shard, operator: DoesNotExist}]
{{- end -}}
{{- end -}}
