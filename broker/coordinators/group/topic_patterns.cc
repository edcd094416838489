#include "broker/coordinators/group/topic_patterns.h"

#include <memory>
#include <utility>

#include "base/util/gather.h"
#include "broker/security/rights/node_authority.h"

namespace weir::broker {

const std::vector<std::string>* TopicPatterns::topics(const std::string& pattern) const {
  const auto it = entries_.find(pattern);
  return it == entries_.end() || !it->second.topics ? nullptr : &*it->second.topics;
}

bool TopicPatterns::depend_on_rights() const { return node_.authority.enforces(); }

void TopicPatterns::read_names() {
  const replication::MetadataImage& image = node_.image();
  if (std::exchange(names_offset_, image.offset) == image.offset && names_) return;
  std::vector<std::string> names;
  names.reserve(image.topics.size());
  for (const auto& [name, topic] : image.topics) names.push_back(name);
  if (names_ && *names_ == names) return;
  names_ = std::make_shared<const std::vector<std::string>>(std::move(names));
  ++names_version_;
}

bool TopicPatterns::up_to_date(const std::string& pattern) {
  const auto it = entries_.find(pattern);
  if (it == entries_.end()) return false;
  it->second.used_at = node_.runtime.now();
  read_names();
  return it->second.names_version == names_version_;
}

void TopicPatterns::refresh(const std::vector<std::string>& patterns, const std::string& brought, Done done) {
  constexpr Duration kPatience = std::chrono::milliseconds(200);
  struct FirstFailure {
    Status status;
  };
  const Gather<FirstFailure> all([done = std::move(done)](const FirstFailure& failure) { done(failure.status); });
  for (const std::string& pattern : patterns) {
    const bool unproven = pattern == brought && !topics(pattern);
    auto ended = [unproven, part = all.part(), first = std::make_shared<bool>(true)](const Status& status) {
      if (!std::exchange(*first, false)) return;
      if (unproven) part->status = status;
      part.done();
    };
    if (!unproven) tasks_.after(kPatience, [ended] { ended({}); });
    search(pattern, ended);
  }
  all.seal();
}

void TopicPatterns::search(const std::string& pattern, Done done) {
  const auto it = entries_.try_emplace(pattern).first;
  it->second.waiting.push_back(std::move(done));
  if (it->second.waiting.size() > 1) return;
  read_names();
  search_.find(pattern, names_,
               [this, it, names = names_, version = names_version_](Result<std::vector<size_t>> found) {
                 Entry& entry = it->second;
                 const std::vector<Done> waiting = std::exchange(entry.waiting, {});
                 if (found) {
                   std::vector<std::string> topics;
                   topics.reserve(found->size());
                   for (const size_t index : *found) topics.push_back((*names)[index]);
                   if (entry.topics != topics) ++version_;
                   entry = {std::move(topics), version, node_.runtime.now(), {}};
                 } else if (!entry.topics) {
                   entries_.erase(it);
                 }
                 for (const Done& one : waiting) one(found ? Status() : Status(found.error()));
               });
}

void TopicPatterns::tick() {
  constexpr Duration kUnusedMax = std::chrono::minutes(1);
  version_ += std::erase_if(entries_, [now = node_.runtime.now(), kUnusedMax](const auto& entry) {
    return entry.second.waiting.empty() && now - entry.second.used_at > kUnusedMax;
  });
}

}  // namespace weir::broker
