#include "processor/job/output_commits.h"

#include <algorithm>

#include "base/cluster/time_marks.h"
#include "processor/table/file_options.h"

namespace weir::processor {
namespace {

/// The same for all spellings of a table's 'path'.
std::string place_of_part_files(const Table& table) {
  if (!writes_part_files(table)) return {};
  const std::string& path = table.outside->option("path");
  const std::string place = s3_url(path).empty() ? local_path(path) : s3_url(path);
  return place.ends_with('/') ? place : place + '/';
}

}  // namespace

OutputCommits::OutputCommits(RunContext& run, Sink& sink, JournalWriter& journal)
    : run_(run), sink_(sink), journal_(journal) {
  for (size_t o = 0; o < run.job->outputs.size(); ++o)
    if (const Table& table = run.job->outputs[o].table;
        writes_part_files(table) || (table.outside && table.outside->traits().prepares))
      outputs_.push_back({o});
}

bool OutputCommits::has_files() const {
  return std::ranges::any_of(outputs_, [this](const Output& out) { return writes_part_files(plan(out).table); });
}

bool OutputCommits::restore(size_t output, ConstBytes piece, const CompiledJob* writer) {
  const auto heir = std::ranges::find_if(outputs_, [&](const Output& out) {
    if (!writer) return out.index == output;
    return output < writer->outputs.size() && out.restored_from.value_or(output) == output &&
           place_of_part_files(writer->outputs[output].table) == place_of_part_files(plan(out).table);
  });
  if (heir == outputs_.end()) return false;
  heir->restored_from = output;
  notes_[heir->index].bytes += as_string(piece);
  notes_[heir->index].has_drafts = true;  // perhaps
  return true;
}

/// That of the output's inputs, held back by the steps that still owe it older rows.
int64_t OutputCommits::watermark(const Output& output) const {
  const std::vector<StepStats> steps = run_.core->step_stats();
  std::vector<int64_t> behind;  // each node
  for (const PlanNode& node : run_.job->nodes) {
    const int64_t due = steps[behind.size()].due;
    int64_t w = due == INT64_MIN ? due : due - 1;
    if (node.as<ScanNode>()) w = steps[behind.size()].time;
    for (const int input : node.inputs) w = std::min(w, behind[static_cast<size_t>(input)]);
    if (const auto* join = node.as<IntervalJoinNode>();
        join && __builtin_sub_overflow(w, std::max({int64_t{0}, -join->lower_ms, join->upper_ms}), &w))
      w = INT64_MIN;
    behind.push_back(w);
  }
  return behind[static_cast<size_t>(plan(output).node)];
}

bool OutputCommits::is_due() const {
  if (lies_ahead(prepared_ms_, run_.runtime.lasting_now())) return true;  // then so do the outputs' times
  return std::ranges::any_of(outputs_, [this](const Output& out) {
    return out.prepared.due_ms <= run_.runtime.lasting_now() ||
           out.rows != run_.core->rows(static_cast<int>(out.index)) || out.watermark != watermark(out);
  });
}

void OutputCommits::prepare(bool closes, bool last, const std::function<void()>& done) {
  awaited_ = outputs_.size();
  if (empty()) return done();
  prepared_ms_ = run_.runtime.lasting_now();
  for (Output& out : outputs_) {
    out.rows = run_.core->rows(static_cast<int>(out.index));
    out.watermark = watermark(out);
    const auto send = [this, &out, done, barrier = SinkBarrier{out.watermark, closes || last, last}] {
      sink_.prepare(plan(out).table.topic, barrier, run_.guard([this, &out, done](Result<PreparedOutput> prepared) {
        if (!prepared) return end_run(prepared.error());
        out.prepared = std::move(*prepared);
        notes_[out.index] = std::exchange(out.prepared.note, {});
        if (--awaited_ == 0) done();
      }));
    };
    journal_.sync() ? send() : journal_.after_sync(send);  // behind the rows that wait for the journal
  }
}

void OutputCommits::publish(const std::function<void(bool)>& done) {
  awaited_ = outputs_.size();
  if (empty()) return done(false);
  const bool changed = std::ranges::any_of(outputs_,
                                           [](const Output& out) { return out.prepared.once_published.has_value(); });
  for (Output& out : outputs_) {
    sink_.publish(plan(out).table.topic, run_.guard([this, &out, changed, done](const Status& published) {
      if (!published) return end_run(published.error());
      if (auto next = std::exchange(out.prepared.once_published, std::nullopt)) notes_[out.index] = std::move(*next);
      if (--awaited_ == 0) done(changed);
    }));
  }
}

void OutputCommits::end_run(const Error& error) {
  lost_output(error.code) ? run_.restart({error.detail}) : run_.fail(error);
}

}  // namespace weir::processor
