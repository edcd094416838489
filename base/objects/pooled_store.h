#pragma once
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "base/objects/remote_store.h"
#include "base/objects/store.h"

namespace weir::objects {

struct PoolOptions {
  std::string place;
  /// Gives a store for one call at a time. It must not block.
  std::function<std::unique_ptr<DraftStore>()> connect;
  /// A call that takes longer fails, though its thread cannot be stopped. S3's transfers time themselves.
  std::optional<Duration> call_time_max{};
};

/// Runs each call on a thread beside the loop, with a blocking store that no other call uses meanwhile.
std::shared_ptr<RemoteStore> make_pooled_store(io::Runtime& runtime, PoolOptions options);

}  // namespace weir::objects
