{{- /*
The rules of each component. None may change a pod template or a pod of another workload, by which it could mount any
Secret of the namespace; and all rights on Secrets are limited by name.
*/ -}}
{{- define "holdfast.rules.endpoints" -}}
# Pods find each other without the caches of the cluster's DNS. The names of these objects are not known in advance.
- {apiGroups: [discovery.k8s.io], resources: [endpointslices], verbs: [list, watch]}
- {apiGroups: [""], resources: [secrets], verbs: [list, watch], resourceNames: [{{ include "holdfast.stateSecret" . }}]}
# For holdfast status.
- {apiGroups: [""], resources: [configmaps], verbs: [get], resourceNames: [{{ include "holdfast.fullname" . }}-status]}
{{- end -}}

{{- define "holdfast.podNames" -}}
{{- $names := list -}}
{{- range $name, $size := include "holdfast.statefulSets" . | fromJson }}{{ range until (int $size) }}{{ $names = printf "%s-%d" $name . | append $names }}{{ end }}{{ end -}}
{{- toJson $names -}}
{{- end -}}

{{- define "holdfast.rules.founder" -}}
# After an installation that failed, Kubernetes would replace only the last pod of each StatefulSet.
- {apiGroups: [apps], resources: [statefulsets], verbs: [get], resourceNames: {{ include "holdfast.statefulSets" . | fromJson | keys | sortAlpha | toJson }}}
- {apiGroups: [""], resources: [pods], verbs: [get, delete], resourceNames: {{ include "holdfast.podNames" . }}}
# Who belongs to the deployment, and whether it has been founded.
- {apiGroups: [""], resources: [configmaps], verbs: [list, watch, patch], resourceNames: [{{ include "holdfast.roster" . }}]}
{{- end -}}

{{- define "holdfast.rules.server" -}}
- {apiGroups: [""], resources: [secrets], verbs: [patch], resourceNames: [{{ include "holdfast.stateSecret" . }}]}
{{- if not .Values.cluster.enabled }}
# A server labels its own pod, and that of a primary that died and that it replaced.
- {apiGroups: [""], resources: [pods], verbs: [patch], resourceNames: [{{ range $n := until 7 }}{{ include "holdfast.fullname" $ }}-{{ $n }}, {{ end }}]}
{{ include "holdfast.rules.founder" . }}
{{- end }}
{{- end -}}

{{- define "holdfast.rules.proxy" -}}
# A proxy evicts another whose node has died. Their names are not known in advance.
- {apiGroups: [""], resources: [pods/eviction], verbs: [create]}
{{- end -}}

