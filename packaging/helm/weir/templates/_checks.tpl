{{/* Refuses values that contradict each other or the installed cluster. With `helm template`, lookups find nothing. */}}
{{- define "weir.checks" -}}
{{- $name := include "weir.name" . -}}
{{- $replicas := int .Values.replicas -}}
{{- $controllers := include "weir.controllers" . -}}
{{- if lt $replicas (int $controllers) -}}
  {{- fail (printf "replicas must be at least %s, the number of controllers" $controllers) -}}
{{- end -}}
{{- if and .Values.external.addresses (lt (len .Values.external.addresses) $replicas) -}}
  {{- fail (printf "external.addresses needs one HOST:PORT for each of the %d pods" $replicas) -}}
{{- end -}}
{{- $ports := regexFindAll ":[0-9]+ " (print (join " " .Values.external.addresses) " ") -1 -}}
{{- if and (eq .Values.external.type "NodePort") (ne (len $ports) (len (uniq $ports))) -}}
  {{- fail "with NodePort, each of external.addresses needs its own port, usually from 30000 to 32767" -}}
{{- end -}}
{{- if contains ":" (base .Values.image.repository) -}}
  {{- fail "image.repository ends with a tag; move that to image.tag" -}}
{{- end -}}
{{- if and .Values.ingress.enabled (not .Values.http.url) -}}
  {{- fail "the ingress needs http.url, such as https://ops.example.com/weir" -}}
{{- end -}}
{{- if not (or .Values.auth.secretName .Values.auth.allowAnonymous) -}}
  {{- if .Values.external.addresses -}}
    {{- fail "external.addresses would let everybody outside read and change all records; set auth.secretName, or auth.allowAnonymous=true if that is meant" -}}
  {{- end -}}
  {{- if and .Values.ingress.enabled (not .Values.http.tokenSecretName) -}}
    {{- fail "the ingress would let everybody outside read all records; set auth.secretName or http.tokenSecretName, or auth.allowAnonymous=true if that is meant" -}}
  {{- end -}}
{{- end -}}

{{- $claim := lookup "v1" "PersistentVolumeClaim" .Release.Namespace (printf "data-%s-0" $name) -}}
{{- $live := lookup "apps/v1" "StatefulSet" .Release.Namespace $name -}}
{{- if and .Release.IsUpgrade (not $live) (not $claim) -}}
  {{- range (lookup "apps/v1" "StatefulSet" .Release.Namespace "").items -}}
    {{- if deepEqual .spec.selector.matchLabels (include "weir.selector" $ | fromYaml) -}}
      {{- fail (printf "the volumes belong to the name %s, and pods named %s would start empty; set nameOverride and fullnameOverride as before" .metadata.name $name) -}}
    {{- end -}}
  {{- end -}}
{{- end -}}
{{- if $live }}{{ $claim = first $live.spec.volumeClaimTemplates }}{{ end -}}
{{- range $key, $value := dict "controllers" $controllers "clusterId" (include "weir.clusterId" .) -}}
  {{- $was := dig "metadata" "annotations" (print "weir/" $key) $value $claim -}}
  {{- if ne $was $value -}}
    {{- fail (printf "the volumes data-%s-* belong to a cluster with %s=%s, which cannot become %s; set the old value, or install under another name" $name $key $was $value) -}}
  {{- end -}}
{{- end -}}

{{- if $live -}}
  {{- $before := int $live.spec.replicas -}}
  {{- range untilStep $replicas $before 1 -}}
    {{- if not (has (toString .) (toStrings $.Values.drained)) -}}
      {{- fail (printf "node %d may hold records; run `weir node drain %d`, and then list it in the value `drained`" . .) -}}
    {{- end -}}
  {{- end -}}
  {{- range untilStep $before $replicas 1 -}}
    {{- if has (toString .) (toStrings $.Values.drained) -}}
      {{- fail (printf "node %d would get records again; take it out of the value `drained`, for example with --set-json 'drained=[]'" .) -}}
    {{- end -}}
  {{- end -}}
  {{- $ready := dig "status" "readyReplicas" 0 $live | int -}}
  {{- if and $ready (eq .Values.updateStrategy "RollingUpdate") -}}
    {{- if ne (get $live.spec.template.metadata.annotations "weir/protocol") (include "weir.protocol" .) -}}
      {{- fail "nodes with and without TLS or logins cannot reach each other; upgrade with updateStrategy=OnDelete, and then delete all pods at once" -}}
    {{- end -}}
    {{- /* A rolling update of parallel pods stops the last pod whatever the state of the others. */ -}}
    {{- $last := lookup "v1" "Pod" .Release.Namespace (printf "%s-%d" $name (sub $before 1)) -}}
    {{- range dig "status" "conditions" list $last -}}
      {{- if and (eq .type "Ready") (eq .status "True") (lt $ready $before) -}}
        {{- fail "a pod is not ready, and an update would stop a second one; wait for it, or upgrade with updateStrategy=OnDelete and delete that pod first" -}}
      {{- end -}}
    {{- end -}}
  {{- end -}}
{{- end -}}
{{- end }}
