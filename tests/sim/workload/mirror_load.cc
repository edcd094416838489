#include "tests/sim/workload/mirror_load.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/wire/aborted_filter.h"
#include "base/wire/messages/init_producer_id.h"
#include "base/wire/messages/produce.h"
#include "tests/sim/workload/transactor.h"

namespace weir::sim {
namespace {

constexpr const char* kMirroredTopics[] = {"t0", "t1", "t2", Transactor::kTopic, table::kTopic};

}  // namespace

MirrorLoad::MirrorLoad(SimCluster& source, Ledger& source_ledger, ClusterOptions options, uint32_t faults)
    : world_(source.world()),
      source_(source),
      source_ledger_(source_ledger),
      copy_(world_, std::move(options)),
      checkers_(world_, copy_.cluster, copy_.ledger, &source_ledger),
      // Damage may leave a partition waiting for an operator.
      nemesis_(world_, copy_.cluster, faults & ~(fault_bit("rot") | fault_bit("remove"))) {
  for (int i = 0; i < source.brokers(); ++i) copy_.source.bootstrap.push_back({SimCluster::host(i), SimCluster::kPort});
  copy_.source.cluster_id = source.id();
  if (world_.random().chance(1, 4)) copy_.source.bytes_per_second = 200'000;
  keep_checking();
  nemesis_.start();
  // Some mirrors begin with logs that are already compacted and trimmed.
  world_.schedule_in(world_.random().chance(1, 2) ? 1s : 12s, Trace::other, 0, [this] { keep_adding_topics(); });
}

void MirrorLoad::keep_checking() {
  copy_.cluster.reap();
  checkers_.check();
  for (const broker::CopyIncident& found : copy_.incidents) {
    using enum broker::CopyIncident::Kind;
    const bool deletable = source_ledger_.has_retention(found.tp) || found.end <= source_ledger_.deletable(found.tp);
    if (found.kind == deleted ? !deletable : found.kind == diverged || found.tp.topic != table::kTopic)
      world_.fail(fmt::format("{}: the mirror reports an incident of kind {} at offset {} without a cause",
                              found.tp.to_string(), static_cast<int>(found.kind), found.from));
  }
  world_.schedule_in(50ms, Trace::other, 0, [this] { keep_checking(); });
}

void MirrorLoad::keep_adding_topics() {
  if (released_) return;
  world_.schedule_in(1s, Trace::other, 0, [this] { keep_adding_topics(); });
  const auto node = static_cast<int>(world_.random().below(static_cast<uint64_t>(source_.brokers())));
  if (!source_.up(node)) return;
  const replication::MetadataImage& image = source_.node(node)->services().image();
  wire::WeirCopyTopicsRequest request{.mark = MirrorCluster::kMark};
  for (const char* name : kMirroredTopics) {
    const replication::TopicImage* topic = image.topic(name);
    if (topic == nullptr) continue;
    copy_.source.topics.insert({name, {topic->id}});
    request.topics.push_back({name, topic->id, static_cast<int32_t>(topic->partitions.size())});
    for (const auto& [key, value] : image.config(replication::ConfigType::topic, name))
      request.topics.back().settings.push_back({key, value});
  }
  copy_.publish();
  copy_.client.send<wire::WeirCopyTopicsResponse>(node + 1, request, 0);
}

bool MirrorLoad::reach(const std::function<std::string()>& lacking) {
  for (const MonoTime end = world_.now() + 120s; !world_.failed(); world_.run_for(100ms)) {
    const std::string why = lacking();
    if (why.empty()) return !world_.failed();
    if (world_.now() >= end) world_.fail("the mirror does not settle: " + why);
  }
  return false;
}

std::vector<TopicPartition> MirrorLoad::partitions() {
  std::vector<TopicPartition> all;
  for (const char* name : kMirroredTopics)
    for (PartitionId p = 0; source_.node(0)->services().image().partition({name, p}); ++p) all.push_back({name, p});
  return all;
}

std::string MirrorLoad::lag() {
  for (const TopicPartition& tp : partitions()) {
    const replication::Partition* original = leading_replica(source_, tp);
    const auto at = copy_.progress(tp);
    if (!original || !at) return tp.to_string() + " has no leader";
    if (!at->following || at->trouble != broker::CopyTrouble::none || at->copied != original->high_watermark() ||
        at->source_end != at->copied || at->start < original->log_start_offset())
      return fmt::format("{} has the offsets {} to {} instead of {} to {} ({})", tp.to_string(), at->start, at->copied,
                         original->log_start_offset(), original->high_watermark(), at->detail);
  }
  std::string why;
  return checkers_.converged(why) ? "" : why;
}

MirrorLoad::Contents MirrorLoad::read(replication::Partition& replica, Offset from) {
  Contents contents;
  std::map<std::string, Offset> latest;
  Checkers::Read all = checkers_.read_all(replica, from, replica.high_watermark());
  wire::AbortedFilter filter(all.aborted);
  for (auto& bytes : all.batches) {
    wire::set_leader_epoch(bytes, 0);
    const wire::RecordBatchView batch = *wire::RecordBatchView::parse(bytes);
    if (batch.records_count() > 0) contents.batches.push_back(bytes);
    if (filter.is_aborted(batch) || batch.is_control()) continue;
    auto records = wire::RecordIterator::open(batch);
    while (const auto record = records->next()) {
      if (replica.log().config().cleanup_compact) {
        Offset& last = latest.try_emplace(std::string(as_string(*record->key)), kNoOffset).first->second;
        contents.committed.erase(std::exchange(last, record->offset));
      }
      if (record->value) contents.committed[record->offset] = as_string(*record->value);
    }
  }
  return contents;
}

void MirrorLoad::compare(const TopicPartition& tp) {
  replication::Partition& original = *leading_replica(source_, tp);
  // A deletion that was never confirmed may have reached the copy, although the source's next leader lacks it.
  const Offset start = leading_replica(copy_.cluster, tp)->log_start_offset();
  if (start > std::max(original.log_start_offset(), source_ledger_.deletable(tp)))
    return world_.fail(fmt::format("{}: the mirror starts too late, at offset {}", tp.to_string(), start));
  const Contents theirs = read(original, start);
  const bool compacted = original.log().config().cleanup_compact;
  const bool doubted = compacted && std::ranges::count(copy_.incidents, tp, &broker::CopyIncident::tp) > 0;
  for (int i = 0; i < copy_.cluster.brokers(); ++i) {
    replication::Partition* replica = copy_.cluster.node(i)->services().replicas.find(tp);
    if (replica == nullptr) continue;
    Contents ours = read(*replica, start);
    // The copier has said that it may have missed tombstones. That does not excuse aborted records.
    if (doubted)
      std::erase_if(ours.committed,
                    [&](const auto& r) { return !theirs.committed.contains(r.first) && r.second != "aborted"; });
    const auto [own, other] = std::ranges::mismatch(ours.committed, theirs.committed);
    const Offset at = std::min(own == ours.committed.end() ? INT64_MAX : own->first,
                               other == theirs.committed.end() ? INT64_MAX : other->first);
    if (at != INT64_MAX)
      world_.fail(
          fmt::format("{}: node {} of the mirror differs from the source at offset {}", tp.to_string(), i + 1, at));
    if (!compacted && ours.batches != theirs.batches)
      world_.fail(fmt::format("{}: node {} of the mirror has other batches than the source", tp.to_string(), i + 1));
  }
  compared_ += theirs.committed.size();
}

Result<Offset> MirrorLoad::write(const TopicPartition& tp, ProducerId producer) {
  const replication::Partition* replica = leading_replica(copy_.cluster, tp);
  if (replica == nullptr) return ErrorCode::leader_not_available;
  wire::RecordBatchBuilder batch({.producer_id = producer, .producer_epoch = 0, .base_sequence = 0});
  const ConstBytes text = as_bytes(std::string_view("moved"));
  batch.append(copy_.client.machine().wall(), text, text);
  wire::ProduceRequest request{.acks = -1, .timeout_ms = 4000};
  request.topic_data.emplace_back().name = tp.topic;
  request.topic_data[0].partition_data.push_back({tp.partition, BufferChain{batch.build()}});
  TRY_ASSIGN(const auto response, copy_.client.ask<wire::ProduceResponse>(replica->leader(), request, 12));
  const auto& outcome = response.responses.at(0).partition_responses.at(0);
  TRY(Status(static_cast<ErrorCode>(outcome.error_code)));
  return outcome.base_offset;
}

void MirrorLoad::release() {
  released_ = true;
  wire::WeirCopyTopicsRequest request{.action = wire::WeirCopyTopicsRequest::kRelease, .mark = MirrorCluster::kMark};
  for (const char* name : kMirroredTopics) request.topics.push_back({name});
  request.source_producer_id = source_.node(0)->services().image().next_producer_id;
  std::map<TopicPartition, Offset> ends;
  for (const TopicPartition& tp : partitions()) {
    request.source_epoch = std::max(request.source_epoch,
                                    source_.node(0)->services().image().partition(tp)->leader_epoch);
    reach([&] { return leading_replica(source_, tp) ? "" : "the source has no leader"; });
    if (world_.failed()) return;
    ends[tp] = leading_replica(source_, tp)->high_watermark();
    if (write(tp, request.source_producer_id))
      return world_.fail(tp.to_string() + " takes a write while it is mirrored");
  }
  ProducerId producer = kNoProducerId;
  reach([&] {
    const auto released = copy_.client.ask<wire::WeirCopyTopicsResponse>(1, request, 0);
    if (!released || released->error_code != 0) return "the release fails";
    const auto given = copy_.client.ask<wire::InitProducerIdResponse>(
        1, wire::InitProducerIdRequest{.transactional_id = std::nullopt}, 4);
    if (!given || given->error_code != 0) return "it hands out no producer id";
    producer = given->producer_id;
    return "";
  });
  if (producer <= request.source_producer_id) return world_.fail("the mirror hands out a producer id of the source");
  for (const auto& end : ends) {
    reach([&] {
      const Result<Offset> offset = write(end.first, producer);
      if (!offset) return fmt::format("{}: {}", end.first.to_string(), offset.error().message());
      if (*offset != end.second || leading_replica(copy_.cluster, end.first)->leader_epoch() <= request.source_epoch)
        world_.fail(end.first.to_string() + " does not continue at the source's end with a higher epoch");
      return std::string();
    });
  }
}

void MirrorLoad::finish() {
  for (const TopicPartition& tp : partitions())
    if (reach([&] { return lag(); })) compare(tp);
  // The comparison has read the tiers, but not each replica.
  if (!world_.failed() && copy_.cluster.store()) checkers_.compare_logs();
  if (!world_.failed()) release();
  std::string why;
  reach([&] { return checkers_.converged(why) ? "" : why; });
}

}  // namespace weir::sim
