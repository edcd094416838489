paths:
  /v1/nodes/{id}/settings:
    get:
      operationId: getBrokerSettings
      tags: [Cluster]
      x-access: read
      x-acl: DescribeConfigs on the cluster
      description: All settings of a running broker, and where each value comes from. Secrets have no value.
      parameters:
        - {name: id, in: path, required: true, schema: {type: integer}, example: 1}
      responses:
        '200':
          description: The settings.
          content:
            application/json:
              schema:
                type: object
                required: [settings]
                properties:
                  settings:
                    type: array
                    items:
                      type: object
                      properties:
                        name: {type: string}
                        value: {type: [string, 'null']}
                        text: {type: [string, 'null'], description: The value with a unit.}
                        secret: {type: boolean}
                        default: {type: boolean}
                        source: {type: string}
                        documentation: {type: string}
        default: {$ref: '#/components/responses/Error'}
  /v1/users:
    get:
      operationId: listUsers
      tags: [Cluster]
      x-access: read
      x-acl: Describe on the cluster
      description: The users whose SCRAM credentials the cluster keeps, without salts or keys.
      responses:
        '200':
          description: The users.
          content:
            application/json:
              schema:
                type: object
                required: [users]
                properties:
                  users:
                    type: array
                    items:
                      type: object
                      properties:
                        name: {type: string}
                        credentials: {type: array, items: {type: object, properties: {mechanism: {type: string}, iterations: {type: integer}}}}
        default: {$ref: '#/components/responses/Error'}
  /v1/acls:
    get:
      operationId: listAcls
      tags: [Cluster]
      x-access: read
      x-acl: Describe on the cluster
      description: All ACLs, with the fields of `weir acl ls --json`.
      responses:
        '200':
          description: The ACLs.
          content:
            application/json:
              schema:
                type: object
                required: [acls]
                properties:
                  enforced: {type: boolean, description: False without an authorizer.}
                  acls:
                    type: array
                    items:
                      type: object
                      properties:
                        principal: {type: string}
                        host: {type: string}
                        operation: {type: string}
                        resource_type: {type: string}
                        resource_name: {type: string}
                        effect: {type: string, enum: [allow, deny]}
                        pattern: {type: string, enum: [literal, prefixed]}
        default: {$ref: '#/components/responses/Error'}
