{{- /* A sentinel of the site that this release is to follow, as host:port, or nothing. */ -}}
{{- define "holdfast.standbyOf" -}}
{{- with .Values.site.standbyOf -}}
{{- with include "holdfast.standbyConflict" $ }}{{ include "holdfast.refuse" (print "site.standbyOf: " .) }}{{ end -}}
{{ . }}{{ if not (contains ":" .) }}:{{ int $.Values.sentinel.port }}{{ end }}
{{- end -}}
{{- end -}}

{{- /* Why this release cannot be a standby, or nothing. The ID does not follow from the value, which may be removed later. */ -}}
{{- define "holdfast.standbyConflict" -}}
{{- $values := .Values -}}
{{- $namespace := include "holdfast.namespaceName" . -}}
{{- $host := splitList ":" $values.site.standbyOf | first | trimSuffix "." -}}
{{- $namesake := printf "(^|\\.)%s-sentinels?\\.%s" (include "holdfast.fullname" .) $namespace -}}
{{- if .Values.cluster.enabled -}}
a cluster cannot be a site, so it does not go with cluster.enabled
{{- else if $values.cache -}}
a cache cannot be a site; give the other site a cache of its own
{{- else if $values.follow.host -}}
a standby gets its data from the active site, so it does not go with follow.host
{{- else if $values.backup.restore.from -}}
a standby gets its data from the active site, so it does not go with backup.restore.from
{{- else if not (and $values.server.persistence.enabled $values.server.persistence.appendonly) -}}
a site needs server.persistence.enabled and server.persistence.appendonly
{{- else if not (include "holdfast.quorumWrites" .) -}}
a site needs quorum writes; set server.quorumWrites as on the active site
{{- else if regexMatch (printf "%s(\\.svc(\\.%s)?)?$" $namesake (regexQuoteMeta $values.clusterDomain)) $host -}}
{{ $host }} is this release. The pods of two sites need different names, so they must differ in release name, namespace or clusterDomain
{{- else if and (regexMatch (print $namesake "\\.") $host) (not $values.deploymentId) -}}
both releases would have the ID {{ include "holdfast.deploymentId" . }}; give the new one another deploymentId, and keep that
{{- else if and $values.auth.enabled (not (or $values.auth.existingSecret $values.auth.password (lookup "v1" "Secret" $namespace (include "holdfast.authSecret" .)))) -}}
both sites need one password; copy the active site's into a Secret, and name that in auth.existingSecret
{{- else if and $values.tls.enabled (not (or $values.tls.existingSecret (lookup "v1" "Secret" $namespace (include "holdfast.tlsSecret" .)))) -}}
the active site would not trust a new CA; name a certificate that it trusts in tls.existingSecret
{{- else if and $values.networkPolicy.enabled (not $values.networkPolicy.otherSite) -}}
the NetworkPolicies would keep the sites apart; set networkPolicy.otherSite in both releases
{{- end -}}
{{- end -}}
