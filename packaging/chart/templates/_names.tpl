{{- define "quorate.labels" -}}
app.kubernetes.io/name: quorate
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end }}

{{- define "quorate.scheme" -}}
{{ if .Values.secret }}https{{ else }}http{{ end }}
{{- end }}
