#pragma once
#include "base/service/service.h"
#include "broker/services/mirror/copier.h"
#include "tools/admin/client/client.h"

namespace weir::mirror {

/// What mirrors need of their node besides service::Node. Called on the event loop.
struct Host {
  std::function<std::unique_ptr<broker::Copier>(broker::Copier::Record)> make_copier;
  /// Where this cluster's brokers are, and how this node proves who it is.
  std::function<Result<client::ClientOptions>()> way;
  /// For each broker, whether it is fenced.
  std::function<std::map<BrokerId, bool>()> brokers;
  service::Service& loss_ledger;
};

}  // namespace weir::mirror
