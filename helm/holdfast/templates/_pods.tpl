{{- /* Where pods of one kind go: takes the root, the part's values, its component name, and its shard if any. */ -}}
{{- define "holdfast.placement" -}}
{{- $labels := printf "%s\n%s" (include "holdfast.selector" .root) (include "holdfast.partLabels" .) -}}
{{- if .part.affinity }}
affinity:
  {{- toYaml .part.affinity | nindent 2 }}
{{- else if ne .part.antiAffinity "none" }}
affinity:
  podAntiAffinity:
    {{- if eq .part.antiAffinity "hard" }}
    requiredDuringSchedulingIgnoredDuringExecution:
      - topologyKey: kubernetes.io/hostname
        labelSelector:
          matchLabels:
            {{- $labels | nindent 12 }}
    {{- else }}
    preferredDuringSchedulingIgnoredDuringExecution:
      - weight: 100
        podAffinityTerm:
          topologyKey: kubernetes.io/hostname
          labelSelector:
            matchLabels:
              {{- $labels | nindent 14 }}
    {{- end }}
{{- end }}
{{- if and .part.topologySpread (not (hasKey (default dict .part.podSpec) "topologySpreadConstraints")) }}
topologySpreadConstraints:
  - maxSkew: 1
    topologyKey: topology.kubernetes.io/zone
    whenUnsatisfiable: ScheduleAnyway
    labelSelector:
      matchLabels:
        {{- $labels | nindent 8 }}
  {{- if .shard }}
  # Nor should the shards share a few nodes.
  - maxSkew: 1
    topologyKey: kubernetes.io/hostname
    whenUnsatisfiable: ScheduleAnyway
    labelSelector:
      matchLabels:
        {{- include "holdfast.selector" .root | nindent 8 }}
        app.kubernetes.io/component: {{ .component }}
  {{- end }}
{{- end }}
{{- with .part.nodeSelector }}
nodeSelector:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- with .part.tolerations }}
tolerations:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- with .part.priorityClassName }}
priorityClassName: {{ . }}
{{- end }}
{{- with .part.podSpec }}
{{ toYaml . }}
{{- end }}
{{- end -}}

{{- /* Where a pod runs. Pods on one node fail together, so that is their machine. */ -}}
{{- define "holdfast.placeEnvironment" -}}
- name: POD_NAMESPACE
  valueFrom:
    fieldRef:
      fieldPath: metadata.namespace
- name: POD_IP
  valueFrom:
    fieldRef:
      fieldPath: status.podIP
- name: HOLDFAST_MACHINE
  valueFrom:
    fieldRef:
      fieldPath: spec.nodeName
{{- end -}}

{{- /* Environment of every pod; takes the root and the part ("server" or "sentinel"). */ -}}
{{- define "holdfast.environment" -}}
- name: POD_NAME
  valueFrom:
    fieldRef:
      fieldPath: metadata.name
{{ include "holdfast.placeEnvironment" . }}
{{ include "holdfast.idEnvironment" .root }}
- name: HOLDFAST_BIND
  value: {{ .root.Values.listen | quote }}
- name: HOLDFAST_DATA
  value: /data
- name: TMPDIR
  value: /data
- name: HOLDFAST_CONFIG
  value: /etc/holdfast/config/{{ .part }}.conf
{{- if not (include "holdfast.isCluster" .root) }}
- name: HOLDFAST_PRIMARY_NAME
  value: {{ .root.Values.primaryName | quote }}
- name: HOLDFAST_SENTINELS
  value: {{ include "holdfast.sentinels" .root | quote }}
- name: HOLDFAST_FOUND_WITHIN_SECONDS
  value: {{ (get .root.Values .part).minReadySeconds | int | quote }}
{{- end }}
{{- if .root.Values.auth.enabled }}
- name: HOLDFAST_PASSWORD_FILE
  value: /etc/holdfast/auth/password
- name: HOLDFAST_CONTROL_TOKEN_FILE
  value: /etc/holdfast/auth/control-token
{{- end }}
{{- if include "holdfast.usesNodeUser" .root }}
- name: HOLDFAST_SERVER_USER
  value: holdfast-node
{{- end }}
{{- if .root.Values.tls.enabled }}
- name: HOLDFAST_TLS_FOLDER
  value: /etc/holdfast/tls
{{- end }}
{{- with (.root.Values.events).webhookSecret }}
- name: HOLDFAST_WEBHOOK
  valueFrom:
    secretKeyRef:
      name: {{ . | quote }}
      key: url
{{- end }}
{{- if .root.Values.auth.usersSecret }}
- name: HOLDFAST_USERS_FILE
  value: /etc/holdfast/users/{{ .part }}.acl
{{- end }}
{{- end -}}

{{- define "holdfast.authVolume" -}}
{{- if .Values.tls.enabled }}
- name: tls
  secret:
    secretName: {{ include "holdfast.tlsSecret" . | quote }}
    defaultMode: 0440
{{- end }}
{{- if .Values.auth.enabled }}
- name: auth
  secret:
    secretName: {{ include "holdfast.authSecret" . | quote }}
    defaultMode: 0440
    items:
      - key: {{ .Values.auth.secretKey | quote }}
        path: password
      - key: {{ include "holdfast.tokenKey" . | quote }}
        path: control-token
{{- end }}
{{- end -}}

