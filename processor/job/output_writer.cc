#include "processor/job/output_writer.h"

#include <algorithm>

#include "base/util/check.h"
#include "base/util/long_step.h"
#include "processor/faults.h"
#include "processor/job/row_partition.h"
#include "processor/ops/journal.h"
#include "processor/table/file_options.h"

namespace weir::processor {

constexpr Duration kSinkPauseMax = std::chrono::seconds(10);

void OutputWriter::save(StateWriter& out) const {
  out.count(topics_.size());
  for (const Topic& topic : topics_) {
    for (const uint8_t byte : topic.id.bytes) out.u8(byte);
    out.count(topic.positions.size());
    for (const Offset position : topic.positions) out.i64(position);
    out.count(topic.closed.size());
    for (const WrittenRows& w : topic.closed) {
      out.i64(w.last_window_end_ms);
      out.count(w.last_window_keys.size());
      for (const uint64_t key : w.last_window_keys) out.u64(key);
    }
  }
}

bool OutputWriter::load(StateReader& in, uint8_t version, const CompiledJob* writer) {
  std::vector<Topic> topics(writer ? writer->outputs.size() : topics_.size());
  if (in.count() != topics.size()) return false;
  for (Topic& topic : topics) {
    if (version >= 2)
      for (uint8_t& byte : topic.id.bytes) byte = in.u8();
    topic.positions.resize(in.count(8));
    for (Offset& position : topic.positions) position = in.i64();
    if (version >= 3) topic.closed.resize(in.count(9));
    if (!topic.closed.empty() && topic.closed.size() != topic.positions.size()) return false;
    for (WrittenRows& w : topic.closed) {
      w.last_window_end_ms = in.i64();
      w.last_window_keys.resize(in.count(8));
      for (uint64_t& key : w.last_window_keys) key = in.u64();
    }
  }
  if (!writer) topics_ = std::move(topics);
  return true;
}

void OutputWriter::open(std::function<void()> done) {
  opened_ = std::move(done);
  awaited_ = topics_.size();
  for (size_t o = 0; o < topics_.size(); ++o) {
    topics_[o].acknowledged_rows = run_.core->rows(static_cast<int>(o));
    open(o);
  }
}

void OutputWriter::open(size_t o) {
  sink_.open(table(o).topic, run_.guard([this, o](const Result<Sink::Topic>& topic) {
    Topic& out = topics_[o];
    const auto wait = [&](const std::string& why) {
      const std::string& name = table(o).name;
      back_off({service::WaitKind::sink, name, "table `" + name + "`, which cannot be opened: " + why},
               [this, o] { open(o); });
    };
    if (!topic) return error_is_retriable(topic.code()) ? wait(topic.error().message()) : run_.fail(topic.error());
    if (topic->ends.empty())
      return run_.fail(
          {ErrorCode::unknown_topic_or_partition, "job", "topic `" + table(o).topic + "` has no partitions"});
    if (out.positions.empty()) {
      out.positions = topic->ends;
    } else if (!out.id.is_zero() && out.id != topic->id) {
      // The rows before the checkpoint are gone with the old topic; later ones are written again, to all partitions.
      out.positions.assign(topic->ends.size(), 0);
      out.closed.clear();
      run_.unsaved = true;
    } else if (topic->ends.size() < out.positions.size()) {
      return wait("this node does not know all partitions of its topic yet");
    }
    // If the topic has grown, the job keeps to its original partitions, so that each group stays in one partition.
    out.id = topic->id;
    if (--awaited_ > 0) return;
    wait_.reset();
    pause_ = {};
    take_over();
  }));
}

std::string OutputWriter::header_of(size_t o) const {
  const auto output = static_cast<int>(o);
  // A system without row numbers, such as Cassandra, keeps the job's last write time under this name.
  if (table(o).outside && table(o).outside->traits().keeps_name) return job_header_value(run_.id, output);
  // Part files have none either, and a restored job must not take the original's drafts for its own.
  if (writes_part_files(table(o))) return job_header_value(run_.forks.final_name(run_.id), output);
  return job_header_value(run_.forks.present_name(run_.id), output);
}

void OutputWriter::take_over() {
  std::vector<Sink::Output> claims;
  claims.reserve(topics_.size());
  for (size_t o = 0; o < topics_.size(); ++o) {
    topics_[o].header = header_of(o);
    claims.push_back({table(o).topic, topics_[o].id, topics_[o].header, topics_[o].positions});
  }
  for (const auto& [o, note] : commits_.notes()) claims[o].note = note.bytes;
  sink_.take_over(run_.id, std::move(claims), run_.guard([this](Result<std::vector<std::vector<WrittenRows>>> written) {
    if (written) return on_taken_over(std::move(*written));
    if (lost_output(written.code())) return run_.restart({written.error().message()});
    if (!error_is_retriable(written.code())) return run_.fail(written.error());
    auto wait = service::JobWait::of(service::WaitKind::outputs);
    wait.text += ": " + written.error().message();
    back_off(std::move(wait), [this] { take_over(); });
  }));
}

void OutputWriter::back_off(service::JobWait wait, std::function<void()> again) {
  wait_ = std::move(wait);
  again_.emplace_back(run_.guard(std::move(again)));
  if (pause_timer_.armed()) return;
  pause_ = std::max(run_.options.retry_delay, std::min(pause_ + pause_ / 2, kSinkPauseMax));
  run_.runtime.arm_in(pause_timer_, pause_);
}

void OutputWriter::on_taken_over(std::vector<std::vector<WrittenRows>> written) {
  CHECK(written.size() == topics_.size(), "an answer for each output", written.size());
  wait_.reset();
  for (size_t o = 0; o < topics_.size(); ++o) {
    Topic& out = topics_[o];
    CHECK(written[o].size() == out.positions.size(), "an answer for each partition", written[o].size());
    out.already_written = std::move(written[o]);
    if (run_.job->outputs[o].updating) continue;
    const int64_t before = run_.core->row_sequence(static_cast<int>(o), kUnorderedLane);
    out.unordered.resize(out.already_written.size());
    for (size_t p = 0; p < out.already_written.size(); ++p) {
      const WrittenRows& w = out.already_written[p];
      for (auto [lane, last] : w.last_sequences) out.highest_written[lane] = std::max(out.highest_written[lane], last);
      for (auto [sequence, hash] : w.unordered)
        if (sequence > before) out.unordered[p].insert(hash);
    }
  }
  opened_();
}

/// Further unordered rows get new numbers, so that the next checkpoint tells them from those that are written. One that
/// the start has taken must not count these yet: none of them was produced again.
void OutputWriter::begin() {
  for (size_t o = 0; o < topics_.size(); ++o) {
    const auto last = topics_[o].highest_written.find(kUnorderedLane);
    if (last == topics_[o].highest_written.end()) continue;
    run_.core->skip_sequences(static_cast<int>(o), kUnorderedLane, last->second);
    topics_[o].acknowledged_rows = run_.core->rows(static_cast<int>(o));
  }
}

void OutputWriter::emit(MonoTime arrived) {
  // A library may have taken a refused allocation for a broken record, so no row of stopped work may leave.
  stop_if_overdue();
  std::vector<OutputRow> rows = run_.core->take_output();
  if (rows.empty()) return;
  struct Part {
    int64_t first_number = 0;  // among all rows of the output since this host started
    size_t bytes = 0;
    std::vector<OutputRow> rows;
  };
  std::vector<std::vector<Part>> parts(topics_.size());
  for (size_t o = 0; o < topics_.size(); ++o) parts[o].resize(topics_[o].positions.size());
  for (OutputRow& r : rows) {
    const auto o = static_cast<size_t>(r.output);
    Topic& out = topics_[o];
    const size_t p = partition_of_row(run_.job->outputs[o], r, out.positions.size());
    ++out.emitted_rows;
    if (is_written(out, p, r)) {
      ++out.acknowledged_rows;
      continue;
    }
    Part& part = parts[o][p];
    if (part.rows.empty()) {
      part.first_number = out.emitted_rows;
      part.rows.reserve(rows.size() / parts[o].size() / parts.size());
    }
    part.bytes += r.value.size() + (r.key ? r.key->size() : 0);
    part.rows.push_back(std::move(r));
    ++run_.unacknowledged_rows;
  }
  for (size_t o = 0; o < topics_.size(); ++o) {
    for (size_t p = 0; p < parts[o].size(); ++p) {
      Part& part = parts[o][p];
      if (part.rows.empty()) continue;
      const Append append{o, p, part.first_number, std::ssize(part.rows), part.bytes, arrived};
      run_.unacknowledged_bytes += append.bytes;
      topics_[o].open.insert(append.first_number);
      if (journal_.sync())
        send(append, std::move(part.rows));
      else
        journal_.after_sync([this, append, held = std::move(part.rows)]() mutable { send(append, std::move(held)); });
    }
  }
}

void OutputWriter::send(const Append& append, std::vector<OutputRow> rows) {
  sink_.append(table(append.output).topic, static_cast<PartitionId>(append.partition), topics_[append.output].header,
               rows, run_.guard([this, append](const Result<Offset>& end) { on_appended(append, end); }));
  run_.core->recycle(std::move(rows));
}

/// Whether the partition has the row already.
bool OutputWriter::is_written(Topic& out, size_t p, const OutputRow& r) const {
  // A row that replaces earlier ones may come twice, and how many there are depends on how the records arrived.
  if (run_.job->outputs[static_cast<size_t>(r.output)].updating || faults().rows_written_again) return false;
  if (r.lane == kUnorderedLane) {
    const auto row = out.unordered[p].find(r.key_hash);
    if (row == out.unordered[p].end()) return false;
    out.unordered[p].erase(row);
    return true;
  }
  if (out.already_written[p].has(r.lane, r.sequence)) return true;
  if (out.closed.empty() || r.lane != kReleasedLane) return false;
  WrittenRows& closed = out.closed[p];
  const bool clock_went_back = closed.last_window_end_ms > run_.core->latest_window_end(r.output);
  if (r.window_end_ms > closed.last_window_end_ms || clock_went_back) closed = {};
  return r.window_end_ms < closed.last_window_end_ms || std::ranges::binary_search(closed.last_window_keys, r.key_hash);
}

void OutputWriter::on_appended(const Append& append, const Result<Offset>& end) {
  if (!end) {
    const Table& to = table(append.output);
    const std::string why = to.outside ? end.error().detail
                                       : "cannot write to topic `" + to.topic + "`: " + end.error().message();
    // The clock that stamped the rows may have been corrected since, and a restart stamps them again.
    const bool may_pass = lost_output(end.code()) || (!to.outside && end.code() == ErrorCode::invalid_timestamp);
    return may_pass ? run_.restart({why}) : run_.fail(Error(end.code(), "job", why));
  }
  Topic& out = topics_[append.output];
  // Until then, the partition may have rows of earlier hosts that this one has still to produce, in other lanes.
  if (replayed()) out.positions[append.partition] = *end;
  out.acknowledged_rows += append.rows;
  run_.unacknowledged_rows -= append.rows;
  run_.unacknowledged_bytes -= append.bytes;
  latency_.record(run_.runtime.now() - append.arrived, run_.runtime.now());
  const size_t was_open = out.open.erase(append.first_number);
  CHECK(was_open == 1, "acknowledged rows that are not open", append.first_number);
  run_.on_acknowledged();
}

std::vector<int64_t> OutputWriter::emitted() const {
  std::vector<int64_t> rows(topics_.size());
  std::ranges::transform(topics_, rows.begin(), &Topic::emitted_rows);
  return rows;
}

bool OutputWriter::acknowledged(const std::vector<int64_t>& emitted) const {
  return std::ranges::equal(
      topics_, emitted, [](const Topic& out, int64_t rows) { return out.open.empty() || *out.open.begin() > rows; });
}

bool OutputWriter::replayed() {
  for (size_t o = 0; o < topics_.size() && !replayed_; ++o)
    for (auto [lane, last] : topics_[o].highest_written)
      if (run_.core->row_sequence(static_cast<int>(o), lane) < last) return false;
  return replayed_ = replayed_ || !awaits_unordered_rows(false);
}

void OutputWriter::give_up_replay() {
  if (run_.core->journal()) run_.core->journal()->forget();  // or other rows would get the values of those
  for (size_t o = 0; o < topics_.size(); ++o) {
    Topic& out = topics_[o];
    for (auto [lane, last] : out.highest_written) run_.core->skip_sequences(static_cast<int>(o), lane, last);
    for (auto& rows : out.unordered) rows.clear();
    out.closed.resize(out.positions.size());
    for (size_t p = 0; p < out.closed.size(); ++p) {
      for (const uint64_t key : out.already_written[p].last_window_keys)
        out.closed[p].add(out.already_written[p].last_window_end_ms, key);
      std::ranges::sort(out.closed[p].last_window_keys);
    }
  }
  replayed_ = true;
}

bool OutputWriter::awaits_unordered_rows(bool read_again) {
  for (Topic& out : topics_) {
    for (auto& rows : out.unordered) {
      if (rows.empty()) continue;
      if (!read_again) return true;
      rows.clear();
    }
  }
  return false;
}

void OutputWriter::add_to(JobInfo& info) const {
  for (size_t o = 0; o < topics_.size(); ++o)
    info.outputs.push_back({table(o).name, table(o).topic, run_.core->rows(static_cast<int>(o)),
                            topics_[o].acknowledged_rows, sink_.refused_rows(table(o).topic)});
  for (JobOutputInfo& out : info.outputs)
    if ((out.files = sink_.file_figures(out.topic))) info.records_gone += out.files->lost_rows;
  // A failed job keeps only the drafts that its checkpoint names.
  for (const auto& [o, note] : commits_.notes())
    if (auto& files = info.outputs[o].files; files && !note.has_drafts && run_.state() == JobState::failed)
      files->open = files->pending_rows = 0;
  info.printed = sink_.printed_rows();
  const std::vector<service::JobWarning> warnings = sink_.warnings();
  info.warnings.insert(info.warnings.begin(), warnings.begin(), warnings.end());  // the diagnosis shows the first
  info.emit_p50_us = latency_.quantile_us(0.5, run_.runtime.now());
  info.emit_p99_us = latency_.quantile_us(0.99, run_.runtime.now());
  for (const std::optional<service::JobWait>& wait : {wait_, sink_.wait()})
    if (wait && !run_.ended()) info.wait = wait;
}

}  // namespace weir::processor
