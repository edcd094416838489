weir_library(weir_console COLD . DEPS weir_manage weir_drill weir_service)
