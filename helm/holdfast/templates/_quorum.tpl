{{- /* The mode of quorum writes; empty if they are off. In YAML, no without quotes is false. */ -}}
{{- define "holdfast.quorumWrites" -}}
{{- $server := .Values.server -}}
{{- $mode := $server.quorumWrites | default "no" -}}
{{- if ne $mode "no" -}}
{{- if lt (int $server.replicas) 3 -}}
{{- include "holdfast.refuse" (printf "server.quorumWrites: %s needs 3 servers or more, and server.replicas is %d: with fewer, every restart would stop the writes" $mode (int $server.replicas)) -}}
{{- end -}}
{{- if and (eq $mode "fsync") (not (and $server.persistence.enabled $server.persistence.appendonly)) -}}
{{- include "holdfast.refuse" "server.quorumWrites: fsync needs server.persistence.enabled and server.persistence.appendonly" -}}
{{- end -}}
{{- $least := get (default dict $server.config) "quorum-min-servers" | int -}}
{{- if gt $least (int $server.replicas) -}}
{{- include "holdfast.refuse" (printf "server.config.quorum-min-servers: a sync set cannot have %d servers when there are %d" $least (int $server.replicas)) -}}
{{- end -}}
{{- $away := $server.podDisruptionBudget.maxUnavailable -}}
{{- if kindIs "string" $away -}}
{{- $away = div (add 99 (mul (trimSuffix "%" $away | atoi) (int $server.replicas))) 100 -}}
{{- end -}}
{{- if and $server.podDisruptionBudget.enabled (ge (mul 2 (int $away)) (int $server.replicas)) -}}
{{- include "holdfast.refuse" (printf "server.podDisruptionBudget.maxUnavailable: without %d of %d servers, quorum writes would stop" (int $away) (int $server.replicas)) -}}
{{- end -}}
{{- $mode -}}
{{- end -}}
{{- end -}}

{{- /*
Refuses an upgrade that would leave the running sync set without a majority; takes the root and the servers' new
configuration. Kubernetes removes the surplus pods at once, and may replace one more at the same time. Only helm
install and upgrade can look into the cluster for this.
*/ -}}
{{- define "holdfast.guardMajority" -}}
{{- $root := .root -}}
{{- $name := include "holdfast.serverSet" (dict "root" $root "shard" (include "holdfast.shards" $root | fromJsonArray | first)) -}}
{{- $namespace := include "holdfast.namespaceName" $root -}}
{{- $config := lookup "v1" "ConfigMap" $namespace (include "holdfast.serverConfigMap" $root) | default dict | dig "data" "server.conf" "" -}}
{{- if regexMatch "(?m)^quorum-writes " $config -}}
{{- $running := lookup "apps/v1" "StatefulSet" $namespace $name | default dict -}}
{{- $before := dig "spec" "replicas" 0 $running | int -}}
{{- $after := int $root.Values.server.replicas -}}
{{- $needed := add (div $before 2) 1 -}}
{{- if lt $after $needed -}}
{{- include "holdfast.refuse" (printf "server.replicas: %d of the %d running servers are no majority, so quorum writes would stop. Go to %d first, and on when holdfast status shows a sync set of that size" $after $before $needed) -}}
{{- end -}}
{{- if and (lt $after $before) (eq $after (int $needed)) -}}
{{- $image := (dig "spec" "template" "spec" "containers" (list dict) $running | first).image | default "" -}}
{{- $checksum := dig "spec" "template" "metadata" "annotations" "checksum/config" "" $running -}}
{{- if or (ne $checksum .checksum) (ne $image (include "holdfast.image" $root)) -}}
{{- include "holdfast.refuse" (printf "server.replicas: %d of the %d running servers are a bare majority, so restarting one would stop quorum writes. Change their configuration or image in an upgrade of its own, first" $after $before) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}
