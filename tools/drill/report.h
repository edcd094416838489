#pragma once
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/util/result.h"
#include "tools/drill/ledger.h"
#include "tools/drill/outage.h"
#include "tools/drill/overload.h"

namespace weir::drill {

/// A change of a partition's leader or ISR.
struct LeaderChange {
  int64_t at_ms = 0;
  PartitionId partition = 0;
  BrokerId leader = kNoBroker;
  std::vector<BrokerId> isr;
  bool same_state(const LeaderChange& o) const { return leader == o.leader && isr == o.isr; }
  template <class V>
  void fields(V& v) const {
    v.field("at_ms", at_ms).field("partition", partition).field("leader", leader).field("isr", isr);
  }
};

struct TimelineLine {
  int64_t at_ms;
  std::string text;
};
/// Partitions that change to the same state at nearly the same time share a line.
std::vector<TimelineLine> lines_of(std::span<const LeaderChange> changes);

/// The outage for each of the drill's clients (standard_client.h).
struct Outages {
  std::optional<Outage> weir{}, standard{}, tuned{};  // none: not measured
  template <class V>
  void fields(V& v) const {
    v.field("unavailable_ms", weir).field("standard_client_unavailable_ms", standard);
    v.field("tuned_client_unavailable_ms", tuned);
  }
};

struct Stalls {
  std::vector<Stall> weir, standard, tuned;
  template <class V>
  void fields(V& v) const {
    v.field("weir", weir).field("standard", standard).field("tuned", tuned);
  }
};

/// One fault, from its beginning until every partition had recovered.
struct Round {
  std::string fault;  // "node 2 is killed"
  int64_t begin_ms = 0;
  std::optional<int64_t> end_ms{}, healed_ms{};  // none: not yet, or never
  Outages outages{};
  std::vector<BrokerId> victims{};
  template <class V>
  void fields(V& v) const {
    v.field("fault", fault).field("begin_ms", begin_ms).field("end_ms", end_ms).field("healed_ms", healed_ms);
    outages.fields(v);
    v.field("victims", victims);
  }
};

/// The windows that the job counted, compared with the records in the topic.
struct JobVerdict {
  int64_t windows = 0, missing = 0, wrong = 0, doubled = 0;
  std::vector<std::string> examples;
  bool ok() const { return missing + wrong + doubled == 0; }
  template <class V>
  void fields(V& v) const {
    v.field("windows", windows).field("missing", missing).field("wrong", wrong).field("doubled", doubled);
    v.field("examples", examples);
  }
};

/// What a read_committed consumer found of the transactions.
struct TransactionVerdict {
  int64_t committed = 0, aborted = 0;
  int64_t lost = 0;  // committed, but in no partition
  int64_t aborted_seen = 0;
  int64_t partial = 0;       // in some partitions only
  int64_t out_of_order = 0;  // records, also doubled ones
  bool ok() const { return lost + aborted_seen + partial + out_of_order == 0; }
  template <class V>
  void fields(V& v) const {
    v.field("committed", committed).field("aborted", aborted).field("lost", lost).field("partial", partial);
    v.field("aborted_seen", aborted_seen).field("out_of_order", out_of_order);
  }
};

/// What a drill found, or has found so far.
struct Report {
  enum class State { finished, running, interrupted, died };

  State state = State::finished;
  std::string phase;          // while it runs: preparing, calm, fault, watching, recovering or checking
  std::optional<int64_t> id;  // among the runs that its cluster keeps
  WallMillis started_ms = 0;
  std::string run;  // see text_of()
  std::string mutation;
  std::optional<int64_t> hold_ms;  // none: the operator causes the faults
  std::string drill, topic;
  int nodes = 0, partitions = 0;
  int64_t duration_ms = 0;
  bool stopped_early = false;  // on request
  Verdict records;
  bool read_back = true;  // false: the topic could not be read at the end, so only `acknowledged` and `read` are known
  int64_t commits = 0, commits_went_back = 0;
  std::optional<TransactionVerdict> transactions;  // none: they could not be read back
  std::optional<JobVerdict> job;
  std::optional<Overload> overload;
  std::vector<Round> rounds;
  std::vector<LeaderChange> changes;  // in order of time
  Throughput throughput;
  Stalls stalls;
  /// What stopped the drill or one of its clients early; each a sentence.
  std::vector<std::string> problems;
  std::vector<std::string> notes;  // what the reader should know besides; they do not fail the drill
  std::string kept_dir;            // where the nodes' data and logs were kept; empty if they were deleted

  /// passed, failed, inconclusive (nothing was harmed, but there was no fault), running, interrupted or died.
  std::string_view outcome() const;
  bool passed() const { return outcome() == "passed"; }
  /// The longest outages of all rounds.
  Outages worst() const;
  std::string text() const;
  /// Without `timeline`, what grows with the drill's length is left out.
  std::string json(bool timeline = true) const;
  /// Reads json(), also that of older versions. Errors: invalid_request.
  static Result<Report> parse(std::string_view json);
};

}  // namespace weir::drill
