#include "broker/services/mirror/copier.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/cluster/copy_mark.h"
#include "base/text/printable.h"
#include "base/util/check.h"
#include "base/wire/messages/metadata.h"
#include "broker/services/mirror/source_fetcher.h"

namespace weir::broker {
namespace {

constexpr Duration kCopierTick = 100ms;
/// A deposed leader may keep responding, so the leaders are also looked up while all is well.
constexpr Duration kLookUpEvery = 5s;
/// How long one node is asked for them while partitions lack a leader, and otherwise. Its metadata may be stale.
constexpr Duration kGuideTermShort = 1s, kGuideTerm = 30s;

constexpr size_t kSourceNodesMax = 10'000, kSourceHostBytesMax = 255;

/// The event loop works through all that the response lists.
Status check_metadata(const wire::MetadataResponse& response, size_t topics_asked) {
  if (response.error_code != 0) return static_cast<ErrorCode>(response.error_code);
  const auto has_long_name = [](const auto& node) { return node.host.size() > kSourceHostBytesMax; };
  if (response.brokers.size() <= kSourceNodesMax && response.topics.size() <= topics_asked &&
      std::ranges::none_of(response.brokers, has_long_name))
    return {};
  return Error::reason(ErrorCode::corrupt_message, "mirror",
                       "its metadata has over 10,000 brokers, an impossible host or topics that were not asked for");
}

/// This node's part of one mirror: finds the leaders at the source, and gives each copy to the fetcher for its leader.
class MirrorCopies {
 public:
  MirrorCopies(CopyEnv& env, std::string name) : env_(env), name_(std::move(name)) {}

  bool connects_like(const CopySource& other) const {
    return source_.bootstrap == other.bootstrap && source_.tls == other.tls && source_.sasl == other.sasl &&
           source_.cluster_id == other.cluster_id;
  }

  void set_source(CopySource source) {
    const bool same = source.topics == source_.topics && source.diverged == source_.diverged &&
                      source.bytes_per_second == source_.bytes_per_second;
    source_ = std::move(source);
    if (!same) choose_partitions();
  }

  void tick() {
    if (image_ != env_.replicas.image() || incomplete_) choose_partitions();
    std::erase_if(fetchers_, [](const auto& entry) { return entry.second.finished(); });
    for (auto& [node, fetcher] : fetchers_) fetcher.tick();
    if (copies_.empty() || source_.bootstrap.empty()) return guide_.reset();
    const MonoTime now = env_.runtime.now();
    const bool wanted = std::ranges::any_of(copies_, [](const auto& entry) { return entry.second->wants_leader(); });
    if (guide_ && !wanted && now - looked_up_at_ < kLookUpEvery) return;
    if (guide_ && !guide_->broken()) {
      if (!guide_->free() || now < guide_->throttled_until()) return;
      if (now - guide_since_ < (wanted ? kGuideTermShort : kGuideTerm)) return look_up();
    }
    change_guide();
  }

  void add_progress(std::vector<CopyProgress>& all) const {
    for (const auto& [tp, copy] : copies_) {
      if (copy->replica() == nullptr) continue;
      CopyProgress& progress = all.emplace_back(copy->progress());
      const auto fetcher = fetchers_.find(copy->leader());
      if (fetcher == fetchers_.end()) continue;
      const SourceLine& line = fetcher->second.line();
      const Duration silence = line.silence();
      if (silence < SourceLine::kQuickTimeout) continue;
      progress.following = false;
      progress.behind = std::max(progress.behind, silence);
      progress.trouble = CopyTrouble::unreachable;
      progress.detail = printable(line.endpoint().to_string()) + " does not respond";
    }
  }

  void check_invariants() const {
    for (const auto& [tp, copy] : copies_) {
      CHECK(source_.topics.contains(tp.topic), "only the topics of the mirror are copied", tp.topic);
      copy->check_invariants();
    }
    for (const auto& [node, fetcher] : fetchers_) fetcher.check_invariants();
  }

 private:
  void choose_partitions() {
    image_ = env_.replicas.image();
    incomplete_ = false;
    auto earlier = std::exchange(copies_, {});
    size_t partitions = 0;
    for (const auto& [name, wanted] : source_.topics) {
      const replication::TopicImage* topic = image_->topic(name);
      if (topic == nullptr || image_->copy_mark(name) != std::string(kMirrorMark) + name_) continue;
      partitions += topic->partitions.size();
      for (size_t p = 0; p < topic->partitions.size(); ++p) {
        if (topic->partitions[p].leader != env_.replicas.node_id()) continue;
        const replication::Partition* replica = env_.replicas.find(topic->id, static_cast<PartitionId>(p));
        if (replica == nullptr || !replica->leads() || replica->copy_mark() != image_->copy_mark(name))
          incomplete_ = true;
        else if (const auto known = earlier.find(replica->tp()); known != earlier.end() && known->second->replica())
          copies_.insert(earlier.extract(known));
        else
          copies_[replica->tp()] = std::make_shared<PartitionCopy>(env_, name_, *replica, wanted);
      }
    }
    for (auto& [tp, copy] : earlier) copy->stop();
    for (const auto& [partition, offset] : source_.diverged) {
      const replication::TopicImage* topic = image_->topic(partition.first);
      const auto copy = topic != nullptr ? copies_.find({topic->name, partition.second}) : copies_.end();
      if (copy != copies_.end()) copy->second->halt(offset);
    }
    if (source_.bytes_per_second <= 0 || copies_.empty()) return throttle_.set_rate(replication::Throttle::kUnlimited);
    const int64_t of_each = std::max<int64_t>(1, source_.bytes_per_second / static_cast<int64_t>(partitions));
    throttle_.set_rate(of_each * std::ssize(copies_));
  }

