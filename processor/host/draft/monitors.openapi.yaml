paths:
  /v1/monitors/draft:
    post:
      operationId: draftMonitor
      tags: [Jobs]
      description: Samples a topic, and writes the job and the rules that [monitor it](../monitor/logs.md). It changes nothing. `weir monitor add` asks this, and then submits both.
      x-access: read
      x-acl: Read on the topic
      x-example-status: 404
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [topic]
              additionalProperties: false
              properties:
                topic: {type: string}
                name: {type: string}
                by: {type: array, items: {type: string}}
                value: {type: string}
                error: {type: string}
                time: {type: string}
                zone: {type: string}
                window_ms: {type: integer, default: 60000}
                alerts: {type: array, items: {type: string}}
            example: {topic: access, by: [host], error: status >= 500, alerts: [error_rate > 0.05]}
      responses:
        '200':
          description: The draft.
          content:
            application/json:
              schema:
                type: object
                properties:
                  name: {type: string}
                  sampled: {type: integer, description: How many records were looked at.}
                  fields:
                    type: array
                    items:
                      type: object
                      properties:
                        name: {type: string}
                        kind: {type: string, enum: [number, text, boolean, time]}
                        distinct: {type: integer, description: Values in the sample.}
                        example: {type: string}
                  notes: {type: array, items: {type: string}, description: 'What was inferred, and what is left out.'}
                  script: {type: string, description: The job.}
                  preview: {type: string, description: A SELECT of its first rows.}
                  rules: {type: string, description: A rule file; empty without alerts.}
                  rules_file: {type: string, description: The name for these rules.}
                  left_out_topic: {type: string, description: It gets the records that the job cannot use.}
                  columns: {type: array, items: {type: string}, description: The numbers of the result.}
                  metrics: {type: array, items: {type: string}, description: The name of the metric of each column.}
                  wall: {type: string, description: The address of the wall; empty if this node has no dashboard.}
        default: {$ref: '#/components/responses/Error'}
