{{- /* The outside server as host:port, or nothing. */ -}}
{{- define "holdfast.follows" -}}
{{- $follow := .Values.follow -}}
{{- if $follow.host -}}
{{- if .Values.cluster.enabled }}{{ include "holdfast.refuse" "follow.host: a cluster cannot follow a server; see docs/cluster-migration.md" }}{{ end -}}
{{- if .Values.backup.restore.from }}{{ include "holdfast.refuse" "follow.host: a release gets its data either from there or from backup.restore.from" }}{{ end -}}
{{- if and $follow.user (not $follow.existingSecret) }}{{ include "holdfast.refuse" "follow.user needs follow.existingSecret, with that user's password" }}{{ end -}}
{{- if and $follow.sentinelSecretKey (not $follow.existingSecret) }}{{ include "holdfast.refuse" "follow.sentinelSecretKey needs follow.existingSecret" }}{{ end -}}
{{- if and .Values.auth.enabled (not $follow.existingSecret) }}{{ include "holdfast.refuse" "follow.existingSecret is empty, but until the takeover it is the followed server that checks passwords. Name the Secret with its password, or set auth.enabled to false if it has none" }}{{ end -}}
{{- if and $follow.tls.existingSecret (not $follow.tls.enabled) }}{{ include "holdfast.refuse" "follow.tls.existingSecret needs follow.tls.enabled" }}{{ end -}}
{{ $follow.host }}:{{ int $follow.port }}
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
{{- with .primaryName }}
- name: HOLDFAST_FOLLOW_PRIMARY_NAME
  value: {{ quote . }}
{{- end }}
{{- with .sentinelSecretKey }}
- name: HOLDFAST_FOLLOW_SENTINEL_PASSWORD_FILE
  value: /etc/holdfast/follow-auth/{{ . }}
{{- end }}
{{- if .tls.enabled }}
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
{{- range $name, $secret := dict "auth" .Values.follow.existingSecret "tls" .Values.follow.tls.existingSecret }}
{{- if $secret }}
- name: follow-{{ $name }}
  secret:
    secretName: {{ $secret | quote }}
    defaultMode: 0440
    optional: true
{{- end }}
{{- end }}
{{- end -}}
