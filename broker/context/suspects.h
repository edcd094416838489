#pragma once
#include <functional>
#include <list>
#include <map>
#include <memory>

#include "base/io/runtime.h"
#include "base/util/lifetime.h"
#include "replication/metadata/image.h"
#include "replication/transport.h"

namespace weir::broker {

/// Nodes whose connections broke while the metadata still shows them as alive. A client that lost a leader requests
/// metadata within a millisecond of the node's death, some milliseconds before there is another leader. If it were told
/// the old one, it would retry only much later (librdkafka: up to 1 s). So its response waits here.
///
/// A node that was held up also doubts itself for a moment, because it may have been replaced meanwhile. A client that
/// ignores leader epochs would return to it, and librdkafka 2.0 then gets stuck or fails for good.
class Suspects {
 public:
  Suspects(io::Runtime& runtime, replication::Transport& peers);

  /// Calls `done` once, after `delay` and as soon as no node is suspected. A suspicion lasts at most kHoldMax.
  /// The delay is at least the time for which this node was held up in the last kCatchUp. It is never renewed.
  void when_clear(Duration delay, std::function<void()> done);
  /// Call it with every new image: a suspicion ends when the node is fenced or registers again.
  void on_image(const replication::ImagePtr& image);
  bool any() const { return !suspected_.empty(); }

  static constexpr Duration kHoldMax{700'000'000};
  static constexpr Duration kCatchUp{200'000'000};

 private:
  struct Suspect {
    BrokerEpoch epoch;
    MonoTime until;
  };
  struct Delayed {
    std::unique_ptr<io::Timer> timer;
    std::function<void()> done;
  };
  void after_suspicions(std::function<void()> done);
  void on_disconnect(BrokerId node);
  void clear(BrokerId node);
  void look();

  io::Runtime& runtime_;
  replication::Transport& peers_;
  replication::ImagePtr image_;
  std::map<BrokerId, Suspect> suspected_;
  std::list<std::function<void()>> waiting_;
  std::list<Delayed> delayed_;
  io::Timer timer_;
  Lifetime lifetime_;
};

}  // namespace weir::broker
