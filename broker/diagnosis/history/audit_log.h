#pragma once
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/cluster/own_topics.h"
#include "base/service/service.h"
#include "base/util/shares.h"
#include "broker/diagnosis/history/chronicle.h"

namespace weir::broker {

/// One request to a route that writes, or an AuditNote: then `method` is its kind, and `path` what it is about.
struct AuditedAction {
  std::string id;
  WallMillis time_ms = 0;
  BrokerId node = kNoBroker;  // that served it
  std::string who, address;
  std::string method, path, input;
  /// The response's status is absent while the action runs, or if the node ended before it responded.
  std::optional<int32_t> status;
  std::optional<std::string> error;  // only the code: a message may quote the input

  template <class V>
  void fields(V& v) const {
    v.field("id", id).field("time_ms", time_ms).field("node", node).field("who", who).field("address", address);
    v.field("method", method).field("path", path).field("input", input).field("status", status).field("error", error);
  }
};

/// Records an action before it begins, because it may end this node, and again with its outcome before the response
/// leaves. If the topic cannot be written, the action still runs: it may be the repair. Its records then follow later,
/// and the node's own log has them at once.
///
/// Some routes leave the check of rights to their handlers, so a user without any right gets here. Once such requests
/// of a user keep being refused, further ones are recorded only at their end, and only if they are not refused.
class AuditLog final : public service::Service, private service::Auditor, private Chronicle::Reader {
 public:
  static constexpr size_t kRefusedPerMinute = 10;

  explicit AuditLog(LocalNode& node, bool stored = true);

  void add_routes(service::RouteTable& routes) override;
  void add_metrics(metrics::Exposition& out) override;
  void start() override { chronicle_.start(); }
  void stop(std::function<void()> done) override;

 private:
  void audit(const service::Route& route, service::Request request, service::Respond respond, Proceed proceed) override;
  void note(const AuditNote& note);
  void record(const AuditedAction& action, std::function<void()> then);
  void end_minute();
  void take(Offset offset, std::string_view value) override;
  void forget(Offset first) override;
  /// Oldest first, each with its newest record.
  std::vector<AuditedAction> between(WallMillis from_ms, WallMillis to_ms, size_t limit) const;

  LocalNode& node_;
  Chronicle chronicle_;
  std::deque<std::pair<Offset, AuditedAction>> records_;
  Shares unproven_;  // this minute's recorded requests to such routes that are open or were refused
  std::map<std::string, uint64_t> left_out_;  // by user
  io::Timer minute_{[this] { end_minute(); }};
};

}  // namespace weir::broker
