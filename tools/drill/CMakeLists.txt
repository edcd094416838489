weir_library(weir_drill COLD . DEPS weir_client weir_cluster ${WEIR_SIMDJSON})
