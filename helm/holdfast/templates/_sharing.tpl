{{- /*
server.sharedConfig as yes, prepare or no. Under yes the pods log in to servers as holdfast-node, whom a server under
no does not know; so a running release passes through prepare, in which that user exists and is not used. Only helm
install and upgrade can tell a new release from one that runs.
*/ -}}
{{- define "holdfast.sharedConfig" -}}
{{- $wish := .Values.server.sharedConfig -}}
{{- if kindIs "bool" $wish }}{{ $wish = ternary "yes" "no" $wish }}{{ end -}}
{{- $config := include "holdfast.runningConfig" . -}}
{{- $running := "no" -}}
{{- if regexMatch "(?m)^shared-config yes" $config -}}
{{- $running = regexMatch "(?m)^user holdfast-node " $config | ternary "prepare" "yes" -}}
{{- end -}}
{{- if eq (default "auto" $wish) "auto" -}}
{{- if include "holdfast.stage" . }}yes{{ else }}{{ $running }}{{ end -}}
{{- else -}}
{{- if and $config .Values.auth.enabled (has (list $running $wish) (list (list "no" "yes") (list "yes" "no"))) -}}
{{- include "holdfast.refuse" (printf "server.sharedConfig: between %s and %s, restarted pods and the others could not log in to each other. Upgrade to prepare first, and wait until all pods are replaced" $running $wish) -}}
{{- end -}}
{{- $wish -}}
{{- end -}}
{{- end -}}

{{- /* "true" when the pods log in to servers as holdfast-node. */ -}}
{{- define "holdfast.usesNodeUser" -}}
{{- if and .Values.auth.enabled (eq (include "holdfast.sharedConfig" .) "yes") -}}true{{- end -}}
{{- end -}}
