{{- /* The name, the component and the shard of each budget, as JSON. */ -}}
{{- define "holdfast.budgets" -}}
{{- $budgets := list }}
{{- range $component := without (include "holdfast.components" . | fromJsonArray) "manager" }}
{{- $part := get $.Values $component }}
{{- if and $part.podDisruptionBudget.enabled (gt (int $part.replicas) 1) }}
{{- range eq $component "server" | ternary (include "holdfast.shards" $ | fromJsonArray) (list "") }}
{{- $name := printf "%s-%s" (include "holdfast.serverSet" (dict "root" $ "shard" .)) $component | trimSuffix "-server" }}
{{- $budgets = dict "name" $name "component" $component "shard" . | append $budgets }}
{{- end }}
{{- end }}
{{- end }}
{{- toJson $budgets }}
{{- end }}
{{- range include "holdfast.budgets" . | fromJsonArray }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ .name }}
  {{- include "holdfast.metadata" (dict "root" $ "component" .component "shard" .shard) }}
spec:
  maxUnavailable: {{ (get $.Values .component).podDisruptionBudget.maxUnavailable }}
  # A pod that is not ready protects nothing, and must not keep a node from being drained.
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      {{- include "holdfast.selector" $ | nindent 6 }}
      {{- include "holdfast.partLabels" . | nindent 6 }}
    {{- with include "holdfast.withoutShards" . }}{{ nindent 4 . }}{{ end }}
{{- end }}
