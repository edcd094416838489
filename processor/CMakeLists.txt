weir_library(weir_processor HOT expr aggregates functions formats formats/json formats/csv formats/avro formats/protobuf formats/parquet formats/raw formats/lines ops state job
  COLD sql plan sinks/connectors handover job/job_start job/input_topics job/state_* state/forks formats/*/*_columns formats/protobuf/protobuf_binding formats/protobuf/protobuf_lineage formats/parquet/parquet_options formats/parquet/parquet_schema
  DEPS weir_schema ${WEIR_SIMDJSON} ${WEIR_XXHASH} ${WEIR_ROARING} ${WEIR_RE2} ${WEIR_CRYPTO} ${WEIR_ROCKSDB})
add_subdirectory(sinks)
weir_library(weir_jobs HOT host/run/job_bridge host/run/job_sink host/run/job_scan_* host/select/select_core host/select/result_order
  WARM host/jobs/job_status host/jobs/job_table host/run/job_scheduler host/run/job_view host/run/status_writer
       host/jobs/job_scripts host/homes/job_placer host/jobs/job_host
  COLD host/jobs host/homes host/run host/select host/draft host/handover DEPS weir_sinks weir_log)
weir_library(weir_series HOT monitor/series monitor/promql DEPS weir_processor)
weir_library(weir_monitor HOT monitor/ingest monitor/host monitor/results/result_series monitor/results/result_topic
  WARM monitor/results/result_search monitor/template monitor/alert monitor/alerting/alert_desk monitor/alerting/alert_driver monitor/alerting/*_expressions monitor/alerting/missing_data monitor/alerting/metric_catalog monitor/alerting/label_mismatch
       monitor/notify/notifier monitor/notify/inhibition monitor/notify/silences monitor/notify/alert_shares
  COLD monitor/template/default_templates monitor/template/lexer monitor/template/parser
       monitor/alerting monitor/notify monitor/results monitor/host/monitoring monitor/host/series_watch monitor/host/history_* monitor/alert/rule_file monitor/alert/yaml_* monitor/alert/http_fields
       monitor/ingest/scrape_config monitor/ingest/target_api monitor/ingest/target_files monitor/ingest/paused_targets
  DEPS weir_series weir_jobs weir_http ${WEIR_YAML})
