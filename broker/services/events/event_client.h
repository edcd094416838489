#pragma once
#include <functional>
#include <memory>
#include <optional>
#include <set>

#include "base/wire/messages/weir_events.h"
#include "broker/context/services.h"

namespace weir::broker {

/// Sends requests for events to the leader of their partition, which may be this node, and follows it when it changes.
/// Lives on the shard's thread.
class EventClient {
 public:
  explicit EventClient(broker::Services& node) : node_(node) {}

  /// `topic` and `key` of the request are set; the rest of the address is filled in. An append may be sent again after
  /// a lost connection: the ids of its events tell the leader. Errors: unknown_topic_or_partition; those of the
  /// response (event_store.h), but retriable ones only after ten seconds, and invalid_update_version is no error here.
  /// Without `partition`, the key decides.
  using Done = std::function<void(Result<wire::WeirEventsResponse>)>;
  void call(wire::WeirEventsRequest request, Done done, std::optional<PartitionId> partition = {});
  /// The node has caught up with the cluster's metadata. From then on, a request waits only a moment for its topic.
  void start() { started_ = true; }
  /// Whether the topic does not exist, or was created only just now.
  bool lacks(const std::string& topic) const { return started_ && !node_.image().topic(topic); }
  /// What is open then has no response.
  void stop();

 private:
  struct Call;
  void attempt(const std::shared_ptr<Call>& call);
  void send(const std::shared_ptr<Call>& call);
  void answered(const std::shared_ptr<Call>& call, Result<wire::WeirEventsResponse> response);

  broker::Services& node_;
  std::set<std::shared_ptr<Call>> calls_;
  bool started_ = false;
};

}  // namespace weir::broker
