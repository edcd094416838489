-- Keeps every request in Parquet, with a folder for each day, and counts each minute into Cassandra.
CREATE TABLE requests (
  ts BIGINT, page STRING,
  written TIMESTAMP_LTZ(3) METADATA FROM 'timestamp' VIRTUAL,
  et AS COALESCE(LEAST(TO_TIMESTAMP_LTZ(ts, 3), written), written),  -- so that a wrong clock cannot close future windows
  WATERMARK FOR et AS et - INTERVAL '5' SECOND
) WITH (
  'connector' = 'kafka', 'topic' = 'page-requests', 'format' = 'json'
);
CREATE TABLE history (ts BIGINT, page STRING, dt STRING) PARTITIONED BY (dt) WITH (
  'connector' = 'filesystem', 'path' = '${LAKE}', 'format' = 'parquet',
  'sink.partition-commit.policy.kind' = 'success-file', 'sink.partition-commit.trigger' = 'partition-time',
  'sink.partition-commit.delay' = '1445 min'  -- five minutes after the end of the day
);
CREATE TABLE per_minute (dt STRING, hm STRING, page STRING, live BIGINT) WITH (
  'connector' = 'cassandra', 'hosts' = '${CASSANDRA}', 'keyspace' = 'weir_lambda', 'table-name' = 'per_minute'
);

EXECUTE STATEMENT SET BEGIN
  INSERT INTO history SELECT ts, page, DATE_FORMAT(et, 'yyyy-MM-dd') FROM requests;

  INSERT INTO per_minute
  SELECT DATE_FORMAT(window_start, 'yyyy-MM-dd'), DATE_FORMAT(window_start, 'HH:mm'), page, COUNT(*)
  FROM TABLE(TUMBLE(TABLE requests, DESCRIPTOR(et), INTERVAL '1' MINUTE))
  GROUP BY window_start, window_end, page;
END;
