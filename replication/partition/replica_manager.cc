#include "replication/partition/replica_manager.h"

#include <algorithm>
#include <array>
#include <deque>
#include <set>
#include <unordered_map>

#include "base/text/diag.h"
#include "base/util/check.h"
#include "replication/metadata/history.h"
#include "replication/metadata/weir_version.h"
#include "replication/partition/fetcher.h"
#include "replication/partition/follower_watch.h"
#include "replication/partition/repair_driver.h"
#include "replication/partition/replica.h"

namespace weir::replication {
namespace {

bool has_broker(const std::vector<BrokerId>& ids, BrokerId id) {
  return std::find(ids.begin(), ids.end(), id) != ids.end();
}

/// Driver: compares each image with the existing replicas and applies the difference.
class ShardReplicas final : public ReplicaManager {
 public:
  ShardReplicas(io::Runtime& runtime, log::LogSet& logs, Transport& transport, IsrChanger& isr_changer,
                ReplicaManagerOptions options)
      : runtime_(runtime),
        logs_(logs),
        transport_(transport),
        options_(std::move(options)),
        env_{runtime, isr_changer, options_.node_id, options_.replica_lag_time_max, -1, false, {}, {}},
        tick_([this] { tick(); }),
        watch_(options_.replica_lag_time_max, runtime.leeway()),
        watch_timer_([this] { look_for_silent(); }),
        repairs_(env_, logs, transport,
                 {[this](const TopicPartition& tp) { return took_part_ ? image_->partition(tp) : nullptr; },
                  [this](Replica& r) { fetchers_.at(r.leader())->add(r); }}) {
    env_.on_follower_durable = [this](Replica& r) {
      if (auto it = fetchers_.find(r.leader()); it != fetchers_.end()) it->second->durable(r);
    };
    env_.on_damaged = [this](Replica& r) {
      if (r.files_removed() && r.follows()) fetchers_.at(r.leader())->add(r);  // to tell the leader at once
      repairs_.add(r);
    };
    env_.on_records = [this](BrokerId leader) {
      watch_.on_traffic(leader, runtime_.now());
      options_.on_traffic(leader);
    };
    env_.fetch_budget.bytes = options_.unwritten_bytes_max;
    env_.lead_tier = options_.lead_tier;
    transport_.on_arriving(Lane::fetch, lifetime_.guard([this](BrokerId leader) {
      env_.on_records(leader);
      if (auto it = fetchers_.find(leader); it != fetchers_.end()) it->second->show_life();
    }));
    runtime_.arm_in(tick_, tick_interval());
  }

  ~ShardReplicas() override {
    fetchers_.clear();
    for (auto& [tp, r] : replicas_) r->detach();
  }

  void on_metadata(const ImagePtr& image, const MetadataDelta& delta) override;
  Partition* find(const TopicPartition& tp) override {
    auto it = replicas_.find(tp);
    return it == replicas_.end() ? nullptr : it->second.get();
  }
  Partition* find(const Uuid& topic_id, PartitionId partition) override {
    auto topic = by_id_.find(topic_id);
    if (topic == by_id_.end()) return nullptr;
    auto it = topic->second.find(partition);
    return it == topic->second.end() ? nullptr : it->second;
  }
  std::vector<Partition*> all() override {
    std::vector<Partition*> all;
    for (auto& [tp, r] : replicas_) all.push_back(r.get());
    return all;
  }
  uint64_t changes() const override { return env_.changes.changes(); }
  void changed_since(uint64_t seen, const std::function<void(Partition&)>& visit) override {
    for (Replica* replica : env_.changes.since(seen)) visit(*replica);
  }
  std::vector<RecordLoss> take_losses() override { return std::exchange(env_.losses, {}); }
  BrokerId node_id() const override { return options_.node_id; }
  const ImagePtr& image() const override { return image_; }
  std::vector<std::pair<BrokerId, ResourceFigures>> link_figures() const override {
    std::vector<std::pair<BrokerId, ResourceFigures>> figures;
    for (const auto& [leader, fetcher] : fetchers_) {
      if (!fetcher->empty()) figures.emplace_back(leader, fetcher->link().figures());
    }
    return figures;
  }
  void set_unwritten_bytes_max(size_t bytes) override { env_.fetch_budget.bytes = bytes; }

