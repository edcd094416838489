#include "replication/controller/controller.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/cluster/own_topics.h"
#include "base/text/diag.h"
#include "base/util/check.h"
#include "replication/controller/deleted_ends.h"
#include "replication/controller/internal_topic_growth.h"
#include "replication/controller/metadata_loss.h"
#include "replication/controller/planned_moves.h"
#include "replication/controller/refusals.h"
#include "replication/metadata/share_version.h"
#include "replication/partition/replica_manager.h"
#include "replication/quorum/identity.h"

namespace weir::replication {

namespace {
constexpr Duration kProbeTimeout{200'000'000};
constexpr Duration kSessionStep{50'000'000};     // sessions are checked at most this often
constexpr Duration kGrowthDelay{1'000'000'000};  // brokers that start together are added together
constexpr Duration kMovesCheckInterval{1'000'000'000};
constexpr Duration kVersionCheckInterval{500'000'000};
constexpr Duration kBackSoon{1'000'000'000};  // somewhat longer limits would have spared such a broker
constexpr size_t kTooOldMax = 1000;
constexpr size_t kRebalanceMax = 1000;
constexpr ptrdiff_t kSkippedPerBatch = 1000;  // partitions
// A client whose connection was refused tries again after its back-off, up to 10 s in librdkafka: until then a broker
// that has returned serves none of its former clients.
constexpr Duration kClientsReturn{12'000'000'000};
}  // namespace

Controller::Controller(io::Runtime& runtime, Transport& transport, BrokerId self, ControllerOptions options,
                       Hooks hooks)
    : runtime_(runtime),
      transport_(transport),
      self_(self),
      options_(std::move(options)),
      hooks_(std::move(hooks)),
      sessions_(options_.broker_session_timeout, runtime.leeway()),
      session_timer_([this] { check_sessions(); }),
      rebalance_timer_([this] { rebalance(); }),
      growth_timer_([this] { grow_topics(); }) {}

Controller::~Controller() { lifetime_.end(); }

void Controller::activate(const MetadataImage& committed, BrokerId former, bool after_loss) {
  CHECK(!active(), "the controller is activated once a term", self_);
  term_ = std::make_shared<Term>(committed, hooks_);
  sessions_.reset(committed, runtime_.now());
  probing_.clear();
  log_comparison_ = {};
  WEIR_INFO("controller: active from offset {}, {} brokers, {} topics", committed.offset, committed.brokers.size(),
            committed.topics.size());
  if (committed.features.empty()) {
    if (Status s = term_->runtime.apply(bootstrap_records(options_.level_max)); !s)
      WEIR_ERROR("controller: {}", s.error().message());
  }
  if (after_loss) {
    WEIR_WARN("controller: metadata may have been lost, so leader epochs and producer ids skip ahead");
    const MetadataRecords records = skip_lost_numbers(committed);
    for (auto at = records.begin(); at != records.end();) {
      const auto end = at + std::min(kSkippedPerBatch, records.end() - at);
      if (Status s = term_->runtime.apply({std::exchange(at, end), end}); !s) {
        WEIR_ERROR("controller: {}", s.error().message());
        break;
      }
    }
  }
  clear_elrs();  // this node's configuration may differ from the last controller's
  // The last leader's death began this term: find out at once who died with it, without waiting for sessions.
  for (const auto& [id, b] : committed.brokers) {
    if (id == self_ || b->fenced) continue;
    ask(id);
    probe(id);
  }
  if (former != self_) sessions_.suspect(former, runtime_.now());
  arm_sessions();
  runtime_.arm_in(growth_timer_, kGrowthDelay);
  arm_rebalance();
  raise_version();
}

void Controller::deactivate() {
  if (!active()) return;
  WEIR_INFO("controller: no longer active");
  auto term = std::exchange(term_, nullptr);
  runtime_.disarm(session_timer_);
  runtime_.disarm(rebalance_timer_);
  runtime_.disarm(growth_timer_);
  runtime_.disarm(version_timer_);
  term->runtime.fail(ErrorCode::not_controller);
}

void Controller::committed(Offset offset) {
  if (auto term = term_) term->runtime.committed(offset);
}

void Controller::on_image(const MetadataImage& image) {
  watch_fencings(image);
  for (const auto& [id, b] : image.brokers)
    if (!b->fenced) unfenced_at_.try_emplace(id, runtime_.now());
  std::erase_if(unfenced_at_, [&](const auto& u) { return !image.alive(u.first); });
}

void Controller::watch_fencings(const MetadataImage& image) {
  const MonoTime now = runtime_.now();
  std::erase_if(fencings_, [&](const auto& f) { return !image.broker(f.first); });
  for (const auto& [id, b] : image.brokers) {
    if (id == self_) continue;  // it may learn of its own fencing only when it is back
    if (b->fenced) {
      if (const auto f = fencings_.find(id); f != fencings_.end() && !f->second.at) f->second.at = now;
      continue;
    }
    const Fencing last = std::exchange(fencings_[id], {b->epoch, std::nullopt});
    if (last.at && last.epoch == b->epoch && now - *last.at < kBackSoon) runtime_.leeway().on_hasty_verdict();
  }
}

ControllerContext Controller::context() const {
  ControllerContext c{term_->state.image(), options_, runtime_.random(), hooks_.log_end()};
  for (const auto& [id, since] : unfenced_at_)
    if (runtime_.now() - since < kClientsReturn) c.last_choice[id] = since;
  for (BrokerId id : sessions_.aside()) c.last_choice[id] = MonoTime::max();
  c.unheard = sessions_.unheard();
  return c;
}

template <class Response, class Request, class Decide>
void Controller::run(const Request& request, Reply<Response> reply, Decide decide) {
  if (!active()) return reply(refuse<Response>(request, ErrorCode::not_controller));
  auto term = term_;
  term->runtime.template run<Response>(
      [&](const ControllerState&) { return decide(context()); },
      [request, reply](Result<Response> r) { reply(r ? std::move(*r) : refuse<Response>(request, r.code())); });
}

// --- brokers

void Controller::handle(const wire::BrokerRegistrationRequest& r, RequestContext,
                        Reply<wire::BrokerRegistrationResponse> reply) {
  if (!held_against(r.broker_id, r.incarnation_id)) return enlist(r, {}, std::move(reply));
  if (r.broker_id == self_) return enlist(r, hooks_.incarnation_id, std::move(reply));
  // On the lane that stays open to the registered process. A fenced one has hardly anything to lose by a late answer.
  const bool fenced = term_->state.image().broker(r.broker_id)->fenced;
  ask_identity(transport_, r.broker_id, Lane::probe, fenced ? kProbeTimeout : options_.broker_session_timeout / 2,
               lifetime_.guard([this, r, reply = std::move(reply)](Result<NodeIdentity> found) {
                 enlist(r, found ? found->incarnation_id : Uuid(), reply);
               }));
}

bool Controller::held_against(BrokerId broker, const Uuid& claimant) {
  const BrokerImage* known = active() ? term_->state.image().broker(broker) : nullptr;
  const auto* session = sessions_.find(broker);
  return known && known->incarnation_id != claimant && claimant != hooks_.incarnation_id && session &&
         runtime_.now() < sessions_.ends_at(*session);
}

void Controller::enlist(const wire::BrokerRegistrationRequest& r, const Uuid& at_address,
                        Reply<wire::BrokerRegistrationResponse> reply) {
  if (active() && !check_version(r))
    return reply(refuse<wire::BrokerRegistrationResponse>(r, ErrorCode::unsupported_version));
  const bool alive = held_against(r.broker_id, r.incarnation_id);
  std::string news;
  run<wire::BrokerRegistrationResponse>(r, std::move(reply), [&](const ControllerContext& c) {
    auto d = decide(c, r, alive, at_address);
    if (d && d->response.error_code != 0 && d->response.broker_epoch >= 0)
      WEIR_WARN("controller: a second process with the id of broker {} is refused", r.broker_id);
    if (d && d->response.error_code == 0) sessions_.registered(r.broker_id, runtime_.now());
    if (!d || d->response.error_code != 0 || d->records.empty()) return d;
    news = fmt::format("broker {} is registered with epoch {}", r.broker_id, d->response.broker_epoch);
    if (const BrokerImage* known = c.image.broker(r.broker_id); known && lost_records(*known, r))
      news += known->log_dirs == r.log_dirs
                  ? "; its log directory is an older copy, so it copies its replicas from their leaders"
                  : fmt::format(
                        "; its log directory {} is new or lost records (before: {}), so it copies its replicas "
                        "from their leaders",
                        r.log_dirs.empty() ? "" : r.log_dirs[0].to_string(),
                        known->log_dirs.empty() ? "" : known->log_dirs[0].to_string());
    return d;
  });
  if (!news.empty()) log_at_commit(std::move(news));
  raise_version();
}

void Controller::handle(const wire::BrokerHeartbeatRequest& r, RequestContext,
                        Reply<wire::BrokerHeartbeatResponse> reply) {
  // It has registered before the level rose. Its next registration tells it why it is refused.
  if (const BrokerImage* known = active() ? term_->state.image().broker(r.broker_id) : nullptr;
      known && level_of_process(known->incarnation_id) < finalized_level(term_->state.image()))
    return reply(refuse<wire::BrokerHeartbeatResponse>(r, ErrorCode::stale_broker_epoch));
  bool unfenced = false;
  run<wire::BrokerHeartbeatResponse>(r, std::move(reply), [&](const ControllerContext& c) {
    const BrokerImage* b = c.image.broker(r.broker_id);
    bool was_fenced = b && b->fenced;
    bool was_read_only = b && b->read_only;
    if (b && b->epoch == r.broker_epoch) {
      sessions_.contact(r.broker_id, r.current_metadata_offset, runtime_.now());
      sessions_.find(r.broker_id)->internal_topics = r.internal_topics;
    }
    auto d = decide(c, r, sessions_);
    if (d && was_fenced && !d->response.is_fenced && !d->records.empty()) {
      unfenced = true;
      runtime_.arm_in(growth_timer_, kGrowthDelay);
      ask(r.broker_id);
    } else if (d && !d->records.empty() && !r.want_shut_down && !r.want_fence) {
      WEIR_INFO("controller: broker {} {}, {} partitions change", r.broker_id,
                was_read_only ? "can write again" : "cannot write to its log directory", d->records.size() - 1);
    }
    return d;
  });
  if (unfenced) log_at_commit(fmt::format("broker {} is unfenced", r.broker_id));
  if (!active()) return;
  if (const MetadataRecords records = log_comparison_.on_heartbeat(context(), r, runtime_.now()); !records.empty())
    change(records, fmt::format("logs that were in doubt have been compared, {} partitions change", records.size()));
  if (!active()) return;
  if (const MetadataRecords records = record_deleted_ends(term_->state.image(), r); !records.empty())
    change(records, fmt::format("broker {} has told where {} deleted topics ended", r.broker_id, records.size()));
  if (active() && !session_timer_.armed()) arm_sessions();
}

void Controller::handle(const wire::UnregisterBrokerRequest& r, RequestContext,
                        Reply<wire::UnregisterBrokerResponse> reply) {
  run<wire::UnregisterBrokerResponse>(r, std::move(reply), [&](const ControllerContext& c) {
    auto d = decide(c, r);
    if (d && d->response.error_code == 0) sessions_.forget(r.broker_id);
    return d;
  });
}

void Controller::fence(BrokerId broker, const char* why) {
  if (!active() || !term_->state.image().alive(broker)) return;
  MetadataRecords records = fence_broker(context(), broker);
  change(records, fmt::format("broker {} is fenced ({}), {} partitions change", broker, why, records.size() - 1));
}

/// Makes a change that no request asked for. Logged only at the commit: an isolated controller decides in vain.
void Controller::change(const MetadataRecords& records, std::string what) {
  auto term = term_;  // a failed append may end it
  if (Status s = term->runtime.apply(records); !s) {
    WEIR_ERROR("controller: the metadata log refused a change ({}): {}", what, s.error().message());
    return;
  }
  log_at_commit(std::move(what));
}

void Controller::clear_elrs() {
  if (!active()) return;
  if (const MetadataRecords records = clear_needless_elrs(context()); !records.empty())
    change(records, fmt::format("{} partitions no longer need eligible leader replicas", records.size()));
}

void Controller::raise_version() {
  if (!active() || finalized_level(term_->state.image()) >= options_.level_max) return;
  runtime_.arm_in(version_timer_, kVersionCheckInterval);
  const MetadataImage& image = term_->state.image();
  if (awaits_oldest_level(image)) {
    if (may_rise_to_oldest_level(hooks_.voters()))
      change(oldest_level_records(image), fmt::format("weir.version rises to {}, the oldest level", kOldestLevel));
    return;
  }
  const auto level = ClusterVersion(image, hooks_.voters()).next();
  if (!level || *level > options_.level_max) return;  // this node's registration may be older than its hold
  change({wire::FeatureLevelRecord{kWeirVersionFeature, *level}},
         fmt::format("weir.version is {}, the highest level that all nodes understand", *level));
}

bool Controller::check_version(const wire::BrokerRegistrationRequest& r) {
  const MetadataImage& image = term_->state.image();
  const WeirVersion level = std::max(finalized_level(image), kOldestLevel);
  const WeirVersion highest = level_of_process(r.incarnation_id);
  if (highest >= level || r.cluster_id != image.cluster_id) return true;  // another cluster has an error of its own
  if (too_old_.size() == kTooOldMax) too_old_.clear();
  if (too_old_.insert(r.incarnation_id).second)
    WEIR_WARN(
        "controller: broker {} is refused: the cluster is at weir.version {}, but that node accepts only up to {}. {}",
        r.broker_id, level, highest, holds_level(r.incarnation_id) ? "Remove its weir.version.max" : "Upgrade it");
  return false;
}

void Controller::log_at_commit(std::string what) {
  if (!active()) return;
  term_->runtime.at_commit([what = std::move(what)](ErrorCode lost) {
    if (lost == ErrorCode::none)
      WEIR_INFO("controller: {}", what);
    else
      WEIR_INFO("controller: this node lost its leadership before a change was committed: {}", what);
  });
}

void Controller::on_disconnect(BrokerId broker) {
  if (active() && broker != self_ && term_->state.image().alive(broker)) probe(broker);
}

void Controller::probe(BrokerId broker) {
  if (!probing_.insert(broker).second) return;
  BrokerEpoch epoch = term_->state.image().broker(broker)->epoch;
  transport_.probe(
      broker, kProbeTimeout,
      lifetime_.guard([this, broker, epoch, term = std::weak_ptr<Term>(term_), began = runtime_.now()](bool reachable) {
        if (term.expired() || term.lock() != term_) return;
        probing_.erase(broker);
        const BrokerImage* b = term_->state.image().broker(broker);
        if (reachable) return ask(broker);
        auto* session = sessions_.find(broker);
        // It sent a heartbeat or registered again meanwhile, so it is alive.
        if (!b || b->epoch != epoch || (session && session->last_contact > began)) return;
        fence(broker, "its port refuses connections");
      }));
}

void Controller::ask(BrokerId broker) {
  if (broker == self_) return sessions_.answered(broker, runtime_.now());
  ask_identity(transport_, broker, Lane::probe, options_.broker_session_timeout,
               lifetime_.guard([this, broker, term = std::weak_ptr<Term>(term_)](Result<NodeIdentity> found) {
                 if (term.expired() || term.lock() != term_ || !found) return;
                 const BrokerImage* b = term_->state.image().broker(broker);
                 if (found->incarnation_id.is_zero() || (b && b->incarnation_id == found->incarnation_id))
                   sessions_.answered(broker, runtime_.now());
               }));
}

void Controller::check_sessions() {
  if (!active()) return;
  MonoTime now = runtime_.now();
  for (BrokerId b : sessions_.expired(term_->state.image(), now)) {
    if (!active()) return;
    const auto* session = sessions_.find(b);
    fence(b, now >= sessions_.ends_at(*session) ? "no heartbeat within the session timeout"
                                                : "it is silent and does not answer");
  }
  if (!active()) return;
  for (BrokerId b : sessions_.to_ask(term_->state.image(), now)) ask(b);
  for (BrokerId b : sessions_.to_set_aside(term_->state.image(), now)) {
    MetadataRecords records = set_aside(context(), b);
    change(records, fmt::format("broker {} is silent and does not answer, it leaves {} ISRs", b, records.size()));
    if (!active()) return;
  }
  arm_sessions();
}

void Controller::arm_sessions() {
  MonoTime next = sessions_.next_look(term_->state.image());
  if (next == MonoTime::max()) return runtime_.disarm(session_timer_);
  runtime_.arm(session_timer_, std::max(next, runtime_.now() + kSessionStep));
}

void Controller::rebalance() {
  if (!active()) return;
  if (MetadataRecords records = finish_planned_moves(context(), kRebalanceMax); !records.empty()) {
    change(records, "the planned moves have ended, so their throttle is lifted and preferred replicas lead");
  } else if (options_.auto_leader_rebalance) {
    records = rebalance_leaders(context(), kRebalanceMax);
    if (records.size() >= kRebalanceMax) runtime_.arm_in(rebalance_timer_, kMovesCheckInterval);  // for the rest
    // While the name of a restarted voter leads to its old address, it can follow, but nobody could follow it.
    for (const auto& voter : hooks_.voters()) {
      const BrokerImage* broker = term_->state.image().broker(voter.first);
      if (!broker || voter.second == Uuid() || voter.second == broker->incarnation_id) continue;
      std::erase_if(records,
                    [&](const auto& r) { return std::get<wire::PartitionChangeRecord>(r).leader == broker->id; });
    }
    if (!records.empty())
      change(records, fmt::format("{} partitions go back to their preferred leaders", records.size()));
  }
  arm_rebalance();
}

void Controller::arm_rebalance() {
  if (!active()) return;
  const bool moves = has_planned_moves(term_->state.image());
  if (!moves && !options_.auto_leader_rebalance) return;
  const MonoTime due = runtime_.now() + (moves ? kMovesCheckInterval : options_.leader_imbalance_check_interval);
  if (!rebalance_timer_.armed() || due < rebalance_timer_.due()) runtime_.arm(rebalance_timer_, due);
}

void Controller::grow_topics() {
  if (!active()) return;
  const TopicGrowth growth = grow_internal_topics(context(), sessions_);
  if (growth.postponed) runtime_.arm_in(growth_timer_, kGrowthDelay);
  if (!growth.records.empty()) change(growth.records, "internal topics with too few replicas get more");
}

// --- topics, configs, partitions

void Controller::handle(const wire::CreateTopicsRequest& r, RequestContext, Reply<wire::CreateTopicsResponse> reply) {
  // The broker that asks may not know yet of others that have just joined.
  if (active() && std::ranges::any_of(r.topics, [](const auto& topic) { return is_own_topic(topic.name); }) &&
      !growth_timer_.armed())
    runtime_.arm_in(growth_timer_, kGrowthDelay);
  run<wire::CreateTopicsResponse>(r, std::move(reply), [&](const ControllerContext& c) { return decide(c, r); });
}
void Controller::handle(const wire::DeleteTopicsRequest& r, RequestContext x, Reply<wire::DeleteTopicsResponse> reply) {
  run<wire::DeleteTopicsResponse>(r, std::move(reply),
                                  [&](const ControllerContext& c) { return decide(c, r, x.api_version); });
}
void Controller::handle(const wire::CreatePartitionsRequest& r, RequestContext,
                        Reply<wire::CreatePartitionsResponse> reply) {
  run<wire::CreatePartitionsResponse>(r, std::move(reply), [&](const ControllerContext& c) { return decide(c, r); });
}
void Controller::handle(const wire::AlterPartitionRequest& r, RequestContext x,
                        Reply<wire::AlterPartitionResponse> reply) {
  std::set<BrokerId> aside = sessions_.aside();
  for (const auto& [broker, at] : gave_up_at_)
    if (runtime_.now() - at < IsrChanger::kGivenUpFor) aside.insert(broker);
  run<wire::AlterPartitionResponse>(r, std::move(reply),
                                    [&](const ControllerContext& c) { return decide(c, r, x.api_version, aside); });
}
void Controller::handle(const wire::AssignReplicasToDirsRequest& r, RequestContext,
                        Reply<wire::AssignReplicasToDirsResponse> reply) {
  run<wire::AssignReplicasToDirsResponse>(r, std::move(reply), [&](const ControllerContext& c) {
    auto d = decide(c, r);
    if (!d || std::ranges::none_of(r.directories, [](const auto& dir) { return dir.id == kLostDirectory; })) return d;
    gave_up_at_[r.broker_id] = runtime_.now();
    if (!d->records.empty())
      WEIR_INFO("controller: broker {} has damaged replicas, {} leave their ISRs", r.broker_id, d->records.size());
    return d;
  });
}
void Controller::handle(const wire::AllocateProducerIdsRequest& r, RequestContext,
                        Reply<wire::AllocateProducerIdsResponse> reply) {
  run<wire::AllocateProducerIdsResponse>(r, std::move(reply), [&](const ControllerContext& c) { return decide(c, r); });
}
void Controller::handle(const wire::IncrementalAlterConfigsRequest& r, RequestContext,
                        Reply<wire::IncrementalAlterConfigsResponse> reply) {
  run<wire::IncrementalAlterConfigsResponse>(r, std::move(reply),
                                             [&](const ControllerContext& c) { return decide(c, r); });
  clear_elrs();
  arm_rebalance();
}
void Controller::handle(const wire::AlterConfigsRequest& r, RequestContext, Reply<wire::AlterConfigsResponse> reply) {
  run<wire::AlterConfigsResponse>(r, std::move(reply), [&](const ControllerContext& c) { return decide(c, r); });
  clear_elrs();
  arm_rebalance();
}
void Controller::handle(const wire::WeirCopyTopicsRequest& r, RequestContext,
                        Reply<wire::WeirCopyTopicsResponse> reply) {
  raise_version();  // a restore may be the first request that a new cluster gets
  run<wire::WeirCopyTopicsResponse>(r, std::move(reply), [&](const ControllerContext& c) { return decide(c, r); });
}
void Controller::handle(const wire::WeirTiersRequest& r, RequestContext, Reply<wire::WeirTiersResponse> reply) {
  run<wire::WeirTiersResponse>(r, std::move(reply), [&](const ControllerContext& c) { return decide(c, r); });
}
void Controller::handle(const wire::ElectLeadersRequest& r, RequestContext, Reply<wire::ElectLeadersResponse> reply) {
  run<wire::ElectLeadersResponse>(r, std::move(reply),
                                  [&](const ControllerContext& c) { return decide(c, r, log_comparison_); });
}
void Controller::handle(const wire::AlterPartitionReassignmentsRequest& r, RequestContext,
                        Reply<wire::AlterPartitionReassignmentsResponse> reply) {
  run<wire::AlterPartitionReassignmentsResponse>(r, std::move(reply),
                                                 [&](const ControllerContext& c) { return decide(c, r); });
}
void Controller::handle(const wire::ListPartitionReassignmentsRequest& r, RequestContext,
                        Reply<wire::ListPartitionReassignmentsResponse> reply) {
  run<wire::ListPartitionReassignmentsResponse>(r, std::move(reply),
                                                [&](const ControllerContext& c) { return decide(c, r); });
}
void Controller::handle(const wire::UpdateFeaturesRequest& r, RequestContext x,
                        Reply<wire::UpdateFeaturesResponse> reply) {
  run<wire::UpdateFeaturesResponse>(r, std::move(reply),
                                    [&](const ControllerContext& c) { return decide(c, r, x.api_version); });
  clear_elrs();
}
void Controller::handle(const wire::CreateAclsRequest& r, RequestContext, Reply<wire::CreateAclsResponse> reply) {
  run<wire::CreateAclsResponse>(r, std::move(reply), [&](const ControllerContext& c) { return decide(c, r); });
}
void Controller::handle(const wire::DeleteAclsRequest& r, RequestContext, Reply<wire::DeleteAclsResponse> reply) {
  run<wire::DeleteAclsResponse>(r, std::move(reply), [&](const ControllerContext& c) { return decide(c, r); });
}
void Controller::handle(const wire::AlterClientQuotasRequest& r, RequestContext,
                        Reply<wire::AlterClientQuotasResponse> reply) {
  run<wire::AlterClientQuotasResponse>(r, std::move(reply), [&](const ControllerContext& c) { return decide(c, r); });
}
void Controller::handle(const wire::AlterUserScramCredentialsRequest& r, RequestContext,
                        Reply<wire::AlterUserScramCredentialsResponse> reply) {
  run<wire::AlterUserScramCredentialsResponse>(r, std::move(reply),
                                               [&](const ControllerContext& c) { return decide(c, r); });
}

}  // namespace weir::replication
