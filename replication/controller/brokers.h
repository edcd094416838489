#pragma once
#include "base/wire/messages/broker_heartbeat.h"
#include "base/wire/messages/broker_registration.h"
#include "base/wire/messages/unregister_broker.h"
#include "replication/controller/broker_sessions.h"
#include "replication/controller/controller_state.h"

namespace weir::replication {

/// Removes `broker` from the ISRs of partitions that others lead, except where fewer than min.insync.replicas would
/// remain: nothing could be acknowledged there either way.
MetadataRecords set_aside(const ControllerContext& c, BrokerId broker);
/// `broker` can no longer take part: removes it from every ISR where it is not the last member, and elects other
/// leaders for its partitions.
void fence_moves(const ControllerContext& c, BrokerId broker, MetadataRecords& out);
/// Elects leaders for partitions that have none, or one that cannot write, now that `broker` is available. Without
/// `can_write` it only serves reads.
void unfence_moves(const ControllerContext& c, BrokerId broker, bool can_write, MetadataRecords& out);
/// `broker` can no longer write: others take over its leaderships where they can, and it leaves the ISRs that can do
/// without it. It keeps the other partitions, so that they can still be read.
void read_only_moves(const ControllerContext& c, BrokerId broker, MetadataRecords& out);
/// `isr` without the members that cannot write, if at least min.insync.replicas others remain. Otherwise unchanged:
/// nothing could be acknowledged either way, and those members hold what is committed.
std::vector<BrokerId> without_read_only(const ControllerContext& c, const std::string& topic,
                                        const std::vector<BrokerId>& isr,
                                        const std::function<bool(BrokerId)>& can_write);
/// The records that fence an unfenced broker, moves included.
MetadataRecords fence_broker(const ControllerContext& c, BrokerId broker);
/// Moves leadership back to preferred replicas that are in the ISR and active, for at most `limit` partitions.
MetadataRecords rebalance_leaders(const ControllerContext& c, size_t limit);

/// Empties the eligible leader replicas that min.insync.replicas, or another setting, no longer calls for.
MetadataRecords clear_needless_elrs(const ControllerContext& c);

/// plan_change() with the topic's PartitionPlan::min_isr.
std::optional<wire::PartitionChangeRecord> plan_change(const ControllerContext& c, const TopicImage& topic,
                                                       PartitionId partition, const PartitionImage& now,
                                                       PartitionPlan plan);
bool unclean_election_enabled(const ControllerContext& c, const std::string& topic);

/// Whether any log of the broker may have lost records: its directory is a new one or an older copy, or has had a loss
/// that the request does not limit to some logs.
bool lost_records(const BrokerImage& known, const wire::BrokerRegistrationRequest& r);

/// `at_address`: the incarnation that has just answered at the registered address; zero if unknown. If it is the
/// registered one, the refusal is final, which it shows by carrying that one's broker epoch.
Result<ControllerDecision<wire::BrokerRegistrationResponse>> decide(const ControllerContext& c,
                                                                    const wire::BrokerRegistrationRequest& r,
                                                                    bool session_alive, const Uuid& at_address = {});
/// Precondition: `sessions` knows the broker (contact()).
Result<ControllerDecision<wire::BrokerHeartbeatResponse>> decide(const ControllerContext& c,
                                                                 const wire::BrokerHeartbeatRequest& r,
                                                                 BrokerSessions& sessions);
Result<ControllerDecision<wire::UnregisterBrokerResponse>> decide(const ControllerContext& c,
                                                                  const wire::UnregisterBrokerRequest& r);

}  // namespace weir::replication
