weir_library(weir_cluster COLD . DEPS weir_io weir_config weir_auth weir_tls)
