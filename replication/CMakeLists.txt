weir_library(weir_replication HOT partition WARM quorum metadata controller DEPS weir_log weir_auth)
