#include "processor/sinks/cassandra/recent_writes.h"

namespace weir::processor::cassandra {

RecentWrites::Write& RecentWrites::add(std::string row, bool deletes, int64_t timestamp_us) {
  CHECK(writes_.empty() || writes_.back().timestamp_us < timestamp_us, "timestamps grow", timestamp_us);
  bytes_ += sizeof(Write) + row.size();
  return writes_.emplace_back(Write{std::move(row), deletes, timestamp_us});
}

std::vector<RecentWrites::Write*> RecentWrites::open(size_t count_max) {
  while (completed_ < writes_.size() && writes_[completed_].completed) ++completed_;
  std::vector<Write*> out;
  for (size_t i = completed_; i < writes_.size() && out.size() < count_max; ++i)
    if (!writes_[i].completed) out.push_back(&writes_[i]);
  return out;
}

void RecentWrites::reopen() {
  for (Write& write : writes_)
    if (write.outcome.ok()) write.completed.reset();
  safe_ = completed_ = 0;
}

void RecentWrites::confirm(Time alive) {
  while (safe_ < completed_ && *writes_[safe_].completed + kSafeAfter <= alive) ++safe_;
  for (; safe_ > 0 && (is_full() || *writes_.front().completed + kKeptFor <= alive); --safe_, --completed_) {
    bytes_ -= sizeof(Write) + writes_.front().row.size();
    writes_.pop_front();
  }
}

}  // namespace weir::processor::cassandra
