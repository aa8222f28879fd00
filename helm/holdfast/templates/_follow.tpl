{{- /* The outside server as host:port, or nothing. `helm upgrade --reuse-values` from an earlier chart has no such values. */ -}}
{{- define "holdfast.follows" -}}
{{- $follow := default dict .Values.follow -}}
{{- if $follow.host -}}
{{- if include "holdfast.isCluster" . }}{{ include "holdfast.refuse" "follow.host: a cluster cannot follow a server; see docs/cluster-migration.md" }}{{ end -}}
{{- if dig "restore" "from" "" (default dict .Values.backup) }}{{ include "holdfast.refuse" "follow.host: a release gets its data either from there or from backup.restore.from" }}{{ end -}}
{{- if and $follow.user (not $follow.existingSecret) }}{{ include "holdfast.refuse" "follow.user needs follow.existingSecret, with that user's password" }}{{ end -}}
{{- if and .Values.auth.enabled (not $follow.existingSecret) }}{{ include "holdfast.refuse" "follow.existingSecret is empty, but until the takeover it is the followed server that checks passwords. Name the Secret with its password, or set auth.enabled to false if it has none" }}{{ end -}}
{{- if and (dig "tls" "existingSecret" "" $follow) (not $follow.tls.enabled) }}{{ include "holdfast.refuse" "follow.tls.existingSecret needs follow.tls.enabled" }}{{ end -}}
{{ $follow.host }}:{{ int (default 6379 $follow.port) }}
{{- end -}}
{{- end -}}

{{- define "holdfast.followEnvironment" -}}
- name: HOLDFAST_FOLLOW
  value: {{ include "holdfast.follows" . | quote }}
{{- with .Values.follow }}
{{- if .existingSecret }}
- name: HOLDFAST_FOLLOW_USER
  value: {{ default "" .user | quote }}
- name: HOLDFAST_FOLLOW_PASSWORD_FILE
  value: /etc/holdfast/follow-auth/{{ default "password" .secretKey }}
{{- end }}
{{- if dig "tls" "enabled" false . }}
- name: HOLDFAST_FOLLOW_TLS_NAME
  value: {{ default .host .tls.serverName | quote }}
{{- if .tls.existingSecret }}
- name: HOLDFAST_FOLLOW_TLS_FOLDER
  value: /etc/holdfast/follow-tls
{{- end }}
{{- end }}
{{- end }}
{{- end -}}

{{- define "holdfast.followMounts" -}}
{{- range include "holdfast.followVolumes" . | fromYamlArray }}
- name: {{ .name }}
  mountPath: /etc/holdfast/{{ .name }}
  readOnly: true
{{- end }}
{{- end -}}

{{- /* The Secrets are optional, because they may go with the old deployment. */ -}}
{{- define "holdfast.followVolumes" -}}
{{- range $name, $secret := dict "auth" .Values.follow.existingSecret "tls" (dig "tls" "existingSecret" "" .Values.follow) }}
{{- if $secret }}
- name: follow-{{ $name }}
  secret:
    secretName: {{ $secret | quote }}
    defaultMode: 0440
    optional: true
{{- end }}
{{- end }}
{{- end -}}
