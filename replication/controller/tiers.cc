#include "replication/controller/tiers.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>

#include "base/config/properties.h"
#include "base/text/split.h"
#include "replication/call.h"
#include "replication/faults.h"
#include "replication/metadata/weir_version.h"

namespace weir::replication {
namespace {

std::string setting_in(const ConfigMap& settings, const std::string& key, const std::string& otherwise = "") {
  const auto found = settings.find(key);
  return found == settings.end() ? otherwise : found->second;
}

bool is_turned_on(const ConfigMap& settings) { return setting_in(settings, "remote.storage.enable") == "true"; }
bool compacts(const std::string& policy) { return std::ranges::count(split_list(policy), "compact") > 0; }

bool would_compact(const ControllerContext& c, const ConfigMap& settings) {
  const auto& defaults = c.options.configs.topic_default;
  return compacts(
      setting_in(settings, "cleanup.policy", defaults ? defaults(c.image, "cleanup.policy").value_or("") : ""));
}

std::optional<wire::Tier> changed_tier(const ControllerContext& c, BrokerId from,
                                       const wire::WeirTiersRequest::Change& change) {
  const wire::Tier& next = change.tier;
  const TopicImage* topic = c.image.topic(next.topic_id);
  const PartitionImage* partition = topic ? topic->partition(next.partition) : nullptr;
  if (!partition || next.start < 0 || next.start > next.end || next.start_position > next.end_position)
    return std::nullopt;
  const bool leads = partition->leader == from && partition->leader_epoch == change.leader_epoch;
  if (!leads && !faults().tier_unfenced) return std::nullopt;
  if (const TierPtr now = c.image.tier({next.topic_id, next.partition})) {
    const bool continues = next.id == now->id && next.version == now->version + 1;
    return continues && next.start >= now->start && next.end >= now->end ? std::optional(next) : std::nullopt;
  }
  const ConfigMap& settings = c.image.config(ConfigType::topic, topic->name);
  if (!next.id.is_zero() || next.start != next.end || !is_turned_on(settings) || would_compact(c, settings) ||
      c.image.store.id.is_zero() || !c.image.brokers_without_store().empty())
    return std::nullopt;
  // The id is drawn here, so that a request that comes late cannot bring back a deleted tier.
  wire::Tier created = next;
  created.id = Uuid::from_random(c.random.next(), c.random.next());
  return created;
}

std::optional<wire::StoreRecord> changed_store(const MetadataImage& image, const wire::WeirTiersRequest& r) {
  if (!r.new_store.is_zero() && r.new_store != image.store.id && image.tiers.empty() && image.deleted_tiers.empty())
    return wire::StoreRecord{r.new_store, {}};
  if (r.read_store.is_zero() || r.read_store != image.store.id ||
      std::ranges::count(image.store.readers, r.broker_id) > 0)
    return std::nullopt;
  wire::StoreRecord store = image.store;
  store.readers.push_back(r.broker_id);
  return store;
}

PartError check_default_policy(const MetadataImage& image, const ConfigMap& after) {
  if (!compacts(setting_in(after, "log.cleanup.policy"))) return {};
  for (const auto& [key, tier] : image.tiers) {
    const std::string& topic = image.topic(key.first)->name;
    if (!image.config(ConfigType::topic, topic).contains("cleanup.policy"))
      return {ErrorCode::invalid_config, "The topic " + topic +
                                             " has a tier, which cannot be compacted. Set cleanup.policy=delete for "
                                             "it before you change log.cleanup.policy."};
  }
  return {};
}

}  // namespace

Result<ControllerDecision<wire::WeirTiersResponse>> decide(const ControllerContext& c,
                                                           const wire::WeirTiersRequest& r) {
  ControllerDecision<wire::WeirTiersResponse> d;
  const BrokerImage* broker = c.image.broker(r.broker_id);
  if (!broker || broker->epoch != r.broker_epoch) {
    d.response.error_code = number(ErrorCode::stale_broker_epoch);
    return d;
  }
  std::set<TierKey> seen;
  for (const auto& change : r.changes) {
    if (!seen.emplace(change.tier.topic_id, change.tier.partition).second) continue;
    if (const auto tier = changed_tier(c, r.broker_id, change))
      d.records.emplace_back(wire::TierRecord{*tier, wire::TierRecord::kLive});
  }
  // A tier that this request creates relies on the present marker.
  if (const auto store = changed_store(c.image, r); store && (d.records.empty() || store->id == c.image.store.id))
    d.records.emplace_back(*store);
  for (const Uuid& id : r.emptied)
    if (c.image.deleted_tiers.contains(id))
      d.records.emplace_back(wire::TierRecord{*c.image.deleted_tiers.at(id), wire::TierRecord::kForgotten});
  return d;
}

PartError check_local_retention(const ControllerContext& c, const ConfigMap& before, const ConfigMap& after) {
  constexpr int64_t kUnlimited = -1;
  if (!is_turned_on(after) || !c.options.configs.topic_default) return {};
  const auto number_of = [&](const std::string& key) {
    return std::stoll(setting_in(after, key, c.options.configs.topic_default(c.image, key).value_or("-1")));
  };
  for (const std::string total_key : {"retention.ms", "retention.bytes"}) {
    const std::string local_key = "local." + total_key;
    const auto stays = [&](const std::string& key) { return setting_in(before, key) == setting_in(after, key); };
    if (is_turned_on(before) && stays(total_key) && stays(local_key)) continue;
    const int64_t total = number_of(total_key), local = number_of(local_key);
    // The nodes' default promises nothing if it sets no limit, or if the topic has chosen its own total.
    if (!after.contains(local_key) && (local == kUnlimited || after.contains(total_key))) continue;
    if (total == kUnlimited || (local != kUnlimited && local <= total)) continue;
    return {ErrorCode::invalid_config,
            fmt::format("{0}={1} exceeds {2}={3}, which deletes records from the disks and the tier. Raise {2}, or "
                        "lower {0}.",
                        local_key, local, total_key, total)};
  }
  return {};
}

PartError settle_tiers(const ControllerContext& c, ConfigType type, const std::string& resource, const ConfigMap& after,
                       MetadataRecords& out) {
  if (type == ConfigType::broker) return check_default_policy(c.image, after);
  if (type != ConfigType::topic) return {};
  if (c.image.copy_mark(resource).empty()) {  // a copy has the settings of its source, whatever they are
    const PartError too_long = check_local_retention(c, c.image.config(type, resource), after);
    if (too_long.code != ErrorCode::none) return too_long;
  }
  const std::vector<TierPtr> tiers = c.image.tiers_of(c.image.topic(resource)->id);
  if (tiers.empty()) return {};
  if (is_turned_on(after)) {
    if (!would_compact(c, after)) return {};
    return {ErrorCode::invalid_config,
            "The topic " + resource + " has a tier, which cannot be compacted. Keep cleanup.policy=delete."};
  }
  if (setting_in(after, "remote.log.delete.on.disable") != "true")
    return {ErrorCode::invalid_config,
            "Turning off remote.storage.enable deletes the records of " + resource +
                " that are only in the store. To keep them and stop the uploads, set remote.log.copy.disable=true. To "
                "delete them, also set remote.log.delete.on.disable=true."};
  for (const TierPtr& tier : tiers) out.emplace_back(wire::TierRecord{*tier, wire::TierRecord::kDeleted});
  return {};
}

}  // namespace weir::replication
