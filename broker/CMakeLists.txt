weir_library(weir_broker DIRS . net api fetch COLD coordinator group txn share DEPS weir_replication weir_metrics ${WEIR_RE2} EXCLUDE main.cc)
