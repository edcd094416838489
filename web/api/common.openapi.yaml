# What all fragments share. The tags are the sections of docs/reference/http.md, in its order.
openapi: 3.1.0
info:
  title: Weir
  version: '1'
  description: >-
    The HTTP API of a node. If it needs a login (`weir.http.login`), any of the security schemes will do, and `x-acl` names the right that an operation
    needs; one marked `filtered` leaves out what the user may not see. Without logins, `x-access` says who may call: anybody who can reach the port may call
    operations marked `open` and `read`, and one marked `write` needs the token in `weir.http.token` or, without that setting, must come from the node's own machine.
tags:
  - name: Health and metrics
  - name: Login
  - name: Cluster
  - name: History
    description: >-
      [history.md](../monitor/history.md) explains both. `from_ms` and `to_ms` select a time, both ends included. The response has the newest `limit` entries of it (1,000 by
      default, at most 10,000), oldest first, and `more` says whether there are older ones. `complete` is false while the node cannot reach the log.
  - name: Topics
  - name: Records
  - name: Schema registry
    description: >-
      Confluent's REST API, with its bodies and errors. [schemas.md](../use/schemas.md) explains it, and which topic a subject belongs to.
  - name: Groups
  - name: Transactions
  - name: Jobs
    description: >-
      [`weir sql` and `weir job`](../use/jobs.md) call these routes over the Kafka protocol, so they need no HTTP listener. Any node serves them. With `id` and
      `revision` from `/v1/job-details` in its query, a change applies only to the job as you saw it, and is safe to repeat.
  - name: Mirrors
    description: >-
      [`weir mirror`](../operate/migrating-from-kafka.md) calls these routes over the Kafka protocol. Any node passes those under `/v1/mirrors` on to the leader of `__weir_mirrors`.
  - name: Dashboard
  - name: Sending metrics
    description: '[monitoring.md](../monitor/monitoring.md#over-http) describes the formats.'
  - name: Queries
    description: >-
      These routes also take their parameters as a form with POST, which counts as a read. Those below `/api/v1` follow Prometheus' API, so that
      [Grafana](../grafana/README.md) can use them.
  - name: Alerts
    description: '[alerts.md](../monitor/alerts.md) describes rules and notifications.'
  - name: Events
    description: '[events.md](../use/events.md#entities) explains versions and limits. A key has at most 1,024 bytes.'
  - name: Drills
components:
  securitySchemes:
    token: {type: http, scheme: bearer, description: 'The value of `weir.http.token`, which allows everything, or a JSON Web Token as for OAUTHBEARER.'}
    password: {type: http, scheme: basic, description: A user of PLAIN or SCRAM.}
    session: {type: apiKey, in: cookie, name: weir_session_PORT, description: Set by `POST /v1/login`. PORT is that of the URL.}
    certificate: {type: mutualTLS, description: Mapped to a user by `ssl.principal.mapping.rules`.}
  responses:
    Error:
      description: The request was refused, or has failed. 401 means that it lacks a login, and 403 a right.
      content:
        application/json:
          schema:
            type: object
            required: [error]
            properties:
              error:
                type: object
                required: [code, message]
                properties:
                  code: {type: string}
                  message: {type: string}
                  user: {type: string, description: 'In a 403 that names a missing ACL: the principal, such as `User:alice`.'}
                  right: {type: string, description: 'With `user`: the missing right, such as `Read on Topic orders`.'}
    PrometheusError:
      description: The query was refused, or has failed.
      content:
        application/json:
          schema: {type: object, properties: {status: {type: string}, errorType: {type: string}, error: {}}}
security: [{}, {token: []}, {password: []}, {session: []}, {certificate: []}]
