#pragma once
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/service/node.h"
#include "base/util/lifetime.h"

namespace weir::processor::monitor {

/// The targets whose pages have crashed a node, so that no other node tries them. They are kept in the compacted topic
/// `__weir_targets`, which only exists once that has happened: a record's key is the URL, and its value the reason.
/// Lives on the event loop.
class PausedTargets {
 public:
  using Done = std::function<void(Status)>;
  explicit PausedTargets(service::Node& node) : node_(node), partitions_(node.partitions()) {}
  /// No callback comes after this.
  void stop();

  /// Reads what all nodes have written so far.
  void refresh(const Done& done);
  /// As of the last refresh(): why the target is paused, or "".
  std::string why(const std::string& url) const;

  void pause(const std::string& url, const std::string& why, const Done& done);
  /// `done` gets the number of targets that were paused.
  void resume_all(const std::function<void(Result<size_t>)>& done);

 private:
  void read_to(Offset end, const Done& done);
  /// Without a reason, it resumes the targets.
  void write(const std::vector<std::string>& urls, const std::string& why, const Done& done);

  service::Node& node_;
  const std::unique_ptr<service::Partitions> partitions_;
  Uuid topic_id_;
  Offset next_ = 0;
  std::map<std::string, std::string> paused_;
  Lifetime lifetime_;
};

}  // namespace weir::processor::monitor
