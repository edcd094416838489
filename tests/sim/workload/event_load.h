#pragma once
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/service/service.h"
#include "broker/services/events/event_client.h"
#include "tests/sim/sim_world.h"

namespace weir::sim {

/// On every node, a writer reads the version of one entity and appends behind it, again and again. Each event holds
/// the version that it expected. Now and then, a producer that knows nothing of versions writes with the same key.
class EventLoad {
 public:
  static constexpr const char* kTopic = "orders";

  struct Event {
    Offset version = 0;
    std::string id;  // empty: of that producer
    std::string data;
  };
  /// What is wrong with the entity's events, given the ids that were acknowledged with each version; or "".
  static std::string judge(const std::vector<Event>& events, const std::multimap<Offset, std::string>& acknowledged);

  /// The event store of a process, and its writer. This must outlive it.
  std::unique_ptr<service::Service> make_service(broker::Services& node);
  void finish() { finishing_ = true; }
  /// Reads the entity, and fails the world if an event is lost, doubled or forked. Call this once every node is up.
  /// Runs the world for a while.
  void check(SimWorld& world);
  size_t acknowledged() const { return acknowledged_.size(); }

 private:
  class Writer;
  std::map<BrokerId, broker::EventClient*> clients_;  // Each running process has one.
  std::multimap<Offset, std::string> acknowledged_;
  int ids_ = 0;
  bool finishing_ = false;
};

}  // namespace weir::sim
