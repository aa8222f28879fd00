{{- if not .Values.cluster.enabled }}
{{- $sentinel := .Values.sentinel }}
{{- $part := dict "root" . "part" $sentinel "component" "sentinel" }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ include "holdfast.fullname" . }}-sentinel
  {{- include "holdfast.metadata" (dict "root" . "component" "sentinel") }}
spec:
  serviceName: {{ include "holdfast.fullname" . }}-sentinels
  {{ include "holdfast.replicas" (dict "root" . "kind" "StatefulSet" "name" (printf "%s-sentinel" (include "holdfast.fullname" .)) "count" $sentinel.replicas) }}
  podManagementPolicy: Parallel
  {{- include "holdfast.updateStrategy" "RollingUpdate" | nindent 2 }}
  {{- if $sentinel.persistence.enabled }}
  persistentVolumeClaimRetentionPolicy:
    whenDeleted: Retain
    whenScaled: Delete
  {{- end }}
  selector:
    matchLabels:
      {{- include "holdfast.selector" . | nindent 6 }}
      app.kubernetes.io/component: sentinel
  template:
    metadata:
      labels:
        {{- include "holdfast.podLabels" . | nindent 8 }}
        app.kubernetes.io/component: sentinel
        {{- include "holdfast.yaml" $sentinel.podLabels | nindent 8 }}
      annotations:
        checksum/config: {{ omit (include (print $.Template.BasePath "/sentinel-config.yaml") . | fromYaml).data "servers" "standby-of" | toJson | sha256sum }}
        {{- include "holdfast.yaml" $sentinel.podAnnotations | nindent 8 }}
    spec:
      terminationGracePeriodSeconds: 15
      {{- include "holdfast.podSpec" $part | nindent 6 }}
      {{- include "holdfast.placement" $part | trim | nindent 6 }}
      containers:
        - name: sentinel
          command: [node, /app/kubernetes/main.js, sentinel]
          {{- include "holdfast.container" $part | nindent 10 }}
            {{- include "holdfast.nodeEnvironment" . | nindent 12 }}
            - name: HOLDFAST_FOUND_WITHIN_SECONDS
              value: {{ int $sentinel.minReadySeconds | quote }}
            - name: HOLDFAST_DOMAIN
              value: {{ include "holdfast.sentinelDomain" . | quote }}
            - name: HOLDFAST_PORT
              value: {{ $sentinel.port | quote }}
            - name: HOLDFAST_SERVERS_FILE
              value: /etc/holdfast/config/servers
            {{- with include "holdfast.follows" . }}
            - name: HOLDFAST_FOLLOW
              value: {{ quote . }}
            {{- end }}
            {{- include "holdfast.yaml" $sentinel.extraEnv | nindent 12 }}
          ports:
            - name: sentinel
              containerPort: {{ $sentinel.port }}
            - name: control
              containerPort: {{ $sentinel.controlPort }}
          startupProbe:
            httpGet:
              path: /healthz
              port: control
              scheme: {{ include "holdfast.controlScheme" . }}
            periodSeconds: 1
            timeoutSeconds: 5
            failureThreshold: {{ $sentinel.probes.startupSeconds }}
          livenessProbe:
            httpGet:
              path: /healthz
              port: control
              scheme: {{ include "holdfast.controlScheme" . }}
            periodSeconds: {{ $sentinel.probes.livenessPeriodSeconds }}
            timeoutSeconds: 5
            failureThreshold: {{ $sentinel.probes.livenessFailureThreshold }}
          # Not /readyz, which asks for a quorum: without one, clients still need to be told the primary. A new sentinel
          # is ready when the others have found it.
          readinessProbe:
            httpGet:
              path: /servingz
              port: control
              scheme: {{ include "holdfast.controlScheme" . }}
            periodSeconds: {{ $sentinel.probes.readinessPeriodSeconds }}
            timeoutSeconds: 2
            failureThreshold: {{ $sentinel.probes.readinessFailureThreshold }}
          resources:
            {{- toYaml $sentinel.resources | nindent 12 }}
          volumeMounts:
            - name: data
              mountPath: /data
            - name: config
              mountPath: /etc/holdfast/config
              readOnly: true
            {{- include "holdfast.mounts" $part | nindent 12 }}
            {{- if include "holdfast.needsTmp" $sentinel }}
            - name: tmp
              mountPath: /tmp
            {{- end }}
            {{- include "holdfast.yaml" $sentinel.extraVolumeMounts | nindent 12 }}
        {{- include "holdfast.yaml" $sentinel.sidecars | nindent 8 }}
      volumes:
        - name: config
          configMap:
            name: {{ include "holdfast.fullname" . }}-sentinel
        {{- include "holdfast.volumes" $part | nindent 8 }}
        {{- if include "holdfast.needsTmp" $sentinel }}
        - name: tmp
          emptyDir: {}
        {{- end }}
        {{- include "holdfast.yaml" $sentinel.extraVolumes | nindent 8 }}
        {{- if not $sentinel.persistence.enabled }}
        - name: data
          emptyDir: {}
        {{- end }}
  {{- if $sentinel.persistence.enabled }}
  volumeClaimTemplates:
    - metadata:
        name: data
        labels:
          {{- include "holdfast.selector" . | nindent 10 }}
          app.kubernetes.io/component: sentinel
      spec:
        accessModes: [ReadWriteOnce]
        {{- include "holdfast.claim" (dict "root" . "component" "sentinel" "name" (printf "%s-sentinel" (include "holdfast.fullname" .))) | nindent 8 }}
  {{- end }}
{{- end }}
