apiVersion: v1
kind: Service
metadata:
  {{- include "weir.metadata" (list . "") | nindent 2 }}
spec:
  selector:
    {{- include "weir.selector" . | nindent 4 }}
  ports:
    - {name: kafka, port: 9092}
    - {name: {{ include "weir.scheme" . }}, appProtocol: {{ include "weir.scheme" . }}, port: 8080}
---
apiVersion: v1
kind: Service
metadata:
  {{- include "weir.metadata" (list . "-nodes") | nindent 2 }}
spec:
  clusterIP: None
  # A node needs the others to become ready, and may lead partitions before that.
  publishNotReadyAddresses: true
  selector:
    {{- include "weir.selector" . | nindent 4 }}
  ports:
    - {name: kafka, port: 9092}
    - {name: controller, port: 9093}
    - {name: peer, port: 9095}
{{- range $id, $address := .Values.external.addresses }}
{{- $port := splitList ":" $address | last }}
---
apiVersion: v1
kind: Service
metadata:
  {{- include "weir.metadata" (list $ (printf "-%d-external" $id)) | nindent 2 }}
  annotations: {{ toJson $.Values.external.annotations | replace "{host}" (trimSuffix (print ":" $port) $address | trimAll "[]") }}
spec:
  type: {{ $.Values.external.type }}
  publishNotReadyAddresses: true
  {{- with $.Values.external.loadBalancerSourceRanges }}
  loadBalancerSourceRanges: {{ toJson . }}
  {{- end }}
  selector:
    statefulset.kubernetes.io/pod-name: {{ include "weir.name" $ }}-{{ $id }}
  ports:
    - name: kafka
      port: {{ $port }}
      targetPort: external
      {{- if eq $.Values.external.type "NodePort" }}
      nodePort: {{ $port }}
      {{- end }}
{{- end }}
