paths:
  /v1/health:
    get:
      operationId: getHealth
      tags: [Health and metrics]
      description: >-
        The [diagnosis](health.md) of the cluster: its status, and its problems with their next steps, worst first.
        The response is 200 also when the cluster is unhealthy.
      x-access: read
      x-acl: filtered
      responses:
        '200':
          description: The diagnosis.
          content:
            application/json:
              schema:
                type: object
                required: [status, problems]
                properties:
                  status: {type: string, enum: [ok, warning, critical]}
                  problems: {type: array, items: {$ref: '#/components/schemas/Problem'}}
                  incidents: {type: array, items: {$ref: '#/components/schemas/Incident'}}
                  mutes: {type: array, items: {$ref: '#/components/schemas/Mute'}}
        default: {$ref: '#/components/responses/Error'}
  /v1/health/mute:
    post:
      operationId: muteProblem
      tags: [Health and metrics]
      description: '[Mutes](health.md#mutes) a problem on all nodes, also one that has not begun. Without `for_ms`, the mute lasts until it is ended.'
      x-access: write
      x-acl: Alter on the cluster
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [kind, subject]
              properties:
                kind: {type: string}
                subject: {type: string, maxLength: 1000}
                for_ms: {type: integer, minimum: 1, maximum: 31536000000}
            example: {kind: node_down, subject: '3', for_ms: 3600000}
      responses:
        '200':
          description: The mute. Its further field `present` says whether the node's diagnosis lists the problem now.
          content: {application/json: {schema: {$ref: '#/components/schemas/Mute'}}}
        default: {$ref: '#/components/responses/Error'}
  /v1/health/unmute:
    post:
      operationId: unmuteProblem
      tags: [Health and metrics]
      description: Ends a mute. 404 if there is no mute of this `kind` and `subject`.
      x-access: write
      x-acl: Alter on the cluster
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [kind, subject]
              properties:
                kind: {type: string}
                subject: {type: string}
            example: {kind: node_down, subject: '3'}
      responses:
        '200':
          description: The mute that has ended.
          content: {application/json: {schema: {$ref: '#/components/schemas/Mute'}}}
        default: {$ref: '#/components/responses/Error'}
  /v1/drained:
    get:
      operationId: listDrainedPositions
      tags: [Health and metrics]
      description: The `positions` of groups that are below the end of a partition, but have no record left to read. `weir group` gives them a lag of 0.
      x-access: read
      x-acl: filtered
      responses:
        '200':
          description: Success.
          content:
            application/json:
              schema:
                type: object
                required: [positions]
                properties:
                  positions:
                    type: array
                    items:
                      type: object
                      properties: {group: {type: string}, topic: {type: string}, partition: {type: integer}, committed: {type: integer}, end: {type: integer}}
        default: {$ref: '#/components/responses/Error'}
  /v1/progress:
    get:
      operationId: getGroupProgress
      tags: [Health and metrics]
      description: The list `groups` holds the group that the parameter `group` names, if it exists. `weir group describe` takes the rates and the rebalances from it.
      x-access: read
      x-acl: filtered
      parameters:
        - {name: group, in: query, schema: {type: string}}
      responses:
        '200':
          description: Success.
          content:
            application/json:
              schema:
                type: object
                required: [groups]
                properties: {time_ms: {type: integer}, groups: {type: array, items: {$ref: '#/components/schemas/GroupView'}}}
        default: {$ref: '#/components/responses/Error'}
components:
  schemas:
    Incident:
      type: object
      required: [id, severity, effect, headline, causes, consequences]
      properties:
        id: {type: string}
        severity: {type: string, enum: [warning, critical]}
        since_ms: {type: [integer, 'null']}
        effect: {type: string}
        headline: {type: string}
        causes: {type: array, items: {type: integer}, description: Indexes of the problems.}
        consequences: {type: array, items: {type: integer}}
    Mute:
      type: object
      required: [kind, subject, severity, since_ms, until_ms, user]
      properties:
        kind: {type: string}
        subject: {type: string}
        severity: {type: string, enum: [info, warning, critical], description: The highest that the mute covers.}
        since_ms: {type: integer}
        until_ms: {type: [integer, 'null']}
        user: {type: [string, 'null']}
    Problem:
      type: object
      required: [kind, severity, subject, since_ms, message, blocks, next, button, link, values]
      properties:
        kind: {type: string}
        severity: {type: string, enum: [info, warning, critical]}
        subject: {type: string}
        since_ms: {type: integer}
        message: {type: string}
        blocks:
          type: array
          items:
            type: object
            properties:
              kind: {type: string, enum: [group, job]}
              name: {type: string}
        next: {type: string, description: A command.}
        button:
          type: object
          properties:
            label: {type: string}
            method: {type: [string, 'null'], description: 'If null, the path is a page of the dashboard.'}
            path: {type: string}
            body: {type: [object, 'null']}
            destructive: {type: boolean}
        link: {type: string, description: The page that shows the cause.}
        values: {type: object, description: What the message is made of.}
        muted: {type: [object, 'null'], description: 'The mute that makes the problem `info`, with the severity that the problem would have.'}
        worse_than_muted: {type: boolean, description: The problem has a mute that no longer holds.}
