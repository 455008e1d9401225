{{- if eq (empty .Values.secret) (not .Values.insecure) }}
{{- fail "set either `secret`, for TLS and signing in, or `insecure: true` on a closed network" }}
{{- end }}
{{- if or (lt (int .Values.founders) 1) (gt (int .Values.founders) (len .Values.nodes)) }}
{{- fail "`founders` must be 1 to the number of `nodes`" }}
{{- end }}
{{- if ne (len .Values.nodes) (len (uniq .Values.nodes)) }}
{{- fail "a number stands twice in `nodes`" }}
{{- end }}
{{- if and .Values.zones (ne (len .Values.zones) (len .Values.nodes)) }}
{{- fail "`zones` must be empty, or have one for each of `nodes`" }}
{{- end }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "quorate.labels" . | nindent 4 }}
data:
{{- range $pod, $node := .Values.nodes }}
  {{ $.Release.Name }}-{{ $pod }}.toml: |
    [node]
    id = {{ $node }}
    data = "/var/lib/quorate/data"
    {{- with $.Values.zones }}
    zone = {{ index . $pod | quote }}
    {{- end }}

    [cluster]
    id = {{ $.Values.clusterId | default $.Release.Name | quote }}
    generation = {{ $.Values.generation }}
    partitions = {{ $.Values.partitions }}
    peers = [
    {{- range $at, $id := slice $.Values.nodes 0 (int $.Values.founders) }}
        { id = {{ $id }}, address = "{{ $.Release.Name }}-{{ $at }}.{{ $.Release.Name }}-nodes.{{ $.Release.Namespace }}.svc:7401" },
    {{- end }}
    ]

    [listen]
    client = "0.0.0.0:7400"
    peer = "0.0.0.0:7401"
    admin = "0.0.0.0:7402"
    {{- if $.Values.secret }}

    [tls]
    certificate = "/etc/quorate/secret/node-{{ $node }}.pem"
    key = "/etc/quorate/secret/node-{{ $node }}.key"
    authority = "/etc/quorate/secret/authority.pem"

    [access]
    root_token_file = "/etc/quorate/secret/root.token"
    {{- end }}
    {{- with $.Values.config }}
    {{- . | trim | nindent 4 }}
    {{- end }}
{{- end }}
