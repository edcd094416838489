#pragma once
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/views/problems.h"
#include "processor/monitor/service/history_routes.h"

namespace weir::processor::monitor {

/// While a node's series have gaps, this looks for a node that has more, and takes over that node's series as a whole.
/// They are never merged with the node's own, because nodes may add up deltas from different beginnings. One attempt
/// runs at a time. Lives on the event loop.
class HistoryRepair {
 public:
  HistoryRepair(service::Node& node, Monitor& monitor, FencedBrokers brokers);
  void stop();

  /// Whether there are gaps that may still be filled. They are losses only when all other nodes have said no.
  bool pending() const { return !monitor_.gaps().empty() && monitor_.gaps() != lost_; }
  void add_findings(service::Findings& out) const;

 private:
  struct Answer {
    BrokerId node = kNoBroker;
    bool given = false;
    std::optional<SeriesNote> note{};  // none: it keeps no series
  };
  void on_read();
  void attempt();
  void ask_others(bool loaded);
  void choose(std::vector<Answer> answers, bool loaded);
  Status begin_copy(const std::string& response);
  void continue_copy(const std::function<IncomingSeries::Next(IncomingSeries&)>& step);
  void ask_sender(service::Request request, const std::function<Status(const std::string&)>& take);
  void fail(const Error& error);
  void pause(Duration length, std::string state);

  service::Node& node_;
  Monitor& monitor_;
  const FencedBrokers brokers_;
  SeriesNote own_;  // when the attempt began
  std::vector<SeriesNote::Gap> lost_;
  BrokerId sender_ = kNoBroker;
  std::shared_ptr<IncomingSeries> incoming_;  // used by the monitor thread
  std::string state_;                         // a sentence for users
  bool busy_ = false;                         // an attempt runs, or the pause after it must not be cut short
  unsigned failures_ = 0, copies_ = 0;
  io::Timer timer_{[this] { attempt(); }};
  Subscription reading_;
  Lifetime lifetime_;
};

}  // namespace weir::processor::monitor
