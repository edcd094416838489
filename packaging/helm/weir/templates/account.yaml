{{- $account := .Values.serviceAccount | default dict }}
{{- if or $account.create (and .Values.rack.nodeLabel (not $account.name)) }}
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- set (include "weir.metadata" (list . "") | fromYaml) "name" (include "weir.serviceAccount" .) | toYaml | nindent 2 }}
  annotations: {{ $account.annotations | default dict | toJson }}
{{- end }}
