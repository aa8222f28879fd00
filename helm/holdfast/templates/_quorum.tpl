{{- /* The mode of quorum writes; empty if they are off. In YAML, no without quotes is false. */ -}}
{{- define "holdfast.quorumWrites" -}}
{{- $mode := .Values.server.quorumWrites | default "no" -}}
{{- $advice := "" -}}
{{- if eq $mode "auto" -}}
{{- $isOn := and (include "holdfast.mayBeNew" .) (not (include "holdfast.againstQuorum" .)) -}}
{{- $mode = (include "holdfast.has" . | fromJson).quorumWrites | default (empty $isOn | ternary "no" "durable") -}}
{{- $advice = ". The release keeps its quorum writes until you set server.quorumWrites=no, in a step of its own" -}}
{{- end -}}
{{- if ne $mode "no" -}}
{{- with include "holdfast.quorumConflict" (dict "server" .Values.server "mode" $mode) }}{{ include "holdfast.refuse" (print . $advice) }}{{ end -}}
{{- $mode -}}
{{- end -}}
{{- end -}}

{{- /* Why a mode cannot work, or nothing; takes the servers' values and the mode. */ -}}
{{- define "holdfast.quorumConflict" -}}
{{- $server := .server -}}
{{- $count := int $server.replicas -}}
{{- $away := $server.podDisruptionBudget.maxUnavailable -}}
{{- if kindIs "string" $away -}}
{{- $away = div (add 99 (mul (trimSuffix "%" $away | atoi) $count)) 100 -}}
{{- end -}}
{{- if lt $count 3 -}}
server.quorumWrites: {{ .mode }} needs 3 servers or more, and server.replicas is {{ $count }}: with fewer, every restart would stop the writes
{{- else if and (eq .mode "fsync") (not (and $server.persistence.enabled $server.persistence.appendonly)) -}}
server.quorumWrites: fsync needs server.persistence.enabled and server.persistence.appendonly
{{- else if and $server.podDisruptionBudget.enabled (ge (mul 2 (int $away)) $count) -}}
server.podDisruptionBudget.maxUnavailable: without {{ int $away }} of {{ $count }} servers, quorum writes would stop
{{- end -}}
{{- end -}}

{{- /* Why a new release gets no quorum writes unasked, or nothing. */ -}}
{{- define "holdfast.againstQuorum" -}}
{{- $conflict := include "holdfast.quorumConflict" (dict "server" .Values.server "mode" "durable") -}}
{{- if $conflict -}}
{{- $conflict -}}
{{- else if not (or .Values.cache (and .Values.server.persistence.enabled .Values.server.persistence.appendonly)) -}}
server.persistence: without an append only file on a volume, the loss of most pods would stop quorum writes until you accept it
{{- end -}}
{{- end -}}

{{- /*
Refuses an upgrade that would leave the running sync set without a majority; takes the root and the servers' new
configuration. Kubernetes removes the surplus pods at once, and may replace one more at the same time. Only helm
install and upgrade can look into the cluster for this.
*/ -}}
{{- define "holdfast.guardMajority" -}}
{{- $root := .root -}}
{{- if ne ((include "holdfast.has" $root | fromJson).quorumWrites | default "no") "no" -}}
{{- $running := include "holdfast.running" (dict "root" $root "kind" "StatefulSet" "name" (include "holdfast.firstServerSet" $root)) | fromJson -}}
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
