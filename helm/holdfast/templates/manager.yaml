{{- if include "holdfast.isCluster" . }}
{{- $name := include "holdfast.fullname" . }}
# Forms the cluster, reshards it, and takes pods into their shards. Serving and failovers do not depend on it.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}-manager
  namespace: {{ include "holdfast.namespace" . }}
  labels:
    {{- include "holdfast.labels" . | nindent 4 }}
    app.kubernetes.io/component: manager
  {{- include "holdfast.annotations" (dict "root" .) }}
spec:
  replicas: 1
  strategy:
    type: Recreate
  # It is ready when the resharding is done.
  progressDeadlineSeconds: 86400
  selector:
    matchLabels:
      {{- include "holdfast.selector" . | nindent 6 }}
      app.kubernetes.io/component: manager
  template:
    metadata:
      labels:
        {{- include "holdfast.podLabels" . | nindent 8 }}
        app.kubernetes.io/component: manager
    spec:
      serviceAccountName: {{ include "holdfast.writerAccount" . | quote }}
      terminationGracePeriodSeconds: 10
      {{- omit (include "holdfast.taskPod" . | fromYaml) "restartPolicy" | toYaml | nindent 6 }}
      containers:
        - name: manager
          command: [node, /app/kubernetes/main.js, manager]
          {{- include "holdfast.taskContainer" . | nindent 10 }}
            {{- include "holdfast.placeEnvironment" . | nindent 12 }}
            - name: HOLDFAST_FULLNAME
              value: {{ $name | quote }}
            - name: HOLDFAST_DOMAIN
              value: {{ include "holdfast.dataDomain" . | quote }}
            - name: HOLDFAST_PORT
              value: {{ .Values.server.port | quote }}
            - name: HOLDFAST_PROBE_PORT
              value: {{ .Values.server.controlPort | quote }}
            - name: HOLDFAST_CLUSTER_SECRET_FILE
              value: /etc/holdfast/bus/secret
            {{- include "holdfast.rosterEnvironment" . | nindent 12 }}
            {{- include "holdfast.apiEnvironment" . | nindent 12 }}
          ports:
            - name: probes
              containerPort: {{ .Values.server.controlPort }}
          {{- range $probe, $timing := dict "startup" (list "healthz" 1 300) "liveness" (list "healthz" 10 6) "readiness" (list "readyz" .Values.server.probes.readinessPeriodSeconds 1) }}
          {{ $probe }}Probe:
            httpGet:
              path: /{{ index $timing 0 }}
              port: probes
            periodSeconds: {{ index $timing 1 }}
            timeoutSeconds: 5
            failureThreshold: {{ index $timing 2 }}
          {{- end }}
          volumeMounts:
            {{- include "holdfast.tokenMount" . | nindent 12 }}
            {{- include "holdfast.busMount" . | nindent 12 }}
            {{- include "holdfast.authMount" . | trim | nindent 12 | trimSuffix "\n            " }}
      volumes:
        {{- include "holdfast.tokenVolume" . | nindent 8 }}
        {{- include "holdfast.busVolume" . | nindent 8 }}
        {{- include "holdfast.authVolume" . | trim | nindent 8 | trimSuffix "\n        " }}
{{- end }}
