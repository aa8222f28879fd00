{{- /* Bytes of a quantity of Kubernetes (1.5Gi, 2G, 4294967296) or of Redis (2gb), whose units are lower-case. */ -}}
{{- define "holdfast.bytes" -}}
{{- $text := kindIs "string" . | ternary . (printf "%.0f" (float64 .)) -}}
{{- $units := dict "" 1 "b" 1 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "P" 1e15 "E" 1e18 "m" 1e6 "g" 1e9 -}}
{{- $units = merge $units (dict "Ki" 0x1p10 "Mi" 0x1p20 "Gi" 0x1p30 "Ti" 0x1p40 "Pi" 0x1p50 "Ei" 0x1p60) -}}
{{- $units = merge $units (dict "kb" 0x1p10 "mb" 0x1p20 "gb" 0x1p30) -}}
{{- $unit := regexFind "[A-Za-z]*$" $text -}}
{{- mulf (trimSuffix $unit $text | float64) (get $units $unit | float64) | int64 -}}
{{- end -}}

{{- /*
For maxmemory: what is given, or three quarters of what the memory limit leaves; 0 without a limit. The computed
value ends at 30 GiB: above 32 GiB small values take more memory (docs/memory.md), so that must be asked for.
*/ -}}
{{- define "holdfast.maxmemory" -}}
{{- $limit := dig "limits" "memory" "" (default dict .Values.server.resources) | default "" -}}
{{- $left := 0 -}}
{{- if $limit -}}
{{- $left = sub (include "holdfast.bytes" $limit | int64) 134217728 -}}
{{- if le $left 0 -}}
{{- include "holdfast.refuse" (printf "server.resources.limits.memory: %v leaves nothing for data beside 128Mi of runtime" $limit) -}}
{{- end -}}
{{- end -}}
{{- if .Values.server.maxmemory -}}
{{- $given := include "holdfast.bytes" (kindIs "string" .Values.server.maxmemory | ternary (toString .Values.server.maxmemory | lower) .Values.server.maxmemory) | int64 -}}
{{- if gt $given (include "holdfast.bytes" "200Gi" | int64) -}}
{{- include "holdfast.refuse" (printf "server.maxmemory: %v is more than the 200 GiB that a server holds" .Values.server.maxmemory) -}}
{{- end -}}
{{- if and $limit (gt $given $left) -}}
{{- include "holdfast.refuse" (printf "server.maxmemory: %v does not fit into server.resources.limits.memory, %v, beside 128Mi of runtime" .Values.server.maxmemory $limit) -}}
{{- end -}}
{{- kindIs "string" .Values.server.maxmemory | ternary .Values.server.maxmemory (include "holdfast.bytes" .Values.server.maxmemory) -}}
{{- else -}}
{{- $usual := mulf $left 0.75 | int64 | min (include "holdfast.bytes" "30Gi") -}}
{{- /* What the limit leaves beside a busy runtime and the proxy's messages, in MiB. */ -}}
{{- $room := sub (div (include "holdfast.bytes" $limit) 1048576) (add 176 64) -}}
{{- $usual = include "holdfast.besideProxy" (dict "root" . "room" $room "usual" $usual) | int64 -}}
{{- include "holdfast.besideBackups" (dict "root" . "room" $room "usual" $usual) -}}
{{- end -}}
{{- end -}}

{{- /*
Below a limit of 944Mi, the usual maxmemory leaves no room for the 64 MiB of messages behind a proxy. A release that
gets proxies unasked gives up as much as half of it for them. Either amount stays, so that no upgrade evicts keys.
*/ -}}
{{- define "holdfast.besideProxy" -}}
{{- $root := .root -}}
{{- $amount := .usual -}}
{{- $less := div (mul .room 100) 115 | mul 1048576 | max (div .usual 2) -}}
{{- if and (lt $less .usual) (gt .room 0) -}}
{{- $before := include "holdfast.runningConfig" $root | regexFind "(?m)^maxmemory \\w+" | trimPrefix "maxmemory " -}}
{{- $isUnasked := and (eq (toString ($root.Values.proxy).enabled) "auto") (include "holdfast.keepsMessages" $root) -}}
{{- if $isUnasked }}{{ $before = $before | default (get (include "holdfast.earlier" $root | fromJson) "maxmemory") }}{{ end -}}
{{- $before = include "holdfast.bytes" (lower $before) | int64 -}}
{{- if or (eq $before $less) (and $isUnasked (or (lt $before $less) (gt $before .usual))) }}{{ $amount = $less }}{{ end -}}
{{- end -}}
{{- $amount -}}
{{- end -}}

