#pragma once
#include <functional>
#include <memory>
#include <vector>

namespace weir {

/// A listener is called for as long as its owner keeps this.
using Subscription = std::shared_ptr<const void>;

/// The functions to call when something happens, in the order in which they were added. Used on one thread.
class Listeners {
 public:
  [[nodiscard]] Subscription add(std::function<void()> listener) {
    auto kept = std::make_shared<const std::function<void()>>(std::move(listener));
    all_.push_back(kept);
    return kept;
  }
  /// A listener may add and end subscriptions.
  void call() {
    std::erase_if(all_, [](const auto& listener) { return listener.expired(); });
    for (const auto& weak : std::vector(all_))
      if (const auto listener = weak.lock()) (*listener)();
  }

 private:
  std::vector<std::weak_ptr<const std::function<void()>>> all_;
};

}  // namespace weir
