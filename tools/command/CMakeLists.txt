weir_library(weir_command COLD .)
