{{- /* Not empty if the servers have volumes. */ -}}
{{- define "holdfast.hasVolumes" -}}
{{- if and .Values.server.persistence.enabled (not .Values.cache) }}true{{ end -}}
{{- end -}}

{{- /* Refuses what a cache cannot have, and a change between a cache and a store. */ -}}
{{- define "holdfast.guardCache" -}}
{{- $running := include "holdfast.installedConfig" . -}}
{{- $wasCache := contains "\ncache-mode yes\n" $running -}}
{{- if not .Values.cache -}}
{{- if $wasCache }}{{ include "holdfast.refuse" "cache: this release is a cache, and stays one. Add --set cache=true, or install the store as another release" }}{{ end -}}
{{- else if and $running (not $wasCache) -}}
{{- include "holdfast.refuse" "cache: this release is a store, whose keys a cache would lose. Install the cache as another release" -}}
{{- else if eq (toString .Values.server.quorumWrites) "fsync" -}}
{{- include "holdfast.refuse" "cache: a cache has no data files, which the mode fsync needs. Leave out server.quorumWrites" -}}
{{- else if .Values.backup.to -}}
{{- include "holdfast.refuse" "cache: a cache has no backups. Leave out backup.to" -}}
{{- end -}}
{{- end -}}

{{- define "holdfast.maxmemoryPolicy" -}}
{{- $policy := .Values.server.maxmemoryPolicy -}}
{{- if and .Values.cache (eq $policy "noeviction") }}allkeys-lru{{ else }}{{ $policy }}{{ end -}}
{{- end -}}
