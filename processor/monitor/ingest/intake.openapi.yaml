# The intake of metrics.
paths:
  /v1/metrics:
    post:
      operationId: sendMetrics
      tags: [Sending metrics]
      x-access: write
      x-acl: Write on the topic of metrics
      description: Samples as JSON or `application/x-ndjson`, or OpenTelemetry's OTLP as JSON or `application/x-protobuf`.
      requestBody:
        content:
          application/json: {schema: {}, example: {name: queue, labels: {queue: mail}, value: 7}}
          application/x-ndjson: {}
          application/x-protobuf: {}
      responses:
        '200': {description: Success., content: {application/json: {schema: {type: object, properties: {samples: {type: integer}}}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/otlp/v1/metrics:
    post:
      operationId: sendOtlpMetrics
      tags: [Sending metrics]
      x-access: write
      x-acl: Write on the topic of metrics
      description: OTLP, at Prometheus' path.
      requestBody:
        content:
          application/json:
            schema: {type: object, properties: {resourceMetrics: {type: array, items: {type: object}}}}
            example: {resourceMetrics: []}
          application/x-protobuf: {}
      responses: {'200': {description: Success., content: {application/json: {schema: {type: object}}}}, default: {$ref: '#/components/responses/Error'}}
  /api/v1/write:
    post:
      operationId: remoteWrite
      tags: [Sending metrics]
      x-access: write
      x-acl: Write on the topic of metrics
      x-example-status: 415  # the body is protobuf, which metrics_test.py sends
      description: Prometheus remote write 1.0 or 2.0.
      requestBody: {content: {application/x-protobuf: {}}}
      responses: {'204': {description: Stored.}, default: {$ref: '#/components/responses/Error'}}
  /api/v1/targets:
    get:
      operationId: listTargets
      tags: [Sending metrics]
      x-access: read
      x-acl: Describe on the cluster
      description: The [scrape targets](../monitor/monitoring.md#scraping) of all nodes, with their health. `state` and `scrapePool` select some.
      parameters: [{name: state, in: query, schema: {type: string}}, {name: scrapePool, in: query, schema: {type: string}}]
      responses:
        '200':
          description: Success.
          content:
            application/json:
              schema:
                type: object
                required: [status, data]
                properties:
                  status: {type: string}
                  data: {type: object, properties: {activeTargets: {type: array, items: {type: object}}, droppedTargets: {type: array, items: {type: object}}}}
        default: {$ref: '#/components/responses/Error'}
  /v1/targets/own:
    get:
      operationId: listOwnTargets
      tags: [Sending metrics]
      x-access: read
      x-acl: Describe on the cluster
      description: 'For other nodes: the targets that this one scrapes. Its form may change.'
      responses: {'200': {description: Success., content: {'*/*': {}}}, default: {$ref: '#/components/responses/Error'}}
  /v1/targets/resume:
    post:
      operationId: resumeTargets
      tags: [Sending metrics]
      x-access: write
      x-acl: Alter on the cluster
      description: Tries the targets again that were paused after a crash.
      responses:
        '200': {description: Success., content: {application/json: {schema: {type: object, required: [resumed], properties: {resumed: {type: integer}}}}}}
        default: {$ref: '#/components/responses/Error'}
