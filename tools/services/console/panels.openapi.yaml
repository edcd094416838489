paths:
  /v1/panels:
    get:
      operationId: listPanels
      tags: [Dashboard]
      description: The [panels](../monitor/dashboard.md#panels) of the wall, in their order.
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
