{{- /* Bytes of a quantity of Kubernetes (1.5Gi, 2G, 4294967296) or of Redis (2gb), whose units are lower-case. */ -}}
{{- define "holdfast.bytes" -}}
{{- $text := kindIs "string" . | ternary . (printf "%.0f" (float64 .)) -}}
{{- $units := dict "" 1 "b" 1 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "P" 1e15 "E" 1e18 "m" 1e6 "g" 1e9 -}}
{{- $units = merge $units (dict "Ki" 0x1p10 "Mi" 0x1p20 "Gi" 0x1p30 "Ti" 0x1p40 "Pi" 0x1p50 "Ei" 0x1p60) -}}
{{- $units = merge $units (dict "kb" 0x1p10 "mb" 0x1p20 "gb" 0x1p30) -}}
{{- $unit := regexFind "[A-Za-z]*$" $text -}}
{{- mulf (trimSuffix $unit $text | float64) (get $units $unit | float64) | int64 -}}
{{- end -}}

{{- /* Bytes of a quantity as Kubernetes shows it, with a fraction of a byte in thousandths. */ -}}
{{- define "holdfast.shownBytes" -}}
{{- hasSuffix "m" (toString .) | ternary (div (trimSuffix "m" (toString .)) 1000) (include "holdfast.bytes" .) -}}
{{- end -}}

{{- /* A server's memory limit in bytes; 0 without one. */ -}}
{{- define "holdfast.limit" -}}
{{- ((.Values.server.resources).limits).memory | default 0 | include "holdfast.bytes" -}}
{{- end -}}

{{- /*
maxmemory in bytes: what is given, or three quarters of what the memory limit leaves; 0 without a limit. The computed
value ends at 30 GiB: above 32 GiB small values take more memory (docs/memory.md), so that must be asked for. The pods
take less of it where proxies or backups need the room (cli/kubernetes/state/memory.ts).
*/ -}}
{{- define "holdfast.maxmemory" -}}
{{- $limit := ((.Values.server.resources).limits).memory -}}
{{- $left := sub (include "holdfast.limit" .) 134217728 | max 0 -}}
{{- if and $limit (not $left) -}}
{{- include "holdfast.refuse" (printf "server.resources.limits.memory: %v leaves nothing for data beside 128Mi of runtime" $limit) -}}
{{- end -}}
{{- with .Values.server.maxmemory -}}
{{- $given := include "holdfast.bytes" (kindIs "string" . | ternary (toString . | lower) .) | int64 -}}
{{- if gt $given (include "holdfast.bytes" "200Gi" | int64) -}}
{{- include "holdfast.refuse" (printf "server.maxmemory: %v is more than the 200 GiB that a server holds" .) -}}
{{- end -}}
{{- if and $limit (gt $given $left) -}}
{{- include "holdfast.refuse" (printf "server.maxmemory: %v does not fit into server.resources.limits.memory, %v, beside 128Mi of runtime" . $limit) -}}
{{- end -}}
{{- $given -}}
{{- else -}}
{{- mulf $left 0.75 | int64 | min (include "holdfast.bytes" "30Gi") -}}
{{- end -}}
{{- end -}}

{{- /* For the pods, as JSON. */ -}}
{{- define "holdfast.memory" -}}
{{- dict "limit" (include "holdfast.limit" . | int64) "maxmemory" (include "holdfast.maxmemory" . | int64) "isComputed" (not .Values.server.maxmemory) "hasBackups" (ne .Values.backup.to "") "isCluster" .Values.cluster.enabled | toJson -}}
{{- end -}}

{{- /* The manager notes what the data needs. Where helm does not refuse, the pods do (state/memory.ts). */ -}}
{{- define "holdfast.guardMemory" -}}
{{- $state := include "holdfast.state" . | fromJson -}}
{{- $amount := include "holdfast.maxmemory" . | int64 -}}
{{- $limit := include "holdfast.limit" . | int64 -}}
{{- if and (not $limit) (eq (toString .Values.server.maxmemory) "") (not (include "holdfast.has" . | fromJson)) -}}
{{- include "holdfast.refuse" "server.resources.limits.memory is empty, so the servers would grow until their nodes run short. Give a limit, or set server.maxmemory; 0 stands for no bound" -}}
{{- end -}}
{{- if and $state $amount (or (not $state.maxmemory) (lt $amount (int64 $state.maxmemory))) -}}
{{- if or (lt $amount (int64 $state.needs.maxmemory)) (and $limit (lt $limit (int64 $state.needs.limit))) -}}
{{- include "holdfast.refuse" (printf "%s: the servers hold %d MiB, which do not fit into a maxmemory of %d MiB. Delete keys first" (empty .Values.server.maxmemory | ternary "server.resources.limits.memory" "server.maxmemory") (sub (div (int64 $state.needs.limit) 1048576) 128) (div $amount 1048576)) -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{- /* The resources of the running servers as JSON, if the values leave their limit and maxmemory as they are. */ -}}
{{- define "holdfast.keptResources" -}}
{{- $running := include "holdfast.running" (dict "root" . "kind" "StatefulSet" "name" (include "holdfast.firstServerSet" .)) | fromJson -}}
{{- $resources := dig "spec" "template" "spec" "containers" (list dict) $running | first | dig "resources" dict | default dict -}}
{{- $has := (include "holdfast.has" . | fromJson).maxmemory | int64 -}}
{{- $amount := include "holdfast.maxmemory" . | int64 -}}
{{- $isSame := or (eq $has $amount) (and (not .Values.server.maxmemory) (lt $has $amount) (ge (mul 2 $has) $amount)) -}}
{{- and $isSame (eq (($resources.limits).memory | default 0 | include "holdfast.bytes") (include "holdfast.limit" .)) | ternary $resources dict | toJson -}}
{{- end -}}

{{- define "holdfast.backupBufferBytes" -}}
{{- div (int64 . | default 1073741824) 8 | max 8388608 | min 134217728 -}}
{{- end -}}

{{- /* What a full server may use, in MiB, without the messages for a proxy's subscribers; takes the root and maxmemory. */ -}}
{{- define "holdfast.fullMiB" -}}
{{- $backups := 0 -}}
{{- if .root.Values.backup.to -}}
{{- $given := get .root.Values.server.config "backup-buffer-size" | default (include "holdfast.backupBufferBytes" .maxmemory) -}}
{{- $backups = kindIs "string" $given | ternary (toString $given | lower) $given | include "holdfast.bytes" | add 67108864 -}}
{{- end -}}
{{- divf (mulf .maxmemory 1.15 | addf $backups) 1048576 | ceil | add 176 -}}
{{- end -}}

{{- /*
The resources of a server, with a memory request of `auto` filled in. That has room for the proxy's messages in any
case, so that switching it on restarts no pod. Running servers keep a smaller request until their size changes: with a
larger one they might no longer fit on the nodes of their volumes.
*/ -}}
{{- define "holdfast.serverResources" -}}
{{- $resources := deepCopy (default dict .Values.server.resources) -}}
{{- if eq (toString ($resources.requests).memory) "auto" -}}
{{- $request := include "holdfast.fullMiB" (dict "root" . "maxmemory" (include "holdfast.maxmemory" .)) | add 64 | max 512 -}}
{{- range list ($resources.limits).memory ((include "holdfast.keptResources" . | fromJson).requests).memory | compact -}}
{{- $request = div (include "holdfast.shownBytes" .) 1048576 | min $request -}}
{{- end -}}
{{- $_ := set $resources.requests "memory" (printf "%dMi" $request) -}}
{{- end -}}
{{- toYaml $resources -}}
{{- end -}}