{{- /*
"true" when the values of a part use a volume `tmp` that they do not define. The pods have none otherwise, because
kubectl drain refuses a pod with an emptyDir.
*/ -}}
{{- define "holdfast.needsTmp" -}}
{{- $named := "\"name\":\"tmp\"" -}}
{{- if and (list .sidecars .podSpec .extraVolumeMounts | toJson | contains $named) (not (toJson .extraVolumes | contains $named)) -}}true{{- end -}}
{{- end -}}

{{- /* Users that may do less; the pods of `helm test` need none. */ -}}
{{- define "holdfast.usersVolume" -}}
{{- if .Values.auth.usersSecret }}
- name: users
  secret:
    secretName: {{ .Values.auth.usersSecret | quote }}
    defaultMode: 0440
{{- end }}
{{- end -}}

{{- define "holdfast.usersMount" -}}
{{- if .Values.auth.usersSecret }}
- name: users
  mountPath: /etc/holdfast/users
  readOnly: true
{{- end }}
{{- end -}}

{{- define "holdfast.authMount" -}}
{{- if .Values.tls.enabled }}
- name: tls
  mountPath: /etc/holdfast/tls
  readOnly: true
{{- end }}
{{- if .Values.auth.enabled }}
- name: auth
  mountPath: /etc/holdfast/auth
  readOnly: true
{{- end }}
{{- end -}}

{{- /* Pod 0, which a rolling update replaces last, as host:port. */ -}}
{{- define "holdfast.firstServer" -}}
{{ include "holdfast.fullname" . }}-0.{{ include "holdfast.dataDomain" . }}:{{ int .Values.server.port }}
{{- end -}}

{{- /* "true" when a hook moves the role of primary before an upgrade. */ -}}
{{- define "holdfast.hasHook" -}}
{{- with .Values.server -}}
{{- if and (not (include "holdfast.isCluster" $)) .primaryLastHook (eq .updateStrategy "RollingUpdate") (gt (int .replicas) 1) -}}true{{- end -}}
{{- end -}}
{{- end -}}

{{- /* A digest of the servers' pod template: Kubernetes replaces the pods when it changes. */ -}}
{{- define "holdfast.serverRevision" -}}
{{- (include (print .Template.BasePath "/server.yaml") . | fromYaml).spec.template | toJson | sha256sum -}}
{{- end -}}

{{- /* The values of the pods that are no servers, as JSON: those of the manager, or of the sentinels. */ -}}
{{- define "holdfast.taskValues" -}}
{{- if include "holdfast.isCluster" . }}{{ toJson .Values.cluster.manager }}{{ else }}{{ toJson .Values.sentinel }}{{ end -}}
{{- end -}}

{{- /* The spec of a pod that runs one task and ends. */ -}}
{{- define "holdfast.taskPod" -}}
restartPolicy: Never
automountServiceAccountToken: false
enableServiceLinks: false
securityContext:
  {{- include "holdfast.podSecurityContext" . | nindent 2 }}
{{- with .Values.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ . }}
  {{- end }}
{{- end }}
{{- include "holdfast.placement" (dict "root" . "component" "task" "part" (pick (include "holdfast.taskValues" . | fromJson) "nodeSelector" "tolerations" "priorityClassName" | merge (dict "antiAffinity" "none"))) }}
{{- end -}}

{{- /* Its container; the root may have `resources`. The environment comes last, so that more variables can follow. */ -}}
{{- define "holdfast.taskContainer" -}}
image: {{ include "holdfast.image" . | quote }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
resources:
  {{- toYaml (.resources | default (include "holdfast.taskValues" . | fromJson).resources) | nindent 2 }}
securityContext:
  {{- toYaml .Values.securityContext | nindent 2 }}
env:
  {{- if include "holdfast.isCluster" . }}
  - name: HOLDFAST_SHARDS
    value: {{ int .Values.cluster.shards | quote }}
  - name: HOLDFAST_SHARD_SIZE
    value: {{ int .Values.server.replicas | quote }}
  {{- else }}
  - name: HOLDFAST_PRIMARY_NAME
    value: {{ .Values.primaryName | quote }}
  - name: HOLDFAST_SENTINELS
    value: {{ include "holdfast.sentinels" . | quote }}
  {{- end }}
  {{- if .Values.tls.enabled }}
  - name: HOLDFAST_TLS_FOLDER
    value: /etc/holdfast/tls
  {{- end }}
  {{- if include "holdfast.usesNodeUser" . }}
  - name: HOLDFAST_SERVER_USER
    value: holdfast-node
  {{- end }}
  {{- if .Values.auth.enabled }}
  - name: HOLDFAST_PASSWORD_FILE
    value: /etc/holdfast/auth/password
  {{- end }}
{{- end -}}
