#pragma once
#include <functional>

#include "base/service/backend.h"
#include "broker/events/event_client.h"

namespace weir::main {

/// The events of entities over HTTP (docs/events.md): JSON in, JSON out.
class EventApi {
 public:
  explicit EventApi(broker::Services& node) : node_(node), client_(node) {}

  /// From any thread; `done` is called on any.
  void call(web::EventCall call, std::function<void(web::JsonReply)> done);
  /// On the shard's thread.
  void stop() { client_.stop(); }

 private:
  using Done = std::function<void(web::JsonReply)>;
  struct Append;
  static Result<Append> parse_append(const web::EventCall& call);
  static Result<Append> parse_snapshot(const web::EventCall& call);
  void append(Append append, const Done& done);
  void store_snapshot(Append snapshot, const Done& done);
  void read(const web::EventCall& call, const Done& done);
  void read_with_snapshot(const web::EventCall& call, const Done& done);

  broker::Services& node_;
  EventClient client_;
};

}  // namespace weir::main
