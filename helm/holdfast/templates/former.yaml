{{- /*
The objects that only the mode with sentinels has, during a move to shards. Rights and network policies add up, so those
of both modes stand side by side.
*/ -}}
{{- range $file := ternary (list "accounts" "disruption" "network-policy" "rbac" "revision" "sentinel" "sentinel-config" "server" "server-config" "services") list (hasKey . "Former") }}
{{- $path := printf "%s/%s.yaml" $.Template.BasePath $file }}
{{- $own := dict }}
{{- range include $path $ | splitList "\n---\n" }}
{{- $_ := set $own (dig "metadata" "name" "" (fromYaml .)) true }}
{{- end }}
{{- range include $path $.Former | splitList "\n---\n" }}
{{- $object := fromYaml . }}
{{- if and $object (not (hasKey $own $object.metadata.name)) }}
---
{{ trimPrefix "---\n" . }}
{{- else if has $object.kind (list "NetworkPolicy" "Role" "RoleBinding") }}
{{- range list $object.metadata $object.roleRef | compact }}{{ $_ := set . "name" (print .name "-former") }}{{ end }}
---
{{ toYaml $object }}
{{- end }}
{{- end }}
{{- end }}
