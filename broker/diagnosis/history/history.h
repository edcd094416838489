#pragma once
#include <map>
#include <string>
#include <vector>

#include "base/cluster/own_topics.h"
#include "base/service/service.h"
#include "broker/diagnosis/history/chronicle.h"
#include "broker/diagnosis/history/event_log.h"
#include "broker/diagnosis/history/incident_events.h"

namespace weir::broker {

/// The cluster's events. Every node notes what it sees of the metadata and the jobs, under keys on which all nodes
/// agree, and what only it can see. Created before the node starts, so that it sees the replay of the metadata log.
class History final : public service::Service, private Chronicle::Reader {
 public:
  /// `services` may still grow until the node starts.
  History(LocalNode& node, const service::ServiceList& services, bool stored = true, bool stopped_cleanly = true);

  void add_routes(service::RouteTable& routes) override;
  void start() override;
  void stop(std::function<void()> done) override;
  /// The controller notes the incidents. Without a controller, every node does.
  bool wants_diagnosis() const override;
  void on_diagnosis(const service::DiagnosisView& diagnosis) override;

  /// For the cluster's view. It includes what this node has seen and not yet found in the topic.
  const std::vector<service::EventView>& recent();

 private:
  struct SeenJob {
    WallMillis created_ms = 0, since_ms = 0;
    service::JobState state;
    service::JobScope scope;
    int missed_ticks = 0;
  };
  void take(Offset offset, std::string_view value) override;
  void forget(Offset first) override;
  std::vector<service::EventView> pending() const;

  /// `cause` and the event's fields make its key.
  void note(const std::string& cause, const service::EventView& event, bool shared);
  void note_own(service::EventView event);
  void tick();
  void note_jobs();
  void note_quorum();
  void note_damages();
  void note_drill(const service::Request& request, const service::Respond& respond);

  LocalNode& node_;
  const service::ServiceList& services_;
  const bool stopped_cleanly_;  // the node's last run
  Chronicle chronicle_;
  EventLog log_;
  IncidentEvents incidents_;
  std::vector<service::EventView> recent_;
  uint64_t recent_version_ = 0;
  std::map<std::string, SeenJob> jobs_;
  std::map<TopicPartition, int32_t> damages_;
  Slices damage_checks_{node_.runtime};
  int leaderless_ticks_ = 0;
  WallMillis leaderless_since_ms_ = 0;
  uint64_t ticks_ = 0, changes_seen_ = 0;
  io::Timer timer_{[this] { tick(); }};
};

}  // namespace weir::broker
