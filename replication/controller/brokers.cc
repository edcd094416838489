#include "replication/controller/brokers.h"

#include <algorithm>
#include <charconv>
#include <set>
#include <utility>

#include "base/text/diag.h"
#include "base/util/check.h"
#include "replication/call.h"
#include "replication/controller/partition_change.h"
#include "replication/controller/planned_moves.h"
#include "replication/faults.h"
#include "replication/quorum/identity.h"

namespace weir::replication {

namespace {

using replication::without;  // the overload below must not hide it from later sources of a unity build
std::vector<BrokerId> without(const std::vector<BrokerId>& v, BrokerId id) {
  std::vector<BrokerId> out;
  for (BrokerId b : v)
    if (b != id) out.push_back(b);
  return out;
}

wire::BrokerRegistrationChangeRecord registration_change(const BrokerImage& b, int8_t fenced, int8_t shutdown) {
  wire::BrokerRegistrationChangeRecord r;
  r.broker_id = b.id;
  r.broker_epoch = b.epoch;
  r.fenced = fenced;
  r.in_controlled_shutdown = shutdown;
  return r;
}

/// KIP-858 §Log dir failure: names the online directories, or kLostDirectory if the log directory takes no records.
wire::BrokerRegistrationChangeRecord directory_change(const BrokerImage& b, bool can_write) {
  wire::BrokerRegistrationChangeRecord r = registration_change(b, 0, 0);
  r.log_dirs = !can_write ? std::vector<Uuid>{kLostDirectory} : b.log_dirs.empty() ? std::vector<Uuid>{{}} : b.log_dirs;
  return r;
}

bool has_leaderships(const MetadataImage& image, BrokerId broker) {
  bool any = false;
  for_each_partition_of(image, broker,
                        [&](const TopicImage&, PartitionId, const PartitionImage& p) { any |= p.leader == broker; });
  return any;
}

/// Whether every other broker is down or shutting down too. False for the only broker of a cluster: its own quorum can
/// still record its shutdown.
bool all_others_leave(const MetadataImage& image, BrokerId broker, BrokerSessions& sessions) {
  for (const auto& [id, b] : image.brokers) {
    const auto* session = sessions.find(id);
    if (id != broker && !b->fenced && !b->in_controlled_shutdown && !(session && session->let_go)) return false;
  }
  return image.brokers.size() > 1;
}

}  // namespace

// --- moves

namespace {

/// The topic's own setting, or else the cluster's.
std::optional<std::string> topic_setting(const ControllerContext& c, const std::string& topic, const std::string& key) {
  const ConfigMap& own = c.image.config(ConfigType::topic, topic);
  if (auto it = own.find(key); it != own.end()) return it->second;
  return c.options.configs.topic_default ? c.options.configs.topic_default(c.image, key) : std::nullopt;
}

size_t min_insync_replicas(const ControllerContext& c, const std::string& topic) {
  int n = 1;
  if (auto value = topic_setting(c, topic, "min.insync.replicas"))
    std::from_chars(value->data(), value->data() + value->size(), n);
  return static_cast<size_t>(std::max(n, 1));
}

}  // namespace

std::optional<wire::PartitionChangeRecord> plan_change(const ControllerContext& c, const TopicImage& topic,
                                                       PartitionId partition, const PartitionImage& now,
                                                       PartitionPlan plan) {
  // With weir.flush=os, a replica may come back with fewer records without knowing it.
  if (c.image.level_of(kElrFeature) > 0 && topic_setting(c, topic.name, "weir.flush") != "os")
    plan.min_isr = min_insync_replicas(c, topic.name);
  return plan_change(now, topic.id, partition, plan);
}

MetadataRecords clear_needless_elrs(const ControllerContext& c) {
  MetadataRecords out;
  auto may_lead = [&](BrokerId id) { return is_active(c.image, id); };
  for (const auto& [name, count] : c.image.unsettled) {
    const TopicImage* t = c.image.topic(name);
    for (size_t i = 0; i < t->partitions.size(); i++) {
      const PartitionImage& p = t->partitions[i];
      if (p.elr.empty()) continue;
      if (auto r = plan_change(c, *t, static_cast<PartitionId>(i), p,
                               {.isr = p.isr, .may_lead = may_lead, .may_serve = serving(c.image)}))
        out.push_back(*r);
    }
  }
  return out;
}

bool unclean_election_enabled(const ControllerContext& c, const std::string& topic) {
  return topic_setting(c, topic, "unclean.leader.election.enable") == "true";
}

MetadataRecords set_aside(const ControllerContext& c, BrokerId broker) {
  auto may_lead = [&](BrokerId id) { return is_active(c.image, id); };
  MetadataRecords out;
  for_each_partition_of(c.image, broker, [&](const TopicImage& t, PartitionId i, const PartitionImage& p) {
    std::vector<BrokerId> rest = without(p.isr, broker);
    if (p.leader == broker || p.leader == kNoBroker || rest.size() == p.isr.size() ||
        rest.size() < min_insync_replicas(c, t.name))
      return;
    if (auto r = plan_change(c, t, i, p, {.isr = rest, .may_lead = may_lead, .may_serve = serving(c.image)}))
      out.push_back(*r);
  });
  return out;
}

std::vector<BrokerId> without_read_only(const ControllerContext& c, const std::string& topic,
                                        const std::vector<BrokerId>& isr,
                                        const std::function<bool(BrokerId)>& can_write) {
  std::vector<BrokerId> rest;
  std::copy_if(isr.begin(), isr.end(), std::back_inserter(rest), can_write);
  return rest.size() == isr.size() || rest.size() >= min_insync_replicas(c, topic) ? rest : isr;
}

void read_only_moves(const ControllerContext& c, BrokerId broker, MetadataRecords& out) {
  auto may_lead = [&](BrokerId id) { return id != broker && is_active(c.image, id); };
  for_each_partition_of(c.image, broker, [&](const TopicImage& t, PartitionId i, const PartitionImage& p) {
    if (!p.in_sync(broker)) return;
    if (auto r = plan_change(c, t, i, p,
                             {.isr = without_read_only(c, t.name, p.isr, may_lead),
                              .may_lead = may_lead,
                              .last_choice = c.last_choice,
                              .may_serve = serving(c.image)}))
      out.push_back(*r);
  });
}

namespace {

/// The plan for a partition in which `broker` can no longer take part.
PartitionPlan plan_without(const ControllerContext& c, BrokerId broker, const PartitionImage& p) {
  return {.isr = without(p.isr, broker),
          .may_lead = [&c, broker](BrokerId id) { return id != broker && is_active(c.image, id); },
          .last_choice = c.last_choice,
          .may_serve = [&c, broker](BrokerId id) { return id != broker && is_serving(c.image, id); }};
}

/// `broker` lost records which it had acknowledged, so it is no eligible leader either. If it is the last ISR member,
/// electing it would truncate the others to its log: there is no leader until an eligible one returns, or an unclean
/// election.
void loss_move(const ControllerContext& c, BrokerId broker, const TopicImage& t, PartitionId i, MetadataRecords& out) {
  const PartitionImage& p = t.partitions[static_cast<size_t>(i)];
  if (!p.eligible(broker)) return;
  PartitionPlan plan = plan_without(c, broker, p);
  plan.unclean = unclean_election_enabled(c, t.name);
  plan.lost = p.replicas.size() > 1 && p.isr == std::vector<BrokerId>{broker};
  plan.incomplete = broker;
  if (auto r = plan_change(c, t, i, p, plan)) out.push_back(*r);
  if (!plan.unclean && (plan.lost || p.isr.empty()) && without(p.elr, broker).empty())
    WEIR_ERROR(
        "controller: {}-{} has no leader: node {} lost records of it, and it was the last in sync. The other replicas "
        "may lack acknowledged records, too. If its files were only moved, put them back and restart it. Otherwise "
        "start their nodes, then go on with the longest log: weir elect {} --partition {} --unclean",
        t.name, i, broker, t.name, i);
}

/// The same for a broker whose whole directory is gone or outdated. It does not know what it had, so the metadata marks
/// the partitions that have no other replica.
void directory_loss_move(const ControllerContext& c, BrokerId broker, const TopicImage& t, PartitionId i,
                         MetadataRecords& out) {
  if (t.partitions[static_cast<size_t>(i)].replicas.size() > 1) return loss_move(c, broker, t, i, out);
  wire::PartitionChangeRecord r;
  r.topic_id = t.id;
  r.partition_id = i;
  r.leader = kNoBroker;
  r.leader_recovery_state = 1;
  out.push_back(r);
}

/// The changes of partitions for a broker that registers again, according to what has become of each of its logs.
void restart_moves(const ControllerContext& c, const BrokerImage& known, const wire::BrokerRegistrationRequest& r,
                   MetadataRecords& out) {
  const bool all_lost = lost_records(known, r);
  std::set<TopicPartition> lost, doubtful;
  if (known.log_dirs != r.log_dirs)  // otherwise an earlier registration has named them
    for (const auto& named : r.lost_logs) lost.insert({named.topic, named.partition});
  for (const auto& named : r.doubtful_logs) doubtful.insert({named.topic, named.partition});
  for_each_partition_of(c.image, known.id, [&](const TopicImage& t, PartitionId i, const PartitionImage& p) {
    if (all_lost) return directory_loss_move(c, known.id, t, i, out);
    if (lost.contains({t.name, i})) return loss_move(c, known.id, t, i, out);
    const bool in_doubt = (r.all_logs_doubtful || doubtful.contains({t.name, i})) && p.eligible(known.id) &&
                          p.replicas.size() > 1 && !faults().doubt_ignored;
    if (!in_doubt && (known.fenced || !p.in_sync(known.id))) return;
    PartitionPlan plan = plan_without(c, known.id, p);
    plan.unclean = p.leader == known.id && unclean_election_enabled(c, t.name);
    if (in_doubt) plan.doubtful = known.id;
    // It stays in an ISR whose other members have not been heard from: nothing was committed without it, and they may
    // be gone for good.
    if (std::ranges::all_of(plan.isr, [&](BrokerId id) { return c.unheard.contains(id); })) plan.isr = p.isr;
    if (auto change = plan_change(c, t, i, p, plan)) out.push_back(*change);
  });
}

}  // namespace

void fence_moves(const ControllerContext& c, BrokerId broker, MetadataRecords& out) {
  for_each_partition_of(c.image, broker, [&](const TopicImage& t, PartitionId i, const PartitionImage& p) {
    if (p.leader != broker && !p.in_sync(broker)) return;
    PartitionPlan plan = plan_without(c, broker, p);
    plan.unclean = p.leader == broker && unclean_election_enabled(c, t.name);
    if (auto r = plan_change(c, t, i, p, std::move(plan))) out.push_back(*r);
  });
}

void unfence_moves(const ControllerContext& c, BrokerId broker, bool can_write, MetadataRecords& out) {
  auto may_lead = [&](BrokerId id) { return id == broker ? can_write : is_active(c.image, id); };
  auto may_serve = [&](BrokerId id) { return id == broker || is_serving(c.image, id); };
  for_each_partition_of(c.image, broker, [&](const TopicImage& t, PartitionId i, const PartitionImage& p) {
    if (p.leader != kNoBroker && may_lead(p.leader)) return;
    if (auto r = plan_change(c, t, i, p,
                             {.isr = p.isr,
                              .may_lead = may_lead,
                              .unclean = unclean_election_enabled(c, t.name),
                              .may_serve = may_serve}))
      out.push_back(*r);
  });
}

MetadataRecords fence_broker(const ControllerContext& c, BrokerId broker) {
  const BrokerImage* b = c.image.broker(broker);
  CHECK(b != nullptr, "only a registered broker is fenced", broker);
  MetadataRecords out;
  if (b->fenced) return out;
  out.push_back(registration_change(*b, 1, 0));
  fence_moves(c, broker, out);
  return out;
}

MetadataRecords rebalance_leaders(const ControllerContext& c, size_t limit) {
  MetadataRecords out;
  auto may_lead = [&](BrokerId id) { return is_active(c.image, id); };
  for (const auto& [name, count] : c.image.unsettled) {
    const TopicImage* t = c.image.topic(name);
    for (size_t i = 0; i < t->partitions.size() && out.size() < limit; i++) {
      const PartitionImage& p = t->partitions[i];
      if (p.replicas.empty() || p.leader == p.replicas.front() || p.leader == kNoBroker) continue;
      if (!p.in_sync(p.replicas.front()) && may_lead(p.leader)) continue;
      if (auto r = plan_change(c, *t, static_cast<PartitionId>(i), p,
                               {.isr = p.isr,
                                .may_lead = may_lead,
                                .prefer_first = true,
                                .last_choice = c.last_choice,
                                .may_serve = serving(c.image)}))
        out.push_back(*r);
    }
  }
  return out;
}

// --- requests

bool lost_records(const BrokerImage& known, const wire::BrokerRegistrationRequest& r) {
  if (has_older_directory(r.incarnation_id, known.incarnation_id)) return true;
  return !known.log_dirs.empty() && std::none_of(known.log_dirs.begin(), known.log_dirs.end(), [&](const Uuid& dir) {
    return std::ranges::count(r.log_dirs, dir) > 0 ||
           (std::ranges::count(r.former_log_dirs, dir) > 0 && !faults().loss_concerns_node);
  });
}

Result<ControllerDecision<wire::BrokerRegistrationResponse>> decide(const ControllerContext& c,
                                                                    const wire::BrokerRegistrationRequest& r,
                                                                    bool session_alive, const Uuid& at_address) {
  ControllerDecision<wire::BrokerRegistrationResponse> d;
  auto refuse = [&](ErrorCode code) {
    d.response.error_code = number(code);
    return d;
  };
  if (r.cluster_id != c.image.cluster_id) return refuse(ErrorCode::inconsistent_cluster_id);
  if (r.incarnation_id.is_zero() || r.broker_id < 0) return refuse(ErrorCode::invalid_request);
  const BrokerImage* known = c.image.broker(r.broker_id);
  if (known && known->incarnation_id == r.incarnation_id) {
    d.response.broker_epoch = known->epoch;  // the response to its first attempt was lost
    return d;
  }
  if (known && known->incarnation_id == at_address) {
    if (is_serving(c.image, r.broker_id)) d.response.broker_epoch = known->epoch;
    return refuse(ErrorCode::duplicate_broker_registration);
  }
  if (known && !known->fenced) {
    // A live session holds the id (KIP-631), unless the broker was restarted: the new process answers at its address.
    // A name may also have moved to another machine, so a directory without the broker's records waits in any case.
    const bool restarted = at_address == r.incarnation_id && !lost_records(*known, r);
    if (session_alive && !restarted) return refuse(ErrorCode::duplicate_broker_registration);
  }
  if (known) restart_moves(c, *known, r, d.records);
  wire::RegisterBrokerRecord record;
  record.broker_id = r.broker_id;
  record.incarnation_id = r.incarnation_id;
  record.broker_epoch = d.response.broker_epoch = c.log_end;  // KIP-631: the offset of the registration, so it only
                                                              // grows
  for (const auto& l : r.listeners) record.end_points.push_back({l.name, l.host, l.port, l.security_protocol});
  for (const auto& f : r.features)
    record.features.push_back({f.name, f.min_supported_version, f.max_supported_version});
  record.rack = r.rack;
  record.fenced = true;
  record.log_dirs = r.log_dirs;
  d.records.push_back(std::move(record));
  return d;
}

Result<ControllerDecision<wire::BrokerHeartbeatResponse>> decide(const ControllerContext& c,
                                                                 const wire::BrokerHeartbeatRequest& r,
                                                                 BrokerSessions& sessions) {
  ControllerDecision<wire::BrokerHeartbeatResponse> d;
  auto& a = d.response;
  const BrokerImage* b = c.image.broker(r.broker_id);
  if (!b || b->epoch != r.broker_epoch) {
    a.error_code = number(ErrorCode::stale_broker_epoch);
    return d;
  }
  auto* session = sessions.find(r.broker_id);
  CHECK(session != nullptr, "a heartbeat was noted before it is judged", r.broker_id);
  a.is_caught_up = r.current_metadata_offset >= b->epoch;
  a.is_fenced = b->fenced;
  const bool can_write = r.offline_log_dirs.empty();
  if (b->fenced) {
    a.should_shut_down = r.want_shut_down;
    if (r.want_fence || r.want_shut_down || !a.is_caught_up) return d;
    d.records.push_back(registration_change(*b, -1, 0));
    if (b->read_only == can_write) d.records.push_back(directory_change(*b, can_write));
    unfence_moves(c, r.broker_id, can_write, d.records);
    a.is_fenced = false;
    return d;
  }
  if (r.want_fence) {
    d.records = fence_broker(c, r.broker_id);
    a.is_fenced = true;
    return d;
  }
  if (!r.want_shut_down) {
    if (b->read_only != can_write) return d;
    d.records.push_back(directory_change(*b, can_write));
    if (can_write)
      unfence_moves(c, r.broker_id, can_write, d.records);
    else
      read_only_moves(c, r.broker_id, d.records);
    return d;
  }
  if (all_others_leave(c.image, r.broker_id, sessions)) {
    // No broker could take its partitions, and the majority that a record would need is shutting down too: let it stop
    // without moving them, and its session expires.
    a.should_shut_down = session->let_go = true;
    return d;
  }
  if (!b->in_controlled_shutdown) {
    // KIP-631 §Controlled shutdown: leaderships move first; the broker stops once the others know.
    d.records.push_back(registration_change(*b, 0, 1));
    fence_moves(c, r.broker_id, d.records);
    session->shutdown_offset = c.log_end + static_cast<Offset>(d.records.size()) - 1;
    return d;
  }
  if (has_leaderships(c.image, r.broker_id)) {
    fence_moves(c, r.broker_id, d.records);
    return d;
  }
  if (session->shutdown_offset == kNoOffset) session->shutdown_offset = c.log_end - 1;
  if (sessions.lowest_offset(c.image, r.broker_id) < session->shutdown_offset) return d;
  d.records = fence_broker(c, r.broker_id);
  a.is_fenced = a.should_shut_down = true;
  return d;
}

Result<ControllerDecision<wire::UnregisterBrokerResponse>> decide(const ControllerContext& c,
                                                                  const wire::UnregisterBrokerRequest& r) {
  ControllerDecision<wire::UnregisterBrokerResponse> d;
  d.response.error_message.reset();
  const BrokerImage* b = c.image.broker(r.broker_id);
  if (!b) {
    d.response.error_code = number(ErrorCode::broker_id_not_registered);
    d.response.error_message = "Broker ID " + std::to_string(r.broker_id) + " is not currently registered";
    return d;
  }
  // The next broker with this id may come with an empty directory, and nothing would reveal it.
  for_each_partition_of(c.image, b->id, [&](const TopicImage& t, PartitionId i, const PartitionImage&) {
    directory_loss_move(c, b->id, t, i, d.records);
  });
  forget_drained(c.image, r.broker_id, d.records);
  wire::UnregisterBrokerRecord record;
  record.broker_id = b->id;
  record.broker_epoch = b->epoch;
  d.records.push_back(record);
  return d;
}

}  // namespace weir::replication
