weir_library(weir_cluster COLD . DEPS weir_util weir_config weir_auth weir_tls)
