{{- $sets := list }}
{{- range include "holdfast.shards" . | fromJsonArray }}
{{- $sets = append $sets (dict "root" $ "component" "server" "shard" .) }}
{{- end }}
{{- if not .Values.cluster.enabled }}
{{- $sets = append $sets (dict "root" . "component" "sentinel") }}
{{- end }}
{{- if include "holdfast.hasProxy" . }}
{{- $sets = append $sets (dict "root" . "component" "proxy") }}
{{- end }}
{{- range $sets }}
{{- $part := get $.Values .component }}
{{- if and $part.podDisruptionBudget.enabled (gt (int $part.replicas) 1) }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "holdfast.serverSet" . }}{{ if ne .component "server" }}-{{ .component }}{{ end }}
  {{- include "holdfast.metadata" (dict "root" $ "component" .component "shard" .shard) }}
spec:
  maxUnavailable: {{ $part.podDisruptionBudget.maxUnavailable }}
  # A pod that is not ready protects nothing, and must not keep a node from being drained.
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      {{- include "holdfast.selector" $ | nindent 6 }}
      {{- include "holdfast.partLabels" . | nindent 6 }}
{{- end }}
{{- end }}
