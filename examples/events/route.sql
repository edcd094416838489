-- Routes orders by the types of their events: to a topic for the warehouse, and to the billing service as CloudEvents.
CREATE TABLE orders (
  id STRING,
  item STRING,
  amount DECIMAL(10, 2),
  headers MAP<STRING, STRING> METADATA VIRTUAL
) WITH (
  'connector' = 'kafka', 'topic' = 'orders',
  'key.format' = 'raw', 'key.fields' = 'id', 'value.format' = 'json', 'value.fields-include' = 'EXCEPT_KEY'
);
CREATE TABLE shipments (id STRING, item STRING)
  WITH ('connector' = 'kafka', 'topic' = 'shipments', 'format' = 'json');
CREATE TABLE billing (id STRING, amount DECIMAL(10, 2)) WITH (
  'connector' = 'http', 'url' = '${BILLING}', 'format' = 'cloudevents',
  'errors.deadletterqueue.topic.name' = 'billing.retry'
);
BEGIN STATEMENT SET;
INSERT INTO shipments SELECT id, item FROM orders WHERE headers['ce_type'] = 'OrderPlaced';
INSERT INTO billing SELECT id, amount FROM orders WHERE headers['ce_type'] = 'OrderPaid';
END;
