#pragma once
#include "broker/api/api.h"
#include "broker/net/log_limit.h"

namespace weir::broker {

/// Dispatches the frames of all connections to the handlers in broker/api. An unknown API or version closes the
/// connection, as in Kafka; only ApiVersions then gets a version 0 response (KIP-511). A controller API (without
/// kOnBroker in apis.def) closes it, too, on listeners that do not accept those (Services::takes_controller_apis).
class Dispatcher : public FrameHandler {
 public:
  /// Called once the node is assembled, before the runtime runs.
  void attach(Services& node) { node_ = &node; }
  void on_frame(Buffer frame, ReplyTicket ticket) override;
  bool may_overlap(const Connection& connection, const Buffer& frame) const override;
  void on_input_ended(Connection& connection) override;
  void on_refused(Connection& connection, RefusalCause cause, const std::string& why) override;
  void on_closed(Connection& connection) override;
  /// Called after a connection has closed, so that its listener forgets it.
  std::function<void(Connection&)> closed;

  /// Serves clients from now on, beginning with the requests held back so far.
  void set_ready();

  uint64_t requests() const { return requests_; }
  uint64_t refused() const { return refused_; }

 private:
  static constexpr size_t kHeldMax = 1000;
  struct Held {
    Buffer frame;
    ReplyTicket ticket;
  };
  bool may_run_early(const Buffer& frame, const Connection& connection) const;
  void hold(Buffer frame, ReplyTicket ticket);
  void dispatch(const Buffer& frame, ReplyTicket ticket);
  void warn_of_node(const wire::RequestHeader& header, const Connection& connection);

  Services* node_ = nullptr;
  bool ready_ = false;
  std::vector<Held> held_;
  LogLimit node_warnings_;
  uint64_t requests_ = 0, refused_ = 0;
};

/// Whether a client may use an API on this node. Like Kafka's, a node without the broker role serves only the APIs of
/// controllers, except to the commands of `weir`.
bool is_offered(const Services& node, const Connection& connection, int16_t api_key);

/// Version range served for an API key; {0, -1} when it is not served.
struct ServedRange {
  int16_t min = 0, max = -1;
};
ServedRange served(int16_t api_key);

}  // namespace weir::broker
