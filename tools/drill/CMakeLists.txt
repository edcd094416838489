weir_library(weir_drill COLD . DEPS weir_client weir_cluster weir_web ${WEIR_SIMDJSON})
