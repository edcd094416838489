paths:
  /v1/panels:
    get:
      operationId: listPanels
      tags: [Dashboard]
      description: The [panels](dashboard.md#panels) of the wall, in their order.
      x-access: read
      x-acl: filtered
      responses:
        '200':
          description: The panels.
          content:
            application/json:
              schema:
                type: object
                required: [panels]
                properties:
                  panels: {type: array, items: {$ref: '#/components/schemas/Panel'}}
        default: {$ref: '#/components/responses/Error'}
    post:
      operationId: addPanel
      tags: [Dashboard]
      description: Pins `query` to the wall, unless it cannot run. With an `id` of your choice, the request is safe to repeat.
      x-access: write
      x-acl: Alter on weir:panels
      requestBody:
        required: true
        content:
          application/json:
            schema:
              allOf: [{$ref: '#/components/schemas/PanelFields'}]
              required: [query]
            example: {id: connections, title: Connections, query: weir_connections}
      responses:
        '200':
          description: The panel.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Panel'}
        default: {$ref: '#/components/responses/Error'}
  /v1/panels/{id}/result:
    get:
      operationId: getPanelResult
      tags: [Dashboard]
      description: Runs the panel's query as `/v1/query` does, with the rights that both you and its author have. It uses nothing outside the cluster.
      x-access: read
      x-acl: Describe on weir:panels
      parameters:
        - {name: id, in: path, required: true, schema: {type: string}, example: connections}
        - {name: range, in: query, schema: {type: string}}
        - {name: start, in: query, schema: {type: string}}
        - {name: end, in: query, schema: {type: string}}
        - {name: step, in: query, schema: {type: string}}
      responses:
        '200':
          description: The result, in the form of `/v1/query`.
          content:
            application/json:
              schema: {type: object, additionalProperties: true}
        default: {$ref: '#/components/responses/Error'}
  /v1/panels/{id}/move:
    post:
      operationId: movePanel
      tags: [Dashboard]
      description: Gives a panel another `position`; the first is 1.
      x-access: write
      x-acl: Alter on weir:panels
      parameters:
        - {name: id, in: path, required: true, schema: {type: string}, example: connections}
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [position]
              properties:
                position: {type: integer, minimum: 1}
            example: {position: 1}
      responses:
        '200':
          description: The panel.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Panel'}
        default: {$ref: '#/components/responses/Error'}
  /v1/panels/{id}:
    post:
      operationId: editPanel
      tags: [Dashboard]
      description: Changes the fields that the body has. A new `query` is tried first.
      x-access: write
      x-acl: Alter on weir:panels
      parameters:
        - {name: id, in: path, required: true, schema: {type: string}, example: connections}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/PanelFields'}
            example: {range: 1h}
      responses:
        '200':
          description: The panel.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Panel'}
        default: {$ref: '#/components/responses/Error'}
    delete:
      operationId: removePanel
      tags: [Dashboard]
      description: Removes a panel, and returns it.
      x-access: write
      x-acl: Alter on weir:panels
      parameters:
        - {name: id, in: path, required: true, schema: {type: string}, example: connections}
      responses:
        '200':
          description: The panel.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Panel'}
        default: {$ref: '#/components/responses/Error'}
  /v1/jobs/{job}/results:
    get:
      operationId: getJobResults
      tags: [Dashboard]
      description: >-
        The rows of a job whose windows end after `from_ms` and up to `to_ms`, read from its topic. The windows of a key that end in
        one `step_ms` become one row, with the `mean` and `max` of each column.
      x-access: read
      x-acl: Describe on weir:jobs
      parameters:
        - {name: job, in: path, required: true, schema: {type: string}, example: service_metrics}
        - {name: table, in: query, description: "The job's output; by default its first.", schema: {type: string}}
        - {name: from_ms, in: query, required: true, schema: {type: integer}, example: 1700000000000}
        - {name: to_ms, in: query, required: true, schema: {type: integer}, example: 1700003600000}
        - {name: step_ms, in: query, description: 'By default a 200th of the range, and at least a 2,000th.', schema: {type: integer}}
      responses:
        '200':
          description: The rows, by key and time.
          content:
            application/json:
              schema:
                type: object
                required: [topic, keys, metrics, rows, caveats]
                properties:
                  topic: {type: string}
                  keys: {type: array, items: {type: string}}
                  metrics: {type: array, items: {type: string}}
                  rows:
                    type: array
                    items:
                      type: object
                      properties:
                        key: {type: array, items: {type: string}}
                        start_ms: {type: integer, description: Of the last window of the step.}
                        end_ms: {type: integer}
                        windows: {type: integer}
                        mean: {type: array, items: {type: [number, 'null']}}
                        max: {type: array, items: {type: [number, 'null']}}
                  caveats: {$ref: '#/components/schemas/Caveats'}
        default: {$ref: '#/components/responses/Error'}
  /v1/jobs/{job}/window:
    get:
      operationId: getJobWindow
      tags: [Dashboard]
      description: >-
        The input records [behind the window](dashboard.md#the-records-behind-a-point) from `start_ms` to `end_ms`: those that were
        `counted`, and those that came `late`. `key.COLUMN=VALUE` restricts them to a key.
      x-access: read
      x-acl: Describe on weir:jobs
      parameters:
        - {name: job, in: path, required: true, schema: {type: string}, example: service_metrics}
        - {name: table, in: query, description: "The job's output; by default its first.", schema: {type: string}}
        - {name: start_ms, in: query, required: true, schema: {type: integer}, example: 1700000000000}
        - {name: end_ms, in: query, required: true, schema: {type: integer}, example: 1700000002000}
        - name: key
          in: query
          description: 'One `key.COLUMN=VALUE` for each key column that has to match; `NULL` stands for null.'
          style: form
          explode: true
          schema: {type: object, propertyNames: {pattern: '^key\.'}, additionalProperties: {type: string}}
        - {name: limit, in: query, schema: {type: integer, minimum: 0, maximum: 1000, default: 100}}
      responses:
        '200':
          description: The records.
          content:
            application/json:
              schema:
                type: object
                required: [topic, counted, late, caveats]
                properties:
                  topic: {type: string}
                  counted: {$ref: '#/components/schemas/WindowRecords'}
                  late: {$ref: '#/components/schemas/WindowRecords'}
                  caveats: {$ref: '#/components/schemas/Caveats'}
        default: {$ref: '#/components/responses/Error'}
components:
  schemas:
    PanelFields:
      type: object
      properties:
        id: {type: string, pattern: '^[a-z0-9_-]{1,64}$'}
        title: {type: string, description: 'One line of up to 200 bytes; by default the query.'}
        language: {enum: [promql, sql], description: By default it is told from the query's first word.}
        query: {type: string, description: 'Up to 8,192 bytes.'}
        range: {type: string, description: 'A time such as `15m`, or `all` for a SELECT. Empty: that of the wall.'}
    Panel:
      allOf: [{$ref: '#/components/schemas/PanelFields'}]
      required: [id, title, language, query, range, created_ms]
      properties:
        created_ms: {type: integer}
    WindowRecords:
      type: object
      required: [count, records]
      properties:
        count: {type: integer}
        records:
          type: array
          description: The earliest ones by event time.
          items:
            type: object
            properties:
              partition: {type: integer}
              offset: {type: integer}
              event_time_ms: {type: integer}
              value: {type: string, description: Its first 500 bytes.}
    Caveats:
      type: array
      description: What may be missing or wrong; docs/dashboard.md explains each.
      items:
        enum: [deleted, start, end, late_end, watermark, keys, key, lateness, job_start, time_only, unreadable]