  void set_disk_stuck(bool stuck) override {
    if (std::exchange(env_.disk_stuck, stuck) == stuck) return;
    for (auto& [tp, r] : replicas_) r->disk_stuck_changed();
  }
  void set_frozen(bool frozen) override {
    if (std::exchange(env_.frozen, frozen) && !frozen)
      for (auto& [tp, r] : replicas_) r->tick();
  }
  void set_broker_epoch(BrokerEpoch epoch) override {
    if (env_.self_epoch == epoch) return;
    env_.self_epoch = epoch;
    if (image_) apply_all();
  }
  void follower_asked(BrokerId follower) override {
    options_.on_traffic(follower);
    if (!image_->broker(follower) || !watch_.asked(follower, runtime_.now())) return;
    WEIR_DEBUG("node {} fetches from this one again", follower);
    for (auto& [tp, r] : replicas_) r->follower_silent(follower, false);
  }
  void follower_answered(BrokerId follower) override {
    watch_.answered(follower, runtime_.now());
    if (!watch_timer_.armed()) arm_watch();
  }
  void on_leadership(std::function<void(Partition&, bool)> heard) override {
    leadership_heard_.push_back(std::move(heard));
  }
  void on_deleted(std::function<void(const TopicPartition&, const Uuid&)> heard) override {
    deleted_heard_.push_back(std::move(heard));
  }

 private:
  Duration tick_interval() const { return std::clamp<Duration>(options_.replica_lag_time_max / 2, 10ms, 15s); }
  TopicSettings settings(const std::string& topic) const {
    return options_.settings ? options_.settings(*image_, topic) : TopicSettings{};
  }
  bool takes_part() const;
  bool lost_metadata() const { return logs_.lost_end({"__cluster_metadata", 0}).has_value(); }
  void tick();
  void arm_watch();
  void look_for_silent();
  void expect_followers(Replica& replica, const PartitionImage& partition);
  /// Whether its log continues its tier. Otherwise it takes a step towards that, and is applied again soon.
  bool may_lead(Replica& elected);
  void apply_yielding();
  void note_losses(Replica& elected, const PartitionImage& partition);
  void apply_all();
  /// `applied`: the topic in the last image, whose partitions need nothing if they are the same.
  void apply_topic(const TopicImage& topic, const TopicImage* applied = nullptr);
  void apply_partition(const TopicImage& topic, PartitionId partition, std::optional<TopicSettings>& settings);
  Replica* ensure(const TopicPartition& tp, const Uuid& id, std::optional<TopicSettings>& settings);
  void remove(const TopicPartition& tp);
  void remove_strays();
  void apply_settings(const std::string& topic);
  void follow(Replica& replica, const PartitionImage& partition);
  void unfollow(Replica& replica);
  void note_leadership(Replica& replica, bool led);
  void tell_leadership();

