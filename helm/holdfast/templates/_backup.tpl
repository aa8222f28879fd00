{{- /* The servers' directives for backups. The pod adds those that name its Secrets. */ -}}
{{- define "holdfast.backupDirectives" -}}
{{- with .Values.backup -}}
{{- if hasPrefix "/" .to -}}
{{- $isMounted := false -}}
{{- range $.Values.server.extraVolumeMounts }}{{ if hasPrefix (print (trimSuffix "/" .mountPath) "/") (print $.Values.backup.to "/") }}{{ $isMounted = true }}{{ end }}{{ end -}}
{{- if not $isMounted }}{{ include "holdfast.refuse" (printf "backup.to: %s is in none of server.extraVolumeMounts; a directory must be on a volume that all servers share" .to) }}{{ end -}}
{{- end -}}
backup-to {{ .to | quote }}
{{- with .s3.endpoint }}
backup-s3-endpoint {{ . }}
{{- end }}
backup-s3-region {{ .s3.region }}
{{- if ne .s3.addressing "auto" }}
backup-s3-addressing {{ .s3.addressing }}
{{- end }}
{{- with include "holdfast.backupIdentity" $ }}
backup-s3-auth {{ . }}
{{- end }}
backup-snapshot-interval {{ default "6h" .snapshotInterval }}
backup-retention {{ default "7d" .retention }}
{{- end -}}
{{- end -}}

{{- /* web-identity, pod-identity, or nothing. */ -}}
{{- define "holdfast.backupIdentity" -}}
{{- $auth := .Values.backup.s3.auth -}}
{{- if ne $auth "file" -}}
{{- if .Values.backup.credentialsSecret }}{{ include "holdfast.refuse" (printf "backup.s3.auth: %s does not use backup.credentialsSecret; remove one of them" $auth) }}{{ end -}}
{{- $auth -}}
{{- end -}}
{{- end -}}

{{- define "holdfast.backupEnvironment" -}}
{{- with .Values.backup }}
{{- with include "holdfast.backupIdentity" $ }}
- name: HOLDFAST_BACKUP_S3_AUTH
  value: {{ . }}
{{- end }}
{{- if .credentialsSecret }}
- name: HOLDFAST_BACKUP_CREDENTIALS_FILE
  value: /etc/holdfast/backup-credentials
{{- end }}
{{- if .keySecret }}
- name: HOLDFAST_BACKUP_KEY_FILE
  value: /etc/holdfast/backup-key/key
{{- end }}
{{- end }}
{{- end -}}

{{- define "holdfast.backupMounts" -}}
{{- range $name := list "credentials" "key" }}
{{- if get $.Values.backup (print $name "Secret") }}
- name: backup-{{ $name }}
  mountPath: /etc/holdfast/backup-{{ $name }}
  readOnly: true
{{- end }}
{{- end }}
{{- end -}}

{{- define "holdfast.backupVolumes" -}}
{{- range $name := list "credentials" "key" }}
{{- with get $.Values.backup (print $name "Secret") }}
- name: backup-{{ $name }}
  secret:
    secretName: {{ . | quote }}
    defaultMode: 0440
{{- end }}
{{- end }}
{{- end -}}
