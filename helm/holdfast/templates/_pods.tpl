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
          {{- include "holdfast.withoutShards" . | nindent 10 }}
    {{- else }}
    preferredDuringSchedulingIgnoredDuringExecution:
      - weight: 100
        podAffinityTerm:
          topologyKey: kubernetes.io/hostname
          labelSelector:
            matchLabels:
              {{- $labels | nindent 14 }}
          {{- if and (eq .component "proxy") (semverCompare ">=1.31-0" .root.Capabilities.KubeVersion.Version) }}
          # In a rolling update the old pods would repel the new ones from their nodes, and so drive them together.
          matchLabelKeys: [pod-template-hash]
          {{- end }}
    {{- end }}
{{- end }}
{{- if and .part.topologySpread (not (hasKey .part.podSpec "topologySpreadConstraints")) }}
topologySpreadConstraints:
  - maxSkew: 1
    topologyKey: topology.kubernetes.io/zone
    whenUnsatisfiable: ScheduleAnyway
    labelSelector:
      matchLabels:
        {{- $labels | nindent 8 }}
  {{- if eq .component "proxy" }}
    matchLabelKeys: [pod-template-hash]
  {{- else if .shard }}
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

{{- /*
The following take the root and the component. A pod that runs a task has the `account` of another component, if any.
*/ -}}
{{- define "holdfast.podSpec" -}}
{{- with and (ne .component "primary-last") (include "holdfast.account" (dict "root" .root "component" (default .component .account))) -}}
serviceAccountName: {{ quote . }}
{{ end -}}
automountServiceAccountToken: false
enableServiceLinks: false
securityContext:
  {{- include "holdfast.podSecurityContext" .root | nindent 2 }}
{{- $secrets := list }}
{{- range concat ((.root.Values.global).imagePullSecrets | default list) .root.Values.image.pullSecrets }}
{{- $secrets = kindIs "map" . | ternary . (dict "name" .) | append $secrets | uniq }}
{{- end }}
{{- with $secrets }}
imagePullSecrets:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- end -}}

{{- /* The environment comes last, so that more variables can follow. With it, the tools work in any pod. */ -}}
{{- define "holdfast.container" -}}
{{- $values := .root.Values -}}
image: {{ include "holdfast.image" .root | quote }}
imagePullPolicy: {{ $values.image.pullPolicy }}
securityContext:
  {{- toYaml $values.securityContext | nindent 2 }}
env:
  {{- /* Pods on one node fail together, so that is their machine. */}}
  {{- range $name, $field := dict "POD_NAME" "metadata.name" "POD_NAMESPACE" "metadata.namespace" "POD_IP" "status.podIP" "HOLDFAST_MACHINE" "spec.nodeName" "HOLDFAST_ZONE" "metadata.labels['topology.kubernetes.io/zone']" }}
  - name: {{ $name }}
    valueFrom:
      fieldRef:
        fieldPath: {{ $field }}
  {{- end }}
  {{- range $name, $value := include "holdfast.variables" . | fromYaml }}
  - name: HOLDFAST_{{ $name }}
    value: {{ quote $value }}
  {{- end }}
  {{- if include "holdfast.hasToken" . }}
  {{- include "holdfast.apiEnvironment" . | nindent 2 }}
  {{- end }}
{{- end -}}

{{- /* As YAML. The state replaces those of the logins and of TLS. */ -}}
{{- define "holdfast.variables" -}}
{{- $component := .component -}}
{{- with .root -}}
FULLNAME: {{ include "holdfast.fullname" . | quote }}
RELEASE: {{ quote .Release.Name }}
{{- if ne .Values.logFormat "legacy" }}
LOG_FORMAT: {{ .Values.logFormat }}
{{- end }}
DEPLOYMENT_ID: {{ include "holdfast.deploymentId" . | quote }}
{{ ternary "CLUSTER" "PRIMARY" .Values.cluster.enabled }}_SERVICE: {{ include "holdfast.entryHost" . }}:{{ include "holdfast.entryPort" . }}
{{- if .Values.cluster.enabled }}
CLUSTER_SECRET_FILE: /etc/holdfast/bus/secret
{{- else }}
PRIMARY_NAME: {{ quote .Values.primaryName }}
SENTINELS: {{ include "holdfast.sentinels" . | quote }}
{{- end }}
{{- if .Values.auth.enabled }}
PASSWORD_FILE: /etc/holdfast/auth/password
CONTROL_TOKEN_FILE: /etc/holdfast/auth/control-token
{{- end }}
{{- if .Values.tls.enabled }}
TLS_FOLDER: /etc/holdfast/tls
{{- end }}
{{- if has $component (list "server" "sentinel") }}
BIND: {{ quote .Values.listen }}
DATA: /data
CONFIG: /etc/holdfast/config/{{ $component }}.conf
{{- if .Values.auth.usersSecret }}
USERS_FILE: /etc/holdfast/users/{{ $component }}.acl
{{- end }}
{{- end }}
{{- $own := dict "fixed" (include "holdfast.fixed" . | fromJson) "hasControlTls" .Values.tls.enabled }}
{{- if eq $component "server" }}{{ $_ := set $own "memory" (include "holdfast.memory" . | fromJson) }}{{ $_ = include "holdfast.openDirectives" . | splitList " " | compact | set $own "open" }}{{ end }}
STATE: {{ include "holdfast.stateSecret" . }}
STATE_FILE: /etc/holdfast/state/state
RUN: /dev/shm/holdfast
VALUES: {{ toJson $own | quote }}
{{- end -}}
{{- end -}}

