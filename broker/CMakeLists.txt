weir_library(weir_broker_auth HOT security/auth/authorizer security/auth/node_authority security/auth/quota_* WARM security/auth DEPS weir_auth weir_io ${WEIR_CJOSE})
weir_library(weir_broker HOT admission net diagnosis/refusals fetch api/dispatch api/fetch api/produce* api/metering api/tally context/services context/request_work security/throttles
  WARM . context security api coordinators security/guard coordinators/group coordinators/txn coordinators/share
  COLD setup context/topic_* api/controller api/describe_configs api/key_reload api/metering_mutations api/security security/guard/cluster_guards
       security/exposure security/first_users security/listener_security security/login_* coordinators/group/share_offset_requests coordinators/group/streams_topology
  DEPS weir_broker_auth weir_tls weir_replication weir_service ${WEIR_RE2})
weir_library(weir_health WARM diagnosis/health DEPS weir_service)
# What a node offers to services, and the services that belong to the broker.
weir_library(weir_local HOT local services/events services/mirror/copied_batches
  WARM services/mirror services/registry/reads services/registry/schema_table diagnosis/status diagnosis/clients diagnosis/losses/unread_* diagnosis/losses/stalled_upkeep
  COLD services/registry diagnosis/losses diagnosis/mutes diagnosis/clients/refusal_text
       diagnosis/status/abandoned_copies diagnosis/status/action_summary diagnosis/status/incident_events diagnosis/status/range_route
  DEPS weir_schema weir_broker weir_health ${WEIR_SIMDJSON})
