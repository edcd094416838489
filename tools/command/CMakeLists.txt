weir_library(weir_command COLD . DEPS weir_util)
