# The intake of OpenTelemetry's logs.
paths:
  /v1/logs:
    post:
      operationId: sendOtlpLogs
      tags: [Records]
      x-access: write
      x-acl: Write on the topic logs
      description: Writes each of [OpenTelemetry's log records](../monitor/shipping.md#opentelemetry) to the topic `logs`, which it creates if necessary. OTLP as JSON or `application/x-protobuf`.
      requestBody:
        content:
          application/json:
            schema: {type: object, properties: {resourceLogs: {type: array, items: {type: object}}}}
            example: {resourceLogs: [{scopeLogs: [{logRecords: [{severityNumber: 9, body: {stringValue: started}}]}]}]}
          application/x-protobuf: {}
      responses:
        '200': {description: The records are acknowledged. `partialSuccess` counts any that were refused., content: {application/json: {schema: {type: object}}, application/x-protobuf: {}}}
        default: {$ref: '#/components/responses/Error'}
  /v1/topics/{topic}/logs:
    post:
      operationId: sendOtlpLogsToTopic
      tags: [Records]
      x-access: write
      x-acl: Write on the topic
      description: The same as `/v1/logs`, for an existing topic.
      parameters: [{name: topic, in: path, required: true, schema: {type: string}, example: orders}]
      requestBody:
        content:
          application/json:
            schema: {type: object, properties: {resourceLogs: {type: array, items: {type: object}}}}
            example: {resourceLogs: [{scopeLogs: [{logRecords: [{severityNumber: 9, body: {stringValue: started}}]}]}]}
          application/x-protobuf: {}
      responses:
        '200': {description: The records are acknowledged. `partialSuccess` counts any that were refused., content: {application/json: {schema: {type: object}}, application/x-protobuf: {}}}
        default: {$ref: '#/components/responses/Error'}