  io::Runtime& runtime_;
  log::LogSet& logs_;
  Transport& transport_;
  const ReplicaManagerOptions options_;
  ReplicaEnv env_;
  ImagePtr image_ = std::make_shared<const MetadataImage>();  // never null
  bool took_part_ = false;
  bool incomplete_ = false;  // a log could not be created or set aside: retried on the next tick
  std::unordered_map<TopicPartition, std::shared_ptr<Replica>> replicas_;
  std::unordered_map<Uuid, std::unordered_map<PartitionId, Replica*>> by_id_;
  std::map<BrokerId, std::unique_ptr<Fetcher>> fetchers_;
  std::unordered_map<const Replica*, BrokerId> fetched_from_;
  std::vector<std::pair<std::shared_ptr<Replica>, bool>> leadership_changes_;
  std::deque<std::function<void(Partition&, bool)>> leadership_heard_;  // one of them may add another
  std::vector<std::function<void(const TopicPartition&, const Uuid&)>> deleted_heard_;
  io::Timer tick_;
  uint64_t changes_ticked_ = 0;
  FollowerWatch watch_;
  io::Timer watch_timer_;
  std::set<TopicPartition> yielding_;  // see may_lead()
  io::Timer yield_timer_{[this] { apply_yielding(); }};
  RepairDriver repairs_;
  Lifetime lifetime_;
};

/// Until the metadata contains this incarnation's registration, it describes an earlier one: leading by it could mean
/// leading twice in one epoch.
bool ShardReplicas::takes_part() const {
  const BrokerImage* self = image_ ? image_->broker(options_.node_id) : nullptr;
  return self != nullptr && env_.self_epoch >= 0 && self->epoch == env_.self_epoch;
}

void ShardReplicas::on_metadata(const ImagePtr& image, const MetadataDelta& delta) {
  const ImagePtr before = std::exchange(image_, image);
  const bool has_controller = image->controller != kNoBroker;
  if (std::exchange(env_.has_controller, has_controller) != has_controller && !watch_.silent().empty())
    for (auto& [tp, r] : replicas_) r->controller_changed();
  if (options_.throttle_rates && (!took_part_ || !delta.changed_configs.empty())) {
    const ThrottleRates rates = options_.throttle_rates(*image_);
    env_.leader_throttle.set_rate(rates.leader);
    env_.follower_throttle.set_rate(rates.follower);
  }
  if (!took_part_ || !takes_part()) return apply_all();
  for (const auto& [name, id] : delta.deleted_topics) {
    std::vector<TopicPartition> gone;
    if (auto topic = by_id_.find(id); topic != by_id_.end())
      for (auto& [partition, r] : topic->second) gone.push_back(r->tp());
    for (const TopicPartition& tp : gone) remove(tp);
  }
  for (const std::string& name : delta.changed_topics)
    if (const TopicImage* topic = image_->topic(name)) apply_topic(*topic, before->topic(topic->id));
  for (const TierKey& key : delta.changed_tiers)
    if (auto* replica = static_cast<Replica*>(find(key.first, key.second))) replica->set_tier(image_->tier(key));
  for (const auto& [type, name] : delta.changed_configs) {
    if (type == ConfigType::topic) {
      apply_settings(name);
    } else if (type == ConfigType::broker) {
      for (const auto& [topic_name, topic] : image_->topics) apply_settings(topic_name);
    }
  }
  if (!delta.changed_brokers.empty())
    for (auto& [tp, r] : replicas_) r->brokers_seen(*image_);
  tell_leadership();
  repairs_.step();
}

void ShardReplicas::apply_all() {
  const bool takes = takes_part();
  if (!takes) {
    if (!took_part_) return;
    // This broker registered again (the controller no longer knew it): its old roles are void.
    took_part_ = false;
    for (auto& [tp, r] : replicas_) {
      const bool led = r->leads();
      unfollow(*r);
      PartitionImage nobody;
      nobody.leader_epoch = r->leader_epoch();
      r->stand_by(nobody);
      note_leadership(*r, led);
    }
    return tell_leadership();
  }
  if (!std::exchange(took_part_, true) && !replicas_.empty())  // settings may have changed meanwhile
    for (const auto& [name, topic] : image_->topics) apply_settings(name);
  remove_strays();
  for (const auto& [name, topic] : image_->topics) apply_topic(*topic);
  for (auto& [tp, r] : replicas_) r->brokers_seen(*image_);
  tell_leadership();
  repairs_.step();
}

/// Removes the logs of partitions that the metadata does not have.
void ShardReplicas::remove_strays() {
  std::vector<TopicPartition> gone;
  for (log::PartitionLog* log : logs_.all()) {
    const TopicPartition& tp = log->topic_partition();
    if (log->topic_id() == kMetadataTopicId || tp.topic == "__cluster_metadata") continue;
    const TopicImage* topic = image_->topic(tp.topic);
    if (topic != nullptr && topic->id == log->topic_id() && image_->partition(tp) != nullptr) continue;
    gone.push_back(tp);
  }
  for (const TopicPartition& tp : gone) {
    // If this node lost metadata records, a topic that it does not know may still exist.
    if (!lost_metadata())
      remove(tp);
    else
      WEIR_WARN(
          "{}: its log is kept but not served: the metadata does not know it, and this node has lost metadata. See "
          "\"Lost disks\" in docs/operate/operations.md",
          tp.to_string());
  }
}

void ShardReplicas::apply_topic(const TopicImage& topic, const TopicImage* applied) {
  const size_t known = applied && !incomplete_ ? applied->partitions.size() : 0;
  std::optional<TopicSettings> settings;  // only new replicas need them
  for (size_t i = 0; i < topic.partitions.size(); ++i)
    if (i >= known || topic.partitions[i] != applied->partitions[i])
      apply_partition(topic, static_cast<PartitionId>(i), settings);
}

void ShardReplicas::apply_partition(const TopicImage& topic, PartitionId partition,
                                    std::optional<TopicSettings>& settings) {
  const TopicPartition tp{topic.name, partition};
  const PartitionImage& wanted = topic.partitions[static_cast<size_t>(partition)];
  if (!has_broker(wanted.replicas, options_.node_id)) {
    remove(tp);  // also a log that was reassigned while this node was down
    return;
  }
  Replica* replica = ensure(tp, topic.id, settings);
  if (replica == nullptr) return;
  if (wanted.leader_epoch < replica->leader_epoch()) return;  // impossible: images arrive in order
  const bool led = replica->leads();
  const LeaderEpoch led_epoch = replica->leader_epoch();
  // An image may skip states. A leader must not take a later leader's changes of its tier for its own, and must compare
  // its log with the tier again if another may have led in between.
  const TierPtr tier = image_->tier({topic.id, partition});
  if (led && tier && wanted.leader_epoch > led_epoch + (tier == replica->tier() ? 1 : 0)) replica->stand_by(wanted);
  replica->set_tier(tier);
  if (wanted.leader == options_.node_id && (replica->leads() || may_lead(*replica))) {
    unfollow(*replica);
    if (!led) note_losses(*replica, wanted);
    replica->lead(wanted, *image_);
    if (!led || led_epoch != wanted.leader_epoch) expect_followers(*replica, wanted);
  } else if (wanted.leader != kNoBroker && wanted.leader != options_.node_id) {
    follow(*replica, wanted);
  } else {
    unfollow(*replica);
    replica->stand_by(wanted);
  }
  if (led && replica->leads() && led_epoch != replica->leader_epoch())
    leadership_changes_.emplace_back(replica->shared_from_this(), true);
  note_leadership(*replica, led);
}

bool ShardReplicas::may_lead(Replica& elected) {
  const std::optional<Duration> pause = elected.yield_to_tier();
  if (!pause) return true;
  yielding_.insert(elected.tp());
  if (!yield_timer_.armed()) runtime_.arm_in(yield_timer_, *pause);
  return false;
}

void ShardReplicas::apply_yielding() {
  for (const TopicPartition& tp : std::exchange(yielding_, {})) {
    std::optional<TopicSettings> settings;
    if (took_part_ && image_->partition(tp)) apply_partition(*image_->topic(tp.topic), tp.partition, settings);
  }
  tell_leadership();
}

/// Once a replica leads, nothing restores what it lacks.
void ShardReplicas::note_losses(Replica& elected, const PartitionImage& partition) {
  // The first leaders may end before they have stored the loss.
  constexpr LeaderEpoch kReportingEpochs = 4;
  if (partition.lossy && partition.leader_epoch - partition.unclean_epoch < kReportingEpochs)
    elected.note_loss(RecordLoss::Cause::unclean, partition.unclean_epoch);
  // A replica that has caught up with another one lacks only records that were never committed.
  if (partition.replicas.size() > 1 && !(partition.lossy && partition.unclean_epoch == partition.leader_epoch)) return;
  const Offset end = elected.log_end_offset();
  if (const auto had = logs_.lost_end(elected.tp()); had && had->end_offset > end)
    elected.note_loss(RecordLoss::Cause::files, had->epoch, {end, had->end_offset});
}

Replica* ShardReplicas::ensure(const TopicPartition& tp, const Uuid& id, std::optional<TopicSettings>& settings) {
  if (auto it = replicas_.find(tp); it != replicas_.end()) {
    if (it->second->topic_id() == id) return it->second.get();
    remove(tp);  // deleted and created again between two images
  }
  log::PartitionLog* log = logs_.find(tp);
  if (log != nullptr && log->topic_id() != id) {
    remove(tp);
    if (logs_.find(tp) != nullptr) return nullptr;
    log = nullptr;
  }
  if (!settings) settings = this->settings(tp.topic);
  if (log == nullptr) {
    auto created = logs_.create(tp, id, settings->log);
    if (!created) {
      WEIR_ERROR("{}: its log cannot be made: {}", tp.to_string(), created.error().message());
      incomplete_ = true;
      return nullptr;
    }
    log = *created;
  } else {
    log->set_config(settings->log);
  }
  auto replica = std::make_shared<Replica>(env_, *log);
  replica->configure(*settings);
  Replica* raw = replica.get();
  replicas_.emplace(tp, std::move(replica));
  by_id_[id][tp.partition] = raw;
  return raw;
}

/// Erases the log only if the metadata proves that its topic was deleted or its partition moved. Otherwise the metadata
/// may be what was lost, and the log is set aside.
void ShardReplicas::remove(const TopicPartition& tp) {
  if (auto it = replicas_.find(tp); it != replicas_.end()) {
    std::shared_ptr<Replica> replica = it->second;
    const bool led = replica->leads();
    unfollow(*replica);
    replicas_.erase(it);
    auto topic = by_id_.find(replica->topic_id());
    topic->second.erase(tp.partition);
    if (topic->second.empty()) by_id_.erase(topic);
    replica->retire();
    if (led) leadership_changes_.emplace_back(replica, false);
  }
  const log::PartitionLog* log = logs_.find(tp);
  if (log == nullptr) return;
  const Uuid id = log->topic_id();
  const TopicImage* topic = image_->topic(id);
  const bool deleted = topic == nullptr && image_->was_deleted(id);
  const bool moved = topic != nullptr && image_->partition(tp) != nullptr && !lost_metadata();
  const bool empty = log->log_start_offset() == log->log_end_offset();
  if (awaits_end(*image_, id, tp.partition, options_.node_id)) {
    std::array<uint8_t, sizeof(Offset)> end{};
    store_be(end.data(), log->log_end_offset());
    logs_.write_cell(end_cell(id, tp.partition), end, [](const Status&) {});
  }
  const Status removed = deleted || moved || empty ? logs_.remove(tp) : logs_.set_aside(tp);
  if (removed.code() == ErrorCode::operation_not_attempted)
    incomplete_ = true;
  else if (!removed)
    WEIR_ERROR("{}: its log cannot be removed: {}", tp.to_string(), removed.error().message());
  if (deleted)
    for (auto& heard : deleted_heard_) heard(tp, id);
}

void ShardReplicas::apply_settings(const std::string& topic) {
  const TopicImage* image = image_->topic(topic);
  if (image == nullptr) return;
  const TopicSettings settings = this->settings(topic);
  auto replicas = by_id_.find(image->id);
  if (replicas == by_id_.end()) return;
  for (auto& [partition, r] : replicas->second) {
    r->log().set_config(settings.log);
    r->configure(settings);
  }
}

void ShardReplicas::follow(Replica& replica, const PartitionImage& partition) {
  const bool same = replica.follows() && replica.leader() == partition.leader &&
                    replica.leader_epoch() == partition.leader_epoch;
  if (!same) unfollow(replica);
  replica.follow(partition);
  if (same) return;
  std::unique_ptr<Fetcher>& fetcher = fetchers_[partition.leader];
  if (fetcher == nullptr) {
    FetcherOptions options;
    options.self = options_.node_id;
    options.leader = partition.leader;
    options.wait_max = options_.replica_fetch_wait_max;
    options.partition_max_bytes = options_.replica_fetch_max_bytes;
    options.response_max_bytes = options_.replica_fetch_response_max_bytes;
    options.disk_counts = [this] { return logs_.disk_counts(); };
    fetcher = std::make_unique<Fetcher>(runtime_, transport_, env_, options);
  }
  fetched_from_[&replica] = partition.leader;
  fetcher->add(replica);
}

void ShardReplicas::unfollow(Replica& replica) {
  auto from = fetched_from_.find(&replica);
  if (from == fetched_from_.end()) return;
  fetchers_.at(from->second)->remove(replica);
  fetched_from_.erase(from);
}

void ShardReplicas::note_leadership(Replica& replica, bool led) {
  if (led != replica.leads()) leadership_changes_.emplace_back(replica.shared_from_this(), replica.leads());
}

void ShardReplicas::tell_leadership() {
  auto changes = std::move(leadership_changes_);
  leadership_changes_.clear();
  for (auto& [replica, leads] : changes)
    for (size_t i = 0, known = leadership_heard_.size(); i < known; ++i) leadership_heard_[i](*replica, leads);
}

void ShardReplicas::expect_followers(Replica& replica, const PartitionImage& partition) {
  for (BrokerId id : partition.isr)
    if (id != options_.node_id) watch_.expect(id, runtime_.now());
  for (BrokerId id : watch_.silent()) replica.follower_silent(id, true);
  if (!watch_timer_.armed()) arm_watch();
}

void ShardReplicas::arm_watch() {
  const MonoTime next = watch_.next_look();
  if (next != MonoTime::max()) runtime_.arm(watch_timer_, next);
}

void ShardReplicas::look_for_silent() {
  const MonoTime now = runtime_.now();
  for (BrokerId id : watch_.fell_silent(now)) {
    size_t left = 0;
    for (auto& [tp, r] : replicas_) left += r->follower_silent(id, true);
    if (left > 0)
      WEIR_WARN("node {} has stopped fetching from this node: {} partitions led here go on without it", id, left);
  }
  arm_watch();
}

void ShardReplicas::tick() {
  runtime_.arm_in(tick_, tick_interval());
  if (incomplete_ && image_) {
    incomplete_ = false;
    apply_all();
  }
  for (Replica* r : env_.changes.since(std::exchange(changes_ticked_, changes()))) {
    r->tick();
    // A damaged segment that was emptied and then appended to is damaged again, without on_damaged.
    if (r->damaged()) repairs_.add(*r);
  }
}

}  // namespace

std::unique_ptr<ReplicaManager> ReplicaManager::make(io::Runtime& runtime, log::LogSet& logs, Transport& transport,
                                                     IsrChanger& isr_changer, ReplicaManagerOptions options) {
  return std::make_unique<ShardReplicas>(runtime, logs, transport, isr_changer, std::move(options));
}

}  // namespace weir::replication
