{{- /*
The account of a component; takes the root and the component. Each has its own, so that no pod has the rights of
another. With an account or Roles of the user's, all have that one; without a manager, only the pods that change
something get it.
*/ -}}
{{- define "holdfast.account" -}}
{{- $values := .root.Values -}}
{{- if and $values.rbac.create $values.serviceAccount.create (ne .component "server") -}}
{{ include "holdfast.fullname" .root }}-{{ .component }}
{{- else if or $values.rbac.create (has .component (list "server" "manager")) -}}
{{ include "holdfast.serviceAccount" .root }}
{{- end -}}
{{- end -}}

{{- /* Not empty if the pods of a component get a token; takes the same. The hook of an upgrade runs before its Role exists. */ -}}
{{- define "holdfast.hasToken" -}}
{{- if or (and .root.Values.rbac.create (ne .component "primary-last")) (eq .component (ternary "manager" "server" .root.Values.cluster.enabled)) }}true{{ end -}}
{{- end -}}

{{- define "holdfast.primaryDomain" -}}
{{ include "holdfast.fullname" . }}-primary.{{ include "holdfast.namespaceName" . }}.svc.{{ .Values.clusterDomain }}
{{- end -}}

{{- /* For a pod with a token: where that is, and the Services whose endpoints it follows; takes the same. */ -}}
{{- define "holdfast.apiEnvironment" -}}
{{- $services := list (include "holdfast.dataDomain" .root) -}}
{{- if not .root.Values.cluster.enabled -}}
{{- $services = concat $services (list (include "holdfast.sentinelDomain" .root) (include "holdfast.primaryDomain" .root)) -}}
{{- end -}}
{{- if eq .component "proxy" }}{{ $services = include "holdfast.proxyHost" .root | append $services }}{{ end -}}
- name: HOLDFAST_SERVICE_ACCOUNT
  value: /var/run/secrets/kubernetes.io/serviceaccount
- name: HOLDFAST_SERVICES
  value: {{ join "," $services | quote }}
{{- end -}}
