{{- /*
What the chart has generated for one of its Secrets, as JSON; takes the root and the name. An upgrade removes the keys
that the new manifest lacks, so a Secret that helm has once rendered with them keeps them, and an annotation says so.
*/ -}}
{{- define "holdfast.generated" -}}
{{- $live := lookup "v1" "Secret" (include "holdfast.namespaceName" .root) .name | default dict -}}
{{- if and (include "holdfast.state" .root | fromJson) (not (dig "metadata" "annotations" "holdfast.io/rendered" "" $live)) -}}
{}
{{- else -}}
{{- include "holdfast.liveData" (dict "root" .root "kind" "Secret" "name" .name) -}}
{{- end -}}
{{- end -}}

{{- /* That annotation as JSON; takes the same. */ -}}
{{- define "holdfast.renderedMark" -}}
{{- include "holdfast.generated" . | fromJson | empty | ternary dict (dict "holdfast.io/rendered" "true") | toJson -}}
{{- end -}}

{{- /* A text of the Secret `name` under `key`, base64: the `given` one, else the generated one, else nothing. */ -}}
{{- define "holdfast.secret64" -}}
{{- b64enc .given | default (get (include "holdfast.generated" . | fromJson) .key) -}}
{{- end -}}

{{- /* The data of a Secret of the user's as JSON, if it can be read; takes the root, the value, the name and its keys. */ -}}
{{- define "holdfast.usersData" -}}
{{- $data := include "holdfast.liveData" (dict "root" .root "kind" "Secret" "name" .name) | fromJson -}}
{{- range .keys -}}
{{- if and $data (not (get $data .)) -}}
{{- include "holdfast.refuse" (printf "%s: the Secret %s has no key %s, only %s" $.value $.name . (keys $data | sortAlpha | join ", ")) -}}
{{- end -}}
{{- end -}}
{{- toJson $data -}}
{{- end -}}

{{- define "holdfast.authData" -}}
{{- $auth := .Values.auth -}}
{{- $own := dict "root" . "name" (include "holdfast.authSecret" .) -}}
{{- $token := include "holdfast.tokenKey" . -}}
{{- if not $auth.enabled -}}
{}
{{- else if $auth.existingSecret -}}
{{- include "holdfast.usersData" (merge (dict "value" "auth.existingSecret" "keys" (list $auth.secretKey $token)) $own) -}}
{{- else -}}
{{- $data := dict $token (include "holdfast.secret64" (merge (dict "key" $token "given" $auth.controlToken) $own)) -}}
{{- include "holdfast.secret64" (merge (dict "key" $auth.secretKey "given" $auth.password) $own) | set $data $auth.secretKey | toJson -}}
{{- end -}}
{{- end -}}

{{- define "holdfast.tlsData" -}}
{{- $name := include "holdfast.tlsSecret" . -}}
{{- if not .Values.tls.enabled -}}
{}
{{- else if .Values.tls.existingSecret -}}
{{- include "holdfast.usersData" (dict "root" . "value" "tls.existingSecret" "name" $name "keys" (list "tls.crt" "tls.key" "ca.crt")) -}}
{{- else -}}
{{- include "holdfast.generated" (dict "root" . "name" $name) -}}
{{- end -}}
{{- end -}}

{{- /* The data of each Secret of the chart's, by its name. */ -}}
{{- $secrets := dict -}}
{{- $auth := include "holdfast.authData" . | fromJson -}}
{{- $tls := include "holdfast.tlsData" . | fromJson -}}
{{- if and .Values.auth.enabled (not .Values.auth.existingSecret) }}{{ $_ := set $secrets (include "holdfast.authSecret" .) $auth }}{{ end -}}
{{- if and .Values.tls.enabled (not .Values.tls.existingSecret) }}{{ $_ := set $secrets (include "holdfast.tlsSecret" .) $tls }}{{ end -}}
{{- if .Values.cluster.enabled -}}
{{- $bus := dict "root" . "name" (include "holdfast.busSecret" .) "key" "secret" "keys" (list "secret") "given" .Values.cluster.secret "value" "cluster.existingSecret" -}}
{{- if .Values.cluster.existingSecret }}{{ $_ := include "holdfast.usersData" $bus }}{{ else }}{{ $_ := dict "secret" (include "holdfast.secret64" $bus) | set $secrets $bus.name }}{{ end -}}
{{- end -}}
{{- /* Those that are no longer used stay in the manifest, or helm could not roll back to them. */ -}}
{{- range $ending := list "auth" "tls" "bus" -}}
{{- $own := dict "root" $ "kind" "Secret" "name" (printf "%s-%s" (include "holdfast.fullname" $) $ending) -}}
{{- $isUsed := list $.Values.auth.existingSecret $.Values.tls.existingSecret $.Values.cluster.existingSecret | concat (keys $secrets) | has $own.name -}}
{{- if and (not $isUsed) (include "holdfast.leftover" $own | fromJson) }}{{ $_ := include "holdfast.generated" $own | fromJson | set $secrets $own.name }}{{ end -}}
{{- end -}}
{{- range $name, $data := $secrets }}
{{- range $key, $text := $data }}{{ if not $text }}{{ $_ := unset $data $key }}{{ end }}{{ end }}
---
# It is kept like the volumes, because a password or a CA made anew would lock out whoever has the old one.
apiVersion: v1
kind: Secret
metadata:
  name: {{ quote $name }}
  {{- include "holdfast.metadata" (dict "root" $ "own" (include "holdfast.renderedMark" (dict "root" $ "name" $name) | fromJson | merge (dict "helm.sh/resource-policy" "keep" "argocd.argoproj.io/sync-options" "Prune=false,Delete=false"))) }}
{{- /* A type cannot change, and this one demands its keys from the start. */}}
{{- with (lookup "v1" "Secret" (include "holdfast.namespaceName" $) $name | default dict).type }}
type: {{ . }}
{{- if and (eq . "kubernetes.io/tls") (not $data) }}{{ $data = include "holdfast.liveData" (dict "root" $ "kind" "Secret" "name" $name) | fromJson }}{{ end }}
{{- end }}
{{- with $data }}
data:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- end }}
---
# What is in force. The manager fills it, and the servers put it back if it is wiped.
apiVersion: v1
kind: Secret
metadata:
  name: {{ include "holdfast.stateSecret" . }}
  {{- include "holdfast.metadata" (dict "root" .) }}
