// Starts a job: reads its last checkpoint, looks up the current inputs and outputs, then reads the first record.
#include <algorithm>

#include "base/util/check.h"
#include "processor/job/first_progress.h"
#include "processor/job/job_runner.h"
#include "processor/job/state_match.h"
#include "processor/job/state_meaning.h"
#include "processor/sql/settings.h"
#include "processor/sql/stored_script.h"
#include "processor/state/checkpoint_version.h"
#include "processor/state/codec.h"

namespace weir::processor {

namespace {

bool retriable(const Error& e) { return error_is_retriable(e.code); }

Uuid read_id(StateReader& in) {
  Uuid id;
  for (uint8_t& b : id.bytes) b = in.u8();
  return id;
}

void write_id(StateWriter& out, const Uuid& id) {
  for (uint8_t b : id.bytes) out.u8(b);
}

}  // namespace

void JobRunner::start() {
  CHECK(state_ == JobState::created, "start() once");
  started_ms_ = runtime_.wall_now();
  set_state(JobState::starting);
  if (uses_rocksdb(*job_) && !disk_)
    return fail(Error(ErrorCode::unsupported, "job", "'state.backend.type' = 'rocksdb' needs a node with a disk"));
  store_.read_latest(id_,
                     guard<Result<std::optional<Buffer>>>([this](auto read) { on_checkpoint_read(std::move(read)); }));
}

void JobRunner::on_checkpoint_read(Result<std::optional<Buffer>> read) {
  if (!read) {
    if (!retriable(read.error())) return fail(read.error());
    return retry([this] {
      store_.read_latest(
          id_, guard<Result<std::optional<Buffer>>>([this](auto again) { on_checkpoint_read(std::move(again)); }));
    });
  }
  if (!read->has_value()) {
    if (const std::string name = savepoint_of(*job_); !name.empty()) return begin_with_savepoint(name);
    // The start and end offsets of a new job must be durable before it reads anything.
    save_first_ = true;
    if (Status opened = disk_ ? disk_->open() : Status(); !opened) return fail(opened.error());
    return describe_inputs();
  }
  begin_with({std::move(**read), id_});
}

/// A new job that continues with the state of another one.
void JobRunner::begin_with_savepoint(const std::string& name) {
  store_.read_savepoint(name, guard<Result<StoredSavepoint>>([this, name](auto found) {
                          if (!found && retriable(found.error()))
                            return retry([this, name] { begin_with_savepoint(name); });
                          if (!found) return fail(Error(found.code(), "job", "there is no savepoint `" + name + "`"));
                          auto writer = compile_stored(found->sql);
                          std::string why = writer ? state_mismatch(*writer, *job_) : writer.error().message();
                          if (!why.empty())
                            return fail(Error(ErrorCode::invalid_argument, "job",
                                              "the script cannot start from savepoint `" + name + "`: " + why));
                          save_first_ = true;
                          begin_with({std::move(found->bytes), std::move(found->job_id),
                                      std::make_shared<const CompiledJob>(std::move(*writer))});
                        }));
}

void JobRunner::begin_with(StoredCheckpoint checkpoint) {
  auto from = std::make_shared<StoredCheckpoint>(std::move(checkpoint));
  StateReader in(from->bytes);
  if (in.u8() == kCheckpointVersion) from->list.load(in);
  read_parts(std::move(from));
}

const PartRef* JobRunner::StoredCheckpoint::next_part() {
  if (parts.size() < list.state.size()) return &list.state[parts.size()];
  while (files < list.files.size() && file_parts == list.files[files].parts.size()) ++files, file_parts = 0;
  return files < list.files.size() ? &list.files[files].parts[file_parts] : nullptr;
}

/// Parts of the state wait for the restored core, those of files go to the disk.
Status JobRunner::take_part(StoredCheckpoint& from, Buffer part) {
  if (from.parts.size() < from.list.state.size()) return from.parts.push_back(std::move(part)), Status();
  const PartList::File& file = from.list.files[from.files];
  TRY_ASSIGN(Buffer bytes, unpack_part(file.parts[from.file_parts++], part));
  if (!disk_) return Error(ErrorCode::malformed, "checkpoint", "its contents do not fit the job");
  return disk_->restore_file(file.name, bytes);
}

void JobRunner::fail_without_part(const StoredCheckpoint& from, const Error& why) {
  state_lost_ = true;
  const std::string checkpoint = from.writer ? "the savepoint" : "the job's last checkpoint";
  fail(Error(why.code, "job", checkpoint + " is incomplete: " + (why.detail.empty() ? why.message() : why.detail)));
}

/// Reads the parts of the checkpoint one by one, then restores it.
void JobRunner::read_parts(std::shared_ptr<StoredCheckpoint> from) {
  if (const PartRef* next = from->next_part()) {
    return store_.read_part(from->job_id, next->id, guard<Result<Buffer>>([this, from](auto part) {
                              if (!part && retriable(part.error())) return retry([this, from] { read_parts(from); });
                              if (!part) return fail_without_part(*from, part.error());
                              if (Status s = take_part(*from, std::move(*part)); !s) return fail(s.error());
                              read_parts(from);
                            }));
  }
  Status restored = disk_ ? disk_->open() : Status();
  if (restored) restored = restore(*from);
  if (!restored) {
    inputs_ = std::vector<InputTopic>(inputs_.size());  // info() shows them
    return fail(restored.error());
  }
  restored_ = true;
  // Take over the outputs first: earlier hosts cannot have read more than the inputs hold after that.
  open_outputs();
}

void JobRunner::take_snapshot() {
  Snapshot s;
  NewParts parts(stored_parts_, next_part_);
  Buffer core = core_->checkpoint(&parts);
  if (disk_) {
    for (const DiskState::File& f : disk_->freeze())
      parts.take_file(f.name, f.bytes, f.never_changes,
                      [disk = disk_, f](uint64_t at, size_t bytes) { return disk->read_frozen(f.name, at, bytes); });
    if (!disk_->status()) return fail(disk_->status().error());
  }
  StateWriter out;
  out.u8(kCheckpointVersion);
  parts.list.save(out);
  out.count(inputs_.size());
  for (const InputTopic& in : inputs_) {
    write_id(out, in.id);
    out.count(in.partitions);
  }
  out.count(outputs_.size());
  for (size_t o = 0; o < outputs_.size(); ++o) {
    s.numbers.push_back(outputs_[o].emitted_rows);
    write_id(out, outputs_[o].id);
    out.count(outputs_[o].positions.size());
    // Every row after the snapshot will lie at or above these acknowledged positions.
    for (Offset p : outputs_[o].positions) out.i64(p);
    out.count(outputs_[o].closed.size());
    for (const WrittenRows& w : outputs_[o].closed) {
      out.i64(w.last_window_end_ms);
      out.count(w.last_window_keys.size());
      for (uint64_t key : w.last_window_keys) out.u64(key);
    }
  }
  out.string(as_string(core.bytes()));
  s.parts = std::move(parts.list);
  s.missing = std::move(parts.missing);
  s.bytes = Buffer::copy_of({out.bytes().data(), out.bytes().size()});
  s.taken = runtime_.now();
  final_checkpoint_ = core_->finished();
  dirty_ = false;
  for (auto& w : std::exchange(savepoint_waiters_next_, {})) savepoint_waiters_.push_back(std::move(w));
  snapshot_ = std::move(s);
  write_checkpoint_if_covered();
}

Status JobRunner::restore(StoredCheckpoint& from) {
  StateReader in(from.bytes);
  uint8_t version = in.u8();
  if (version < 1 || version > kCheckpointVersion) return unknown_checkpoint_version(version);
  if (version == kCheckpointVersion) stored_parts_.load(in);
  const Error bad(ErrorCode::malformed, "checkpoint", "its contents do not fit the job");
  if (version >= 2) {
    if (in.count() != inputs_.size()) return bad;
    for (InputTopic& i : inputs_) {
      i.id = read_id(in);
      i.partitions = in.count();
    }
  }
  // The rows of another job are not this one's, and it stores parts of its own.
  std::vector<OutputTopic> of_writer(from.writer ? from.writer->outputs.size() : 0);
  std::vector<OutputTopic>& outputs = from.writer ? of_writer : outputs_;
  if (from.writer) stored_parts_ = {};
  if (in.count() != outputs.size()) return bad;
  for (OutputTopic& o : outputs) {
    if (version >= 2) o.id = read_id(in);
    uint64_t n = in.count(8);
    for (uint64_t p = 0; p < n; ++p) o.positions.push_back(in.i64());
    if (version < 3) continue;
    o.closed.resize(in.count(9));
    if (!o.closed.empty() && o.closed.size() != n) return bad;
    for (WrittenRows& w : o.closed) {
      w.last_window_end_ms = in.i64();
      w.last_window_keys.resize(in.count(8));
      for (uint64_t& key : w.last_window_keys) key = in.u64();
    }
  }
  std::string_view core = in.string();
  if (!in.ok() || !in.at_end()) return Error(ErrorCode::malformed, "checkpoint", "cut short");
  StoredParts parts(std::move(from.list.state), std::move(from.parts));
  TRY(core_->restore(as_bytes(core), &parts, from.writer.get()));
  for (size_t i = 0; i < inputs_.size(); ++i) {
    size_t known = core_->partitions(static_cast<int>(i)).size();
    if (version == 1) inputs_[i].partitions = known;
    if (inputs_[i].partitions > known) return bad;
    inputs_[i].parts.resize(known);
  }
  for (size_t o = 0; o < outputs_.size(); ++o) outputs_[o].acknowledged_rows = core_->rows(static_cast<int>(o));
  return {};
}

void JobRunner::describe_inputs() {
  awaited_ = inputs_.size();
  for (size_t i = 0; i < inputs_.size(); ++i) describe_input(i);
}

void JobRunner::describe_input(size_t i) {
  const Table& t = job_->inputs[i].table;
  int64_t timestamp = !restored_ && t.source.startup == StartupMode::timestamp ? t.source.startup_timestamp_ms : -1;
  source_.describe(t.topic, timestamp, guard<Result<TopicBounds>>([this, i](auto bounds) {
                     inputs_[i].missing = bounds.code() == ErrorCode::unknown_topic_or_partition;
                     if (bounds) return on_described(i, std::move(*bounds));
                     if (!retriable(bounds.error())) return fail(bounds.error());
                     retry([this, i] { describe_input(i); });
                   }));
}

void JobRunner::on_described(size_t i, TopicBounds bounds) {
  if (bounds.partitions.empty()) {
    return fail(
        Error(ErrorCode::unknown_topic_or_partition, "job", "topic `" + input_topic(i) + "` has no partitions"));
  }
  // Partitions are never removed, so this node's metadata is older than the last host's.
  if (restored_ && inputs_[i].id == bounds.id && bounds.partitions.size() < inputs_[i].partitions)
    return retry([this, i] { describe_input(i); });
  if (restored_)
    meet_input_again(i, bounds);
  else
    begin_input(i, bounds);
  if (state_ != JobState::starting) return;
  InputTopic& in = inputs_[i];
  for (size_t p = 0; p < in.partitions; ++p) {
    Offset end = progress(i, p).end_offset;
    in.parts[p].high_watermark = bounds.partitions[p].high_watermark;
    in.parts[p].replay_end = end >= 0 ? std::min(end, in.parts[p].high_watermark) : in.parts[p].high_watermark;
  }
  if (--awaited_ > 0) return;
  if (restored_)
    begin();
  else
    open_outputs();
}

void JobRunner::begin_input(size_t i, const TopicBounds& topic) {
  auto begin = first_progress(job_->inputs[i].table.source, topic);
  if (!begin) return fail(begin.error());
  core_->set_partitions(static_cast<int>(i), *begin);
  inputs_[i].id = topic.id;
  inputs_[i].partitions = begin->size();
  inputs_[i].parts.resize(begin->size());
}

/// Resumes an input of a checkpoint. New partitions are left to look_for_partitions(): they must not change rows that
/// an earlier host wrote without them.
void JobRunner::meet_input_again(size_t i, const TopicBounds& topic) {
  InputTopic& in = inputs_[i];
  if (in.id.is_zero()) in.id = topic.id;  // a checkpoint of version 1
  if (in.id == topic.id) return;
  bool lost_rows = false;
  for (size_t o = 0; o < outputs_.size(); ++o) lost_rows |= !replayed(o);
  bool bounded = job_->inputs[i].table.source.bounded != BoundedMode::unbounded;
  if (bounded || (lost_rows && !options_.skip_lost)) return fail_recreated(i);
  if (lost_rows) give_up_replay();
  adopt(i, topic);
  save_first_ = true;
}

void JobRunner::open_outputs() {
  awaited_ = outputs_.size();
  for (size_t o = 0; o < outputs_.size(); ++o) open_output(o);
}

void JobRunner::open_output(size_t o) {
  sink_.open(job_->outputs[o].table.topic, guard<Result<Sink::Topic>>([this, o](auto topic) {
               if (topic) return on_opened(o, *topic);
               if (!retriable(topic.error())) return fail(topic.error());
               retry([this, o] { open_output(o); });
             }));
}

void JobRunner::on_opened(size_t o, const Sink::Topic& topic) {
  OutputTopic& out = outputs_[o];
  if (topic.ends.empty()) {
    return fail(Error(ErrorCode::unknown_topic_or_partition, "job",
                      "topic `" + job_->outputs[o].table.topic + "` has no partitions"));
  }
  if (out.positions.empty()) {
    out.positions = topic.ends;
  } else if (!out.id.is_zero() && out.id != topic.id) {
    // The rows before the checkpoint are gone with the old topic; later ones are written again, to all partitions.
    out.positions.assign(topic.ends.size(), 0);
    out.closed.clear();
    save_first_ = true;
  } else if (topic.ends.size() < out.positions.size()) {
    return retry([this, o] { open_output(o); });  // metadata older than the last host's
  }
  // If the topic has grown, the job keeps to its original partitions, so that each group stays in one partition.
  out.id = topic.id;
  if (--awaited_ == 0) take_outputs_over();
}

void JobRunner::take_outputs_over() {
  std::vector<Sink::Output> claims;
  for (size_t o = 0; o < outputs_.size(); ++o) {
    claims.push_back({job_->outputs[o].table.topic, outputs_[o].id, job_header_value(id_, static_cast<int>(o)),
                      outputs_[o].positions});
  }
  sink_.take_over(id_, std::move(claims), guard<Result<std::vector<std::vector<WrittenRows>>>>([this](auto written) {
                    if (written) return on_taken_over(std::move(*written));
                    if (lost_output(written.code())) return stop_for_restart({written.error().message(), {}});
                    if (!retriable(written.error())) return fail(written.error());
                    retry([this] { take_outputs_over(); });
                  }));
}

void JobRunner::on_taken_over(std::vector<std::vector<WrittenRows>> written) {
  CHECK(written.size() == outputs_.size(), "an answer for each output", written.size());
  for (size_t o = 0; o < outputs_.size(); ++o) {
    OutputTopic& out = outputs_[o];
    CHECK(written[o].size() == out.positions.size(), "an answer for each partition", written[o].size());
    out.already_written = std::move(written[o]);
    if (job_->outputs[o].updating) continue;
    const int64_t before = core_->row_sequence(static_cast<int>(o), kUnorderedLane);
    out.unordered.resize(out.already_written.size());
    for (size_t p = 0; p < out.already_written.size(); ++p) {
      const WrittenRows& w = out.already_written[p];
      for (auto [lane, last] : w.last_sequences) out.highest_written[lane] = std::max(out.highest_written[lane], last);
      for (auto [sequence, hash] : w.unordered)
        if (sequence > before) out.unordered[p].insert(hash);
    }
  }
  if (restored_)
    describe_inputs();
  else
    begin();
}

void JobRunner::begin() {
  if (save_first_)
    take_snapshot();  // run() comes when it is durable
  else
    run();
}

void JobRunner::run() {
  // Further unordered rows get new numbers, so that the next checkpoint tells them from those that are written. One
  // that begin() has taken must not count these yet: none of them was produced again.
  for (size_t o = 0; o < outputs_.size(); ++o) {
    const auto last = outputs_[o].highest_written.find(kUnorderedLane);
    if (last == outputs_[o].highest_written.end()) continue;
    core_->skip_sequences(static_cast<int>(o), kUnorderedLane, last->second);
    outputs_[o].acknowledged_rows = core_->rows(static_cast<int>(o));
  }
  set_state(pause_wanted_ ? JobState::paused : JobState::running);
  // Partitions with nothing to read end at once.
  for (size_t i = 0; i < inputs_.size(); ++i) {
    for (size_t p = 0; p < inputs_[i].parts.size(); ++p) {
      const PartitionProgress& at = progress(i, p);
      if (at.status == PartitionStatus::ended || at.end_offset < 0 || at.next_offset < at.end_offset) continue;
      if (Status s = core_->end_partition(static_cast<int>(i), static_cast<PartitionId>(p)); !s) return fail(s.error());
    }
  }
  // A change made durable by the last checkpoint may have let windows fire whose rows are not written yet.
  if (Status s = core_->advance(); !s) return fail(s.error());
  emit(runtime_.now());
  if (state_ == JobState::paused) return follow_ends();
  if (state_ != JobState::running) return;
  runtime_.arm_in(checkpoint_timer_, options_.checkpoint_interval);
  check_idle();
  look_for_partitions();
  watch_clock();
  apply_changes();
  fetch_all();
  maybe_finish();
}

}  // namespace weir::processor
