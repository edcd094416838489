#pragma once
#include <map>
#include <memory>
#include <set>
#include <string>
#include <unordered_map>

#include "base/wire/records/metadata_record.h"
#include "replication/metadata/image.h"

namespace weir::replication {

/// Builds metadata images from records. `replay` is the only code that changes cluster metadata, on every node and in
/// the controller, so what a record means is defined once. Images share the parts that did not change; a topic is
/// copied on its first change after an image was taken.
class ImageBuilder {
 public:
  explicit ImageBuilder(std::string cluster_id) { image_.cluster_id = std::move(cluster_id); }
  /// Continues from an image.
  explicit ImageBuilder(const MetadataImage& base) : image_(base) {}

  /// A record about something unknown (a partition of a deleted topic) changes nothing.
  void replay(const wire::MetadataRecord& record);
  /// Everything replayed so far.
  const MetadataImage& state() const { return image_; }

  /// Replaces everything that records brought by what `loaded` has.
  void become(const MetadataImage& loaded);

  void set_controller(BrokerId controller, LeaderEpoch epoch);
  bool changed() const { return changed_; }
  /// An image of the records below `offset`, and what changed since the last one taken.
  ImagePtr take(Offset offset, MetadataDelta& delta);

 private:
  void apply(const wire::RegisterBrokerRecord& r);
  void apply(const wire::UnregisterBrokerRecord& r);
  void apply(const wire::TopicRecord& r);
  void apply(const wire::PartitionRecord& r);
  void apply(const wire::ConfigRecord& r);
  void apply(const wire::PartitionChangeRecord& r);
  void apply(const wire::FenceBrokerRecord& r);
  void apply(const wire::UnfenceBrokerRecord& r);
  void apply(const wire::RemoveTopicRecord& r);
  void apply(const wire::FeatureLevelRecord& r);
  void apply(const wire::ProducerIdsRecord& r);
  void apply(const wire::BrokerRegistrationChangeRecord& r);
  void apply(const wire::UserScramCredentialRecord& r);
  void apply(const wire::RemoveUserScramCredentialRecord& r);
  void apply(const wire::ClientQuotaRecord& r);
  void apply(const wire::AccessControlEntryRecord& r);
  void apply(const wire::RemoveAccessControlEntryRecord& r);
  void apply(const wire::TierRecord& r);
  void apply(const wire::StoreRecord& r) { image_.store = r; }
  // Without a meaning here: nothing writes them, and a snapshot (image_records.h) does not keep them.
  void apply(const wire::RegisterControllerRecord&) {}
  void apply(const wire::NoOpRecord&) {}
  void apply(const wire::BeginTransactionRecord&) {}
  void apply(const wire::EndTransactionRecord&) {}
  void apply(const wire::AbortTransactionRecord&) {}

  void remember_deleted(wire::TopicHistory history, const wire::RemoveTopicRecord& r);
  TopicImage* edit_topic(const Uuid& id);
  void count_unsettled(const TopicImage& topic, bool was_settled, const PartitionImage& now);
  BrokerImage* edit_broker(BrokerId id, BrokerEpoch epoch);

  MetadataImage image_;
  std::unordered_map<Uuid, std::shared_ptr<TopicImage>> fresh_topics_;  // copied or created since the last image
  std::shared_ptr<std::deque<Uuid>> fresh_deleted_ids_;                 // likewise
  struct FreshTables {                                                  // likewise
    std::shared_ptr<auth::AclTable> acls;
    std::shared_ptr<auth::UserTable> users;
    std::shared_ptr<auth::QuotaTable> quotas;
  } fresh_tables_;
  std::unordered_map<Uuid, auth::Acl> acls_by_id_;  // of all ACLs or of none: it is filled at a removal
  std::set<std::string> changed_topics_;
  std::map<Uuid, std::string> deleted_topics_;
  std::set<BrokerId> changed_brokers_;
  std::set<std::pair<ConfigType, std::string>> changed_configs_;
  std::set<TierKey> changed_tiers_;
  bool controller_changed_ = false;
  bool changed_ = false;
};

}  // namespace weir::replication
