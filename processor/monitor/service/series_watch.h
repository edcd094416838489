#pragma once
#include <map>
#include <string>
#include <vector>

#include "base/service/loss_tally.h"
#include "processor/monitor/host/monitor.h"

namespace weir::processor::monitor {

/// Tells the diagnosis what a node's series have lost, whether they advance, and how much room they have. All nodes
/// read the same records, so the marks of losses are offsets. Lives on the event loop.
class SeriesWatch {
 public:
  SeriesWatch(const service::Node& node, Monitor& monitor);

  /// `repairing`: see HistoryRepair::pending().
  void add_losses(std::vector<service::Loss>& out, bool repairing = false);
  void add_findings(service::Findings& out) const;
  /// Reports what the previous call has asked the monitor thread.
  void add_usage(std::vector<service::Usage>& out);

 private:
  /// When a topic gets records.
  struct Rhythm {
    MonoTime last;
    Duration longest_pause{};
    int64_t pauses = 0;
  };
  void on_read(const RecordsRead& read);
  void note_gap(const SeriesNote::Gap& gap);
  void note_cuts();
  void note_contested(const ContestedSeries& contested);
  std::string contest_advice() const;
  bool has_metrics(const std::string& topic) const;
  service::Severity severity_for(const std::string& topic) const;

  const service::Node& node_;
  Monitor& monitor_;
  service::LossTally losses_;
  SeriesUsage::Cuts cuts_{};
  std::map<std::string, Rhythm> rhythms_;  // by topic of metrics
  SeriesRoom room_;
  ContestedSeries contested_;
  Subscription reading_;
  Lifetime lifetime_;
};

}  // namespace weir::processor::monitor
