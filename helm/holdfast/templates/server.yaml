{{- /* A StatefulSet of servers; takes the root, the shard, the checksum and the resources. */ -}}
{{- define "holdfast.serverObject" -}}
{{- $shard := .shard }}
{{- $checksum := .checksum }}
{{- $resources := .resources }}
{{- with .root }}
{{- $server := .Values.server }}
{{- $part := dict "root" . "part" $server "component" "server" "shard" $shard -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ include "holdfast.serverSet" $part | quote }}
  {{- include "holdfast.metadata" (dict "root" . "component" "server" "shard" $shard "own" (include "holdfast.shardAnnotations" $part | fromJson)) }}
spec:
  serviceName: {{ include "holdfast.fullname" . }}-data
  {{ include "holdfast.replicas" (dict "root" . "kind" "StatefulSet" "name" (include "holdfast.serverSet" $part) "count" $server.replicas) }}
  # All start at once: the sentinels or the cluster say which is the primary. Updates go one by one all the same.
  podManagementPolicy: Parallel
  {{- include "holdfast.updateStrategy" $server.updateStrategy | nindent 2 }}
  {{- if (include "holdfast.hasVolumes" .) }}
  persistentVolumeClaimRetentionPolicy:
    whenDeleted: {{ $server.persistence.whenDeleted }}
    whenScaled: {{ $server.persistence.whenScaled }}
  {{- end }}
  selector:
    matchLabels:
      {{- include "holdfast.selector" . | nindent 6 }}
      {{- include "holdfast.partLabels" $part | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "holdfast.podLabels" . | nindent 8 }}
        {{- include "holdfast.partLabels" $part | nindent 8 }}
        {{- include "holdfast.yaml" $server.podLabels | nindent 8 }}
      annotations:
        checksum/config: {{ $checksum }}
        {{- include "holdfast.yaml" $server.podAnnotations | nindent 8 }}
    spec:
      terminationGracePeriodSeconds: {{ include "holdfast.grace" . }}
      {{- include "holdfast.podSpec" $part | nindent 6 }}
      {{- include "holdfast.placement" $part | trim | nindent 6 }}
      containers:
        - name: server
          command: [node, /app/kubernetes/main.js, {{ if $shard }}cluster-node{{ else }}server{{ end }}]
          {{- include "holdfast.container" $part | nindent 10 }}
            {{- include "holdfast.nodeEnvironment" . | nindent 12 }}
            {{- if include "holdfast.limit" . | int64 }}
            # An autoscaler may give the pod another limit than this manifest has.
            - name: HOLDFAST_MEMORY_LIMIT
              valueFrom:
                resourceFieldRef: {resource: limits.memory, divisor: "1"}
            {{- end }}
            - name: HOLDFAST_DOMAIN
              value: {{ include "holdfast.dataDomain" . | quote }}
            - name: HOLDFAST_PORT
              value: {{ $server.port | quote }}
            - name: HOLDFAST_RELIEF_SECONDS
              value: {{ int $server.saveSeconds | quote }}
            {{- if or (not $shard) (eq (include "holdfast.endpointType" .) "hostname") }}
            - name: HOLDFAST_FOUND_WITHIN_SECONDS
              value: {{ int $server.minReadySeconds | quote }}
            {{- end }}
            {{- if not $shard }}
            - name: HOLDFAST_ROLE_LABEL
              value: {{ include "holdfast.roleLabel" . }}
            - name: HOLDFAST_PRIMARY_PORT
              value: {{ $server.primaryPort | quote }}
            - name: HOLDFAST_PRIMARY_DOMAIN
              value: {{ include "holdfast.primaryDomain" . | quote }}
            - name: HOLDFAST_SERVERS_FILE
              value: /etc/holdfast/members/servers
            {{- include "holdfast.rosterEnvironment" . | nindent 12 }}
            {{- end }}
            {{- if .Values.backup.to }}
            {{- include "holdfast.backupEnvironment" . | trim | nindent 12 }}
            {{- end }}
            {{- if include "holdfast.follows" . }}
            {{- include "holdfast.followEnvironment" . | trim | nindent 12 }}
            {{- end }}
            {{- include "holdfast.yaml" $server.extraEnv | nindent 12 }}
          ports:
            - name: redis
              containerPort: {{ $server.port }}
            {{- if $shard }}
            - name: bus
              containerPort: {{ .Values.cluster.busPort }}
            {{- else }}
            - name: primary
              containerPort: {{ $server.primaryPort }}
            {{- end }}
            - name: control
              containerPort: {{ $server.controlPort }}
          # Loading, and the waits before it, are no reason to begin again.
          startupProbe:
            httpGet:
              path: /healthz
              port: control
              scheme: {{ include "holdfast.controlScheme" . }}
            periodSeconds: 1
            timeoutSeconds: 5
            failureThreshold: {{ $server.probes.startupSeconds }}
          livenessProbe:
            httpGet:
              path: /healthz
              port: control
              scheme: {{ include "holdfast.controlScheme" . }}
            periodSeconds: {{ $server.probes.livenessPeriodSeconds }}
            timeoutSeconds: 5
            failureThreshold: {{ $server.probes.livenessFailureThreshold }}
          # Whether the pod should get clients. Not /readyz: a primary that refuses writes is still needed, to read and
          # to delete. A new replica is ready when it has its primary's data and can be found.
          readinessProbe:
            httpGet:
              path: /servingz
              port: control
              scheme: {{ include "holdfast.controlScheme" . }}
            periodSeconds: {{ $server.probes.readinessPeriodSeconds }}
            {{- /* A server in a long command answers no probe, and stays in its Service for busy-limit. */}}
            timeoutSeconds: 6
            failureThreshold: {{ $server.probes.readinessFailureThreshold }}
          resources:
            {{- $resources | nindent 12 }}
          volumeMounts:
            - name: data
              mountPath: /data
            - name: config
              mountPath: /etc/holdfast/config
              readOnly: true
            {{- include "holdfast.mounts" $part | nindent 12 }}
            {{- if not $shard }}
            - name: holdfast-members
              mountPath: /etc/holdfast/members
              readOnly: true
            {{- end }}
            {{- if include "holdfast.needsTmp" $server }}
            - name: tmp
              mountPath: /tmp
            {{- end }}
            {{- if .Values.backup.to }}
            {{- include "holdfast.backupMounts" . | trim | nindent 12 }}
            {{- end }}
            {{- if include "holdfast.follows" . }}
            {{- include "holdfast.followMounts" . | trim | nindent 12 }}
            {{- end }}
            {{- include "holdfast.yaml" $server.extraVolumeMounts | nindent 12 }}
        {{- include "holdfast.yaml" $server.sidecars | nindent 8 }}
      volumes:
        - name: config
          configMap:
            name: {{ include "holdfast.serverConfigMap" . }}
        {{- include "holdfast.volumes" $part | nindent 8 }}
        {{- if not $shard }}
        - name: holdfast-members
          configMap:
            name: {{ include "holdfast.roster" . }}
        {{- end }}
        {{- if include "holdfast.needsTmp" $server }}
        - name: tmp
          emptyDir: {}
        {{- end }}
        {{- if .Values.backup.to }}
        {{- include "holdfast.backupVolumes" . | trim | nindent 8 }}
        {{- end }}
        {{- if include "holdfast.follows" . }}
        {{- include "holdfast.followVolumes" . | trim | nindent 8 }}
        {{- end }}
        {{- include "holdfast.yaml" $server.extraVolumes | nindent 8 }}
        {{- if not (include "holdfast.hasVolumes" .) }}
        - name: data
          emptyDir: {}
        {{- end }}
  {{- if (include "holdfast.hasVolumes" .) }}
  volumeClaimTemplates:
    - metadata:
        name: data
        labels:
          {{- include "holdfast.selector" . | nindent 10 }}
          {{- include "holdfast.partLabels" $part | nindent 10 }}
        {{- with $server.persistence.annotations }}
        annotations:
          {{- toYaml . | nindent 10 }}
        {{- end }}
      spec:
        accessModes:
          {{- toYaml $server.persistence.accessModes | nindent 10 }}
        {{- include "holdfast.claim" (dict "root" . "component" "server" "name" (include "holdfast.serverSet" $part)) | nindent 8 }}
  {{- end }}
{{- end }}
{{- end }}

{{- $shared := dict "root" . "checksum" (include "holdfast.serverChecksum" .) "resources" (include "holdfast.serverResources" .) }}
{{- include "holdfast.guardMajority" $shared }}
{{- range $shard := include "holdfast.shards" . | fromJsonArray }}
{{- $object := set $shared "shard" $shard | include "holdfast.serverObject" }}
{{- if $shard }}
---
{{- end }}
{{- if and (include "holdfast.seesCluster" $) (include "holdfast.shardAnnotations" $shared | contains "resource-policy") }}
# Upgrades and rollbacks obey the resource policy of the live object. An uninstallation does not look into a list.
apiVersion: v1
kind: List
items:
  - {{ $object | indent 4 | trim }}
{{- else }}
{{ $object }}
{{- end }}
{{- end }}
