paths:
  /v1/metrics/history:
    get:
      operationId: getSeriesNote
      tags: [Health and metrics]
      description: 'For other nodes: which records the series of this node hold.'
      x-access: read
      x-acl: ClusterAction on the cluster
      responses:
        '200':
          description: See processor/monitor/series/format.md.
          content: {application/octet-stream: {}}
        default: {$ref: '#/components/responses/Error'}
  /v1/metrics/history/offer:
    get:
      operationId: getSeriesOffer
      tags: [Health and metrics]
      description: 'For other nodes: the files with those series, for a [copy](../monitor/monitoring.md#a-new-disk).'
      x-access: read
      x-acl: ClusterAction on the cluster
      parameters:
        - {name: node, in: query, required: true, schema: {type: integer}, example: 1}
      responses:
        '200':
          description: See processor/monitor/series/format.md.
          content: {application/octet-stream: {}}
        default: {$ref: '#/components/responses/Error'}
  /v1/metrics/history/part:
    get:
      operationId: getSeriesPart
      tags: [Health and metrics]
      description: 'For other nodes: a part of one of those files.'
      x-access: read
      x-acl: ClusterAction on the cluster
      x-example-status: 404  # there is no such offer; metric_history_test.py copies one
      parameters:
        - {name: offer, in: query, required: true, schema: {type: integer}, example: 1}
        - {name: file, in: query, required: true, schema: {type: integer}, example: 1}
        - {name: position, in: query, required: true, schema: {type: integer}, example: 1}
        - {name: hash, in: query, required: true, schema: {type: integer}, example: 1}
      responses:
        '200':
          description: See processor/monitor/series/format.md.
          content: {application/octet-stream: {}}
        default: {$ref: '#/components/responses/Error'}
