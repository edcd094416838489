#pragma once
#include "broker/local/local_node.h"
#include "broker/local/local_state_log.h"

namespace weir::broker::registry {

/// Finds an offset of `__weir_schemas` below which lies everything that was acknowledged before the question. It trusts
/// neither this node's metadata nor its leadership: both may be out of date. Lives on the event loop.
class CommittedEnd {
 public:
  using Done = std::function<void(Result<Offset>)>;
  CommittedEnd(LocalNode& node, LocalStateLog& log) : node_(node), log_(log) {}

  /// The route at which other nodes ask.
  service::Route route();
  /// Calls `done` once, now or later. After an error, ask again.
  void find(const Done& done);

 private:
  void ask(BrokerId other, const Done& done);
  void confirm_absence(const Done& done);

  LocalNode& node_;
  LocalStateLog& log_;
};

}  // namespace weir::broker::registry
