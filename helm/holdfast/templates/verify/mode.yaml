{{- /* Helm renders this file first, so no other template stumbles over the values of the wrong mode. */ -}}
{{- include "holdfast.guardMode" . -}}
