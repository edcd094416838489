weir_library(weir_manage DEPS weir_client weir_cluster ${WEIR_RE2} ${WEIR_SIMDJSON})
