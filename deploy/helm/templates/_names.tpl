{{- define "synod.name" -}}
{{- contains "synod" .Release.Name | ternary .Release.Name (printf "%s-synod" .Release.Name) | trunc 52 | trimSuffix "-" -}}
{{- end -}}

{{- define "synod.labels" -}}
{ app.kubernetes.io/name: {{ include "synod.name" . }} }
{{- end -}}

{{- define "synod.secret" -}}
{{- .Values.existingSecret | default (include "synod.name" .) -}}
{{- end -}}
