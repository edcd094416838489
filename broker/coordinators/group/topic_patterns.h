#pragma once
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "broker/context/delayed_tasks.h"
#include "broker/context/name_pattern.h"
#include "broker/context/services.h"

namespace weir::broker {

/// The topics that the regular expressions of consumer groups match (KIP-848). Heartbeats keep them up to date, and a
/// pattern that none has used for a while is forgotten. Lives on the event loop.
class TopicPatterns {
 public:
  using Done = std::function<void(const Status&)>;

  explicit TopicPatterns(const Services& node) : node_(node), search_(node.runtime), tasks_(node.runtime) {}

  /// The names that matched at the last search; null if none has ended yet.
  const std::vector<std::string>* topics(const std::string& pattern) const;
  /// Whether there are ACLs, so that a member may get fewer topics than its pattern matches.
  bool depend_on_rights() const;
  /// Changes whenever topics() does, for any pattern.
  uint64_t version() const { return version_; }
  /// Whether topics() is right for the topics that exist. Counts as a use.
  bool up_to_date(const std::string& pattern);
  /// Searches for the patterns, and calls `done` when that has ended or has taken too long for a heartbeat to wait. For
  /// `brought` it always waits until the pattern is known to be valid. Errors: those of NameSearch, for `brought` only.
  void refresh(const std::vector<std::string>& patterns, const std::string& brought, Done done);
  /// Call it every second.
  void tick();

 private:
  struct Entry {
    std::optional<std::vector<std::string>> topics;
    uint64_t names_version = 0;  // The search saw this version of the names.
    MonoTime used_at;
    std::vector<Done> waiting;  // not empty during a search
  };
  void read_names();
  void search(const std::string& pattern, Done done);

  const Services& node_;
  NameSearch search_;
  DelayedTasks tasks_;
  std::map<std::string, Entry> entries_;
  NameSearch::Names names_;  // Holds the names of all topics in the image at `names_offset_`.
  Offset names_offset_ = kNoOffset;
  uint64_t names_version_ = 0, version_ = 0;
};

}  // namespace weir::broker
