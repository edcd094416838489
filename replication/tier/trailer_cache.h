#pragma once
#include <list>
#include <map>
#include <string>

#include "replication/tier/object.h"

namespace weir::replication {

/// The trailers that a node has used last, by the paths of their objects. Pure.
class TrailerCache {
 public:
  void set_limit(size_t bytes) {
    limit_ = bytes;
    trim();
  }
  size_t used() const { return used_; }

  /// Null if it is not here.
  TrailerPtr find(const std::string& path) {
    const auto found = by_path_.find(path);
    if (found == by_path_.end()) return nullptr;
    items_.splice(items_.end(), items_, found->second);
    return found->second->second;
  }

  void add(const std::string& path, TrailerPtr trailer) {
    if (find(path)) return;
    used_ += cost(*trailer);
    by_path_[path] = items_.insert(items_.end(), {path, std::move(trailer)});
    trim();
  }

  void erase(const std::string& path) {
    const auto found = by_path_.find(path);
    if (found == by_path_.end()) return;
    used_ -= cost(*found->second->second);
    items_.erase(found->second);
    by_path_.erase(found);
  }

 private:
  using Items = std::list<std::pair<std::string, TrailerPtr>>;

  static size_t cost(const wire::TierTrailer& trailer) {
    constexpr size_t kOverheadBytes = 512;
    return kOverheadBytes + std::span(trailer.index).size_bytes() + std::span(trailer.chunks).size_bytes() +
           std::span(trailer.aborted).size_bytes();
  }
  void trim() {
    while (used_ > limit_ && items_.size() > 1) erase(std::string(items_.front().first));
  }

  Items items_;
  std::map<std::string, Items::iterator> by_path_;
  size_t limit_ = 0, used_ = 0;
};

}  // namespace weir::replication
