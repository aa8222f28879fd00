{{- if not .Values.cluster.enabled }}
{{- $sentinel := .Values.sentinel }}
{{- $part := dict "root" . "part" $sentinel "component" "sentinel" }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ include "holdfast.fullname" . }}-sentinel
  namespace: {{ include "holdfast.namespace" . }}
  labels:
    {{- include "holdfast.labels" . | nindent 4 }}
    app.kubernetes.io/component: sentinel
  {{- include "holdfast.annotations" (dict "root" .) }}
spec:
  serviceName: {{ include "holdfast.fullname" . }}-sentinels
  replicas: {{ $sentinel.replicas }}
  podManagementPolicy: Parallel
  updateStrategy:
    type: RollingUpdate
  minReadySeconds: {{ int $sentinel.minReadySeconds }}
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
        {{- with $sentinel.podLabels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      annotations:
        checksum/config: {{ omit (include (print $.Template.BasePath "/sentinel-config.yaml") . | fromYaml).data "servers" "standby-of" | toJson | sha256sum }}
        {{- with $sentinel.podAnnotations }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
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
            {{- with $sentinel.extraEnv }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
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
            {{- with $sentinel.extraVolumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
        {{- with $sentinel.sidecars }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      volumes:
        - name: config
          configMap:
            name: {{ include "holdfast.fullname" . }}-sentinel
        {{- include "holdfast.volumes" $part | nindent 8 }}
        {{- if include "holdfast.needsTmp" $sentinel }}
        - name: tmp
          emptyDir: {}
        {{- end }}
        {{- with $sentinel.extraVolumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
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
        {{- include "holdfast.storageClass" $sentinel.persistence.storageClass | trim | nindent 8 | trimSuffix "\n        " }}
        resources:
          requests:
            storage: {{ $sentinel.persistence.size }}
  {{- end }}
{{- end }}
