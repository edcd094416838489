#pragma once
#include <functional>

#include "base/service/service.h"
#include "broker/events/event_client.h"

namespace weir::broker {

/// A request for the events of an entity: a key of a topic.
struct EventCall {
  bool write = false;
  bool snapshot = false;  // stores one, or reads the newest one and the events since
  std::string topic, key;
  std::optional<int64_t> after, limit;  // for reading
  std::string body;
};

/// The events of entities over HTTP (docs/events.md): JSON in, JSON out.
class EventApi final : public service::Service {
 public:
  explicit EventApi(broker::Services& node) : node_(node), client_(node) {}

  void add_routes(service::RouteTable& routes) override;
  void stop(std::function<void()> done) override;
  /// From any thread; `done` is called on any.
  void call(EventCall call, service::Respond done);

 private:
  using Done = std::function<void(service::Reply)>;
  struct Append;
  static Result<Append> parse_append(const EventCall& call);
  static Result<Append> parse_snapshot(const EventCall& call);
  void append(Append append, const Done& done);
  void store_snapshot(Append snapshot, const Done& done);
  void read(const EventCall& call, const Done& done);
  void read_with_snapshot(const EventCall& call, const Done& done);

  broker::Services& node_;
  EventClient client_;
};

}  // namespace weir::broker
