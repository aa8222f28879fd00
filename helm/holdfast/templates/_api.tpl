{{- /* The kinds of pods that the release has, as JSON. */ -}}
{{- define "holdfast.components" -}}
{{- list "server" "manager" (ternary "" "sentinel" .Values.cluster.enabled) (and (include "holdfast.hasProxy" .) "proxy") | compact | toJson -}}
{{- end -}}

{{- /*
The account of a component; takes the root and the component. Each has its own, so that no pod has the rights of
another. With an account of the user's, all have that one.
*/ -}}
{{- define "holdfast.account" -}}
{{- if and .root.Values.serviceAccount.create (ne .component "server") -}}
{{ include "holdfast.fullname" .root }}-{{ .component }}
{{- else -}}
{{ include "holdfast.serviceAccount" .root }}
{{- end -}}
{{- end -}}

{{- /* Not empty if the pods of a component get a token; takes the same. The hook of an upgrade runs before its Role exists. */ -}}
{{- define "holdfast.hasToken" -}}
{{- if ne .component "primary-last" }}true{{ end -}}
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
