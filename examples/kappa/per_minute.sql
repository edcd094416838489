-- Views of each page per minute, over the whole log. VERSION names the result, so that a new version runs beside the old one.
CREATE TABLE views (
  ts BIGINT, page STRING,
  written TIMESTAMP_LTZ(3) METADATA FROM 'timestamp' VIRTUAL,
  et AS COALESCE(LEAST(TO_TIMESTAMP_LTZ(ts, 3), written), written),  -- so that a wrong clock cannot close future windows
  WATERMARK FOR et AS et - INTERVAL '5' SECOND
) WITH (
  'connector' = 'kafka', 'topic' = 'views', 'properties.bootstrap.servers' = '${BOOTSTRAP}', 'format' = 'json',
  'scan.startup.mode' = 'earliest-offset'
);
CREATE TABLE per_minute (window_end TIMESTAMP(3), page STRING, n BIGINT) WITH (
  'connector' = 'kafka', 'topic' = 'per-minute-${VERSION}', 'properties.bootstrap.servers' = '${BOOTSTRAP}', 'format' = 'json'
);

INSERT INTO per_minute
SELECT window_end, page, COUNT(*)
FROM TABLE(TUMBLE(TABLE views, DESCRIPTOR(et), INTERVAL '1' MINUTE))
GROUP BY window_start, window_end, page;
