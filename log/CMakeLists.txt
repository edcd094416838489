weir_library(weir_log HOT . journal producers cache segment state partition upkeep recovery set DEPS weir_base)
