#pragma once
#include <functional>
#include <map>
#include <string>

#include "base/service/service.h"
#include "base/util/lifetime.h"
#include "broker/local/local_node.h"

namespace weir::broker {

/// Finds the topics that refuse writes for a mirror that is gone, or for a restore that has stopped writing. It does
/// nothing while no topic has a mark. Lives on the event loop.
class AbandonedCopies final : public service::Service, private replication::MetadataListener {
 public:
  static constexpr int64_t kRestoreQuietMs = 120'000, kMirrorGoneMs = 10'000;

  AbandonedCopies(LocalNode& node, std::function<bool(const std::string&)> lacks_mirror);
  void stop(std::function<void()> done) override;
  void add_findings(service::Findings& out) override;

 private:
  struct Mark {
    std::string topic;  // one that has it
    uint64_t ends = 0;  // For a restore, this is the sum of its partitions' ends.
    MonoTime active{};
  };
  void on_metadata(const replication::ImagePtr& image, const replication::MetadataDelta& delta) override;
  void look();

  LocalNode& node_;
  const std::function<bool(const std::string&)> lacks_mirror_;
  std::map<std::string, std::string> marked_;  // the marks by topic
  std::map<std::string, Mark> marks_;          // at the last look
  Lifetime lifetime_;
  io::Timer timer_{lifetime_.guard([this] { node_.ends->refresh(lifetime_.guard([this] { look(); })); })};
};

}  // namespace weir::broker