{{- /* The Secrets of a pod by their directories, as YAML. */ -}}
{{- define "holdfast.podSecrets" -}}
{{- $component := .component -}}
{{- with .root -}}
{{- if .Values.auth.enabled }}
auth:
  secretName: {{ include "holdfast.authSecret" . | quote }}
  items: [{key: {{ quote .Values.auth.secretKey }}, path: password}, {key: {{ include "holdfast.tokenKey" . | quote }}, path: control-token}]
{{- end }}
{{- if .Values.tls.enabled }}
tls: {secretName: {{ include "holdfast.tlsSecret" . | quote }}}
{{- end }}
{{- if and .Values.cluster.enabled (has $component (list "server" "manager")) }}
bus: {secretName: {{ include "holdfast.busSecret" . | quote }}, items: [{key: secret, path: secret}]}
{{- end }}
{{- if and .Values.auth.usersSecret (has $component (list "server" "sentinel")) }}
users: {secretName: {{ quote .Values.auth.usersSecret }}, optional: false}
{{- end }}
state: {secretName: {{ include "holdfast.stateSecret" . }}, items: [{key: state, path: state}]}
{{- end -}}
{{- end -}}

{{- define "holdfast.volumeName" -}}
{{- get (dict "bus" "cluster-secret" "state" "holdfast-state") . | default . -}}
{{- end -}}

{{- define "holdfast.mounts" -}}
{{- range $directory, $_ := include "holdfast.podSecrets" . | fromYaml }}
- {name: {{ include "holdfast.volumeName" $directory }}, mountPath: /etc/holdfast/{{ $directory }}, readOnly: true}
{{- end }}
{{- if include "holdfast.hasToken" . }}
- {name: token, mountPath: /var/run/secrets/kubernetes.io/serviceaccount, readOnly: true}
{{- end }}
{{- end -}}

{{- /* A pod starts before the manager has filled its Secrets. */ -}}
{{- define "holdfast.volumes" -}}
{{- range $directory, $secret := include "holdfast.podSecrets" . | fromYaml }}
- name: {{ include "holdfast.volumeName" $directory }}
  secret: {{ mergeOverwrite (dict "defaultMode" 288 "optional" true) $secret | toJson }}
{{- end }}
{{- if include "holdfast.hasToken" . }}
- name: token
  projected:
    defaultMode: 0440
    sources:
      - serviceAccountToken: {path: token, expirationSeconds: 3600}
      - configMap: {name: kube-root-ca.crt, items: [{key: ca.crt, path: ca.crt}]}
{{- end }}
{{- end -}}

{{- /* What servers and sentinels have besides; takes the root. */ -}}
{{- define "holdfast.nodeEnvironment" -}}
- name: TMPDIR
  value: /data
{{- with .Values.events.webhookSecret }}
- name: HOLDFAST_WEBHOOK
  valueFrom:
    secretKeyRef:
      name: {{ quote . }}
      key: url
{{- end }}
{{- end -}}

{{- /* What a task expects of the release, beside the modes of the state; takes the root. */ -}}
{{- define "holdfast.expectedEnvironment" -}}
{{- if .Values.cluster.enabled }}
- name: HOLDFAST_SHARDS
  value: {{ int .Values.cluster.shards | quote }}
- name: HOLDFAST_SHARD_SIZE
  value: {{ int .Values.server.replicas | quote }}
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

{{- /* Pod 0, which a rolling update replaces last, as host:port. */ -}}
{{- define "holdfast.firstServer" -}}
{{ include "holdfast.fullname" . }}-0.{{ include "holdfast.dataDomain" . }}:{{ int .Values.server.port }}
{{- end -}}

{{- /* "true" when a hook moves the role of primary before an upgrade. kubectl would apply it as a plain pod. */ -}}
{{- define "holdfast.hasHook" -}}
{{- with .Values.server -}}
{{- if and (include "holdfast.seesCluster" $) (not $.Values.cluster.enabled) .primaryLastHook (eq .updateStrategy "RollingUpdate") (gt (int .replicas) 1) -}}true{{- end -}}
{{- end -}}
{{- end -}}

{{- /* A digest of the servers' pod template: Kubernetes replaces the pods when it changes. */ -}}
{{- define "holdfast.serverRevision" -}}
{{- (include (print .Template.BasePath "/server.yaml") . | fromYaml).spec.template | toJson | sha256sum -}}
{{- end -}}

{{- /* The values of the pods that are no servers, as JSON: those of the manager, or of the sentinels. */ -}}
{{- define "holdfast.taskValues" -}}
{{- if .Values.cluster.enabled }}{{ toJson .Values.cluster.manager }}{{ else }}{{ toJson .Values.sentinel }}{{ end -}}
{{- end -}}

{{- /* The manager and the tasks run where those may. */ -}}
{{- define "holdfast.taskPlacement" -}}
{{- include "holdfast.placement" (dict "root" . "component" "task" "part" (pick (include "holdfast.taskValues" . | fromJson) "nodeSelector" "tolerations" "priorityClassName" | merge (dict "antiAffinity" "none"))) -}}
{{- end -}}

{{- /*
How a StatefulSet is updated; takes the type. Without a partition, Kubernetes makes a low pod from the old revision,
and 1.37 deletes that pod again, for ever. No StatefulSet has minReadySeconds: 1.37 deletes all outdated pods at once
that have been ready for less than that. The pods' readiness has the waits instead (cli/kubernetes/arrival.ts).
*/ -}}
{{- define "holdfast.updateStrategy" -}}
updateStrategy:
  type: {{ . }}
  {{- if eq . "RollingUpdate" }}
  rollingUpdate: {partition: 0}
  {{- end }}
{{- end -}}
