# Queries, and Prometheus' API for them.
paths:
  /v1/query:
    get:
      operationId: query
      tags: [Queries]
      x-access: read
      x-acl: filtered
      description: PromQL in `query`, or a SELECT in `sql`; see [the parameters](../monitor/promql.md#over-http). A SELECT that uses anything outside the cluster is [an action](#actions).
      parameters:
        - {name: query, in: query, schema: {type: string}, example: queue}
        - {name: sql, in: query, schema: {type: string}}
        - {name: time, in: query, schema: {type: string}}
        - {name: range, in: query, schema: {type: string}}
        - {name: start, in: query, schema: {type: string}}
        - {name: end, in: query, schema: {type: string}}
        - {name: step, in: query, schema: {type: string}}
      responses:
        '200':
          description: Success.
          content:
            application/json:
              schema:
                type: object
                properties:
                  resultType: {type: string}
                  result: {type: array}
                  columns: {type: array}
                  window_ms: {type: integer, description: 'The length of the windows, if the SELECT has windows of fixed times.'}
                  rows: {type: array, items: {type: array}}
                  records: {type: integer}
                  complete: {type: boolean}
                  skipped: {type: integer}
                  first_skipped: {type: string}
                  misfits: {type: string, description: A sentence about values of a wrong type that count as NULL; empty if there were none.}
                  late: {type: integer}
                  assumed: {type: array, items: {$ref: '#/components/schemas/ClusterTable'}}
        default: {$ref: '#/components/responses/Error'}
    post:
      operationId: queryByForm
      tags: [Queries]
      x-access: read
      x-acl: filtered
      x-same-as-get: true
      description: The same as GET, with the parameters in a form.
      requestBody:
        content:
          application/x-www-form-urlencoded:
            schema:
              type: object
              properties:
                query: {type: string}
                sql: {type: string}
                time: {type: string}
                range: {type: string}
                start: {type: string}
                end: {type: string}
                step: {type: string}
            example: {query: queue}
      responses:
        '200':
          description: Success.
          content:
            application/json:
              schema:
                type: object
                properties:
                  resultType: {type: string}
                  result: {type: array}
                  columns: {type: array}
                  window_ms: {type: integer, description: 'The length of the windows, if the SELECT has windows of fixed times.'}
                  rows: {type: array, items: {type: array}}
                  records: {type: integer}
                  complete: {type: boolean}
                  skipped: {type: integer}
                  first_skipped: {type: string}
                  misfits: {type: string, description: A sentence about values of a wrong type that count as NULL; empty if there were none.}
                  late: {type: integer}
                  assumed: {type: array, items: {$ref: '#/components/schemas/ClusterTable'}}
        default: {$ref: '#/components/responses/Error'}
  /v1/query/functions:
    get:
      operationId: listQueryFunctions
      tags: [Queries]
      x-access: read
      x-acl: none
      description: The names of the PromQL functions, for completion.
      responses:
        '200': {description: Success., content: {application/json: {schema: {type: array, items: {type: string}}}}}
        default: {$ref: '#/components/responses/Error'}
  /v1/query/tables:
    get:
      operationId: listQueryTables
      tags: [Queries]
      x-access: read
      x-acl: filtered
      description: The names that a SELECT can use, for completion.
      responses:
        '200':
          description: Success.
          content:
            application/json:
              schema:
                type: object
                required: [tables]
                properties:
                  tables: {type: array, items: {type: object, properties: {name: {type: string}, columns: {type: array, items: {type: object}}}}}
                  topics: {type: array, items: {type: string}}
                  functions: {type: array, items: {type: string}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/query:
    get:
      operationId: queryInstant
      tags: [Queries]
      x-access: read
      x-acl: filtered
      description: 'The value of `query` at `time` (default: the present).'
      parameters:
        - {name: query, in: query, required: true, schema: {type: string}, example: queue}
        - {name: time, in: query, schema: {type: string}}
        - {name: limit, in: query, schema: {type: integer}}
        - {name: lookback_delta, in: query, schema: {type: string}}
      responses:
        '200':
          description: Success.
          content:
            application/json:
              schema: {type: object, required: [status, data], properties: {status: {type: string}, data: {$ref: '#/components/schemas/PromqlResult'}}}
        default: {$ref: '#/components/responses/PrometheusError'}
    post:
      operationId: queryInstantByForm
      tags: [Queries]
      x-access: read
      x-acl: filtered
      x-same-as-get: true
      description: The same as GET, with the parameters in a form.
      requestBody:
        content:
          application/x-www-form-urlencoded: {schema: {type: object, properties: {query: {type: string}, time: {type: string}}}, example: {query: queue}}
      responses:
        '200':
          description: Success.
          content:
            application/json:
              schema: {type: object, required: [status, data], properties: {status: {type: string}, data: {$ref: '#/components/schemas/PromqlResult'}}}
        default: {$ref: '#/components/responses/PrometheusError'}
  /api/v1/query_range:
    get:
      operationId: queryRange
      tags: [Queries]
      x-access: read
      x-acl: filtered
      description: Its values from `start` to `end`, every `step`.
      parameters:
        - {name: query, in: query, required: true, schema: {type: string}, example: '1'}
        - {name: start, in: query, required: true, schema: {type: string}, example: '0'}
        - {name: end, in: query, required: true, schema: {type: string}, example: '60'}
        - {name: step, in: query, required: true, schema: {type: string}, example: '10'}
        - {name: limit, in: query, schema: {type: integer}}
        - {name: lookback_delta, in: query, schema: {type: string}}
      responses:
        '200':
          description: Success.
          content:
            application/json:
              schema: {type: object, required: [status, data], properties: {status: {type: string}, data: {$ref: '#/components/schemas/PromqlResult'}}}
        default: {$ref: '#/components/responses/PrometheusError'}
    post:
      operationId: queryRangeByForm
      tags: [Queries]
      x-access: read
      x-acl: filtered
      x-same-as-get: true
      description: The same as GET, with the parameters in a form.
      requestBody:
        content:
          application/x-www-form-urlencoded:
            schema: {type: object, properties: {query: {type: string}, start: {type: string}, end: {type: string}, step: {type: string}}}
            example: {query: '1', start: '0', end: '60', step: '10'}
      responses:
        '200':
          description: Success.
          content:
            application/json:
              schema: {type: object, required: [status, data], properties: {status: {type: string}, data: {$ref: '#/components/schemas/PromqlResult'}}}
        default: {$ref: '#/components/responses/PrometheusError'}
  /api/v1/series:
    get:
      operationId: listSeries
      tags: [Queries]
      x-access: read
      x-acl: filtered
      description: The series that `match[]` selects, optionally between `start` and `end`.
      parameters:
        - {name: 'match[]', in: query, required: true, schema: {type: array, items: {type: string}}, example: [queue]}
        - {name: start, in: query, schema: {type: string}}
        - {name: end, in: query, schema: {type: string}}
        - {name: limit, in: query, schema: {type: integer}}
      responses:
        '200':
          description: Success.
          content:
            application/json:
              schema:
                type: object
                required: [status, data]
                properties: {status: {type: string}, data: {type: array, items: {type: object, additionalProperties: {type: string}}}}
        default: {$ref: '#/components/responses/PrometheusError'}
    post:
      operationId: listSeriesByForm
      tags: [Queries]
      x-access: read
      x-acl: filtered
      x-same-as-get: true
      description: The same as GET, with the parameters in a form.
      requestBody:
        content:
          application/x-www-form-urlencoded:
            schema: {type: object, properties: {'match[]': {type: array, items: {type: string}}, start: {type: string}, end: {type: string}}}
            example: {'match[]': [queue]}
      responses:
        '200':
          description: Success.
          content:
            application/json:
              schema:
                type: object
                required: [status, data]
                properties: {status: {type: string}, data: {type: array, items: {type: object, additionalProperties: {type: string}}}}
        default: {$ref: '#/components/responses/PrometheusError'}
  /api/v1/labels:
    get:
      operationId: listLabels
      tags: [Queries]
      x-access: read
      x-acl: filtered
      description: Label names. `match[]`, `start` and `end` are optional.
      parameters:
        - {name: 'match[]', in: query, schema: {type: array, items: {type: string}}, example: [queue]}
        - {name: start, in: query, schema: {type: string}}
        - {name: end, in: query, schema: {type: string}}
        - {name: limit, in: query, schema: {type: integer}}
      responses:
        '200':
          description: Success.
          content:
            application/json:
              schema: {type: object, required: [status, data], properties: {status: {type: string}, data: {type: array, items: {type: string}}}}
        default: {$ref: '#/components/responses/PrometheusError'}
    post:
      operationId: listLabelsByForm
      tags: [Queries]
      x-access: read
      x-acl: filtered
      x-same-as-get: true
      description: The same as GET, with the parameters in a form.
      requestBody:
        content:
          application/x-www-form-urlencoded:
            schema: {type: object, properties: {'match[]': {type: array, items: {type: string}}, start: {type: string}, end: {type: string}}}
            example: {'match[]': [queue]}
      responses:
        '200':
          description: Success.
          content:
            application/json:
              schema: {type: object, required: [status, data], properties: {status: {type: string}, data: {type: array, items: {type: string}}}}
        default: {$ref: '#/components/responses/PrometheusError'}
  /api/v1/label/{label}/values:
    get:
      operationId: listLabelValues
      tags: [Queries]
      x-access: read
      x-acl: filtered
      description: The values of a label, with the same parameters.
      parameters:
        - {name: label, in: path, required: true, schema: {type: string}, example: node}
        - {name: 'match[]', in: query, schema: {type: array, items: {type: string}}}
        - {name: start, in: query, schema: {type: string}}
        - {name: end, in: query, schema: {type: string}}
        - {name: limit, in: query, schema: {type: integer}}
      responses:
        '200':
          description: Success.
          content:
            application/json:
              schema: {type: object, required: [status, data], properties: {status: {type: string}, data: {type: array, items: {type: string}}}}
        default: {$ref: '#/components/responses/PrometheusError'}
  /api/v1/metadata:
    get:
      operationId: getMetricMetadata
      tags: [Queries]
      x-access: read
      x-acl: none
      description: The types and descriptions of Weir's own metrics. `metric` selects one.
      parameters: [{name: metric, in: query, schema: {type: string}}]
      responses:
        '200':
          description: Success.
          content: {application/json: {schema: {type: object, required: [status, data], properties: {status: {type: string}, data: {type: object}}}}}
        default: {$ref: '#/components/responses/PrometheusError'}
  /api/v1/query_exemplars:
    get:
      operationId: listExemplars
      tags: [Queries]
      x-access: read
      x-acl: none
      description: Always empty, because exemplars are not stored.
      responses:
        '200':
          description: Success.
          content: {application/json: {schema: {type: object, required: [status, data], properties: {status: {type: string}, data: {type: array}}}}}
        default: {$ref: '#/components/responses/PrometheusError'}
  /api/v1/format_query:
    get:
      operationId: formatQuery
      tags: [Queries]
      x-access: read
      x-acl: none
      description: '`query`, formatted.'
      parameters: [{name: query, in: query, required: true, schema: {type: string}, example: '1'}]
      responses:
        '200':
          description: Success.
          content: {application/json: {schema: {type: object, required: [status, data], properties: {status: {type: string}, data: {type: string}}}}}
        default: {$ref: '#/components/responses/PrometheusError'}
    post:
      operationId: formatQueryByForm
      tags: [Queries]
      x-access: read
      x-acl: none
      x-same-as-get: true
      description: The same as GET, with the parameters in a form.
      requestBody: {content: {application/x-www-form-urlencoded: {schema: {type: object, properties: {query: {type: string}}}, example: {query: '1'}}}}
      responses:
        '200':
          description: Success.
          content: {application/json: {schema: {type: object, required: [status, data], properties: {status: {type: string}, data: {type: string}}}}}
        default: {$ref: '#/components/responses/PrometheusError'}
  /api/v1/status/buildinfo:
    get:
      operationId: getBuildInfo
      tags: [Queries]
      x-access: read
      x-acl: none
      description: The version, as Grafana asks for it.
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
                  data: {type: object, properties: {version: {type: string}, application: {type: string}, revision: {type: string}}}
        default: {$ref: '#/components/responses/PrometheusError'}
components:
  schemas:
    PromqlResult:
      type: object
      required: [resultType, result]
      properties: {resultType: {type: string}, result: {type: array}}
