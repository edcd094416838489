{{/* A valid name for a service, with room for suffixes. Volumes are found by it, so it must never change. */}}
{{- define "weir.name" -}}
{{- $word := .Values.nameOverride | default "weir" -}}
{{- $name := .Release.Name | replace "." "-" -}}
{{- if regexMatch "^[0-9]" $name }}{{ $name = print $word "-" $name }}{{ end -}}
{{- if not (contains $word $name) }}{{ $name = print $name "-" $word }}{{ end -}}
{{- if gt (len $name) 48 }}{{ $name = print (trunc 39 $name) "-" (sha256sum .Release.Name | trunc 8) }}{{ end -}}
{{- .Values.fullnameOverride | default $name -}}
{{- end }}

{{/* Empty if the pods use the namespace's default account. */}}
{{- define "weir.serviceAccount" -}}
{{- $account := .Values.serviceAccount | default dict -}}
{{ if $account.name }}{{ $account.name }}{{ else if or $account.create .Values.rack.nodeLabel }}{{ include "weir.name" . }}{{ end }}
{{- end }}

{{- define "weir.domain" -}}
{{ include "weir.name" . }}-nodes.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end }}

{{/* Not random, so that `helm template` and a new installation on kept volumes get the same id. */}}
{{- define "weir.clusterId" -}}
{{ .Values.clusterId | default (printf "%.21sA" (print .Release.Namespace "/" .Release.Name | sha256sum)) }}
{{- end }}

{{- define "weir.controllers" -}}
{{ if eq (toString .Values.controllers) "auto" }}{{ lt (int .Values.replicas) 3 | ternary 1 3 }}{{ else }}{{ .Values.controllers }}{{ end }}
{{- end }}

{{- define "weir.protocol" -}}
{{ if .Values.auth.secretName }}SASL_{{ end }}{{ if .Values.tls.secretName }}SSL{{ else }}PLAINTEXT{{ end }}
{{- end }}

{{- define "weir.scheme" -}}
http{{ if .Values.tls.secretName }}s{{ end }}
{{- end }}

{{/* Selectors are immutable, so these labels have no version. */}}
{{- define "weir.selector" -}}
app.kubernetes.io/name: weir
app.kubernetes.io/instance: {{ quote .Release.Name }}
{{- end }}

{{/* Takes the context and a suffix for the name. */}}
{{- define "weir.metadata" -}}
{{- $root := first . -}}
name: {{ include "weir.name" $root }}{{ last . }}
namespace: {{ quote $root.Release.Namespace }}
labels:
  {{- include "weir.selector" $root | nindent 2 }}
  app.kubernetes.io/version: {{ quote $root.Chart.AppVersion }}
  app.kubernetes.io/managed-by: {{ $root.Release.Service }}
{{- end }}
