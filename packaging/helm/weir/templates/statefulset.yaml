{{- include "weir.checks" . -}}
{{- $selector := include "weir.selector" . | fromYaml -}}
{{- $scheme := include "weir.scheme" . -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  {{- include "weir.metadata" (list . "") | nindent 2 }}
spec:
  replicas: {{ .Values.replicas }}
  serviceName: {{ include "weir.name" . }}-nodes
  # No pod is ready before a majority of the controllers runs.
  podManagementPolicy: Parallel
  updateStrategy: {type: {{ .Values.updateStrategy }}}
  minReadySeconds: {{ .Values.minReadySeconds }}
  selector:
    matchLabels: {{ toJson $selector }}
  template:
    metadata:
      labels: {{ merge (dict) $selector (.Values.podLabels | default dict) | toJson }}
      annotations:
        weir/protocol: {{ include "weir.protocol" . }}
        {{- with .Values.podAnnotations }}{{ toYaml . | nindent 8 }}{{ end }}
    spec:
      terminationGracePeriodSeconds: {{ .Values.terminationGracePeriodSeconds }}
      topologySpreadConstraints:
        - topologyKey: {{ .Values.rack.nodeLabel | default "topology.kubernetes.io/zone" | quote }}
          maxSkew: 1
          whenUnsatisfiable: {{ eq .Values.spread.zones "required" | ternary "DoNotSchedule" "ScheduleAnyway" }}
          labelSelector:
            matchLabels: {{ toJson $selector }}
      affinity:
        podAntiAffinity:
          {{- $term := dict "topologyKey" "kubernetes.io/hostname" "labelSelector" (dict "matchLabels" $selector) }}
          {{ .Values.spread.machines }}DuringSchedulingIgnoredDuringExecution:
            - {{ eq .Values.spread.machines "required" | ternary $term (dict "weight" 100 "podAffinityTerm" $term) | toJson }}
      {{- with include "weir.serviceAccount" . }}
      serviceAccountName: {{ quote . }}
      {{- end }}
      automountServiceAccountToken: {{ dig "serviceAccount" "automount" false .Values.AsMap }}
      # The variables for a service named kafka-… would be read as settings.
      enableServiceLinks: false
      securityContext: {{ toJson .Values.podSecurityContext }}
      {{- range $key, $value := pick .Values "imagePullSecrets" "nodeSelector" "tolerations" "priorityClassName" }}
      {{- if $value }}
      {{ $key }}: {{ toJson $value }}
      {{- end }}
      {{- end }}
      volumes:
        - {name: tmp, emptyDir: {}}
        - {name: pod, emptyDir: {medium: Memory}}
        - {name: files, configMap: {name: {{ include "weir.name" . }}-files}}
        {{- range $name, $keys := dict "tls" (list "tls.crt" "tls.key" "ca.crt") "auth" (list "admin-password" "node-password") }}
        {{- with (get $.Values $name).secretName }}
        - name: {{ $name }}
          secret:
            secretName: {{ quote . }}
            defaultMode: 288  # 0440
            items:
              {{- range $keys }}
              - {key: {{ . }}, path: {{ . }}}
              {{- end }}
        {{- end }}
        {{- end }}
        {{- with .Values.secretFiles.secretName }}
        - {name: secrets, secret: {secretName: {{ quote . }}, defaultMode: 288}}
        {{- end }}
        {{- with .Values.extraVolumes }}{{ toYaml . | nindent 8 }}{{ end }}
      {{- if .Values.rack.nodeLabel }}
        - name: account
          projected:
            sources:
              - serviceAccountToken: {path: token}
              - configMap: {name: kube-root-ca.crt}
      # Only this container gets a token for the API server.
      initContainers:
        - name: zone
          command: [bash, -c, 'weir zone "$MACHINE" --label="$LABEL" >/etc/weir/pod/zone']
          env:
            - {name: MACHINE, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
            - {name: LABEL, value: {{ quote .Values.rack.nodeLabel }}}
          {{- include "weir.container" . | nindent 10 }}
            - {name: account, mountPath: /var/run/secrets/kubernetes.io/serviceaccount, readOnly: true}
      {{- end }}
      containers:
        - name: weir
          # The script and the settings are in the pod itself, so that an upgrade cannot reach the pods of an earlier revision.
          command:
            - bash
            - -c
            - |
              {{- .Files.Get "start.sh" | replace "\r" "" | trim | nindent 14 }}
            - start.sh
          {{- with .Values.extraArgs }}
          args: {{ toJson . }}
          {{- end }}
          env:
            - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
            - {name: ZONE, valueFrom: {fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}}}
            - {name: NODES_DOMAIN, value: {{ include "weir.domain" . }}}
            - {name: CLUSTER_ID, value: {{ include "weir.clusterId" . | quote }}}
            - {name: SERVER_PROPERTIES, value: {{ include "weir.serverProperties" . | toJson }}}
            - {name: CLIENT_PROPERTIES, value: {{ include "weir.clientSettings" . | fromYaml | include "weir.properties" | toJson }}}
            - {name: HTTP_SCHEME, value: {{ $scheme }}}
            - {name: WEIR_COMMAND_CONFIG, value: /etc/weir/pod/client.properties}
            {{- with .Values.external.addresses }}
            - {name: EXTERNAL_ADDRESSES, value: {{ join " " . | quote }}}
            {{- end }}
            {{- with .Values.http.tokenSecretName }}
            - {name: KAFKA_WEIR_HTTP_TOKEN, valueFrom: {secretKeyRef: {name: {{ quote . }}, key: token}}}
            {{- end }}
            {{- with .Values.extraEnv }}{{ toYaml . | nindent 12 }}{{ end }}
          ports:
            - {name: kafka, containerPort: 9092}
            - {name: controller, containerPort: 9093}
            - {name: external, containerPort: 9094}
            - {name: peer, containerPort: 9095}
            - {name: http, containerPort: 8080}
          # The port opens when the logs are recovered. A restart does not help a node that waits for the others.
          startupProbe:
            httpGet: {path: /healthz, port: http, scheme: {{ upper $scheme }}}
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: {{ div .Values.startupSeconds 2 }}
          livenessProbe:
            httpGet: {path: /healthz, port: http, scheme: {{ upper $scheme }}}
            periodSeconds: 10
            timeoutSeconds: 10
            failureThreshold: 6
            terminationGracePeriodSeconds: 10  # a stuck node cannot stop in order
          readinessProbe:
            httpGet: {path: "/readyz?rolling", port: http, scheme: {{ upper $scheme }}}
            periodSeconds: 2
            timeoutSeconds: 5
          {{- include "weir.container" . | nindent 10 }}
            # With a subPath, the kubelet would not renew the files.
            - {name: tmp, mountPath: /tmp}
            - {name: files, mountPath: /etc/weir/files, readOnly: true}
            {{- range list "tls" "auth" }}
            {{- if (get $.Values .).secretName }}
            - {name: {{ . }}, mountPath: /etc/weir/{{ . }}, readOnly: true}
            {{- end }}
            {{- end }}
            - {name: data, mountPath: /var/lib/kafka/data}
            {{- if .Values.secretFiles.secretName }}
            - {name: secrets, mountPath: /etc/kafka/secrets, readOnly: true}
            {{- end }}
            {{- with .Values.extraVolumeMounts }}{{ toYaml . | nindent 12 }}{{ end }}
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
        # This template is immutable, so the API server itself refuses to change these two.
        annotations:
          weir/clusterId: {{ include "weir.clusterId" . | quote }}
          weir/controllers: {{ include "weir.controllers" . | quote }}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests: {storage: {{ .Values.storage.size }}}
