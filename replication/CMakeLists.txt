weir_library(weir_replication HOT partition tier WARM metadata quorum controller DEPS weir_log)
