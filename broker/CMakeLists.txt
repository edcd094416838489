weir_library(weir_broker DIRS . net api coordinator group txn share fetch DEPS weir_replication weir_metrics ${WEIR_RE2} EXCLUDE main.cc)
