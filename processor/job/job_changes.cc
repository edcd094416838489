// Job changes that depend on time: a partition becomes idle or active again, an input grows, is recreated or has lost
// records, windows over processing time end, keys expire. Each is made durable before a row that depends on it is
// written (job_runner.h).
#include <algorithm>

#include "base/util/check.h"
#include "processor/job/job_runner.h"

namespace weir::processor {

namespace {
constexpr int64_t kExpiryWaitMsMax = 60'000;  // the wall clock may jump, and a TTL may be longer than any timer
constexpr Duration kFollowEvery = std::chrono::seconds(2);
constexpr int64_t kCheckpointsPerExpiry = 4;  // a job reads for the time of so many between two barriers for its TTL
constexpr Duration kReadTakesAtMost = std::chrono::seconds(10);

/// Whether a partition has had no new records for `timeout_ms`. Those that are known to be there may take longer to
/// arrive, from a busy leader for example.
template <class Partition>
bool is_silent(const Partition& in, int64_t timeout_ms, MonoTime now) {
  const bool has_more = in.next_fetch < in.high_watermark;
  return in.fetching &&
         now - in.waiting_since >= std::chrono::milliseconds(timeout_ms) + (has_more ? kReadTakesAtMost : Duration{});
}
}  // namespace

void JobRunner::check_idle() {
  bool any = false;
  MonoTime now = runtime_.now();
  Duration shortest = std::chrono::seconds(1);
  for (size_t i = 0; i < inputs_.size(); ++i) {
    int64_t timeout_ms = job_->inputs[i].table.source.idle_timeout_ms;
    if (timeout_ms <= 0) continue;
    any = true;
    shortest = std::min<Duration>(shortest, std::chrono::milliseconds(std::max<int64_t>(1, timeout_ms / 4)));
    for (size_t p = 0; p < inputs_[i].parts.size(); ++p) {
      const InputPartition& in = inputs_[i].parts[p];
      if (state_ != JobState::running || progress(i, p).status != PartitionStatus::active) continue;
      if (is_silent(in, timeout_ms, now)) request({Change::Kind::idle, i, p, {}});
    }
  }
  if (any && state_ == JobState::running) runtime_.arm_in(idle_timer_, shortest);
}

void JobRunner::look_for_partitions() {
  if (state_ == JobState::paused) return follow_ends();
  std::optional<MonoTime> next;
  for (size_t i = 0; i < inputs_.size(); ++i) {
    const Table& t = job_->inputs[i].table;
    if (t.source.bounded != BoundedMode::unbounded || t.source.partition_discovery_ms <= 0) continue;
    InputTopic& in = inputs_[i];
    if (in.next_look <= runtime_.now()) {
      in.next_look = runtime_.now() + std::chrono::milliseconds(t.source.partition_discovery_ms);
      source_.look(t.topic, guard<Result<TopicShape>>([this, i](auto shape) {
                     InputTopic& topic = inputs_[i];
                     topic.missing = shape.code() == ErrorCode::unknown_topic_or_partition;
                     if (shape && (shape->id != topic.id || shape->partitions > topic.partitions)) describe_again(i);
                   }));
    }
    next = std::min(next.value_or(MonoTime::max()), in.next_look);
  }
  if (next && state_ == JobState::running) runtime_.arm(look_timer_, *next);
}

/// Keeps the lag of a paused job up to date.
void JobRunner::follow_ends() {
  for (size_t i = 0; i < inputs_.size(); ++i) {
    source_.describe(input_topic(i), -1, guard<Result<TopicBounds>>([this, i](auto topic) {
                       if (!topic || topic->id != inputs_[i].id) return;
                       size_t known = std::min(topic->partitions.size(), inputs_[i].partitions);
                       for (size_t p = 0; p < known; ++p)
                         inputs_[i].parts[p].high_watermark = topic->partitions[p].high_watermark;
                     }));
  }
  runtime_.arm_in(look_timer_, kFollowEvery);
}

/// The input's topic has changed: looks up its current state.
void JobRunner::describe_again(size_t i) {
  if (std::exchange(inputs_[i].describing, true)) return;
  source_.describe(input_topic(i), -1, guard<Result<TopicBounds>>([this, i](auto bounds) {
                     InputTopic& in = inputs_[i];
                     in.describing = false;
                     in.missing = bounds.code() == ErrorCode::unknown_topic_or_partition;
                     if (!bounds) {
                       if (!error_is_retriable(bounds.code())) return fail(bounds.error());
                       return retry([this, i] { describe_again(i); });
                     }
                     if (bounds->id == in.id && bounds->partitions.size() <= in.partitions)
                       return retry([this] { fetch_all(); });
                     if (job_->inputs[i].table.source.bounded != BoundedMode::unbounded) {
                       if (bounds->id == in.id) return;
                       return fail_recreated(i);
                     }
                     request({Change::Kind::topology, i, 0, std::move(*bounds)});
                   }));
}

/// Fails a job that could not continue with the recreated topic and still write each row exactly once.
void JobRunner::fail_recreated(size_t i) {
  bool bounded = job_->inputs[i].table.source.bounded != BoundedMode::unbounded;
  std::string why = bounded ? "` was deleted and created again while the job was reading it up to an end"
                            : "` was deleted and created again, and rows written since the last checkpoint cannot be "
                              "computed from the new one";
  Offset next = progress(i, 0).next_offset;
  fail(Error(ErrorCode::inconsistent_topic_id, "job", "topic `" + input_topic(i) + why),
       BrokenRecord{input_topic(i), 0, next, next, true});
}

/// Handles a next offset that is not in the partition's log.
void JobRunner::find_what_is_left(size_t i, size_t p) {
  inputs_[i].parts[p].lost = true;
  source_.describe(input_topic(i), -1, guard<Result<TopicBounds>>([this, i, p](auto topic) {
                     InputPartition& in = inputs_[i].parts[p];
                     if (!topic) {
                       if (!error_is_retriable(topic.code())) return fail(topic.error());
                       return retry([this, i, p] { find_what_is_left(i, p); });
                     }
                     if (topic->id != inputs_[i].id || p >= topic->partitions.size()) {
                       in.lost = false;
                       return describe_again(i);
                     }
                     const PartitionBounds& bounds = topic->partitions[p];
                     Offset next = in.next_fetch;
                     if (next >= bounds.log_start_offset && next <= bounds.high_watermark) {
                       in.lost = false;
                       return retry([this, i, p] { fetch(i, p); });
                     }
                     // A next offset above the end of the log means that committed records were lost.
                     Offset left = std::max(bounds.log_start_offset, std::min(next, bounds.high_watermark));
                     request({Change::Kind::lost, i, p, {}, left});
                   }));
}

void JobRunner::fail_lost(const Change& lost) {
  const std::string& topic = input_topic(lost.input);
  const auto partition = static_cast<PartitionId>(lost.partition);
  const Offset next = inputs_[lost.input].parts[lost.partition].next_fetch;
  fail(Error(ErrorCode::offset_out_of_range, "job",
             topic + "/" + std::to_string(partition) + "/" + std::to_string(next) +
                 ": the offset is no longer in the log (retention or DeleteRecords); what is left begins at offset " +
                 std::to_string(lost.next_offset)),
       BrokenRecord{topic, partition, next, lost.next_offset, true});
}

/// Brings the job's clock to the present for the records that follow, but not to a moment at which windows end: that
/// takes a barrier. Until then no row depends on the clock, so that a restart may give records other times.
void JobRunner::follow_clock() {
  if (core_->has_ttl()) core_->set_state_time(runtime_.wall_now());
  if (core_->has_clock() && !core_->busy())
    core_->set_clock(std::min<int64_t>(runtime_.wall_now(), core_->clock_due() - 1));
}

/// Ends windows over processing time when their time has come, or when no record can follow.
void JobRunner::watch_clock() {
  watch_expiry();
  if (!core_->has_clock() || core_->busy() || core_->finished() || at_barrier_ || state_ != JobState::running) return;
  const int64_t due = core_->clock_due(), now = runtime_.wall_now();
  if (core_->ended() || due <= now) return request({Change::Kind::clock, 0, 0, {}});
  if (due != INT64_MAX) runtime_.arm_in(clock_timer_, std::chrono::milliseconds(due - now));
}

/// Lets keys expire when their time has come. Later rows depend on which ones did, so that takes a barrier.
void JobRunner::watch_expiry() {
  if (!core_->has_ttl() || core_->busy() || core_->ended() || at_barrier_ || state_ != JobState::running) return;
  if (core_->expiry_due() == kEndOfInput) return;
  const int64_t checkpoint_ms = last_checkpoint_duration_ / std::chrono::milliseconds(1);
  const int64_t due = std::max(core_->expiry_due(), expired_ms_ + (kCheckpointsPerExpiry + 1) * checkpoint_ms);
  const int64_t now = runtime_.wall_now();
  if (due <= now) return request({Change::Kind::expiry, 0, 0, {}});
  runtime_.arm_in(expiry_timer_, std::chrono::milliseconds(std::min(due - now, kExpiryWaitMsMax)));
}

/// Such rows replace each other, so that they may come twice or not at all.
void JobRunner::give_early_rows() {
  if (state_ != JobState::running || at_barrier_ || core_->busy()) return;
  if (Status s = core_->give_early_rows(); !s) return fail(s.error());
  emit(runtime_.now());
}

void JobRunner::request(Change change) {
  for (const Change& c : changes_)
    if (c.kind == change.kind && c.input == change.input && c.partition == change.partition) return;
  changes_.push_back(std::move(change));
  apply_changes();
}

/// Whether all rows that earlier hosts wrote to an output were produced again.
bool JobRunner::replayed(size_t o) const {
  for (auto [lane, last] : outputs_[o].highest_written)
    if (core_->row_sequence(static_cast<int>(o), lane) < last) return false;
  const auto& unordered = outputs_[o].unordered;
  return std::all_of(unordered.begin(), unordered.end(), [](const auto& rows) { return rows.empty(); });
}

bool JobRunner::replayed() {
  if (replayed_) return true;
  for (size_t o = 0; o < outputs_.size(); ++o)
    if (!replayed(o)) return false;
  return replayed_ = true;
}

/// Whether everything that earlier hosts can have read was read, without producing all of their rows: the end of an
/// input was lost.
bool JobRunner::replay_is_cut_short() const {
  for (size_t i = 0; i < inputs_.size(); ++i)
    for (size_t p = 0; p < inputs_[i].parts.size(); ++p)
      if (progress(i, p).status == PartitionStatus::active &&
          progress(i, p).next_offset < inputs_[i].parts[p].replay_end)
        return false;
  return true;
}

/// Rows that earlier hosts wrote after the checkpoint cannot be produced again. New rows are numbered after them, and
/// the windows that they belong to are not written a second time.
void JobRunner::give_up_replay() {
  for (size_t o = 0; o < outputs_.size(); ++o) {
    OutputTopic& out = outputs_[o];
    for (auto [lane, last] : out.highest_written) core_->skip_sequences(static_cast<int>(o), lane, last);
    for (auto& rows : out.unordered) rows.clear();
    out.closed.resize(out.positions.size());
    for (size_t p = 0; p < out.closed.size(); ++p) {
      for (uint64_t key : out.already_written[p].last_window_keys)
        out.closed[p].add(out.already_written[p].last_window_end_ms, key);
      std::sort(out.closed[p].last_window_keys.begin(), out.closed[p].last_window_keys.end());
    }
  }
  replayed_ = true;
}

/// A checkpoint cannot tell which of these rows were produced again, so it waits until all were.
bool JobRunner::awaits_unordered_rows() {
  bool any = false;
  for (const OutputTopic& out : outputs_)
    for (const auto& rows : out.unordered) any = any || !rows.empty();
  if (!any || !replay_is_cut_short()) return any;
  // Everything was read again: such rows follow from an order of the records that has not repeated.
  for (OutputTopic& out : outputs_)
    for (auto& rows : out.unordered) rows.clear();
  return false;
}

void JobRunner::apply_changes() {
  if (state_ != JobState::running || at_barrier_ || snapshot_ || writing_checkpoint_ || core_->busy()) return;
  bool any = !replayed();
  if (any) {
    bool lost = replay_is_cut_short();
    for (const Change& c : changes_) {
      bool again = c.kind == Change::Kind::topology && c.bounds.id != inputs_[c.input].id;
      if (again && !options_.skip_lost) return fail_recreated(c.input);
      if (c.kind == Change::Kind::lost && !options_.skip_lost) return fail_lost(c);
      lost |= again || c.kind == Change::Kind::lost;
    }
    if (!lost) return;  // process() tries again
    give_up_replay();
  }
  for (Change& c : std::exchange(changes_, {})) {
    if (c.kind == Change::Kind::topology) {
      adopt(c.input, c.bounds);
      any = true;
      continue;
    }
    if (c.kind == Change::Kind::lost && !options_.skip_lost) {
      lost_ = c;
      any = true;
      continue;
    }
    if (c.kind == Change::Kind::clock) {
      core_->set_clock(core_->ended() ? INT64_MAX : runtime_.wall_now());
      any = true;
      continue;
    }
    if (c.kind == Change::Kind::expiry) {
      expired_ms_ = runtime_.wall_now();
      core_->set_state_time(expired_ms_);
      core_->expire_state();
      any = true;
      continue;
    }
    PartitionProgress at = progress(c.input, c.partition);
    InputPartition& in = inputs_[c.input].parts[c.partition];
    if (at.status == PartitionStatus::ended) continue;
    if (c.kind == Change::Kind::lost) {
      CHECK(in.held.empty(), "a partition that has lost records is not read");
      at.next_offset = in.next_fetch = c.next_offset;
      in.lost = false;
    } else if (c.kind == Change::Kind::idle) {
      // It may have received records meanwhile.
      if (!is_silent(in, job_->inputs[c.input].table.source.idle_timeout_ms, runtime_.now())) continue;
      at.status = PartitionStatus::idle;
    } else {
      at.status = PartitionStatus::active;
    }
    core_->set_partition(static_cast<int>(c.input), static_cast<PartitionId>(c.partition), at);
    any = true;
  }
  if (!any) return;
  at_barrier_ = true;
  take_snapshot();  // end_barrier() is called when it is durable
}

/// Makes the topic's current state the input: new partitions are read from their beginning, and so are all partitions
/// of a recreated topic.
void JobRunner::adopt(size_t i, const TopicBounds& topic) {
  InputTopic& in = inputs_[i];
  bool again = in.id != topic.id;
  size_t first = again ? 0 : in.partitions;
  in.parts.resize(std::max(in.parts.size(), topic.partitions.size()));
  for (size_t p = first; p < in.parts.size(); ++p) {
    bool there = p < topic.partitions.size();
    bool known = p < core_->partitions(static_cast<int>(i)).size();
    // Event time does not go back: the windows that have fired stay fired.
    PartitionProgress at = known ? progress(i, p) : PartitionProgress{};
    at.status = there ? PartitionStatus::active : PartitionStatus::ended;
    if (there) at.next_offset = topic.partitions[p].log_start_offset;
    core_->set_partition(static_cast<int>(i), static_cast<PartitionId>(p), at);
    uint32_t life = in.parts[p].life + 1;
    in.parts[p] = {};
    in.parts[p].life = life;
    in.parts[p].next_fetch = at.next_offset;
    if (there) in.parts[p].high_watermark = topic.partitions[p].high_watermark;
  }
  in.id = topic.id;
  in.partitions = topic.partitions.size();
}

void JobRunner::end_barrier() {
  at_barrier_ = false;
  if (state_ != JobState::running) return;
  if (lost_) return fail_lost(*lost_);
  if (core_->has_ttl()) core_->set_state_time(runtime_.wall_now());
  if (Status s = core_->advance(); !s) return fail(s.error());
  emit(runtime_.now());
  send_more();
  release_held();
  watch_clock();
}

}  // namespace weir::processor
