{{- /*
The objects that the manager must find, as JSON: their names, by the path of their kind in the API. It makes the
Secrets again, and names any other that is missing (cli/kubernetes/manager/drift.ts).
*/ -}}
{{- define "holdfast.objects" -}}
{{- $name := include "holdfast.fullname" . -}}
{{- $values := .Values -}}
{{- $components := include "holdfast.components" . | fromJsonArray -}}
{{- $proxy := has "proxy" $components | ternary (list "proxy") list -}}
{{- $services := $values.cluster.enabled | ternary (list "cluster") (list "primary" "sentinel" "sentinels" ($values.services.replica.enabled | ternary "replica" "")) -}}
{{- $roles := $values.rbac.create | ternary (concat (list "endpoints" "label" "manager") $proxy) list -}}
{{- $endings := dict
  "api/v1/services" (concat (list "data" "manager") $services (empty $proxy | ternary list (list "proxy" "proxies")))
  "api/v1/configmaps" (concat (list "members" "status" ($values.binding.enabled | ternary "binding" "")) ($values.cluster.enabled | ternary (list "node") (list "server" "sentinel")))
  "apis/apps/v1/deployments" (append $proxy "manager")
  "apis/networking.k8s.io/v1/networkpolicies" ($values.networkPolicy.enabled | ternary $components list)
  "apis/rbac.authorization.k8s.io/v1/roles" $roles
  "apis/rbac.authorization.k8s.io/v1/rolebindings" $roles -}}
{{- $objects := dict "apis/apps/v1/statefulsets" (include "holdfast.statefulSets" . | fromJson | keys | sortAlpha) -}}
{{- $add := list -}}
{{- range $path, $each := $endings }}{{ range compact $each }}{{ $add = list $path (printf "%s-%s" $name .) | append $add }}{{ end }}{{ end -}}
{{- range $values.serviceAccount.create | ternary $components list -}}
{{- $add = list "api/v1/serviceaccounts" (include "holdfast.account" (dict "root" $ "component" .)) | append $add -}}
{{- end -}}
{{- range include "holdfast.budgets" . | fromJsonArray }}{{ $add = list "apis/policy/v1/poddisruptionbudgets" .name | append $add }}{{ end -}}
{{- range $add }}{{ $_ := append (get $objects (first .) | default list) (last .) | set $objects (first .) }}{{ end -}}
{{- toJson $objects -}}
{{- end -}}

{{- /*
The field `replicas`; takes the root, the kind, the name and the count. Whoever scales a workload owns that field for
good, and a server-side apply of another number would fail. So the field is then left out, and the manager sets it.
*/ -}}
{{- define "holdfast.replicas" -}}
{{- $isApplied := false -}}
{{- $isShared := false -}}
{{- range include "holdfast.running" . | fromJson | dig "metadata" "managedFields" list -}}
{{- if and (hasPrefix "helm" .manager) (eq .operation "Apply") }}{{ $isApplied = true -}}
{{- else if hasKey (dig "fieldsV1" "f:spec" dict .) "f:replicas" }}{{ $isShared = true }}{{ end -}}
{{- end -}}
{{- if not (and $isApplied $isShared) }}replicas: {{ .count }}{{ end -}}
{{- end -}}

{{- /*
These values protect something, and an upgrade that forgets the earlier values must not switch them off. So they have no
default, and this notes which are in use and which are left out. It then makes the latter false or empty.
*/ -}}
{{- define "holdfast.noteGuarded" -}}
{{- $guarded := dict "inUse" list "leftOut" list -}}
{{- range list "tls.enabled" "tls.existingSecret" "tls.clientCertificates" "backup.to" "backup.keySecret" "auth.usersSecret" "events.webhookSecret" -}}
{{- $path := splitList "." . -}}
{{- $group := get $.Values (first $path) -}}
{{- $value := index $group (last $path) -}}
{{- $switch := get (dict "tls" "enabled" "backup" "to") (first $path) -}}
{{- $counts := or (not $switch) (eq $switch (last $path)) (get $group $switch) -}}
{{- with and $counts (kindIs "invalid" $value | ternary "leftOut" (and $value "inUse")) -}}
{{- $_ := join "." $path | append (get $guarded .) | set $guarded . -}}
{{- end -}}
{{- $_ := $value | default (has . (list "tls.enabled" "tls.clientCertificates") | ternary false "") | set $group (last $path) -}}
{{- end -}}
{{- $_ := set .Values.rbac "guarded" $guarded -}}
{{- end -}}

{{- /* With rendered manifests the manager does this (cli/kubernetes/manager/next-state.ts). */ -}}
{{- define "holdfast.guardLeftOut" -}}
{{- $state := include "holdfast.state" . | fromJson -}}
{{- $wish := include "holdfast.liveData" (dict "root" . "kind" "ConfigMap" "name" (include "holdfast.roster" .)) | fromJson | dig "wish" "{}" | fromJson -}}
{{- $had := concat ($wish.inUse | default list) (list (and ($wish.tls).isOn "tls.enabled") (and ($wish.memory).hasBackups "backup.to")) -}}
{{- $lost := list -}}
{{- range .Values.rbac.guarded.leftOut }}{{ if and (has . $had) (eq (get $state "stage") "serving") }}{{ $lost = append $lost . }}{{ end }}{{ end -}}
{{- if and $state.awaitsRestore (kindIs "invalid" .Values.backup.restore.from) }}{{ $lost = append $lost "backup.restore.from" }}{{ end -}}
{{- with $lost -}}
{{- include "holdfast.refuse" (printf "%s: the release has this, and the new values leave it out. Add --reset-then-reuse-values to keep the earlier values. To switch it off, set it to false or to \"\"" (join ", " .)) -}}
{{- end -}}
{{- $_ := .Values.backup.restore.from | default "" | set .Values.backup.restore "from" -}}
{{- end -}}
