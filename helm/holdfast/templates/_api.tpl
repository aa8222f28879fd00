{{- /*
Who may ask the Kubernetes API what. The release's account has the rights to change something: to label the servers'
pods, or in a cluster to delete shards. A second account keeps those from the pods that only read endpoints. With an
account or Roles of the user's there is no second one, and those pods get no token.
*/ -}}
{{- define "holdfast.hasTwoAccounts" -}}
{{- if and .Values.serviceAccount.create .Values.rbac.create -}}true{{- end -}}
{{- end -}}

{{- /* In a cluster the servers keep the release's account, which may have annotations for them, so the manager moves. */ -}}
{{- define "holdfast.secondAccount" -}}
{{ include "holdfast.fullname" . }}-{{ include "holdfast.isCluster" . | empty | ternary "sentinel" "manager" }}
{{- end -}}

{{- /* The account that changes something. */ -}}
{{- define "holdfast.writerAccount" -}}
{{- $isSecond := and (include "holdfast.isCluster" .) (include "holdfast.hasTwoAccounts" .) -}}
{{- include (empty $isSecond | ternary "holdfast.serviceAccount" "holdfast.secondAccount") . -}}
{{- end -}}

{{- /* The account that only reads; nothing if there is none. */ -}}
{{- define "holdfast.readerAccount" -}}
{{- if include "holdfast.hasTwoAccounts" . -}}
{{- include (include "holdfast.isCluster" . | empty | ternary "holdfast.secondAccount" "holdfast.serviceAccount") . -}}
{{- end -}}
{{- end -}}

{{- define "holdfast.primaryDomain" -}}
{{ include "holdfast.fullname" . }}-primary.{{ include "holdfast.namespaceName" . }}.svc.{{ .Values.clusterDomain }}
{{- end -}}

{{- /* For a pod with a token: where that is, and the Services whose endpoints it follows. */ -}}
{{- define "holdfast.apiEnvironment" -}}
{{- $services := list (include "holdfast.dataDomain" .) -}}
{{- if not (include "holdfast.isCluster" .) -}}
{{- $services = concat $services (list (include "holdfast.sentinelDomain" .) (include "holdfast.primaryDomain" .)) -}}
{{- end -}}
- name: HOLDFAST_SERVICE_ACCOUNT
  value: /var/run/secrets/kubernetes.io/serviceaccount
- name: HOLDFAST_SERVICES
  value: {{ join "," $services | quote }}
{{- end -}}

{{- define "holdfast.tokenMount" -}}
- name: token
  mountPath: /var/run/secrets/kubernetes.io/serviceaccount
  readOnly: true
{{- end -}}

{{- /* The token and the certificate of the Kubernetes API. */ -}}
{{- define "holdfast.tokenVolume" -}}
- name: token
  projected:
    defaultMode: 0440
    sources:
      - serviceAccountToken:
          path: token
          expirationSeconds: 3600
      - configMap:
          name: kube-root-ca.crt
          items:
            - key: ca.crt
              path: ca.crt
{{- end -}}
