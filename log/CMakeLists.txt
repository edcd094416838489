weir_library(weir_log HOT . journal segment partition recovery upkeep set DEPS weir_util weir_io weir_wire weir_config weir_metrics)
