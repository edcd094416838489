#include "processor/job/input_reader.h"

#include <algorithm>
#include <utility>

#include "base/cluster/time_marks.h"
#include "base/cluster/topic_lineage.h"
#include "base/text/diag.h"
#include "base/util/check.h"
#include "base/util/gather.h"
#include "base/util/memory_account.h"
#include "base/wire/record_batch.h"
#include "processor/job/generated_records.h"
#include "processor/job/input_topics.h"
#include "processor/job/scan/scanned_rows.h"
#include "processor/table/topic_set.h"
#include "processor/table/values.h"

namespace weir::processor {
namespace {

constexpr size_t kRoundBytes = 2 << 20;         // the core takes about as much at once, if it has one worker
constexpr size_t kWorkerRoundBytes = 12 << 20;  // per worker, if there are several
constexpr size_t kFetchBytesMax = 4 << 20;      // per partition
constexpr size_t kFetchBytesMin = 16 << 10;
constexpr size_t kUsualBatchBytesMax = 1 << 20;
constexpr size_t kDelayedBytes = 128 << 10;  // per partition: they stay in memory until they are old enough
constexpr Duration kTurnOverdue = std::chrono::milliseconds(500);
constexpr int64_t kFetchesPerState = 16;                         // A step may have to keep the rows of a few fetches.
constexpr Duration kFetchTakesAtMost = std::chrono::seconds(2);  // unless a transaction is open

/// When a batch is old enough. A time in the future counts as that of the fetch, so that no clock can hold up a job.
WallMillis due_ms(const wire::RecordBatchView& batch, WallMillis fetched_ms, int64_t delay_ms) {
  return std::min(batch.max_timestamp(), fetched_ms) + delay_ms;
}

}  // namespace

InputReader::InputReader(RunContext& run, Source& source)
    : run_(run),
      topics_(run.job->inputs.size()),
      cluster_(source),
      source_(run.runtime, source, *run.job, [this](size_t i) { return topics_[i].id; }),
      delay_timer_([this] {
        for (size_t i = 0; i < topics_.size(); ++i)
          for (size_t p = 0; p < topics_[i].parts.size(); ++p)
            if (topics_[i].parts[p].due_ms > 0) offer(i, p);
      }) {
  copies().copier = run.options.copier;
}

void InputReader::save(StateWriter& out) const {
  out.count(topics_.size());
  for (const Topic& topic : topics_) {
    for (const uint8_t byte : topic.id.bytes) out.u8(byte);
    out.count(topic.partitions);
    for (const Partition& in : topic.parts) {
      if (!in.origin) break;
      out.string(in.origin->topic);
      for (const uint8_t byte : in.origin->id.bytes) out.u8(byte);
      out.i64(in.origin->partition);
      out.u8(in.deleted);
    }
  }
}

bool InputReader::load(StateReader& in, uint8_t version) {
  if (version == 1) return true;
  if (in.count() != topics_.size()) return false;
  for (size_t i = 0; i < topics_.size(); ++i) {
    Topic& topic = topics_[i];
    for (uint8_t& byte : topic.id.bytes) byte = in.u8();
    topic.partitions = in.count();
    for (size_t p = 0; has_several(i) && p < topic.partitions; ++p) {
      PartitionOrigin from{std::string(in.string()), {}};
      for (uint8_t& byte : from.id.bytes) byte = in.u8();
      from.partition = static_cast<PartitionId>(in.i64());
      topic.parts.push_back(
          {.origin = std::make_shared<const PartitionOrigin>(std::move(from)), .deleted = in.u8() != 0});
    }
  }
  return true;
}

bool InputReader::fit_core() {
  for (size_t i = 0; i < topics_.size(); ++i) {
    const size_t known = run_.core->partitions(static_cast<int>(i)).size();
    if (topics_[i].partitions == 0) topics_[i].partitions = known;  // a new job, or a checkpoint of version 1
    if (topics_[i].partitions > known) return false;
    topics_[i].parts.resize(known);
    for (size_t p = 0; has_several(i) && p < known; ++p) {
      PartitionProgress at = progress(i, p);  // only the core of a new job has the origins
      OriginPtr& own = topics_[i].parts[p].origin;
      own = at.origin = own ? own : at.origin;
      if (!own) return false;
      run_.core->set_partition(static_cast<int>(i), static_cast<PartitionId>(p), at);
    }
  }
  return true;
}

void InputReader::describe(size_t i, bool to_begin, const std::function<void(TopicBounds)>& done) {
  Source& source = has_several(i) || !table(i).source.group.empty() ? cluster_ : source_;
  describe_table(source, table(i), to_begin, run_.guard([=, this](Result<TopicBounds> topic) {
    topics_[i].missing = topic.code() == ErrorCode::unknown_topic_or_partition;
    topics_[i].was_missing |= topics_[i].missing;
    if (topic && has_several(i)) {
      topic = in_own_order(i, *topic);
      if (topic->partitions.size() > kTablePartitionsMax) return run_.fail(too_many_partitions(table(i)));
    }
    if (topic) return done(std::move(*topic));
    if (!error_is_retriable(topic.code())) return run_.fail(topic.error());
    run_.retry([=, this] { describe(i, to_begin, done); });
  }));
}

/// Puts the partitions of several topics at the numbers that they have in the job, and new ones after them.
TopicBounds InputReader::in_own_order(size_t i, const TopicBounds& found) const {
  const std::vector<Partition>& known = topics_[i].parts;
  std::map<std::pair<Uuid, PartitionId>, size_t> numbers;
  TopicBounds out{Uuid::from_random(1, 1), {}};
  for (const Partition& in : known) {
    numbers[{in.origin->id, in.origin->partition}] = out.partitions.size();
    out.partitions.push_back({.origin = in.origin, .deleted = true});
  }
  for (const PartitionBounds& log : found.partitions) {
    if (log.deleted) continue;
    const auto number = numbers.find({log.origin->id, log.origin->partition});
    (number == numbers.end() ? out.partitions.emplace_back() : out.partitions[number->second]) = log;
  }
  for (size_t p = 0; p < known.size(); ++p)
    if (known[p].deleted != out.partitions[p].deleted) out.id = Uuid::from_random(2, 2);
  return out;
}

PartitionOrigin InputReader::origin(size_t i, size_t p) const {
  return origin_or(topics_[i].parts[p].origin, table(i).topic, static_cast<PartitionId>(p), topics_[i].id);
}

void InputReader::begin(size_t i, const TopicBounds& topic) {
  Topic& in = topics_[i];
  if (!has_several(i) || in.id.is_zero()) in.id = topic.id;
  for (size_t p = 0; p < in.partitions; ++p) {
    const Offset end = progress(i, p).end_offset, high_watermark = topic.partitions[p].high_watermark;
    in.parts[p].high_watermark = high_watermark;
    in.parts[p].fork = fork_in(i, p);
    Offset readable = in.parts[p].fork.value_or(high_watermark);
    if (const Offset next = progress(i, p).next_offset; table(i).generated && next >= readable) {
      // The clock has gone back, so it says nothing about how far earlier hosts have read since the checkpoint.
      constexpr int64_t kSinceCheckpointMsMax = 3'600'000;
      const GeneratedRecords records(table(i), topic.id);
      readable = records.end_at(records.time_of(next) + kSinceCheckpointMsMax);
    }
    in.parts[p].replay_end = end >= 0 ? std::min(end, readable) : readable;
  }
}

/// Only topics have a history that forks. One that was not in the backup shares no record with the original's.
std::optional<Offset> InputReader::fork_in(size_t i, size_t p) const {
  const bool is_topic = !table(i).outside && !table(i).generated && table(i).topic != kValuesTopic;
  if (run_.forks.ahead.empty() || !is_topic) return std::nullopt;
  const PartitionOrigin from = origin(i, p);
  const OffsetsById& ends = run_.forks.ahead.front().ends;
  const auto end = ends.find({from.id, from.partition});
  return end == ends.end() ? 0 : end->second;
}

/// A partition that was taken for deleted, by a node with old metadata, continues at its offset.
void InputReader::adopt_topics(size_t i, const TopicBounds& found) {
  Topic& in = topics_[i];
  const TopicBounds all = in_own_order(i, found);
  in.parts.resize(all.partitions.size());
  for (size_t p = 0; p < in.parts.size(); ++p) {
    const PartitionBounds& log = all.partitions[p];
    Partition& part = in.parts[p];
    if (p < in.partitions && part.deleted == log.deleted) continue;
    PartitionProgress at = p < in.partitions
                               ? progress(i, p)
                               : PartitionProgress{.next_offset = log.log_start_offset, .origin = log.origin};
    at.status = log.deleted ? PartitionStatus::idle : PartitionStatus::active;
    run_.core->set_partition(static_cast<int>(i), static_cast<PartitionId>(p), at);
    run_.records_gone += std::max<int64_t>(0, log.deleted ? part.high_watermark - at.next_offset : 0);
    part = {.life = part.life + 1,
            .next_fetch = at.next_offset,
            .high_watermark = log.high_watermark,
            .origin = log.origin,
            .deleted = log.deleted};
  }
  in.partitions = in.parts.size();
}

void InputReader::adopt(size_t i, const TopicBounds& topic) {
  turns_.forget_bytes();  // the results of open fetches may be dropped
  if (has_several(i)) return adopt_topics(i, topic);
  Topic& in = topics_[i];
  in.parts.resize(std::max(in.parts.size(), topic.partitions.size()));
  for (size_t p = in.id == topic.id ? in.partitions : 0; p < in.parts.size(); ++p) {
    const bool there = p < topic.partitions.size(), known = p < run_.core->partitions(static_cast<int>(i)).size();
    // Event time does not go back: the windows that have fired stay fired.
    PartitionProgress at = known ? progress(i, p) : PartitionProgress{};
    at.status = there ? PartitionStatus::active : PartitionStatus::ended;
    // A topic that was restored has its records at their old offsets.
    const bool continues = p < in.partitions && same_lineage(in.id, topic.id);
    if (there && !continues) {
      at.next_offset = topic.partitions[p].log_start_offset;
      at.backlog_end = at.first_backlog_end = 0;
    }
    run_.core->set_partition(static_cast<int>(i), static_cast<PartitionId>(p), at);
    in.parts[p] = {.life = in.parts[p].life + 1, .next_fetch = at.next_offset};
    if (there) in.parts[p].high_watermark = topic.partitions[p].high_watermark;
  }
  in.id = topic.id;
  in.partitions = topic.partitions.size();
}

void InputReader::skip(const RunContext::Change& lost) {
  Partition& in = topics_[lost.input].parts[lost.partition];
  CHECK(in.held.empty(), "a partition that has lost records is not read");
  run_.records_gone += std::max<int64_t>(0, lost.next_offset - in.next_fetch);
  in.next_fetch = lost.next_offset;
  in.lost = false;
}

void InputReader::fail_recreated(size_t i) {
  const char* why = table(i).source.bounded != BoundedMode::unbounded ? " while the job was reading it up to an end"
                    : has_several(i)
                        ? ", and rows written since the last checkpoint may have come from it"
                        : ", and rows written since the last checkpoint cannot be computed from the new one";
  const std::string& topic = table(i).topic;
  const Offset next = progress(i, 0).next_offset;
  const std::string what = has_several(i) ? "one of the topics `" + topic + "` was deleted"
                                          : "topic `" + topic + "` was deleted and created again";
  run_.fail(Error(ErrorCode::inconsistent_topic_id, "job", what + why), BrokenRecord{topic, 0, next, next, true});
}

void InputReader::fail_lost(const RunContext::Change& lost) {
  const PartitionOrigin from = origin(lost.input, lost.partition);
  const BrokenRecord gone{from.topic, from.partition, topics_[lost.input].parts[lost.partition].next_fetch,
                          lost.next_offset, true};
  const std::string why = fmt::format(
      "{}/{}/{}: the offset is no longer in the log (retention or DeleteRecords); what is left begins at offset {}",
      gone.topic, gone.partition, gone.offset, gone.end_offset);
  run_.fail(Error(ErrorCode::offset_out_of_range, "job", why), gone);
}

void InputReader::fetch_all() {
  for (size_t i = 0; i < topics_.size(); ++i)
    for (size_t p = 0; p < topics_[i].partitions; ++p) fetch(i, p);
  give_turns();
}

/// Partitions that lag take turns. The others wait for new records at the same time, and each asks for little.
void InputReader::fetch(size_t i, size_t p) {
  Partition& in = topics_[i].parts[p];
  const PartitionProgress& at = progress(i, p);
  // A change that was requested before the deletion may have made it active again.
  if (in.deleted && at.status == PartitionStatus::active) return run_.request({RunContext::Change::Kind::idle, i, p});
  if (!run_.running()) return;
  in.next_fetch = std::max(in.next_fetch, at.next_offset);
  if (!needs_fetch(i, p)) return;
  if (run_.is_backed_up()) return;  // an acknowledgement fetches again
  if (table(i).source.delay_ms > 0) return begin_fetch(i, p, kDelayedBytes);
  if (in.next_fetch >= in.high_watermark)
    return begin_fetch(i, p,
                       std::min(fetch_bytes(), std::max(kFetchBytesMin, read_ahead_allowance() / partition_count())));
  turns_.add({i, p});
  give_turns();
}

bool InputReader::needs_fetch(size_t i, size_t p) const {
  const Partition& in = topics_[i].parts[p];
  const PartitionProgress& at = progress(i, p);
  if (in.fetching || in.lost || in.deleted || in.is_ahead || !in.held.empty() || at.status == PartitionStatus::ended)
    return false;
  return (at.end_offset < 0 || in.next_fetch < at.end_offset) && (!in.fork || in.next_fetch < *in.fork);
}

/// Half of the job's allowance is for what is read ahead, and half for the round that the core works on.
void InputReader::give_turns() {
  if (!turns_.has_waiting() || !run_.running() || run_.is_backed_up()) return;
  const size_t bytes = fetch_bytes();
  // A fetch brings at least one batch, however little it asks for.
  while (const auto turn = turns_.next(std::max(bytes, kUsualBatchBytesMax), read_ahead_allowance() / 2)) {
    const auto [i, p] = *turn;
    needs_fetch(i, p) ? begin_fetch(i, p, bytes) : count_held(i, p);
    run_.runtime.disarm(turn_timer_);
  }
  if (turns_.has_waiting() && !turn_timer_.armed()) run_.runtime.arm_in(turn_timer_, kTurnOverdue);
}

/// Partitions that wait for a leader, a transaction or a checkpoint must not keep the others from being read.
void InputReader::on_turn_overdue() {
  if (run_.core_is_free() && arrivals_.empty()) turns_.forget_bytes();
  give_turns();
}

void InputReader::count_held(size_t i, size_t p) {
  if (table(i).source.delay_ms > 0) return;
  size_t bytes = 0;
  for (const FetchedBatches& f : topics_[i].parts[p].held) bytes += f.size();
  turns_.count({i, p}, bytes);
}

void InputReader::begin_fetch(size_t i, size_t p, size_t bytes) {
  Partition& in = topics_[i].parts[p];
  const PartitionProgress& at = progress(i, p);
  in.fetching = true;
  in.waiting_since = run_.runtime.now();
  auto done = run_.guard([this, i, p, life = in.life](Result<Source::Batches> result) {
    if (topics_[i].parts[p].life == life) on_fetched(i, p, std::move(result));
    give_turns();
  });
  const auto partition = static_cast<PartitionId>(p);
  if (in.origin)
    source_.fetch(in.origin->topic, in.origin->id, in.origin->partition, in.next_fetch, bytes, std::move(done));
  else if (run_.core->scan_plan(static_cast<int>(i)) && !in.scan_refused && !in.fork)
    source_.scan({i, at.end_offset}, table(i).topic, topics_[i].id, partition, in.next_fetch, bytes, std::move(done));
  else
    source_.fetch(table(i).topic, topics_[i].id, partition, in.next_fetch, bytes, std::move(done));
}

/// Workers wait for each other at the end of a round, so rounds are longer when there are several.
size_t InputReader::round_bytes() const {
  const auto workers = static_cast<size_t>(run_.core->workers());
  const int64_t state = run_.core->state_bytes_max();
  const size_t best = workers == 1 ? kRoundBytes : kWorkerRoundBytes * workers;
  return std::clamp(std::min(read_ahead_allowance() / 2, static_cast<size_t>(state / kFetchesPerState)), kFetchBytesMin,
                    best);
}

/// Several workers need more at a time than one, unless it comes from many partitions.
size_t InputReader::fetch_bytes() const {
  const size_t usual = std::min(run_.options.fetch_bytes, round_bytes());
  if (run_.core->workers() == 1) return usual;
  return std::max(usual, std::min(kFetchBytesMax, round_bytes() / partition_count()));
}

size_t InputReader::partition_count() const {
  size_t partitions = 0;
  for (const Topic& topic : topics_) partitions += topic.partitions;
  return std::max<size_t>(partitions, 1);
}

void InputReader::on_fetched(size_t i, size_t p, Result<Source::Batches> result) {
  Partition& in = topics_[i].parts[p];
  in.fetching = false;
  turns_.count({i, p}, 0);
  if (!result) {
    if (result.code() == ErrorCode::inconsistent_topic_id) return describe_again(i);
    if (result.code() == ErrorCode::unknown_topic_or_partition && has_several(i)) return describe_again(i);
    if (result.code() == ErrorCode::unknown_topic_or_partition) topics_[i].missing = true;
    if (error_is_retriable(result.code())) return run_.retry([this, i, p] { fetch(i, p); });
    return result.code() == ErrorCode::offset_out_of_range ? find_what_is_left(i, p) : run_.fail(result.error());
  }
  if (!has_several(i)) topics_[i].missing = false;
  in.fetched_ms = run_.runtime.lasting_now();
  in.high_watermark = result->high_watermark;
  in.log_end = 0;
  in.scanned_by = result->scanned_by;
  if (in.fork) end_at_fork(in, *result);
  const bool is_sound = hold(i, p, std::move(*result));
  count_held(i, p);
  if (is_sound) offer(i, p);
  fetch(i, p);
}

/// Drops the batches beyond the fork, which never lies within one.
void InputReader::end_at_fork(Partition& in, Source::Batches& batches) {
  batches.shared.clear();
  Offset next = in.next_fetch;
  for (size_t b = 0; b < batches.buffers.size(); ++b) {
    size_t bytes = 0;
    wire::BatchIterator all(batches.buffers[b].bytes());
    while (auto batch = all.next()) {
      if (batch->base_offset() >= *in.fork) {
        batches.buffers[b] = batches.buffers[b].slice(0, bytes);
        batches.buffers.resize(bytes > 0 ? b + 1 : b);
        in.fork = next;  // offsets may be missing before it
        in.replay_end = std::min(in.replay_end, next);
        return;
      }
      bytes += batch->size_in_bytes();
      next = std::max(next, batch->end_offset());
    }
  }
}

/// Keeps what was fetched until the core takes it. False: the rows of another node make no sense, and this one has to
/// read the records.
bool InputReader::hold(size_t i, size_t p, Source::Batches batches) {
  Partition& in = topics_[i].parts[p];
  const auto input = static_cast<int>(i);
  const auto partition = static_cast<PartitionId>(p);
  if (!batches.rows.empty()) {
    const Status sound = check_scanned_rows(batches.rows, *run_.core->scan_plan(input), in.next_fetch);
    const Offset end = sound ? scanned_range(batches.rows).end : 0;
    if (!sound || end > batches.high_watermark) {
      WEIR_WARN("job {}: node {} gives bad rows of {}/{}, which are read here from now on: {}", run_.id, in.scanned_by,
                table(i).topic, p, sound ? "they end behind the partition" : sound.error().message());
      in.scan_refused = true;
      return false;
    }
    in.next_fetch = end;
    in.held.push_back({input, partition, std::move(batches.rows), nullptr, true});
    return true;
  }
  if (!batches.stored.empty()) {
    in.next_fetch = batches.stored_next;
    for (auto& stored : batches.stored) in.held.push_back({input, partition, {}, nullptr, false, std::move(stored)});
    return true;
  }
  const int64_t delay_ms = table(i).source.delay_ms;
  batches.shared.resize(batches.buffers.size());
  for (size_t b = 0; b < batches.buffers.size(); ++b) {
    wire::BatchIterator all(batches.buffers[b].bytes());
    while (auto batch = all.next()) {
      in.next_fetch = std::max(in.next_fetch, batch->end_offset());
      if (delay_ms > 0 && in.due_ms == 0) in.due_ms = due_ms(*batch, in.fetched_ms, delay_ms);
    }
    in.held.push_back({input, partition, std::move(batches.buffers[b]), std::move(batches.shared[b])});
  }
  return true;
}

/// The core would reactivate a resting partition at once, at a point that a restart would not repeat.
bool InputReader::must_wait(size_t i, size_t p) const { return !run_.core_is_free() || progress(i, p).rests(); }

/// Lets the core have what was fetched: at once, or when it is as old as 'scan.delay' demands.
void InputReader::offer(size_t i, size_t p) {
  Partition& in = topics_[i].parts[p];
  const WallMillis now = run_.runtime.lasting_now();
  pull_back(in.fetched_ms, now);
  in.due_ms = std::min(in.due_ms, in.fetched_ms + table(i).source.delay_ms);
  if (const int64_t wait_ms = in.due_ms - now; wait_ms > 0) {
    const MonoTime at = run_.runtime.now() + std::chrono::milliseconds(wait_ms);
    if (!delay_timer_.armed() || at < delay_timer_.due()) run_.runtime.arm(delay_timer_, at);
  } else if (!must_wait(i, p)) {
    take_soon(i, p);
  } else if (progress(i, p).rests() && !in.held.empty()) {
    run_.request({RunContext::Change::Kind::active, i, p});
  }
}

void InputReader::release_held() {
  follow_leads();
  for (size_t i = 0; i < topics_.size(); ++i)
    for (size_t p = 0; p < topics_[i].parts.size(); ++p)
      if (!topics_[i].parts[p].held.empty()) take_soon(i, p);
  fetch_all();
}

void InputReader::end_pause() {
  for (Topic& topic : topics_)
    for (Partition& in : topic.parts) in.waiting_since = run_.runtime.now();
}

/// What arrives in one turn is processed together, so that the workers have something to share.
void InputReader::take_soon(size_t i, size_t p) {
  if (arrivals_.empty()) run_.runtime.defer(run_.guard([this] { run_.on_records(); }));
  arrivals_.push_back({i, p, run_.runtime.now()});
}

InputReader::Round InputReader::take_round() {
  Round round{{}, arrivals_.front().at};
  for (size_t bytes = 0; !arrivals_.empty() && bytes < round_bytes(); arrivals_.pop_front()) {
    const auto [i, p, at] = arrivals_.front();
    if (must_wait(i, p)) continue;  // release_held() comes back to it
    if (leads_too_far(i, p)) {
      leave_in_log(i, p);
      continue;
    }
    for (FetchedBatches& f : take_aged(i, p)) {
      bytes += f.size();
      round.fetched.push_back(std::move(f));
    }
    count_held(i, p);
    fetch(i, p);  // reads ahead while these batches are processed
  }
  give_turns();
  // In another turn: other jobs may share this thread.
  if (!arrivals_.empty()) run_.runtime.post(run_.guard([this] { run_.on_records(); }));
  return round;
}

/// What the core may take of a partition. With 'scan.delay', a batch waits until its newest record is old enough, and
/// later ones wait behind it.
std::vector<FetchedBatches> InputReader::take_aged(size_t i, size_t p) {
  Partition& in = topics_[i].parts[p];
  const int64_t delay_ms = table(i).source.delay_ms;
  std::vector<FetchedBatches> held = std::exchange(in.held, {});
  if (delay_ms == 0) return held;
  const WallMillis now = run_.runtime.lasting_now();
  std::vector<FetchedBatches> aged;
  in.due_ms = 0;
  for (FetchedBatches& f : held) {
    size_t end = 0;
    wire::BatchIterator batches(f.bytes.bytes());
    for (auto batch = batches.next(); batch && in.due_ms <= now; batch = batches.next()) {
      in.due_ms = due_ms(*batch, in.fetched_ms, delay_ms);
      if (in.due_ms <= now) end += batch->size_in_bytes();
    }
    if (in.due_ms <= now) end = f.bytes.size();  // what cannot be read is for the core to report
    if (end > 0) aged.push_back({f.input, f.partition, f.bytes.slice(0, end)});
    if (end == f.bytes.size()) continue;
    Buffer rest = f.bytes.slice(end);
    // A slice would keep the whole fetch in memory.
    if (rest.block_size() > 2 * rest.size()) rest = Buffer::copy_of(rest);
    in.held.push_back({f.input, f.partition, std::move(rest)});
  }
  if (in.held.empty())
    in.due_ms = 0;
  else
    offer(i, p);
  return aged;
}

void InputReader::note_read(const Round& round) {
  for (const FetchedBatches& f : round.fetched) {
    const auto i = static_cast<size_t>(f.input), p = static_cast<size_t>(f.partition);
    Partition& in = topics_[i].parts[p];
    if (const int64_t now = progress(i, p).event_time_watermark; now > in.watermark)
      in.stride_ms = in.watermark == INT64_MIN ? 0 : now - in.watermark;
    in.watermark = progress(i, p).event_time_watermark;
    if (table(i).has_files()) continue;  // their timestamps are watermarks
    WallMillis& newest = in.read_timestamp;
    if (f.scanned || f.stored) {
      newest = std::max(newest, f.stored ? f.stored->newest_timestamp : scanned_range(f.bytes).newest);
      continue;
    }
    wire::BatchIterator batches(f.bytes.bytes());
    while (auto batch = batches.next()) newest = std::max(newest, batch->max_timestamp());
  }
  follow_leads();
}

void InputReader::look_at_topics(size_t i) {
  look_for_topics(cluster_, table(i), run_.guard([this, i](const Result<std::map<std::string, TopicShape>>& found) {
    std::map<Uuid, size_t> known, present;  // partitions
    for (const Partition& in : topics_[i].parts)
      if (!in.deleted) ++known[in.origin->id];
    if (found)
      for (const auto& [name, shape] : *found) present[shape.id] = shape.partitions;
    if (present != known) describe_again(i);
  }));
}

void InputReader::look(size_t i) {
  if (has_several(i)) return look_at_topics(i);
  source_.look(table(i).topic, run_.guard([this, i](const Result<TopicShape>& shape) {
    topics_[i].missing = shape.code() == ErrorCode::unknown_topic_or_partition;
    if (shape && (shape->id != topics_[i].id || shape->partitions > topics_[i].partitions)) describe_again(i);
  }));
}

void InputReader::ask_for_bounds(size_t i, const std::function<void(Partition&, const PartitionBounds&)>& take,
                                 const std::function<void(Status)>& done) {
  describe_table(has_several(i) ? cluster_ : source_, table(i), false, run_.guard([=, this](Result<TopicBounds> topic) {
    // A topic that is gone or replaced has no records of the partitions that the job knows.
    if (!topic) return done(topic.code() == ErrorCode::unknown_topic_or_partition ? Status() : topic.error());
    Topic& in = topics_[i];
    if (has_several(i)) topic = in_own_order(i, *topic);
    for (size_t p = 0; topic->id == in.id && p < std::min(topic->partitions.size(), in.partitions); ++p)
      take(in.parts[p], topic->partitions[p]);
    done({});
  }));
}

void InputReader::follow_ends() {
  const auto take = [](Partition& in, const PartitionBounds& log) { in.high_watermark = log.high_watermark; };
  for (size_t i = 0; i < topics_.size(); ++i) ask_for_bounds(i, take, [](const Status&) {});
}

void InputReader::find_log_ends(const std::vector<size_t>& inputs, const std::function<void(bool)>& done) {
  const auto take = [](Partition& in, const PartitionBounds& log) { in.log_end = log.high_watermark; };
  const auto ask = [&](size_t k, const auto& answered) {
    ask_for_bounds(inputs[k], take, [answered](const Status& found) { answered(Result<bool>(found.ok())); });
  };
  gather<bool>(inputs.size(), ask,
               [done](const Result<std::vector<bool>>& found) { done(!std::ranges::contains(*found, false)); });
}

/// The input's topic has changed: looks up its current state.
void InputReader::describe_again(size_t i) {
  if (std::exchange(topics_[i].describing, true)) return;
  describe(i, false, [this, i](TopicBounds topic) {
    topics_[i].describing = false;
    const bool same = topic.id == topics_[i].id;
    if (same && topic.partitions.size() <= topics_[i].partitions) return run_.retry([this] { fetch_all(); });
    if (table(i).source.bounded == BoundedMode::unbounded)
      return run_.request({RunContext::Change::Kind::topology, i, 0, std::move(topic)});
    if (!same) fail_recreated(i);
  });
}

/// Handles a next offset that is not in the partition's log.
void InputReader::find_what_is_left(size_t i, size_t p) {
  topics_[i].parts[p].lost = true;
  describe(i, false, [this, i, p](const TopicBounds& topic) {
    Partition& in = topics_[i].parts[p];
    in.lost = false;
    if (in.deleted || topic.id != topics_[i].id || p >= topic.partitions.size()) return describe_again(i);
    // A next offset above the end of the log means that committed records were lost.
    const PartitionBounds& log = topic.partitions[p];
    const Offset left = std::max(log.log_start_offset, std::min(in.next_fetch, log.high_watermark));
    if (left == in.next_fetch) return run_.retry([this, i, p] { fetch(i, p); });
    in.lost = true;
    run_.request({RunContext::Change::Kind::lost, i, p, {}, left});
  });
}

bool InputReader::is_recreated(size_t i, const Uuid& id) const {
  return topics_[i].id != id && !topics_[i].id.is_zero();  // a checkpoint of version 1 has no ids
}

bool InputReader::is_stale(size_t i, const TopicBounds& topic) const {
  return !is_recreated(i, topic.id) && topic.partitions.size() < topics_[i].partitions;
}

bool InputReader::is_silent(size_t i, size_t p, Duration wait) const {
  const Partition& in = topics_[i].parts[p];
  return is_at_end(i, p) && run_.runtime.now() - in.waiting_since >= wait;
}

bool InputReader::has_unread(size_t i, size_t p) const {
  const Partition& in = topics_[i].parts[p];
  const PartitionProgress& at = progress(i, p);
  if (in.deleted || at.status == PartitionStatus::ended || (in.fork && at.next_offset >= *in.fork)) return false;
  return (at.next_offset < in.high_watermark && lag(i, p) > 0) || (in.held.empty() && at.next_offset < in.log_end);
}

bool InputReader::is_at_end(size_t i, size_t p) const {
  const Partition& in = topics_[i].parts[p];
  return in.deleted || progress(i, p).status == PartitionStatus::ended || (in.fetching && !has_unread(i, p));
}

bool InputReader::has_read_again() const {
  for (size_t i = 0; i < topics_.size(); ++i)
    for (size_t p = 0; p < topics_[i].parts.size(); ++p)
      if (const PartitionProgress& at = progress(i, p);
          at.status == PartitionStatus::active && at.next_offset < topics_[i].parts[p].replay_end)
        return false;
  return true;
}

int64_t InputReader::lag() const {
  int64_t sum = 0;
  for (size_t i = 0; i < topics_.size(); ++i)
    for (size_t p = 0; p < topics_[i].partitions; ++p) sum += lag(i, p);
  return sum;
}

int64_t InputReader::lag(size_t i, size_t p) const {
  const Partition& in = topics_[i].parts[p];
  // All records that are old enough have been read.
  if (in.due_ms > 0 && in.due_ms > run_.runtime.lasting_now()) return 0;
  const PartitionProgress& at = progress(i, p);
  return std::max<int64_t>(0, (at.end_offset >= 0 ? at.end_offset : in.high_watermark) - at.next_offset);
}

void InputReader::add_to(JobInfo& info) const {
  if (info.hold) blame_slowest(*info.hold);
  using service::JobWait;
  using service::WaitKind;
  for (size_t i = 0; i < topics_.size(); ++i) {
    const Topic& topic = topics_[i];
    JobInputInfo in{table(i).name, table(i).topic, run_.core->event_time_watermark(static_cast<int>(i)), {}};
    for (size_t p = 0; p < std::min(topic.partitions, topic.parts.size()); ++p) {  // no parts before fit_core()
      const Partition& part = topic.parts[p];
      PartitionProgress at = progress(i, p);
      if (part.deleted) continue;
      // To those who look, a partition that windows do not wait for is idle.
      if (const std::chrono::milliseconds wait(table(i).source.max_wait_ms);
          at.rests() || (wait > Duration{} && at.status == PartitionStatus::active && is_silent(i, p, wait)))
        at.status = PartitionStatus::idle;
      const bool in_transaction = part.fetching && part.next_fetch < part.log_end &&
                                  run_.runtime.now() - part.waiting_since >= kFetchTakesAtMost;
      in.partitions.push_back(
          {at, part.high_watermark, lag(i, p), part.read_timestamp, part.scanned_by, in_transaction});
      if (!info.hold || info.hold->input != static_cast<int>(i) || std::cmp_not_equal(info.hold->partition, p))
        continue;
      info.holder = origin(i, p);
      info.holder_figures = in.partitions.back();
    }
    if (topic.missing && table(i).source.topics == TopicChoice::pattern)
      info.wait = JobWait::of(WaitKind::topic_pattern, in.topic);
    else if (topic.missing)
      info.wait = JobWait::of(has_several(i) ? WaitKind::topics : WaitKind::topic, in.topic);
    info.inputs.push_back(std::move(in));
  }
  if (auto copy = source_.copies.wait()) info.wait = std::move(copy);
}

}  // namespace weir::processor
