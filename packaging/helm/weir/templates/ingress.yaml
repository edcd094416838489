{{- if .Values.ingress.enabled }}
{{- $url := urlParse .Values.http.url }}
{{- $nginx := dict "nginx.ingress.kubernetes.io/backend-protocol" (include "weir.scheme" . | upper) "nginx.ingress.kubernetes.io/proxy-body-size" "4m" }}
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  {{- include "weir.metadata" (list . "") | nindent 2 }}
  annotations: {{ mergeOverwrite $nginx (.Values.ingress.annotations | default dict) | toJson }}
spec:
  {{- with .Values.ingress.className }}
  ingressClassName: {{ quote . }}
  {{- end }}
  {{- with .Values.ingress.tlsSecretName }}
  tls:
    - {hosts: [{{ quote $url.hostname }}], secretName: {{ quote . }}}
  {{- end }}
  rules:
    - host: {{ quote $url.hostname }}
      http:
        paths:
          - path: {{ trimSuffix "/" $url.path | default "/" }}
            pathType: Prefix
            backend:
              service: {name: {{ include "weir.name" . }}, port: {number: 8080}}
{{- end }}
