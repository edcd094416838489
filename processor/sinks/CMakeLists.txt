# The targets and their client libraries. connectors/ is part of weir_processor instead.
find_library(WEIR_HIREDIS hiredis REQUIRED)
find_path(WEIR_LIBPQ_INCLUDE libpq-fe.h PATH_SUFFIXES postgresql REQUIRED)  # the library itself is loaded when a job needs it
find_path(WEIR_MARIADB_INCLUDE mariadb/mysql.h REQUIRED)  # likewise
weir_library(weir_sinks HOT . cassandra files WARM files/file_list files/part_batches files/part_note files/part_target
  DEPS weir_series weir_s3 weir_tls ${WEIR_HIREDIS} dl)
target_include_directories(weir_sinks_hot SYSTEM PRIVATE ${WEIR_LIBPQ_INCLUDE})
