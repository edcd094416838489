#include "processor/ops/journal.h"

#include <algorithm>

#include "base/util/long_step.h"

namespace weir::processor {

std::optional<JournalTape::Given> JournalTape::next(uint64_t stream) {
  const auto known = old_.find(stream);
  if (known == old_.end()) return std::nullopt;
  Place& at = ahead_.try_emplace(stream, known->second.next).first->second;
  if (at.run == known->second.runs.size()) return std::nullopt;
  const Run& run = known->second.runs[at.run];
  const Given given{run.value, run.number + at.row};
  if (++at.row == run.rows) at = {at.run + 1, 0};
  return given;
}

void JournalTape::use_up() {
  for (const auto& [stream, at] : ahead_) {
    const auto known = old_.find(stream);
    known->second.next = at;
    if (at.run == known->second.runs.size()) old_.erase(known);
  }
  ahead_.clear();
}

void JournalTape::note(uint64_t stream, Given given, bool numbered) {
  Run* last = new_.empty() ? nullptr : &new_.back();
  if (last && last->stream != stream) {
    const auto known = last_run_.find(stream);
    last = known == last_run_.end() ? nullptr : &new_[known->second];
  }
  if (last && last->value == given.value && (!numbered || last->number + last->rows == given.number)) {
    ++last->rows;
    return;
  }
  last_run_[stream] = new_.size();
  new_.push_back({stream, 1, given.number, std::string(given.value)});
  new_bytes_ += sizeof(Run) + given.value.size();
}

size_t Journal::new_bytes() const {
  size_t bytes = 0;
  for (const JournalTape& tape : tapes_) bytes += tape.new_bytes_;
  return bytes;
}

namespace {

/// Without its first `used` rows.
void save_journal_run(const auto& run, uint64_t used, StateWriter& out) {
  stop_if_overdue();
  out.u64(run.stream);
  out.count(run.rows - used);
  out.count(run.number + used);
  out.string(run.value);
  out.may_end_part();
}

}  // namespace

void Journal::take_entry(StateWriter& out) {
  out.count(tapes_.size());
  for (JournalTape& tape : tapes_) {
    out.count(tape.next_number);
    out.count(tape.new_.size());
    for (const JournalTape::Run& run : tape.new_) save_journal_run(run, 0, out);
    tape.new_.clear();
    tape.last_run_.clear();
    tape.new_bytes_ = 0;
  }
}

bool Journal::replays() const { return std::ranges::any_of(tapes_, &JournalTape::replays); }

void Journal::save(StateWriter& out) const {
  out.count(tapes_.size());
  for (const JournalTape& tape : tapes_) {
    size_t runs = 0;
    for (const auto& [id, stream] : tape.old_) runs += stream.runs.size() - stream.next.run;
    out.count(tape.next_number);
    out.count(runs);
    for (const auto& [id, stream] : tape.old_)
      for (size_t r = stream.next.run; r < stream.runs.size(); ++r)
        save_journal_run(stream.runs[r], r == stream.next.run ? stream.next.row : 0, out);
  }
}

void Journal::load(StateReader& in) {
  if (in.count() != tapes_.size()) return in.fail();
  for (JournalTape& tape : tapes_) {
    tape.next_number = in.count(0);
    for (uint64_t runs = in.count(11); runs > 0; --runs) {
      stop_if_overdue();
      JournalTape::Run run{in.u64(), in.count(0), in.count(0), std::string(in.string())};
      if (run.rows == 0) return in.fail();
      tape.old_[run.stream].runs.push_back(std::move(run));
    }
  }
}

void Journal::forget() {
  for (JournalTape& tape : tapes_) {
    tape.old_.clear();
    tape.ahead_.clear();
  }
}

}  // namespace weir::processor
