# Alertmanager's API.
paths:
  /api/v2/alerts:
    post:
      operationId: pushAlerts
      tags: [Alerts]
      x-access: write
      x-acl: Alter on weir:rules
      description: Takes alerts as Alertmanager does, so Prometheus can send its own here.
      requestBody:
        content: {application/json: {schema: {type: array, items: {$ref: '#/components/schemas/AlertmanagerAlert'}}, example: [{labels: {alertname: Raised}}]}}
      responses: {'200': {description: Success., content: {application/json: {schema: {type: object}}}}, default: {$ref: '#/components/responses/Error'}}
    get:
      operationId: listAlertmanagerAlerts
      tags: [Alerts]
      x-access: read
      x-acl: Describe on weir:rules
      description: >-
        The firing alerts, in Alertmanager's format. Takes `filter` (matchers), `receiver` (a regular expression), and `active`, `silenced` or
        `inhibited` set to `false`.
      parameters:
        - {name: filter, in: query, schema: {type: array, items: {type: string}}}
        - {name: receiver, in: query, schema: {type: string}}
        - {name: active, in: query, schema: {type: boolean}}
        - {name: silenced, in: query, schema: {type: boolean}}
        - {name: inhibited, in: query, schema: {type: boolean}}
      responses:
        '200': {description: Success., content: {application/json: {schema: {type: array, items: {$ref: '#/components/schemas/AlertmanagerAlert'}}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v2/alerts/groups:
    get:
      operationId: listAlertmanagerGroups
      tags: [Alerts]
      x-access: read
      x-acl: Describe on weir:rules
      description: The same, by group.
      parameters:
        - {name: filter, in: query, schema: {type: array, items: {type: string}}}
        - {name: receiver, in: query, schema: {type: string}}
        - {name: active, in: query, schema: {type: boolean}}
        - {name: silenced, in: query, schema: {type: boolean}}
        - {name: inhibited, in: query, schema: {type: boolean}}
        - {name: muted, in: query, schema: {type: boolean}}
      responses:
        '200':
          description: Success.
          content:
            application/json:
              schema:
                type: array
                items:
                  type: object
                  properties:
                    labels: {type: object, additionalProperties: {type: string}}
                    receiver: {type: object, properties: {name: {type: string}}}
                    alerts: {type: array, items: {$ref: '#/components/schemas/AlertmanagerAlert'}}
        default: {$ref: '#/components/responses/Error'}
  /api/v2/silences:
    post:
      operationId: setAlertmanagerSilence
      tags: [Alerts]
      x-access: write
      x-acl: Alter on weir:rules
      description: Adds a silence in Alertmanager's format, or changes the one with its `id`.
      requestBody:
        content:
          application/json:
            schema: {$ref: '#/components/schemas/AlertmanagerSilence'}
            example: {matchers: [{name: alertname, value: Slow}], endsAt: '2100-01-01T00:00:00Z'}
      responses:
        '200': {description: Success., content: {application/json: {schema: {type: object, required: [silenceID], properties: {silenceID: {type: string}}}}}}
        default: {$ref: '#/components/responses/Error'}
    get:
      operationId: listAlertmanagerSilences
      tags: [Alerts]
      x-access: read
      x-acl: Describe on weir:rules
      description: The silences; with `filter`, those that have these matchers.
      parameters:
        - {name: filter, in: query, schema: {type: array, items: {type: string}}}
        - {name: active, in: query, schema: {type: boolean}}
        - {name: pending, in: query, schema: {type: boolean}}
        - {name: expired, in: query, schema: {type: boolean}}
      responses:
        '200': {description: Success., content: {application/json: {schema: {type: array, items: {$ref: '#/components/schemas/AlertmanagerSilence'}}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v2/silence/{id}:
    get:
      operationId: getAlertmanagerSilence
      tags: [Alerts]
      x-access: read
      x-acl: Describe on weir:rules
      description: One of them.
      parameters: [{name: id, in: path, required: true, schema: {type: string}, example: 5f2b9c1e}]
      responses:
        '200': {description: Success., content: {application/json: {schema: {$ref: '#/components/schemas/AlertmanagerSilence'}}}}
        default: {$ref: '#/components/responses/Error'}
    delete:
      operationId: endAlertmanagerSilence
      tags: [Alerts]
      x-access: write
      x-acl: Alter on weir:rules
      description: Ends it.
      parameters: [{name: id, in: path, required: true, schema: {type: string}, example: 5f2b9c1e}]
      responses: {'200': {description: Success., content: {application/json: {schema: {type: object}}}}, default: {$ref: '#/components/responses/Error'}}
  /api/v2/receivers:
    get:
      operationId: listReceivers
      tags: [Alerts]
      x-access: read
      x-acl: Describe on weir:rules
      description: The receivers' names.
      responses:
        '200': {description: Success., content: {application/json: {schema: {type: array, items: {type: object, properties: {name: {type: string}}}}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v2/status:
    get:
      operationId: getAlertmanagerStatus
      tags: [Alerts]
      x-access: read
      x-acl: Describe on weir:rules
      description: The configuration of notifications, and the version of this API.
      responses:
        '200':
          description: Success.
          content:
            application/json:
              schema:
                type: object
                properties:
                  uptime: {type: string}
                  cluster: {type: object}
                  config: {type: object, properties: {original: {type: string}}}
                  versionInfo: {type: object}
        default: {$ref: '#/components/responses/Error'}
components:
  schemas:
    AlertmanagerAlert:
      type: object
      required: [labels]
      properties:
        labels: {type: object, additionalProperties: {type: string}}
        annotations: {type: object, additionalProperties: {type: string}}
        startsAt: {type: string}
        endsAt: {type: string}
        updatedAt: {type: string}
        fingerprint: {type: string}
        receivers: {type: array, items: {type: object, properties: {name: {type: string}}}}
        status: {type: object}
    AlertmanagerSilence:
      type: object
      required: [matchers, endsAt]
      properties:
        id: {type: string}
        matchers:
          type: array
          items: {type: object, properties: {name: {type: string}, value: {type: string}, isRegex: {type: boolean}, isEqual: {type: boolean}}}
        startsAt: {type: string}
        endsAt: {type: string}
        updatedAt: {type: string}
        createdBy: {type: string}
        comment: {type: string}
        status: {type: object, properties: {state: {type: string}}}
