weir_library(weir_replication HOT partition tier/chunk_cache tier/object_draft tier/tier_reader WARM tier quorum metadata controller DEPS weir_log weir_auth)
