weir_library(weir_drill WARM ack_log ledger load observer relay transaction_load workload COLD . DEPS weir_manage ${WEIR_SIMDJSON})
