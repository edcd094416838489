find_library(WEIR_CJOSE cjose REQUIRED)
weir_library(weir_broker_auth DIRS auth DEPS weir_auth weir_io ${WEIR_CJOSE})
weir_library(weir_broker DIRS . context setup security net api fetch COLD coordinator guard group txn share DEPS weir_broker_auth weir_tls weir_replication weir_service ${WEIR_RE2})
weir_library(weir_health COLD health DEPS weir_service)
# What a node offers to services, and the two services that belong to the broker.
find_library(WEIR_SIMDJSON simdjson REQUIRED)
weir_library(weir_local DIRS local events COLD status DEPS weir_broker weir_health ${WEIR_SIMDJSON})
