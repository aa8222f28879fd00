{{- if .Values.serviceAccount.create }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ include "holdfast.serviceAccount" . | quote }}
  namespace: {{ include "holdfast.namespace" . }}
  labels:
    {{- include "holdfast.labels" . | nindent 4 }}
  {{- include "holdfast.annotations" (dict "root" . "own" .Values.serviceAccount.annotations) }}
automountServiceAccountToken: false
{{- end }}
{{- if include "holdfast.hasTwoAccounts" . }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ include "holdfast.secondAccount" . }}
  namespace: {{ include "holdfast.namespace" . }}
  labels:
    {{- include "holdfast.labels" . | nindent 4 }}
  {{- include "holdfast.annotations" (dict "root" .) }}
automountServiceAccountToken: false
{{- end }}
{{- if .Values.rbac.create }}
{{- $role := printf "%s-%s" (include "holdfast.fullname" .) (include "holdfast.isCluster" . | empty | ternary "label" "manager") }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $role }}
  namespace: {{ include "holdfast.namespace" . }}
  labels:
    {{- include "holdfast.labels" . | nindent 4 }}
  {{- include "holdfast.annotations" (dict "root" .) }}
rules:
  {{- if include "holdfast.isCluster" . }}
  # The manager keeps a shard from being deleted while it has slots, and deletes it when it has none.
  - apiGroups: [apps]
    resources: [statefulsets]
    verbs: [list]
  - apiGroups: [apps]
    resources: [statefulsets]
    verbs: [patch, delete]
    resourceNames:
      {{- range untilStep (include "holdfast.shardsMin" . | atoi) (include "holdfast.shardsMax" . | atoi) 1 }}
      - {{ include "holdfast.serverSet" (dict "root" $ "shard" (toString .)) }}
      {{- end }}
  {{- else }}
  # A server labels its own pod, and that of a primary that died and that it replaced.
  - apiGroups: [""]
    resources: [pods]
    verbs: [patch]
    resourceNames:
      {{- range $i := until 7 }}
      - {{ include "holdfast.fullname" $ }}-{{ $i }}
      {{- end }}
  {{- end }}
  {{- $sets := include "holdfast.statefulSets" . | fromJson }}
  # After an installation that failed, Kubernetes would replace only the last pod of each StatefulSet.
  - apiGroups: [apps]
    resources: [statefulsets]
    verbs: [get]
    resourceNames: {{ keys $sets | sortAlpha | toJson }}
  - apiGroups: [""]
    resources: [pods]
    verbs: [get, delete]
    resourceNames:
      {{- range $name, $size := $sets }}
      {{- range until (int $size) }}
      - {{ $name }}-{{ . }}
      {{- end }}
      {{- end }}
  # Who belongs to the deployment, and whether it has been founded.
  - apiGroups: [""]
    resources: [configmaps]
    verbs: [list, watch, patch]
    resourceNames:
      - {{ include "holdfast.roster" . }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $role }}
  namespace: {{ include "holdfast.namespace" . }}
  labels:
    {{- include "holdfast.labels" . | nindent 4 }}
  {{- include "holdfast.annotations" (dict "root" .) }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ $role }}
subjects:
  - kind: ServiceAccount
    name: {{ include "holdfast.writerAccount" . | quote }}
    namespace: {{ include "holdfast.namespace" . }}
{{- $reading := printf "%s-endpoints" (include "holdfast.fullname" .) }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $reading }}
  namespace: {{ include "holdfast.namespace" . }}
  labels:
    {{- include "holdfast.labels" . | nindent 4 }}
  {{- include "holdfast.annotations" (dict "root" .) }}
rules:
  # Pods find each other without the caches of the cluster's DNS. The names of these objects are not known in advance.
  - apiGroups: [discovery.k8s.io]
    resources: [endpointslices]
    verbs: [list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $reading }}
  namespace: {{ include "holdfast.namespace" . }}
  labels:
    {{- include "holdfast.labels" . | nindent 4 }}
  {{- include "holdfast.annotations" (dict "root" .) }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ $reading }}
subjects:
  {{- range list (include "holdfast.writerAccount" .) (include "holdfast.readerAccount" .) | compact }}
  - kind: ServiceAccount
    name: {{ quote . }}
    namespace: {{ include "holdfast.namespace" $ }}
  {{- end }}
{{- end }}
