weir_library(weir_drill COLD . DEPS weir_manage ${WEIR_SIMDJSON})
