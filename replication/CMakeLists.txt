weir_library(weir_replication DIRS partition COLD quorum metadata controller decider DEPS weir_log weir_auth)
