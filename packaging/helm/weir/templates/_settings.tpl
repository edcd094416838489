{{/* The settings that nodes and commands share. */}}
{{- define "weir.sharedSettings" -}}
config.providers: env,dir
config.providers.env.class: org.apache.kafka.common.config.provider.EnvVarConfigProvider
config.providers.dir.class: org.apache.kafka.common.config.provider.DirectoryConfigProvider
{{- if .Values.tls.secretName }}
ssl.truststore.location: /etc/weir/tls/ca.crt
ssl.certificate.location: /etc/weir/tls/tls.crt
ssl.key.location: /etc/weir/tls/tls.key
{{- end }}
{{- if .Values.auth.secretName }}
sasl.jaas.config: org.apache.kafka.common.security.scram.ScramLoginModule required username="weir-node" password="${dir:/etc/weir/pod:node-password}";
{{- end }}
{{- end }}

{{- define "weir.clientSettings" -}}
{{ include "weir.sharedSettings" . }}
bootstrap.servers: {{ range until (include "weir.controllers" . | int) }}{{ if . }},{{ end }}{{ include "weir.name" $ }}-{{ . }}.{{ include "weir.domain" $ }}:9095{{ end }}
security.protocol: {{ include "weir.protocol" . }}
{{- if .Values.auth.secretName }}
sasl.mechanism: SCRAM-SHA-512
{{- end }}
{{- end }}

{{/* What `settings` cannot override. start.sh adds what differs between the pods. */}}
{{- define "weir.fixedSettings" -}}
{{ include "weir.sharedSettings" . }}
controller.quorum.voters: {{ range until (include "weir.controllers" . | int) }}{{ if . }},{{ end }}{{ . }}@{{ include "weir.name" $ }}-{{ . }}.{{ include "weir.domain" $ }}:9093{{ end }}
controller.listener.names: CONTROLLER
inter.broker.listener.name: PEER
listener.security.protocol.map: {{ "CLIENT:*,EXTERNAL:*,PEER:*,CONTROLLER:*" | replace "*" (include "weir.protocol" .) }}
{{- if .Values.auth.secretName }}
authorizer.class.name: org.apache.kafka.metadata.authorizer.StandardAuthorizer
sasl.mechanism.controller.protocol: SCRAM-SHA-512
sasl.mechanism.inter.broker.protocol: SCRAM-SHA-512
listener.name.controller.sasl.enabled.mechanisms: SCRAM-SHA-512
listener.name.peer.sasl.enabled.mechanisms: SCRAM-SHA-512
{{- end }}
{{- with .Values.http.url }}
weir.http.advertised.url: {{ trimSuffix "/" . }}
{{- end }}
{{- end }}

{{/* Turns a map into a properties file for a variable, in which the kubelet would expand $(NAME) and halve $$. */}}
{{- define "weir.properties" -}}
{{- range $key, $value := . -}}
{{ $key }}={{ toString $value | replace "\\" "\\\\" | replace "\n" "\\n" | replace "\r" "\\r" | replace "$" "$$" | replace "$${" "${" }}
{{ end -}}
{{- end }}

{{- define "weir.serverProperties" -}}
{{- $all := include "weir.fixedSettings" . | fromYaml -}}
{{- $fixed := concat (keys $all) (splitList " " "node.id broker.id process.roles listeners advertised.listeners weir.http.listeners log.dir log.dirs metadata.log.dir broker.rack controller.quorum.bootstrap.servers") -}}
{{- $_ := set $all "default.replication.factor" (min 3 .Values.replicas) -}}
{{- $_ = set $all "min.insync.replicas" (lt (include "weir.controllers" . | int) 3 | ternary 1 2) -}}
{{- $_ = set $all "weir.sinks.dirs" "/var/lib/kafka/sinks" -}}
{{- if .Values.auth.secretName }}{{ $_ = set $all "sasl.enabled.mechanisms" "SCRAM-SHA-256,SCRAM-SHA-512" }}{{ end -}}
{{- range $key, $value := .Values.settings -}}
  {{- if has $key $fixed -}}
    {{- fail (printf "settings: the chart sets %s from its other values; remove it" $key) -}}
  {{- else if kindIs "map" $value -}}
    {{- fail (printf "settings: %s is a map; write whole names, and with --set escape their dots: 'settings.num\\.partitions=6'" $key) -}}
  {{- else if kindIs "slice" $value -}}
    {{- $value = join "," $value -}}
  {{- else if kindIs "float64" $value -}}
    {{- if ge $value 9007199254740992.0 }}{{ fail (printf "settings: Helm rounds a number as large as that of %s; put it in quotes" $key) }}{{ end -}}
    {{- $value = toJson $value -}}
  {{- end -}}
  {{- if not (kindIs "invalid" $value) -}}
    {{- if and (regexMatch "[.](password|token|secret|key|jaas.config|user.info)$" $key) (not (contains "${" (toString $value))) -}}
      {{- fail (printf "settings: %s would be readable in the pod's description; write ${env:NAME}, and take NAME from a secret in extraEnv" $key) -}}
    {{- end -}}
    {{- $_ = set $all $key $value -}}
  {{- end -}}
{{- end -}}
{{- if .Values.auth.secretName }}{{ $_ = set $all "super.users" (list "User:admin;User:weir-node" (get $all "super.users") | compact | join ";") }}{{ end -}}
{{- $service := printf "%[1]s,%[1]s.%[2]s,%[1]s.%[2]s.svc,%[1]s.%[2]s.svc.%[3]s" (include "weir.name" .) .Release.Namespace .Values.clusterDomain -}}
{{- $_ = set $all "weir.http.allowed.hosts" (list $service (get $all "weir.http.allowed.hosts") | compact | join ",") -}}
{{- include "weir.properties" $all -}}
{{- end }}
