#pragma once
#include <map>
#include <set>
#include <string>

#include "processor/monitor/host/alert_api.h"
#include "tools/cli/state_topic.h"

namespace weir::cli {

/// The alerts of a cluster, as held by the topic `__weir_alerts`. The command line follows it like a node that does not
/// lead it, so it works with any node, with or without a dashboard.
class AlertTopic final : public StateTopic {
 public:
  explicit AlertTopic(client::Client& client);

  /// Handles a request as the HTTP API does, and waits until a change is carried out. Returns the JSON of the reply.
  /// Errors: what the API or the node refuses; request_timed_out.
  Result<std::string> call(const processor::alert::ApiCall& call, int timeout_s);

  const processor::alert::AlertDesk& desk() const { return desk_; }

 private:
  void take(const wire::RecordView& record) override;
  void clear() override;

  processor::alert::AlertDesk desk_;
  std::set<std::string> open_requests_;
  std::map<std::string, std::string> refusals_;  // the JSON of the leader's reply, by the key of the request
};

}  // namespace weir::cli
