weir_library(weir_broker_auth HOT security/rights WARM security/auth DEPS weir_base ${WEIR_CJOSE})
weir_library(weir_broker UNIT_LINES 2700
  HOT admission diagnosis/refusals context net fetch security/throttles api
  WARM . security security/guard api/handlers coordinators coordinators/share_state coordinators/share coordinators/txn coordinators/group coordinators/offsets
  COLD setup
  DEPS weir_broker_auth weir_replication)
# What a node offers to services, the services that belong to the broker, and the diagnosis.
weir_library(weir_local
  HOT local services/events services/mirror
  WARM services/registry diagnosis/health diagnosis/clients diagnosis/losses diagnosis/mutes diagnosis/history diagnosis/status
  DEPS weir_broker)
