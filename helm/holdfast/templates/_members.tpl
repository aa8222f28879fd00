{{- /* The ID of the deployment. It follows from the names that the volumes have too, so every rendering has the same. */ -}}
{{- define "holdfast.deploymentId" -}}
{{- $id := printf "%s.%s" (include "holdfast.fullname" .) (include "holdfast.namespaceName" .) -}}
{{- if gt (len $id) 64 }}{{ $id = printf "%s-%s" (trunc 55 $id) (sha256sum $id | trunc 8) }}{{ end -}}
{{- default $id .Values.deploymentId -}}
{{- end -}}

{{- define "holdfast.roster" -}}
{{ include "holdfast.fullname" . }}-members
{{- end -}}

{{- /* The number of pods of each StatefulSet, by its name, as JSON. */ -}}
{{- define "holdfast.statefulSets" -}}
{{- $sets := dict -}}
{{- range include "holdfast.shards" . | fromJsonArray -}}
{{- $_ := set $sets (include "holdfast.serverSet" (dict "root" $ "shard" .)) $.Values.server.replicas -}}
{{- end -}}
{{- if not .Values.cluster.enabled -}}
{{- $_ := set $sets (printf "%s-sentinel" (include "holdfast.fullname" .)) .Values.sentinel.replicas -}}
{{- end -}}
{{- toJson $sets -}}
{{- end -}}

{{- /* For the pods that found the deployment: the servers, or the manager of a cluster. */ -}}
{{- define "holdfast.rosterEnvironment" -}}
- name: HOLDFAST_ROSTER
  value: {{ include "holdfast.roster" . }}
- name: HOLDFAST_STATEFUL_SETS
  value: {{ include "holdfast.statefulSets" . | fromJson | keys | sortAlpha | join "," | quote }}
{{- if not (include "holdfast.hasVolumes" .) }}
- name: HOLDFAST_EPHEMERAL
  value: "yes"
{{- end }}
{{- end -}}

{{- /* All servers by name, host:port, one on a line. */ -}}
{{- define "holdfast.servers" -}}
{{- range until (int .Values.server.replicas) }}
{{ include "holdfast.fullname" $ }}-{{ . }}.{{ include "holdfast.dataDomain" $ }}:{{ $.Values.server.port }}
{{- end }}
{{- end -}}
