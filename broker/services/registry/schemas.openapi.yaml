# The examples are tried in this order, the deletions last.
paths:
  /subjects/{subject}/versions:
    parameters: [{$ref: '#/components/parameters/SchemaSubject'}]
    post:
      operationId: registerSchema
      tags: [Schema registry]
      description: "Registers a schema, unless the subject has it, and returns its `id`."
      x-access: write
      x-acl: Write on the topic
      parameters:
        - {$ref: '#/components/parameters/SchemaNormalize'}
      requestBody: {$ref: '#/components/requestBodies/RegistrySchema'}
      responses: {'200': {description: Success.}, default: {$ref: '#/components/responses/RegistryError'}}
    get:
      operationId: listSubjectVersions
      tags: [Schema registry]
      description: "The numbers of the versions."
      x-access: read
      x-acl: Describe on the topic
      parameters:
        - {$ref: '#/components/parameters/SchemaDeleted'}
        - {$ref: '#/components/parameters/SchemaDeletedOnly'}
        - {$ref: '#/components/parameters/SchemaOffset'}
        - {$ref: '#/components/parameters/SchemaLimit'}
      responses: {'200': {description: Success.}, default: {$ref: '#/components/responses/RegistryError'}}
  /config:
    get:
      operationId: getRegistryConfig
      tags: [Schema registry]
      description: "The default `compatibilityLevel` and `normalize`. `fetchMaxId` adds `maxId`, the highest id that was given out or reserved."
      x-access: read
      x-acl: none
      parameters:
        - {$ref: '#/components/parameters/SchemaFetchMaxId'}
      responses: {'200': {description: Success.}, default: {$ref: '#/components/responses/RegistryError'}}
    put:
      operationId: setRegistryConfig
      tags: [Schema registry]
      description: "Sets the default `compatibility` or `normalize`."
      x-access: write
      x-acl: AlterConfigs on the cluster
      requestBody: {$ref: '#/components/requestBodies/RegistryConfig'}
      responses: {'200': {description: Success.}, default: {$ref: '#/components/responses/RegistryError'}}
    delete:
      operationId: deleteRegistryConfig
      tags: [Schema registry]
      description: "Returns to `BACKWARD`."
      x-access: write
      x-acl: AlterConfigs on the cluster
      responses: {'200': {description: Success.}, default: {$ref: '#/components/responses/RegistryError'}}
  /config/{subject}:
    parameters: [{$ref: '#/components/parameters/SchemaSubject'}]
    get:
      operationId: getSubjectConfig
      tags: [Schema registry]
      description: "The same for a subject."
      x-access: read
      x-acl: Describe on the topic
      parameters:
        - {$ref: '#/components/parameters/SchemaDefaultToGlobal'}
      responses: {'200': {description: Success.}, default: {$ref: '#/components/responses/RegistryError'}}
    put:
      operationId: setSubjectConfig
      tags: [Schema registry]
      description: "Sets them for a subject."
      x-access: write
      x-acl: AlterConfigs on the topic
      requestBody: {$ref: '#/components/requestBodies/RegistryConfig'}
      responses: {'200': {description: Success.}, default: {$ref: '#/components/responses/RegistryError'}}
    delete:
      operationId: deleteSubjectConfig
      tags: [Schema registry]
      description: "Makes the subject follow the default."
      x-access: write
      x-acl: AlterConfigs on the topic
      responses: {'200': {description: Success.}, default: {$ref: '#/components/responses/RegistryError'}}
  /mode:
    get:
      operationId: getRegistryMode
      tags: [Schema registry]
      description: "The default `mode`."
      x-access: read
      x-acl: none
      responses: {'200': {description: Success.}, default: {$ref: '#/components/responses/RegistryError'}}
    put:
      operationId: setRegistryMode
      tags: [Schema registry]
      description: "Sets it."
      x-access: write
      x-acl: AlterConfigs on the cluster
      parameters:
        - {$ref: '#/components/parameters/SchemaForce'}
        - {name: maxId, in: query, description: No id up to this one is given out afterwards. Needs Alter on the cluster., schema: {type: integer}}
      requestBody: {$ref: '#/components/requestBodies/RegistryMode'}
      responses: {'200': {description: Success.}, default: {$ref: '#/components/responses/RegistryError'}}
    delete:
      operationId: deleteRegistryMode
      tags: [Schema registry]
      description: "Returns to `READWRITE`. `recursive=true` also removes the modes of all subjects, and needs AlterConfigs on their topics."
      x-access: write
      x-acl: AlterConfigs on the cluster
      parameters:
        - {name: recursive, in: query, schema: {type: boolean}}
      responses: {'200': {description: Success.}, default: {$ref: '#/components/responses/RegistryError'}}
  /mode/{subject}:
    parameters: [{$ref: '#/components/parameters/SchemaSubject'}]
    get:
      operationId: getSubjectMode
      tags: [Schema registry]
      description: "The `mode` of a subject."
      x-access: read
      x-acl: Describe on the topic
      parameters:
        - {$ref: '#/components/parameters/SchemaDefaultToGlobal'}
      responses: {'200': {description: Success.}, default: {$ref: '#/components/responses/RegistryError'}}
    put:
      operationId: setSubjectMode
      tags: [Schema registry]
      description: "Sets it."
      x-access: write
      x-acl: AlterConfigs on the topic
      parameters:
        - {$ref: '#/components/parameters/SchemaForce'}
      requestBody: {$ref: '#/components/requestBodies/RegistryMode'}
      responses: {'200': {description: Success.}, default: {$ref: '#/components/responses/RegistryError'}}
    delete:
      operationId: deleteSubjectMode
      tags: [Schema registry]
      description: "Makes the subject follow the default."
      x-access: write
      x-acl: AlterConfigs on the topic
      responses: {'200': {description: Success.}, default: {$ref: '#/components/responses/RegistryError'}}
  /subjects/{subject}/versions/{version}:
    parameters: [{$ref: '#/components/parameters/SchemaSubject'}, {$ref: '#/components/parameters/SchemaVersion'}]
    get:
      operationId: getSubjectVersion
      tags: [Schema registry]
      description: "A version with its id and schema."
      x-access: read
      x-acl: Describe on the topic
      parameters:
        - {$ref: '#/components/parameters/SchemaDeleted'}
        - {$ref: '#/components/parameters/SchemaFormat'}
        - {$ref: '#/components/parameters/SchemaDetails'}
      responses: {'200': {description: Success.}, default: {$ref: '#/components/responses/RegistryError'}}
    delete:
      operationId: deleteSubjectVersion
      tags: [Schema registry]
      description: "Deletes a version."
      x-access: write
      x-acl: Delete on the topic
      parameters:
        - {$ref: '#/components/parameters/SchemaPermanent'}
      responses: {'200': {description: Success.}, default: {$ref: '#/components/responses/RegistryError'}}
  /subjects/{subject}/versions/{version}/schema:
    parameters: [{$ref: '#/components/parameters/SchemaSubject'}, {$ref: '#/components/parameters/SchemaVersion'}]
    get:
      operationId: getSubjectVersionText
      tags: [Schema registry]
      description: "Only its text."
      x-access: read
      x-acl: Describe on the topic
      parameters:
        - {$ref: '#/components/parameters/SchemaDeleted'}
        - {$ref: '#/components/parameters/SchemaFormat'}
      responses: {'200': {description: Success.}, default: {$ref: '#/components/responses/RegistryError'}}
  /subjects/{subject}/versions/{version}/referencedby:
    parameters: [{$ref: '#/components/parameters/SchemaSubject'}, {$ref: '#/components/parameters/SchemaVersion'}]
    get:
      operationId: listReferringSchemas
      tags: [Schema registry]
      description: "The ids of the schemas that refer to it."
      x-access: read
      x-acl: Describe on the topic
      parameters:
        - {$ref: '#/components/parameters/SchemaDeleted'}
        - {$ref: '#/components/parameters/SchemaOffset'}
        - {$ref: '#/components/parameters/SchemaLimit'}
      responses: {'200': {description: Success.}, default: {$ref: '#/components/responses/RegistryError'}}
  /subjects/{subject}:
    parameters: [{$ref: '#/components/parameters/SchemaSubject'}]
    post:
      operationId: lookUpSchema
      tags: [Schema registry]
      description: "Finds the version that has a schema."
      x-access: read
      x-acl: Describe on the topic
      parameters:
        - {$ref: '#/components/parameters/SchemaNormalize'}
        - {$ref: '#/components/parameters/SchemaDeleted'}
        - {$ref: '#/components/parameters/SchemaFormat'}
        - {$ref: '#/components/parameters/SchemaDetails'}
      requestBody: {$ref: '#/components/requestBodies/RegistrySchema'}
      responses: {'200': {description: Success.}, default: {$ref: '#/components/responses/RegistryError'}}
    delete:
      operationId: deleteSubject
      tags: [Schema registry]
      description: "Deletes all versions."
      x-access: write
      x-acl: Delete on the topic
      parameters:
        - {$ref: '#/components/parameters/SchemaPermanent'}
      responses: {'200': {description: Success.}, default: {$ref: '#/components/responses/RegistryError'}}
  /subjects:
    get:
      operationId: listSubjects
      tags: [Schema registry]
      description: "The names of the subjects."
      x-access: read
      x-acl: filtered
      parameters:
        - {name: configured, in: query, description: Also those that have only a level or a mode., schema: {type: boolean}}
        - {$ref: '#/components/parameters/SchemaSubjectPrefix'}
        - {$ref: '#/components/parameters/SchemaDeleted'}
        - {$ref: '#/components/parameters/SchemaDeletedOnly'}
        - {$ref: '#/components/parameters/SchemaOffset'}
        - {$ref: '#/components/parameters/SchemaLimit'}
      responses: {'200': {description: Success.}, default: {$ref: '#/components/responses/RegistryError'}}
  /schemas:
    get:
      operationId: listSchemas
      tags: [Schema registry]
      description: "The versions of all subjects, with their schemas."
      x-access: read
      x-acl: filtered
      parameters:
        - {$ref: '#/components/parameters/SchemaSubjectPrefix'}
        - {$ref: '#/components/parameters/SchemaDeleted'}
        - {$ref: '#/components/parameters/SchemaLatestOnly'}
        - {$ref: '#/components/parameters/SchemaOffset'}
        - {$ref: '#/components/parameters/SchemaLimit'}
        - {$ref: '#/components/parameters/SchemaDetails'}
      responses: {'200': {description: Success.}, default: {$ref: '#/components/responses/RegistryError'}}
  /schemas/types:
    get:
      operationId: listSchemaTypes
      tags: [Schema registry]
      description: "`JSON`, `PROTOBUF` and `AVRO`."
      x-access: read
      x-acl: none
      responses: {'200': {description: Success.}, default: {$ref: '#/components/responses/RegistryError'}}
  /schemas/ids/{id}:
    parameters: [{$ref: '#/components/parameters/SchemaId'}]
    get:
      operationId: getSchema
      tags: [Schema registry]
      description: "The schema with this id. `subject=NAME` adds its version in that subject."
      x-access: read
      x-acl: filtered
      parameters:
        - {$ref: '#/components/parameters/SchemaFormat'}
        - {$ref: '#/components/parameters/SchemaFetchMaxId'}
        - {name: subject, in: query, schema: {type: string}}
        - {$ref: '#/components/parameters/SchemaDetails'}
      responses: {'200': {description: Success.}, default: {$ref: '#/components/responses/RegistryError'}}
  /schemas/ids/{id}/schema:
    parameters: [{$ref: '#/components/parameters/SchemaId'}]
    get:
      operationId: getSchemaText
      tags: [Schema registry]
      description: "Only its text."
      x-access: read
      x-acl: filtered
      parameters:
        - {$ref: '#/components/parameters/SchemaFormat'}
      responses: {'200': {description: Success.}, default: {$ref: '#/components/responses/RegistryError'}}
  /schemas/ids/{id}/subjects:
    parameters: [{$ref: '#/components/parameters/SchemaId'}]
    get:
      operationId: listSubjectsOfSchema
      tags: [Schema registry]
      description: "The subjects that have it."
      x-access: read
      x-acl: filtered
      parameters:
        - {$ref: '#/components/parameters/SchemaDeleted'}
        - {$ref: '#/components/parameters/SchemaOffset'}
        - {$ref: '#/components/parameters/SchemaLimit'}
      responses: {'200': {description: Success.}, default: {$ref: '#/components/responses/RegistryError'}}
  /schemas/ids/{id}/versions:
    parameters: [{$ref: '#/components/parameters/SchemaId'}]
    get:
      operationId: listVersionsOfSchema
      tags: [Schema registry]
      description: "The versions that have it."
      x-access: read
      x-acl: filtered
      parameters:
        - {$ref: '#/components/parameters/SchemaDeleted'}
        - {$ref: '#/components/parameters/SchemaOffset'}
        - {$ref: '#/components/parameters/SchemaLimit'}
      responses: {'200': {description: Success.}, default: {$ref: '#/components/responses/RegistryError'}}
  /compatibility/subjects/{subject}/versions:
    parameters: [{$ref: '#/components/parameters/SchemaSubject'}]
    post:
      operationId: checkSchema
      tags: [Schema registry]
      description: "Whether the subject's level allows a schema; `verbose=true` adds the reasons."
      x-access: read
      x-acl: Describe on the topic
      parameters:
        - {$ref: '#/components/parameters/SchemaNormalize'}
        - {$ref: '#/components/parameters/SchemaVerbose'}
      requestBody: {$ref: '#/components/requestBodies/RegistrySchema'}
      responses: {'200': {description: Success.}, default: {$ref: '#/components/responses/RegistryError'}}
  /compatibility/subjects/{subject}/versions/{version}:
    parameters: [{$ref: '#/components/parameters/SchemaSubject'}, {$ref: '#/components/parameters/SchemaVersion'}]
    post:
      operationId: checkSchemaAgainstVersion
      tags: [Schema registry]
      description: "The same, compared with one version."
      x-access: read
      x-acl: Describe on the topic
      parameters:
        - {$ref: '#/components/parameters/SchemaNormalize'}
        - {$ref: '#/components/parameters/SchemaVerbose'}
      requestBody: {$ref: '#/components/requestBodies/RegistrySchema'}
      responses: {'200': {description: Success.}, default: {$ref: '#/components/responses/RegistryError'}}
  /contexts:
    get:
      operationId: listSchemaContexts
      tags: [Schema registry]
      description: "Only the default context, `.`."
      x-access: read
      x-acl: none
      responses: {'200': {description: Success.}, default: {$ref: '#/components/responses/RegistryError'}}
  /v1/schemas/end:
    get:
      operationId: getSchemaLogEnd
      tags: [Schema registry]
      description: "For other nodes: the committed `end` of `__weir_schemas`."
      x-access: read
      x-acl: ClusterAction on the cluster
      responses: {'200': {description: Success.}, default: {$ref: '#/components/responses/Error'}}
