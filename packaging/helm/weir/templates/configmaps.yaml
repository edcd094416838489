apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "weir.metadata" (list . "") | nindent 2 }}
data:
  {{- include "weir.chartFiles" . | nindent 2 }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "weir.metadata" (list . "-files") | nindent 2 }}
data:
  {{- range $name, $text := .Values.files }}
  {{ quote $name }}: {{ quote $text }}
  {{- else }} {}
  {{- end }}
