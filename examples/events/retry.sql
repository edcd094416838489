-- Sends what the billing service has refused once more, three seconds later. What it refuses again is left to people.
CREATE TABLE refused (id STRING, amount DECIMAL(10, 2))
  WITH ('connector' = 'kafka', 'topic' = 'billing.retry', 'format' = 'json', 'scan.delay' = '3 s');
CREATE TABLE billing (id STRING, amount DECIMAL(10, 2)) WITH (
  'connector' = 'http', 'url' = '${BILLING}', 'format' = 'cloudevents',
  'errors.deadletterqueue.topic.name' = 'billing.dead'
);
INSERT INTO billing SELECT * FROM refused;
