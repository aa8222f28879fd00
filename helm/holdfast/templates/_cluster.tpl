{{- /* The fewest and the most shards, as in the schema. Those below the fewest are never removed. */ -}}
{{- define "holdfast.shardsMin" -}}3{{- end -}}
{{- define "holdfast.shardsMax" -}}64{{- end -}}

{{- /* The numbers of the shards as JSON, one for each StatefulSet of servers; without cluster mode, one empty text. */ -}}
{{- define "holdfast.shards" -}}
{{- if .Values.cluster.enabled -}}
{{- until (int .Values.cluster.shards) | toStrings | toJson -}}
{{- else -}}
[""]
{{- end -}}
{{- end -}}

{{- /* The name of a StatefulSet of servers; takes the root and the shard. */ -}}
{{- define "holdfast.serverSet" -}}
{{ include "holdfast.fullname" .root }}{{ with .shard }}-shard-{{ . }}{{ end }}
{{- end -}}

{{- /* The labels that tell the pods of one StatefulSet from the others; takes the component and the shard, if any. */ -}}
{{- define "holdfast.partLabels" -}}
app.kubernetes.io/component: {{ .component }}
{{- with .shard }}
holdfast.io/shard: {{ quote . }}
{{- end }}
{{- end -}}

{{- /*
The annotations of a shard's StatefulSet, as JSON; takes the root and the shard. The manager reads the number of shards
from the first. It alone deletes a shard: one without slots, or one of a dropped move. A rollback to the time
before a move must not.
*/ -}}
{{- define "holdfast.shardAnnotations" -}}
{{- $own := eq .shard "0" | ternary (dict "holdfast.io/shards" (toString (int .root.Values.cluster.shards))) dict -}}
{{- if .root.Former }}{{ $_ := set $own "holdfast.io/growth" "true" }}{{ end -}}
{{- if or .root.Former (and .shard (include "holdfast.state" .root | fromJson).grown) (ge (atoi .shard) (include "holdfast.shardsMin" . | atoi)) -}}
{{- $own = merge $own (dict "helm.sh/resource-policy" "keep" "argocd.argoproj.io/sync-options" "Prune=false") -}}
{{- end -}}
{{- toJson $own -}}
{{- end -}}

{{- define "holdfast.firstServerSet" -}}
{{- include "holdfast.serverSet" (dict "root" . "shard" (ternary "0" "" .Values.cluster.enabled)) -}}
{{- end -}}

{{- /* The Service that leads applications to the servers themselves. */ -}}
{{- define "holdfast.entryHost" -}}
{{ include "holdfast.fullname" . }}-{{ ternary "cluster" "primary" .Values.cluster.enabled }}.{{ include "holdfast.namespaceName" . }}.svc.{{ .Values.clusterDomain }}
{{- end -}}

{{- define "holdfast.entryPort" -}}
{{- (get .Values.services (ternary "cluster" "primary" .Values.cluster.enabled)).port | int -}}
{{- end -}}

{{- /* The two modes have a ConfigMap each, so that no pod of one ever starts with the configuration of the other. */ -}}
{{- define "holdfast.serverConfigMap" -}}
{{ include "holdfast.fullname" . }}-{{ ternary "node" "server" .Values.cluster.enabled }}
{{- end -}}

{{- /* Refuses the other mode for a release that has yet to serve, or has lost its state. */ -}}
{{- define "holdfast.guardMode" -}}
{{- $isCluster := .Values.cluster.enabled -}}
{{- $other := include "holdfast.serverSet" (dict "root" . "shard" (ternary "" "0" $isCluster)) -}}
{{- $serves := eq (get (include "holdfast.state" . | fromJson) "stage") "serving" -}}
{{- if and (not $serves) (lookup "apps/v1" "StatefulSet" (include "holdfast.namespaceName" .) $other) -}}
{{- include "holdfast.refuse" (printf "cluster.enabled: this release has %s (StatefulSet %s), and does not serve yet. Wait until it does, or uninstall it" (ternary "a primary with sentinels" "a cluster" $isCluster) $other) -}}
{{- end -}}
{{- end -}}

{{- /* What redirects name. Certificates are for names; addresses do not wait for the caches of the cluster's DNS. */ -}}
{{- define "holdfast.endpointType" -}}
{{- get .Values.server.config "cluster-preferred-endpoint-type" | default (ternary "hostname" "ip" .Values.tls.enabled) -}}
{{- end -}}

{{- /* The directives of a node, and the refusal of values that a cluster cannot follow. */ -}}
{{- define "holdfast.nodeDirectives" -}}
{{- $server := .Values.server -}}
{{- range $name, $_ := $server.config -}}
{{- if regexMatch "^cluster-(enabled|port|secret|config-file|allow-replica-migration|announce-(ip|hostname|port|tls-port|bus-port))$" $name -}}
{{- include "holdfast.refuse" (printf "server.config.%s: in cluster mode the chart sets this itself" $name) -}}
{{- end -}}
{{- end -}}
{{- if has (int .Values.cluster.busPort) (list (int $server.port) (int $server.controlPort)) -}}
{{- include "holdfast.refuse" (printf "cluster.busPort: %d is another port of the server, too" (int .Values.cluster.busPort)) -}}
{{- end -}}
{{- range $name := list "primary" "replica" "sentinel" -}}
{{- if ne (get $.Values.services $name).type "ClusterIP" -}}
{{- include "holdfast.refuse" (printf "services.%s.type: a cluster has no such Service, and redirects its clients to the addresses of pods, so they must be able to reach those. For clients outside, set services.proxy.type" $name) -}}
{{- end -}}
{{- end -}}
cluster-enabled yes
cluster-port {{ int .Values.cluster.busPort }}
cluster-node-timeout 5000
cluster-preferred-endpoint-type {{ include "holdfast.endpointType" . }}
# A pod belongs to the shard of its StatefulSet.
cluster-allow-replica-migration no
{{- end -}}

{{- define "holdfast.busSecret" -}}
{{- default (printf "%s-bus" (include "holdfast.fullname" .)) .Values.cluster.existingSecret -}}
{{- end -}}