{{- define "holdfast.rules.manager" -}}
{{- $name := include "holdfast.fullname" . -}}
{{- $own := dict "state" true "binding" .Values.binding.enabled -}}
{{- range $end, $group := dict "auth" .Values.auth "tls" .Values.tls "bus" .Values.cluster }}{{ $_ := and $group.enabled (not $group.existingSecret) | set $own $end }}{{ end -}}
# A server-side apply names its object, so `create` can be limited by name.
- {apiGroups: [""], resources: [secrets], verbs: [get, patch, create], resourceNames: [{{ range $end, $is := $own }}{{ if $is }}{{ $name }}-{{ $end }}, {{ end }}{{ end }}]}
{{- with list .Values.auth.existingSecret .Values.tls.existingSecret .Values.cluster.existingSecret .Values.auth.usersSecret .Values.events.webhookSecret | compact }}
- {apiGroups: [""], resources: [secrets], verbs: [get], resourceNames: {{ toJson . }}}
{{- end }}
# It compares the release's objects with the wish. Only ConfigMaps may have what is not its business.
{{- range $path, $names := include "holdfast.objects" . | fromJson }}
{{- $group := hasPrefix "apis/" $path | ternary (index (splitList "/" $path) 1) "" }}
- {apiGroups: [{{ quote $group }}], resources: [{{ base $path }}], {{ if eq (base $path) "configmaps" }}verbs: [get, list], resourceNames: {{ toJson $names }}{{ else }}verbs: [list]{{ end }}}
{{- end }}
- {apiGroups: [""], resources: [pods], verbs: [list]}
- {apiGroups: [""], resources: [configmaps], verbs: [patch], resourceNames: [{{ $name }}-status]}
- {apiGroups: [apps], resources: [statefulsets/scale], verbs: [patch], resourceNames: {{ include "holdfast.statefulSets" . | fromJson | keys | sortAlpha | toJson }}}
{{- if include "holdfast.hasProxy" . }}
- {apiGroups: [apps], resources: [deployments/scale], verbs: [patch], resourceNames: [{{ $name }}-proxy]}
{{- end }}
{{- with include "holdfast.growing" . | fromJson }}
- {apiGroups: [""], resources: [persistentvolumeclaims], verbs: [get, patch], resourceNames: {{ keys . | sortAlpha | toJson }}}
{{- end }}
{{- with include "holdfast.restoreJob" . }}
- {apiGroups: [batch], resources: [jobs], verbs: [get], resourceNames: [{{ . }}]}
{{- end }}
{{- with include "holdfast.reminder" . }}
- {apiGroups: [monitoring.coreos.com], resources: [prometheusrules], verbs: [patch], resourceNames: [{{ quote . }}]}
{{- end }}
- {apiGroups: [""], resources: [events], verbs: [create]}
- {apiGroups: [apps], resources: [deployments], verbs: [get], resourceNames: [{{ $name }}-manager]}
- {apiGroups: [""], resources: [pods/eviction], verbs: [create]{{ if not (include "holdfast.hasProxy" .) }}, resourceNames: {{ include "holdfast.podNames" . }}{{ end }}}
{{- $shards := list }}
{{- $claims := list }}
{{- range $shard := untilStep (ternary (include "holdfast.shardsMin" . | atoi) 0 .Values.cluster.enabled) (include "holdfast.shardsMax" . | atoi) 1 }}
{{- $shards = printf "%s-shard-%d" $name $shard | append $shards }}
{{- range until 7 }}{{ $claims = printf "data-%s-shard-%d-%d" $name $shard . | append $claims }}{{ end }}
{{- end }}
{{- if not .IsFormer }}
# It deletes a shard that has given its slots away, and the shards of a move that is dropped.
- {apiGroups: [apps], resources: [statefulsets], verbs: [delete], resourceNames: {{ toJson $shards }}}
{{- end }}
{{- if .Values.cluster.enabled }}
{{ include "holdfast.rules.founder" . }}
{{- else if not .IsFormer }}
- {apiGroups: [""], resources: [persistentvolumeclaims], verbs: [get, delete], resourceNames: {{ toJson $claims }}}
{{- end }}
{{- end -}}

{{- /* The accounts of each Role. */}}
{{- $roles := dict "endpoints" list }}
{{- range include "holdfast.components" . | fromJsonArray }}
{{- $account := include "holdfast.account" (dict "root" $ "component" .) }}
{{- $_ := append $roles.endpoints $account | uniq | set $roles "endpoints" }}
{{- if ne . "sentinel" }}{{ $_ := set $roles . (list $account) }}{{ end }}
{{- end }}
{{- range $role, $accounts := ternary $roles dict .Values.rbac.create }}
{{- $name := printf "%s-%s" (include "holdfast.fullname" $) (eq $role "server" | ternary "label" $role) }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}
  {{- include "holdfast.metadata" (dict "root" $) }}
rules:
  {{- include (print "holdfast.rules." $role) $ | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}
  {{- include "holdfast.metadata" (dict "root" $) }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ $name }}
subjects:
  {{- range $accounts }}
  - kind: ServiceAccount
    name: {{ quote . }}
    namespace: {{ include "holdfast.namespace" $ }}
  {{- end }}
{{- end }}
