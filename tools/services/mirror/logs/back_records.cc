#include "tools/services/mirror/logs/back_records.h"

#include <algorithm>
#include <iterator>
#include <list>

#include "base/util/check.h"

namespace weir::mirror {
namespace {

constexpr size_t kRoundBatchesMax = 500, kRoundBytesMax = 8 << 20;

/// The first unfinished partitions take part in each round, so only they hold records in memory.
class ReturnRounds {
 public:
  ReturnRounds(LogSet& source, LogSet& here, std::span<ReturnJob> jobs, const SaveJobs& save)
      : source_(source), here_(here), waiting_(jobs), save_(save) {}

  Status run() {
    while (!waiting_.empty() || !begun_.empty()) {
      TRY_ASSIGN(const LogSet::Batches batches, prepare_round());
      const LogSet::Appended appended = source_.append(batches);
      for (Begun& one : begun_)
        if (batches.contains(one.job.tp)) TRY(one.partition.take(appended.at(one.job.tp)));
    }
    return {};
  }

 private:
  struct Begun {
    Begun(ReturnJob& of, SideLog& source, SideLog& here) : job(of), partition(source, here, of.progress, of.rules) {}
    ReturnJob& job;
    PartitionReturn partition;
  };

  Status expect_waiting() {
    manage::Offsets at_source, at_here;
    for (const ReturnJob& job : waiting_.first(std::min(waiting_.size(), kRoundBatchesMax))) {
      at_source[job.tp] = job.progress.at.source;
      at_here[job.tp] = job.progress.at.here;
    }
    TRY(source_.expect(at_source));
    return here_.expect(at_here);
  }

  Status begin_next() {
    ReturnJob& job = waiting_.front();
    waiting_ = waiting_.subspan(1);
    job.rules.save = [this, &job](const ReturnProgress&) { return save_({&job}); };
    return begun_.emplace_back(job, source_.log(job.tp), here_.log(job.tp)).partition.begin(job.end, job.stops);
  }

  /// Every batch that it returns is noted in the stored progress.
  Result<LogSet::Batches> prepare_round() {
    LogSet::Batches batches;
    std::vector<const ReturnJob*> changed;
    size_t bytes = 0, newcomers = 0;
    for (auto it = begun_.begin(); batches.size() < kRoundBatchesMax && bytes < kRoundBytesMax;) {
      if (it == begun_.end()) {
        if (waiting_.empty() || newcomers == kRoundBatchesMax) break;
        if (newcomers++ == 0) TRY(expect_waiting());
        TRY(begin_next());
        it = std::prev(begun_.end());
      }
      ReturnJob& job = it->job;
      TRY_ASSIGN(const Buffer batch, it->partition.next_batch());
      changed.push_back(&job);
      if (batch.empty()) {
        CHECK(job.progress.at.here >= job.end, "a partition stops before its end", job.progress.at.here, job.end);
        job.forced = !it->partition.foreign_change().empty();
        it = begun_.erase(it);
        continue;
      }
      CHECK(!job.progress.sent.empty(), "a batch is not noted in the progress");
      batches[job.tp] = batch;
      bytes += std::max(batch.size(), it->partition.bytes_held());
      ++it;
    }
    TRY(save_(changed));
    return batches;
  }

  LogSet &source_, &here_;
  std::span<ReturnJob> waiting_;
  const SaveJobs& save_;
  std::list<Begun> begun_;
};

}  // namespace

Status return_records(LogSet& source, LogSet& here, std::span<ReturnJob> jobs, const SaveJobs& save) {
  return ReturnRounds(source, here, jobs, save).run();
}

}  // namespace weir::mirror
