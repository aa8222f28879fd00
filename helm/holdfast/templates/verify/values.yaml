{{- /*
Gives its default to each key that is left empty, or that --reuse-values has not brought along. In the objects that
Kubernetes defines, an empty key removes a field; they get their defaults only with a whole group that is left empty.
*/ -}}
{{- define "holdfast.fill" -}}
{{- range $key, $default := omit .defaults "resources" "podSecurityContext" "securityContext" -}}
{{- if kindIs "invalid" (index $.values $key) -}}
{{- $_ := set $.values $key $default -}}
{{- else if kindIs "map" $default -}}
{{- include "holdfast.fill" (dict "values" (get $.values $key) "defaults" $default) -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{- /* Helm renders this file first, so the other templates have all values, and none stumbles over a refused one. */ -}}
{{- include "holdfast.fill" (dict "values" .Values "defaults" (.Files.Get "defaults.json" | fromJson)) -}}
{{- include "holdfast.noteGuarded" . -}}
{{- include "holdfast.noteFormer" . -}}
{{- include "holdfast.guardMode" . -}}
{{- include "holdfast.guardState" . -}}
{{- include "holdfast.guardLeftOut" . -}}
{{- include "holdfast.guardCache" . -}}
{{- include "holdfast.guardName" . -}}
{{- include "holdfast.guardFixed" (ternary .Former . (not (dig "fixed" "cluster.enabled" true (include "holdfast.state" . | fromJson))) | default .) -}}
{{- include "holdfast.guardMemory" . -}}
{{- $_ := include "holdfast.quorumWrites" . -}}