  void change_guide() {
    std::vector<io::Endpoint> known = source_.bootstrap;
    for (const auto& [node, at] : nodes_)
      if (std::ranges::count(source_.bootstrap, at) == 0) known.push_back(at);
    guide_since_ = looked_up_at_ = env_.runtime.now();
    guide_.emplace(
        env_.runtime, source_, known[guides_++ % known.size()], [this] { look_up(); },
        [this, count = known.size()](CopyTrouble trouble, const std::string& detail) {
          // One node that is down must not hide what the others say.
          if (trouble == CopyTrouble::unreachable && ++failed_guides_ < count) return;
          failed_guides_ = 0;
          for (auto& [tp, copy] : copies_)
            if (copy->need() == PartitionCopy::Need::leader) copy->fail(trouble, detail, guide_->silence());
        });
  }

  void look_up() {
    looked_up_at_ = env_.runtime.now();
    wire::MetadataRequest request{.allow_auto_topic_creation = false};
    for (const auto& [tp, copy] : copies_)
      if (request.topics->empty() || request.topics->back().name != tp.topic)
        request.topics->push_back({.name = tp.topic});
    guide_->ask<wire::MetadataResponse>(
        request, SourceLine::kQuickTimeout, [this, asked = request.topics->size()](wire::MetadataResponse& response) {
          if (const Status usable = check_metadata(response, asked); !usable) return guide_->fail(usable.error());
          failed_guides_ = 0;
          nodes_.clear();
          for (const auto& node : response.brokers)
            nodes_[node.node_id] = {node.host, static_cast<uint16_t>(node.port)};
          std::erase_if(fetchers_, [](const auto& entry) { return entry.second.finished(); });
          for (auto& topic : response.topics) {
            std::ranges::sort(topic.partitions, {}, &Listed::partition_index);
            const std::string name = topic.name.value_or("");
            for (auto it = copies_.lower_bound({name, 0}); it != copies_.end() && it->first.topic == name; ++it)
              place(it->second, topic);
          }
        });
  }

  using Listed = wire::MetadataResponse::MetadataResponsePartition;
  void place(const std::shared_ptr<PartitionCopy>& copy, const wire::MetadataResponse::MetadataResponseTopic& topic) {
    const auto index = static_cast<size_t>(copy->tp().partition);
    const Listed* listed = index < topic.partitions.size() ? &topic.partitions[index] : nullptr;
    const Uuid& id = source_.topics.at(copy->tp().topic).id;
    if (!id.is_zero() && !topic.topic_id.is_zero() && topic.topic_id != id)
      return copy->fail(CopyTrouble::recreated, "the source has deleted the topic and created it again");
    const bool moved = copy->leader() != kNoBroker && listed != nullptr &&
                       listed->leader_epoch > copy->position().current_leader_epoch;
    if (!copy->wants_leader() && !moved) return;
    if (topic.error_code != 0) return copy->fail(topic.error_code);
    if (listed == nullptr) return copy->fail(CopyTrouble::missing, "the source's topic has fewer partitions");
    const auto leader = nodes_.find(listed->leader_id);
    if (listed->leader_id < 0 || leader == nodes_.end())
      return copy->fail(CopyTrouble::unreachable, "the partition has no leader at the source");
    const auto fetcher = fetchers_.try_emplace(leader->first, env_, throttle_, source_, leader->first, leader->second);
    fetcher.first->second.add(copy, topic.topic_id, listed->leader_epoch);
  }

  CopyEnv& env_;
  const std::string name_;
  CopySource source_;
  replication::ImagePtr image_;  // from which the partitions were chosen
  bool incomplete_ = false;      // some of their logs were not open yet
  replication::Throttle throttle_;
  std::map<TopicPartition, std::shared_ptr<PartitionCopy>> copies_;
  std::map<BrokerId, io::Endpoint> nodes_;
  std::map<BrokerId, SourceFetcher> fetchers_;
  std::optional<SourceLine> guide_;  // the node that is asked for metadata
  size_t guides_ = 0, failed_guides_ = 0;
  MonoTime guide_since_, looked_up_at_;
};

class NodeCopier final : public Copier {
 public:
  NodeCopier(io::Runtime& runtime, replication::ReplicaManager& replicas, Record record)
      : env_{runtime, replicas, std::move(record)}, timer_([this] { tick(); }) {}

  void set_sources(std::map<std::string, CopySource> sources) override {
    std::erase_if(mirrors_, [&](const auto& entry) {
      return !sources.contains(entry.first) || !entry.second.connects_like(sources.at(entry.first));
    });
    for (auto& [name, source] : sources)
      mirrors_.try_emplace(name, env_, name).first->second.set_source(std::move(source));
    if (!timer_.armed()) tick();
  }

  std::vector<CopyProgress> progress() const override {
    std::vector<CopyProgress> all;
    for (const auto& [name, mirror] : mirrors_) mirror.add_progress(all);
    return all;
  }

  void check_invariants() const override {
    for (const auto& [name, mirror] : mirrors_) mirror.check_invariants();
  }

 private:
  void tick() {
    for (auto& [name, mirror] : mirrors_) mirror.tick();
    if (!mirrors_.empty()) env_.runtime.arm_in(timer_, kCopierTick);
  }

  CopyEnv env_;
  std::map<std::string, MirrorCopies> mirrors_;
  io::Timer timer_;
};

}  // namespace

std::unique_ptr<Copier> Copier::make(io::Runtime& runtime, replication::ReplicaManager& replicas, Record record) {
  return std::make_unique<NodeCopier>(runtime, replicas, std::move(record));
}

}  // namespace weir::broker
