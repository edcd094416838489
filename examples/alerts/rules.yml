# Alerts on the rows of examples/monitoring.sql. `weir alert apply rules.yml` puts them in force; docs/monitor/alerts.md explains the fields.
groups:
- name: shop
  interval: 1s
  rules:
  - alert: ErrorRateHigh
    expr: service_metrics_error_rate > 0.15
    clear: 0.08
    for: 4s
    labels: {severity: critical}
    annotations:
      # The summary becomes the dashboard's headline. Here "39.22%" is cut to "39 %".
      summary: '{{ $labels.service }} fails {{ $value | humanizePercentage | reReplaceAll "([.][0-9]+)?%" " %" }} of its requests'
