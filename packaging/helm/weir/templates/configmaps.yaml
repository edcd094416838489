{{- /* Pods of an earlier revision may still restart, so what they read is kept until a later upgrade finds them gone. */ -}}
{{- $name := include "weir.name" . -}}
{{- $live := lookup "apps/v1" "StatefulSet" .Release.Namespace $name -}}
{{- $template := dig "spec" "template" dict $live | toJson -}}
{{- $updating := ne (dig "status" "currentRevision" "" $live) (dig "status" "updateRevision" "" $live) -}}

{{- $files := merge (dict) (.Values.files | default dict) }}
{{- range $file, $text := lookup "v1" "ConfigMap" .Release.Namespace (print $name "-files") | dig "data" dict }}
  {{- if and (not (hasKey $files $file)) (or $updating (contains (print "/etc/weir/files/" $file) $template)) }}
    {{- $_ := set $files $file $text }}
  {{- end }}
{{- end }}
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "weir.metadata" (list . "-files") | nindent 2 }}
data: {{ toJson $files }}
