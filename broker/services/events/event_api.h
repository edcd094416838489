#pragma once
#include <functional>

#include "base/service/fault_scope.h"
#include "base/service/service.h"
#include "broker/services/events/event_client.h"
#include "broker/services/events/history_guard.h"

namespace weir::broker {

/// A request for the events of an entity: a key of a topic.
struct EventCall {
  bool write = false;
  bool snapshot = false;  // stores one, or reads the newest one and the events since
  std::string topic, key;
  std::optional<int64_t> after, limit;  // for reading
  std::string body;
  auth::Rights rights{};
};

/// The events of entities over HTTP (docs/use/events.md): JSON in, JSON out.
class EventApi final : public service::Service {
 public:
  /// In safe mode, the routes respond with 503.
  explicit EventApi(broker::Services& node, bool safe_mode = false)
      : node_(node), client_(node), safe_mode_(safe_mode) {}

  void add_routes(service::RouteTable& routes) override;
  void start() override { client_.start(); }
  void stop(std::function<void()> done) override;
  /// From any thread; `done` is called on any.
  void call(EventCall call, service::Respond respond);

 private:
  using Done = std::function<void(service::Reply)>;
  using Then = std::function<void(const wire::WeirEventsResponse&)>;
  struct Append;
  static Result<Append> parse_append(const EventCall& call);
  static Result<Append> parse_snapshot(const EventCall& call);
  void attempt(const Done& done, const std::function<void()>& work);
  void ask(wire::WeirEventsRequest request, const Done& done, Then then);
  void ask_entity(wire::WeirEventsRequest request, const auth::Rights& rights, const Done& done, Then then);
  void append(const Append& append, const auth::Rights& rights, const Done& done);
  void store_snapshot(const Append& wanted, const auth::Rights& rights, const Done& done);
  void read(const EventCall& call, int64_t after, const std::string& snapshot, const Done& done);
  void read_with_snapshot(const EventCall& call, const Done& done);

  broker::Services& node_;
  EventClient client_;
  HistoryGuard guard_{node_, client_};
  const bool safe_mode_;
  const std::shared_ptr<service::FaultScope> subject_ = service::FaultScope::make(node_.runtime, "events");
};

}  // namespace weir::broker
