#include "replication/partition/repair_driver.h"

#include <algorithm>
#include <utility>

#include "base/text/diag.h"
#include "base/util/flatten.h"
#include "base/wire/messages/fetch.h"
#include "log/batch.h"
#include "replication/call.h"

namespace weir::replication {
namespace {

using Action = RepairState::Action;

constexpr int16_t kRepairFetchVersion = 17;
constexpr int32_t kFetchBytes = 1 << 20;
constexpr Duration kFetchTimeout = 5s;

/// The other replicas, those in the ISR first.
std::vector<BrokerId> sources(const PartitionImage& partition, BrokerId self) {
  std::vector<BrokerId> nodes = partition.replicas;
  std::erase(nodes, self);
  std::ranges::stable_partition(nodes, [&](BrokerId id) { return partition.in_sync(id); });
  return nodes;
}

std::string advice_when_alone(const Replica& replica) {
  const std::string advice = "Bring the nodes of the other replicas back; if that does not help, ";
  if (!replica.files_removed()) return advice + "let consumers seek past the damage";
  return advice + "restart this node; its log then explains how to continue with the remaining records";
}

}  // namespace

RepairDriver::RepairDriver(const ReplicaEnv& env, log::LogSet& logs, Transport& transport, Hooks hooks)
    : env_(env), logs_(logs), transport_(transport), hooks_(std::move(hooks)), timer_([this] { step(); }) {}

template <class Event>
void RepairDriver::deliver(Repair& r, const Event& event) {
  r.state.step(event, env_.runtime.now());
  env_.runtime.arm_in(timer_, Duration{0});
}

void RepairDriver::add(Replica& replica) {
  RepairPtr& r = repairs_[replica.tp()];
  if (r && r->replica.get() == &replica) return;
  r = std::make_shared<Repair>(Repair{.replica = replica.shared_from_this()});
  env_.runtime.arm_in(timer_, Duration{0});
}

/// A hole is a loss if it is damaged on all replicas, or once it has been deleted unrepaired.
void RepairDriver::note_losses(Repair& r) {
  const PartitionImage* partition = hooks_.partition(r.replica->tp());
  std::erase_if(r.holes, [&](const Hole& hole) {
    const bool lost = partition && (hole.verdict == Verdict::damaged || partition->replicas.size() == 1 ||
                                    hole.offsets.from < r.replica->local_start_offset());
    if (lost) r.replica->note_loss(RecordLoss::Cause::damage, hole.offsets.end, hole.offsets);
    return lost;
  });
}

void RepairDriver::step() {
  for (const auto& [tp, r] : repairs_) note_losses(*r);
  std::erase_if(repairs_, [](const auto& e) { return !e.second->state.busy() && !e.second->replica->damaged(); });
  if (!repairs_.empty()) env_.runtime.arm_in(timer_, RepairState::kPollInterval);
  for (const auto& [tp, r] : repairs_) {
    const PartitionImage* partition = hooks_.partition(tp);
    if (partition == nullptr) continue;
    const Replica& replica = *r->replica;
    const bool in_sync = partition->in_sync(env_.self);
    const RepairState::Facts facts{.leader_epoch = replica.leader_epoch(),
                                   .leader = replica.leader(),
                                   .leads = replica.leads(),
                                   .follows = replica.follows(),
                                   .eligible = in_sync || partition->in_elr(env_.self),
                                   .alone = in_sync && partition->isr.size() == 1,
                                   .files_removed = replica.files_removed(),
                                   .log_start = replica.local_start_offset(),
                                   .may_rewrite = !rewriting_};
    carry_out(r, r->state.next(facts, env_.runtime.now()), *partition);
  }
}

void RepairDriver::carry_out(const RepairPtr& r, Action action, const PartitionImage& partition) {
  switch (action) {
    case Action::none:
      return;
    case Action::wait_for_isr:
      return report_stuck(*r, "the local log is damaged, and no other replica is in sync to copy it from",
                          advice_when_alone(*r->replica));
    case Action::rewrite:
      return rewrite(r, sources(partition, env_.self));
    case Action::probe:
      return probe(r, sources(partition, env_.self));
    case Action::check_leader:
      if (std::exchange(r->checking, kNoBroker) != r->replica->leader())
        r->unchecked = {r->replica->local_start_offset(), r->replica->log_end_offset()};
      return check_leader(r, r->replica->leader());
    case Action::leave_isr:
      return leave_isr(r);
    case Action::empty:
      return empty(*r);
  }
}

void RepairDriver::rewrite(const RepairPtr& r, const std::vector<BrokerId>& nodes) {
  rewriting_ = true;
  r->source = kNoBroker;
  r->checking = kNoBroker;
  r->verdicts.clear();
  r->rewritten_at = env_.runtime.now();
  auto fetch = [this, r, nodes](Offset from, std::function<void(Buffer)> done) { fetch_any(r, nodes, from, done); };
  logs_.repair(r->replica->tp(), r->state.missing(), lifetime_.guard(fetch),
               lifetime_.guard([this, r](log::RepairResult result) {
                 rewriting_ = false;
                 report(*r, result);
                 deliver(*r, result);
               }));
}

void RepairDriver::probe(const RepairPtr& r, const std::vector<BrokerId>& nodes) {
  const Offset from = r->state.missing().front();
  fetch_any(r, nodes, from, [=, this, alone = nodes.empty()](const Buffer& batches) {
    // Even without these records, another rewrite may mend the rest of the segment, and it finds out what is lost.
    const bool committed = from < r->replica->high_watermark();
    const bool judged_now = committed && r->verdicts[from] != Verdict::open && r->judged.insert(from).second;
    const bool due = committed && !alone && env_.runtime.now() - r->rewritten_at >= RepairState::kRewriteAgainAfter;
    deliver(*r, RepairState::Probed{!batches.empty() || judged_now || due, r->replica->high_watermark()});
  });
}

void RepairDriver::report(Repair& r, const log::RepairResult& result) {
  using Kind = log::RepairResult::Kind;
  const std::string name = r.replica->tp().to_string();
  std::erase_if(r.holes,
                [&](const Hole& hole) { return hole.offsets.from < result.end && result.from < hole.offsets.end; });
  switch (result.kind) {
    case Kind::interrupted:
      return;
    case Kind::incomplete:
      if (const Verdict verdict = std::min(r.verdicts[result.from], r.verdicts[result.end - 1]);
          verdict != Verdict::open && result.from < r.replica->high_watermark()) {
        r.holes.push_back({{result.from, result.end}, verdict});
        r.judged.insert(result.from);
      }
      r.reported = false;  // each segment is named once
      return report_stuck(r,
                          fmt::format("offsets {} to {} cannot be read here, and no other replica has provided them",
                                      result.from, result.end - 1),
                          fmt::format("Bring the nodes of the other replicas back; if there are none, let consumers "
                                      "seek to offset {}, or delete the records before it",
                                      result.end));
    case Kind::repaired:
      WEIR_INFO("{}: the damaged segment with offsets {} to {} is repaired, {}", name, result.from, result.end - 1,
                r.source == kNoBroker ? "from what this node has" : fmt::format("with records from node {}", r.source));
      break;
    case Kind::impossible:
      WEIR_INFO("{}: the segment cannot be repaired ({}); the whole partition must be copied", name, result.why);
      break;
  }
  r.reported = false;
}

void RepairDriver::report_stuck(Repair& r, const std::string& why, const std::string& advice) {
  if (std::exchange(r.reported, true)) return;
  const char* transactions = r.replica->transactions_suspect()
                                 ? ". Consumers with read_committed cannot read this replica at all until it is "
                                   "repaired, or until the damaged records are deleted and this node is restarted"
                                 : "";
  WEIR_ERROR("{}: {}. What can be read is kept. {}{}", r.replica->tp().to_string(), why, advice, transactions);
}

void RepairDriver::check_leader(const RepairPtr& r, BrokerId leader) {
  using Checked = RepairState::LeaderChecked;
  const Offset from = r->unchecked.from;
  fetch(*r->replica, leader, from, [=, this](Result<Buffer> batches) {
    if (log::is_damage(batches.code()) || batches.code() == ErrorCode::kafka_storage_error) {
      report_stuck(
          *r, fmt::format("the local log is damaged, and the leader, node {}, cannot read offset {}", leader, from),
          "Unless the leader is repaired, make an intact replica the leader, or let consumers seek past the "
          "damage");
      return deliver(*r, Checked{Checked::Result::damaged, leader});
    }
    const Offset end = std::min(r->unchecked.end, r->replica->valid_end());
    // The leader may have damage above its high watermark, where this log has the only intact copy.
    const bool uncommitted = batches.code() == ErrorCode::offset_not_available;
    if (uncommitted && from < end && !r->replica->files_removed()) {
      r->checking = leader;
      return deliver(*r, Checked{Checked::Result::unknown, leader});
    }
    // Out of range: the leader has deleted these records since.
    const bool failed = !batches && !uncommitted && batches.code() != ErrorCode::offset_out_of_range;
    if (failed || !r->replica->damaged()) return deliver(*r, Checked{Checked::Result::unknown, leader});
    const Offset next = std::max(batches ? end_of_batches(batches->bytes(), from) : from,
                                 r->replica->local_start_offset());
    r->unchecked.from = next;
    if (next > from && next < end) return check_leader(r, leader);
    deliver(*r, Checked{Checked::Result::readable, leader});
  });
}

void RepairDriver::leave_isr(const RepairPtr& r) {
  env_.isr_changer.give_up(r->replica->tp(), r->replica->topic_id(), lifetime_.guard([this, r](ErrorCode error) {
    if (error != ErrorCode::none)
      WEIR_WARN("{}: the controller did not take the damaged replica out of the ISR: {}", r->replica->tp().to_string(),
                error_name(error));
    deliver(*r, RepairState::LeftIsr{error == ErrorCode::none});
  }));
}

void RepairDriver::empty(Repair& r) {
  Replica& replica = *r.replica;
  const Status emptied = replica.start_again();
  deliver(r, RepairState::Emptied{emptied.ok()});
  if (!emptied) {
    WEIR_WARN("{}: the damaged log cannot be emptied: {}", replica.tp().to_string(), emptied.error().message());
    return;
  }
  WEIR_INFO("{}: the local log was damaged; copying the partition from node {}", replica.tp().to_string(),
            replica.leader());
  hooks_.emptied(replica);
}

void RepairDriver::fetch_any(const RepairPtr& r, std::vector<BrokerId> nodes, Offset from,
                             std::function<void(Buffer)> done, Verdict so_far) {
  if (nodes.empty()) {
    r->verdicts[from] = so_far;
    return env_.runtime.defer(lifetime_.guard([done] { done({}); }));
  }
  const BrokerId node = nodes.front();
  nodes.erase(nodes.begin());
  fetch(*r->replica, node, from, [=, this](Result<Buffer> batches) {
    if (!batches || batches->empty()) {
      const Verdict said = log::is_damage(batches.code())                     ? Verdict::damaged
                           : batches.code() == ErrorCode::kafka_storage_error ? Verdict::unreadable
                                                                              : Verdict::open;
      return fetch_any(r, nodes, from, done, std::min(so_far, said));
    }
    r->source = node;
    done(std::move(*batches));
  });
}

void RepairDriver::fetch(const Replica& replica, BrokerId node, Offset from, std::function<void(Result<Buffer>)> done) {
  wire::FetchRequest request;
  request.replica_state.replica_id = kDebuggingReplicaId;
  request.max_wait_ms = 0;
  request.max_bytes = transport_.request_bytes(node, Lane::repair, kFetchBytes);
  auto& topic = request.topics.emplace_back();
  topic.topic_id = replica.topic_id();
  auto& asked = topic.partitions.emplace_back();
  asked.partition = replica.tp().partition;
  asked.fetch_offset = from;
  asked.partition_max_bytes = kFetchBytes;
  call<wire::FetchResponse>(transport_, node, Lane::repair, std::move(request), kRepairFetchVersion, kFetchTimeout,
                            lifetime_.guard([from, done = std::move(done)](Result<wire::FetchResponse> response) {
                              if (!response) return done(response.error());
                              if (response->responses.size() != 1 || response->responses[0].partitions.size() != 1)
                                return done(ErrorCode::malformed);
                              const auto& data = response->responses[0].partitions[0];
                              if (data.error_code != 0) return done(static_cast<ErrorCode>(data.error_code));
                              Buffer batches = data.records ? flatten(*data.records) : Buffer();
                              if (batches.empty() && data.high_watermark <= from)
                                return done(ErrorCode::offset_not_available);
                              done(std::move(batches));
                            }));
}

}  // namespace weir::replication
