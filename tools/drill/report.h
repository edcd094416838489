#pragma once
#include <optional>
#include <string>
#include <vector>

#include "tools/drill/ledger.h"
#include "tools/drill/outage.h"

namespace weir::drill {

/// A change of a partition's leader or ISR.
struct LeaderChange {
  int64_t at_ms = 0;
  PartitionId partition = 0;
  BrokerId leader = kNoBroker;
  std::vector<BrokerId> isr;
  bool same_state(const LeaderChange& o) const { return leader == o.leader && isr == o.isr; }
};

/// One fault, from its beginning until every partition had recovered.
struct Round {
  std::string fault;  // "node 2 is killed"
  int64_t begin_ms = 0, end_ms = 0, healed_ms = 0;
  Outage outage;
};

/// The windows that the job counted, compared with the records in the topic.
struct JobVerdict {
  int64_t windows = 0, missing = 0, wrong = 0, doubled = 0;
  std::vector<std::string> examples;
  bool ok() const { return missing + wrong + doubled == 0; }
};

/// What a read_committed consumer found of the transactions.
struct TransactionVerdict {
  int64_t committed = 0, aborted = 0;
  int64_t lost = 0;  // committed, but in no partition
  int64_t aborted_seen = 0;
  int64_t partial = 0;       // in some partitions only
  int64_t out_of_order = 0;  // records, also doubled ones
  bool ok() const { return lost + aborted_seen + partial + out_of_order == 0; }
};

struct Report {
  std::string drill, topic;
  int nodes = 0, partitions = 0;
  int64_t duration_ms = 0;
  Verdict records;
  bool read_back = true;  // false: the topic could not be read at the end, so only `acknowledged` and `read` are known
  int64_t commits = 0, commits_went_back = 0;
  std::optional<TransactionVerdict> transactions;  // none: they could not be read back
  std::optional<JobVerdict> job;
  std::vector<Round> rounds;
  std::vector<LeaderChange> changes;  // in order of time
  /// What stopped the drill or one of its clients early; each a sentence.
  std::vector<std::string> problems;
  std::string kept_dir;  // where the nodes' data and logs were kept; empty if they were deleted

  bool passed() const {
    return read_back && records.ok() && commits_went_back == 0 && (!transactions || transactions->ok()) &&
           (!job || job->ok()) && problems.empty() && !rounds.empty();
  }
  std::string text() const;
  std::string json() const;
};

}  // namespace weir::drill
