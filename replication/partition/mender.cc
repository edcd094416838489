#include "replication/partition/mender.h"

#include <algorithm>

#include "base/util/diag.h"
#include "base/util/flatten.h"
#include "base/wire/messages/fetch.h"
#include "log/batch.h"
#include "replication/call.h"
#include "replication/faults.h"

namespace weir::replication {
namespace {

constexpr int16_t kFetchVersion = 17;
constexpr int32_t kFetchBytes = 1 << 20;
constexpr Duration kFetchTimeout = 5s;
constexpr Duration kSoon = 200ms, kLater = 2s, kRecheckAfter = 60s;

/// The other replicas, those in the ISR first.
std::vector<BrokerId> sources(const PartitionImage& partition, BrokerId self) {
  std::vector<BrokerId> nodes = partition.replicas;
  std::erase(nodes, self);
  std::ranges::stable_partition(nodes, [&](BrokerId id) { return partition.in_sync(id); });
  return nodes;
}

/// The offset after the last whole batch; `from` if there is none.
Offset end_of(ConstBytes batches, Offset from) {
  size_t at = 0;
  while (const auto batch = log::frame_batch(batches, at)) {
    from = batch->end_offset();
    at += batch->size();
  }
  return from;
}

}  // namespace

Mender::Mender(const ReplicaEnv& env, log::LogSet& logs, Transport& transport, Hooks hooks)
    : env_(env), logs_(logs), transport_(transport), hooks_(std::move(hooks)), timer_([this] { step(); }) {}

template <class Fn>
auto Mender::if_alive(Fn fn) {
  return [alive = std::weak_ptr(alive_), fn](auto... args) {
    if (!alive.expired()) fn(std::move(args)...);
  };
}

void Mender::add(Replica& replica) {
  CasePtr& c = cases_[replica.tp()];
  if (!c || c->replica.get() != &replica) c = std::make_shared<Case>(Case{.replica = replica.shared_from_this()});
  env_.runtime.arm_in(timer_, Duration{0});
}

void Mender::step() {
  std::erase_if(cases_, [](const auto& entry) { return !entry.second->busy && !entry.second->replica->damaged(); });
  for (const auto& [tp, c] : cases_) {
    const PartitionImage* partition = hooks_.partition(tp);
    const bool pauses = env_.runtime.now() < c->due && c->epoch == c->replica->leader_epoch();
    if (partition == nullptr || c->busy || pauses) continue;
    c->epoch = c->replica->leader_epoch();
    c->copy_all ? copy_all(c, *partition) : repair(c, *partition);
  }
  if (!cases_.empty()) env_.runtime.arm_in(timer_, kSoon);
}

void Mender::end_step(Case& c, Duration pause) {
  c.busy = false;
  c.due = env_.runtime.now() + pause;
  env_.runtime.arm_in(timer_, Duration{0});
}

void Mender::report_stuck(Case& c, const std::string& why, const std::string& advice) {
  if (!std::exchange(c.reported, true))
    WEIR_ERROR("{}: {}. What can be read is kept. {}", c.replica->tp().to_string(), why, advice);
}

// --- one segment

void Mender::repair(const CasePtr& c, const PartitionImage& partition) {
  const std::vector<BrokerId> nodes = sources(partition, env_.self);
  if (c->missing && *c->missing >= c->replica->log_start_offset()) {
    c->busy = true;
    return fetch_any(c, nodes, *c->missing, [this, c](Buffer batches) {
      if (!batches.empty()) c->missing.reset();
      // Other replicas only serve committed records, and may never have had these.
      c->copy_all = c->missing && *c->missing >= c->replica->high_watermark();
      end_step(*c, c->missing && !c->copy_all ? kLater : Duration{0});
    });
  }
  if (repairing_) return;
  c->busy = repairing_ = true;
  c->source = kNoBroker;
  c->missing.reset();
  logs_.repair(c->replica->tp(), if_alive([this, c, nodes](Offset from, std::function<void(Buffer)> done) {
                 fetch_any(c, nodes, from, done);
               }),
               if_alive([this, c](log::RepairResult result) { repair_ended(*c, result); }));
}

void Mender::repair_ended(Case& c, const log::RepairResult& result) {
  using Kind = log::RepairResult::Kind;
  repairing_ = false;
  const std::string name = c.replica->tp().to_string();
  switch (result.kind) {
    case Kind::repaired:
      WEIR_INFO("{}: the damaged segment with offsets {} to {} is repaired, {}", name, result.from, result.end - 1,
                c.source == kNoBroker ? "from what this node has" : fmt::format("with records from node {}", c.source));
      c.reported = false;
      return end_step(c, Duration{0});
    case Kind::interrupted:
      return end_step(c, kSoon);
    case Kind::incomplete:
      c.missing = result.from;
      report_stuck(c,
                   fmt::format("offsets {} to {} cannot be read here, and no other replica has provided them",
                               result.from, result.end - 1),
                   fmt::format("Bring the nodes of the other replicas back; if there are none, let consumers seek to "
                               "offset {}, or delete the records before it",
                               result.end));
      return end_step(c, kSoon);
    case Kind::impossible:
      WEIR_INFO("{}: the damaged segment cannot be repaired by itself: {}", name, result.why);
      c.copy_all = true;
      c.reported = false;
      return end_step(c, Duration{0});
  }
}

void Mender::fetch_any(const CasePtr& c, std::vector<BrokerId> nodes, Offset from, std::function<void(Buffer)> done) {
  if (nodes.empty()) return env_.runtime.defer(if_alive([done] { done({}); }));
  const BrokerId node = nodes.front();
  nodes.erase(nodes.begin());
  fetch(*c->replica, node, from, [=, this](Result<Buffer> batches) {
    if (!batches || batches->empty()) return fetch_any(c, nodes, from, done);
    c->source = node;
    done(std::move(*batches));
  });
}

void Mender::fetch(const Replica& replica, BrokerId node, Offset from, std::function<void(Result<Buffer>)> done) {
  wire::FetchRequest request;
  request.replica_state.replica_id = kDebuggingReplicaId;
  request.max_wait_ms = 0;
  request.max_bytes = kFetchBytes;
  auto& topic = request.topics.emplace_back();
  topic.topic_id = replica.topic_id();
  auto& asked = topic.partitions.emplace_back();
  asked.partition = replica.tp().partition;
  asked.fetch_offset = from;
  asked.partition_max_bytes = kFetchBytes;
  call<wire::FetchResponse>(transport_, node, Lane::repair, std::move(request), kFetchVersion, kFetchTimeout,
                            if_alive([done = std::move(done)](Result<wire::FetchResponse> response) {
                              if (!response) return done(response.error());
                              if (response->responses.size() != 1 || response->responses[0].partitions.size() != 1)
                                return done(ErrorCode::malformed);
                              const auto& data = response->responses[0].partitions[0];
                              if (data.error_code != 0) return done(static_cast<ErrorCode>(data.error_code));
                              done(data.records ? flatten(*data.records) : Buffer());
                            }));
}

// --- the whole partition

void Mender::copy_all(const CasePtr& c, const PartitionImage& partition) {
  Replica& replica = *c->replica;
  const bool in_sync = partition.in_sync(env_.self);
  if (in_sync && partition.isr.size() == 1) {
    report_stuck(*c, "its records are damaged here, and no other replica is in sync to copy them from",
                 "Bring the nodes of the other replicas back; if there are none, let consumers seek past the "
                 "damage");
    return postpone_copy(*c, kSoon);
  }
  // The leader remembers how far this replica had come, and would take it back into the ISR at once.
  const bool told = env_.runtime.now() - c->told_at < IsrChanger::kGivenUpFor / 2;
  c->led = c->led || replica.leads();
  // Only once: two damaged replicas would pass the leadership back and forth.
  if (replica.leads() && !c->resigned && !told) return leave_isr(c);
  if (!replica.follows()) return postpone_copy(*c, kSoon);
  c->resigned = c->led;
  if (c->sound_leader != replica.leader())
    return check_leader(c, replica.leader(), replica.log_start_offset(), replica.log_end_offset());
  if (!faults().emptied_in_isr) {
    if (!told) return leave_isr(c);
    if (in_sync || partition.in_elr(env_.self)) return;  // the metadata follows
  }
  if (Status s = replica.start_again(); !s) {
    WEIR_WARN("{}: the damaged log cannot be emptied: {}", replica.tp().to_string(), s.error().message());
    return end_step(*c, kRecheckAfter);
  }
  WEIR_INFO("{}: its records were damaged here and are copied from node {}", replica.tp().to_string(),
            replica.leader());
  hooks_.emptied(replica);
  end_step(*c, Duration{0});
}

void Mender::postpone_copy(Case& c, Duration pause) {
  if (c.missing) c.copy_all = false;  // the records may turn out to be committed after all
  end_step(c, pause);
}

void Mender::check_leader(const CasePtr& c, BrokerId leader, Offset from, Offset end) {
  c->busy = true;
  fetch(*c->replica, leader, from, [=, this](Result<Buffer> batches) {
    if (!c->replica->damaged()) return end_step(*c, Duration{0});
    if (batches.code() == ErrorCode::corrupt_message || batches.code() == ErrorCode::kafka_storage_error) {
      report_stuck(*c,
                   fmt::format("its records are damaged here, and the leader, node {}, cannot read offset {} either",
                               leader, from),
                   "Unless the leader is repaired, make a sound replica the leader, or let consumers seek past the "
                   "damage");
      return postpone_copy(*c, kRecheckAfter);
    }
    // Out of range: the leader has deleted these records since.
    if (!batches && batches.code() != ErrorCode::offset_out_of_range) return end_step(*c, kSoon);
    const Offset next = std::max(batches ? end_of(batches->bytes(), from) : from, c->replica->log_start_offset());
    if (next > from && next < end) return check_leader(c, leader, next, end);
    c->sound_leader = leader;
    end_step(*c, Duration{0});
  });
}

void Mender::leave_isr(const CasePtr& c) {
  c->busy = true;
  const Replica& replica = *c->replica;
  env_.isr_changer.give_up(replica.tp(), replica.topic_id(),
                           if_alive([this, c, sent = env_.runtime.now()](ErrorCode error) {
                             if (error != ErrorCode::none) {
                               WEIR_WARN("{}: the controller did not take the damaged replica out of the ISR: {}",
                                         c->replica->tp().to_string(), error_name(error));
                               return end_step(*c, kLater);
                             }
                             c->told_at = sent;
                             end_step(*c, Duration{0});
                           }));
}

}  // namespace weir::replication
