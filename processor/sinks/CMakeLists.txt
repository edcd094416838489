# The targets and their client libraries. connectors/ is part of weir_processor instead.
weir_library(weir_sinks HOT . cassandra files WARM files/file_list files/part_batches files/part_note files/part_target
  DEPS weir_series weir_s3 weir_tls ${WEIR_HIREDIS} dl)