{{- /*
Backups take 64 MiB and their buffer. A release gives up as much as half of maxmemory for
them, but nothing that it has had, or that data from elsewhere may need.
*/ -}}
{{- define "holdfast.besideBackups" -}}
{{- $root := .root -}}
{{- $amount := .usual -}}
{{- $room := sub .room 64 -}}
{{- /* The buffer is an eighth of maxmemory, from 8 to 128 MiB. */ -}}
{{- $less := div (mul $room 1000) 1275 | min (div (sub $room 8 | mul 100) 115) | max (div (sub $room 128 | mul 100) 115) | mul 1048576 -}}
{{- if and (include "holdfast.backupTo" $root) (lt $less .usual) (ge (mul 2 $less) .usual) -}}
{{- $kept := lookup "v1" "ConfigMap" (include "holdfast.namespaceName" $root) (include "holdfast.modesConfigMap" $root) | default dict | dig "data" "maxmemory" "" -}}
{{- $before := include "holdfast.runningConfig" $root | regexFind "(?m)^maxmemory \\w+" | trimPrefix "maxmemory " | default $kept | lower | include "holdfast.bytes" | int64 -}}
{{- $hasData := or ($root.Values.backup.restore).from ($root.Values.follow).host ($root.Values.site).standbyOf -}}
{{- $isFresh := include "holdfast.isFresh" $root -}}
{{- if $isFresh }}{{ $before = 0 }}{{ end -}}
{{- if or $before (and $isFresh (not $hasData)) -}}
{{- $amount = max $less $before | min .usual -}}
{{- end -}}
{{- end -}}
{{- $amount -}}
{{- end -}}

{{- define "holdfast.backupBufferBytes" -}}
{{- div (include "holdfast.maxmemoryBytes" . | int64 | default 1073741824) 8 | max 8388608 | min 134217728 -}}
{{- end -}}

{{- define "holdfast.maxmemoryBytes" -}}
{{- include "holdfast.bytes" (include "holdfast.maxmemory" . | lower) -}}
{{- end -}}

{{- /* What a full server may use, in MiB, without the messages that it keeps for subscribers behind a proxy. */ -}}
{{- define "holdfast.fullMiB" -}}
{{- $backups := 0 -}}
{{- if include "holdfast.backupTo" . -}}
{{- $given := get (default dict .Values.server.config) "backup-buffer-size" | default (include "holdfast.backupBufferBytes" .) -}}
{{- $backups = kindIs "string" $given | ternary (toString $given | lower) $given | include "holdfast.bytes" | add 67108864 -}}
{{- end -}}
{{- divf (mulf (include "holdfast.maxmemoryBytes" .) 1.15 | addf $backups) 1048576 | ceil | add 176 -}}
{{- end -}}

{{- /*
The resources of a server, with a memory request of `auto` filled in. That has room for the proxy's messages in any
case, so that switching it on restarts no pod. Running servers keep a smaller request until their maxmemory changes:
with a larger one they might no longer fit on the nodes of their volumes.
*/ -}}
{{- define "holdfast.serverResources" -}}
{{- $resources := deepCopy (default dict .Values.server.resources) -}}
{{- if eq (toString ($resources.requests).memory) "auto" -}}
{{- $bounds := list ($resources.limits).memory -}}
{{- if contains (printf "\nmaxmemory %s\n" (include "holdfast.maxmemory" .)) (include "holdfast.runningConfig" .) -}}
{{- $running := lookup "apps/v1" "StatefulSet" (include "holdfast.namespaceName" .) (include "holdfast.firstServerSet" .) | default dict -}}
{{- $bounds = dig "spec" "template" "spec" "containers" (list dict) $running | first | dig "resources" "requests" "memory" "" | append $bounds -}}
{{- end -}}
{{- $request := include "holdfast.fullMiB" . | add 64 | max 512 -}}
{{- range compact $bounds -}}
{{- /* Kubernetes shows a fraction of a byte in thousandths. */ -}}
{{- $bytes := hasSuffix "m" (toString .) | ternary (div (trimSuffix "m" (toString .)) 1000) (include "holdfast.bytes" .) -}}
{{- $request = div $bytes 1048576 | min $request -}}
{{- end -}}
{{- $_ := set $resources.requests "memory" (printf "%dMi" $request) -}}
{{- end -}}
{{- toYaml $resources -}}
{{- end -}}
