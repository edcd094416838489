weir_library(weir_client HOT . DEPS weir_schema weir_util weir_io weir_wire weir_auth weir_tls ${WEIR_SIMDJSON})
