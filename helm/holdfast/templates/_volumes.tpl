{{- /* A workload as the cluster has it, as JSON; empty if it cannot be seen. Takes the root, the kind and the name. */ -}}
{{- define "holdfast.running" -}}
{{- $key := print .kind "/" .name -}}
{{- if not (hasKey .root.Values.rbac $key) -}}
{{- $_ := lookup "apps/v1" .kind (include "holdfast.namespaceName" .root) .name | default dict | toJson | set .root.Values.rbac $key -}}
{{- end -}}
{{- get .root.Values.rbac $key -}}
{{- end -}}

{{- /*
The class and the size in a StatefulSet's claim template, as YAML; takes the root, the component and the set's name.
Kubernetes changes neither, so a running set keeps its size, and a class that only `global` names is for new ones.
The class `-` is none at all, for volumes that somebody has made.
*/ -}}
{{- define "holdfast.claim" -}}
{{- $wanted := (get .root.Values .component).persistence -}}
{{- $running := include "holdfast.running" (dict "root" .root "kind" "StatefulSet" "name" .name) | fromJson -}}
{{- $has := (dig "spec" "volumeClaimTemplates" (list dict) $running | first).spec -}}
{{- $global := .root.Values.global | default dict -}}
{{- $class := $global.storageClass | default $global.defaultStorageClass -}}
{{- if $has }}{{ $class = and $class (hasKey $has "storageClassName") ($has.storageClassName | default "-") }}{{ end -}}
{{- $size := (($has).resources).requests | default dict | dig "storage" $wanted.size -}}
{{- if lt (include "holdfast.shownBytes" $wanted.size | int64) (include "holdfast.shownBytes" $size | int64) -}}
{{- include "holdfast.refuse" (printf "%s.persistence.size: volumes cannot shrink. Set it to %v or more" .component $size) -}}
{{- end -}}
{{- with $wanted.storageClass | default $class -}}
storageClassName: {{ eq . "-" | ternary "" . | quote }}
{{ end -}}
resources:
  requests:
    storage: {{ $size }}
{{- end -}}

{{- /* The claims that the manager is to grow, as JSON: the bytes that each is to have, by its name. */ -}}
{{- define "holdfast.growing" -}}
{{- $claims := dict -}}
{{- range $name, $replicas := include "holdfast.statefulSets" . | fromJson -}}
{{- $component := eq $name (printf "%s-sentinel" (include "holdfast.fullname" $)) | ternary "sentinel" "server" -}}
{{- $wanted := (get $.Values $component).persistence -}}
{{- if and $wanted.enabled (or (eq $component "sentinel") (not $.Values.cache)) -}}
{{- $first := (include "holdfast.claim" (dict "root" $ "component" $component "name" $name) | fromYaml).resources.requests.storage -}}
{{- $bytes := max (include "holdfast.shownBytes" $wanted.size) ($wanted.growTo | default 0 | include "holdfast.shownBytes") -}}
{{- if gt $bytes (include "holdfast.shownBytes" $first | int64) -}}
{{- range until (int $replicas) }}{{ $_ := set $claims (printf "data-%s-%d" $name .) $bytes }}{{ end -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- toJson $claims -}}
{{- end -}}