components:
  parameters:
    SchemaSubject: {name: subject, in: path, required: true, schema: {type: string}, example: orders-value}
    SchemaVersion: {name: version, in: path, required: true, schema: {type: string}, example: latest}
    SchemaId: {name: id, in: path, required: true, schema: {type: integer}, example: 1}
    SchemaNormalize: {name: normalize, in: query, schema: {type: boolean}}
    SchemaDeleted: {name: deleted, in: query, schema: {type: boolean}}
    SchemaDeletedOnly: {name: deletedOnly, in: query, schema: {type: boolean}}
    SchemaDetails: {name: details, in: query, description: Adds `ts` and `deleted`., schema: {type: boolean}}
    SchemaOffset: {name: offset, in: query, schema: {type: integer}}
    SchemaLimit: {name: limit, in: query, schema: {type: integer}}
    SchemaDefaultToGlobal: {name: defaultToGlobal, in: query, schema: {type: boolean}, example: true}
    SchemaForce: {name: force, in: query, schema: {type: boolean}}
    SchemaFormat: {name: format, in: query, schema: {type: string}}
    SchemaPermanent: {name: permanent, in: query, schema: {type: boolean}}
    SchemaSubjectPrefix: {name: subjectPrefix, in: query, schema: {type: string}}
    SchemaLatestOnly: {name: latestOnly, in: query, schema: {type: boolean}}
    SchemaFetchMaxId: {name: fetchMaxId, in: query, schema: {type: boolean}}
    SchemaVerbose: {name: verbose, in: query, schema: {type: boolean}}
  requestBodies:
    RegistrySchema:
      required: true
      content:
        application/json:
          schema:
            type: object
            required: [schema]
            properties:
              schema: {type: string}
              schemaType: {enum: [AVRO, PROTOBUF, JSON]}
              references: {type: array, items: {type: object, required: [name, subject, version]}}
              id: {type: integer, description: Only in the mode IMPORT.}
              version: {type: integer}
          example: {schema: '"long"'}
    RegistryConfig:
      required: true
      content:
        application/json:
          schema: {type: object, properties: {compatibility: {type: string}, normalize: {type: boolean}}}
          example: {compatibility: FULL}
    RegistryMode:
      required: true
      content:
        application/json:
          schema: {type: object, required: [mode], properties: {mode: {enum: [READWRITE, READONLY, READONLY_OVERRIDE, IMPORT, null]}}}
          example: {mode: READWRITE}
  responses:
    RegistryError:
      description: The request was refused, or has failed.
      content:
        application/vnd.schemaregistry.v1+json:
          schema: {type: object, required: [error_code, message], properties: {error_code: {type: integer}, message: {type: string}}}
