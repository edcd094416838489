find_library(WEIR_SIMDJSON simdjson REQUIRED)
find_library(WEIR_CCTZ cctz REQUIRED)
find_library(WEIR_RE2 re2 REQUIRED)
find_library(WEIR_CRYPTO crypto REQUIRED)
find_library(WEIR_ROCKSDB rocksdb REQUIRED)
weir_library(weir_processor COLD sql plan DIRS expr aggregates functions formats formats/json formats/csv formats/avro formats/raw ops state job series promql DEPS weir_util weir_io weir_wire weir_metrics ${WEIR_SIMDJSON} ${WEIR_XXHASH} ${WEIR_CCTZ} ${WEIR_RE2} ${WEIR_CRYPTO} ${WEIR_ROCKSDB})
# Alert rules and notifications, apart from the jobs: they share only its time zones and hints.
find_library(WEIR_YAML yaml-cpp REQUIRED)
weir_library(weir_alert COLD alert DEPS weir_processor ${WEIR_YAML})
# Systems that jobs write to.
find_library(WEIR_HIREDIS hiredis REQUIRED)
find_path(WEIR_LIBPQ_INCLUDE libpq-fe.h PATH_SUFFIXES postgresql REQUIRED)  # the library itself is loaded when a job needs it
weir_library(weir_sinks DIRS sinks DEPS weir_processor weir_http ${WEIR_HIREDIS} dl)
target_include_directories(weir_sinks SYSTEM PRIVATE ${WEIR_LIBPQ_INCLUDE})
