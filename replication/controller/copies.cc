#include "replication/controller/copies.h"

#include <map>
#include <set>

#include <fmt/format.h>

#include "base/cluster/copy_mark.h"
#include "base/cluster/era.h"
#include "base/cluster/own_topics.h"
#include "base/cluster/topic_lineage.h"
#include "replication/call.h"
#include "replication/controller/topic_configs.h"
#include "replication/controller/topics.h"
#include "replication/metadata/image_records.h"
#include "replication/metadata/weir_version.h"

namespace weir::replication {
namespace {

using CopyRequest = wire::WeirCopyTopicsRequest;
using CopyDecision = ControllerDecision<wire::WeirCopyTopicsResponse>;

constexpr size_t kMarkBytesMax = 300;
// A source may have any numbers, but this cluster must not run out of them. Eras keep higher producer ids apart, too.
constexpr ProducerId kSourceProducerIdMax = ProducerId{1} << 46;
constexpr LeaderEpoch kSourceEpochMax = INT32_MAX / 2;

ProducerId wanted_floor(const CopyRequest& r) {
  const bool raises = r.action == CopyRequest::kRelease && is_inbound_copy(r.mark);
  return raises ? std::min(r.source_producer_id, kSourceProducerIdMax) + 1 : 0;
}

PartError check_copy_request(const CopyRequest& r) {
  const bool known = is_inbound_copy(r.mark) || r.mark.starts_with(kBackMark);
  if (!known || r.mark.size() > kMarkBytesMax ||
      std::ranges::any_of(r.mark, [](char ch) { return ch <= ' ' || ch > '~'; }))
    return {ErrorCode::invalid_request, "The mark of a copy is mirror:NAME, cut:NAME, back:NAME or restore:ID."};
  if (r.action < CopyRequest::kBegin || r.action > CopyRequest::kRelease)
    return {ErrorCode::invalid_request, "Unknown action."};
  std::set<std::string_view> names;
  for (const auto& t : r.topics) {
    if (is_internal_topic(t.name))
      return {ErrorCode::invalid_topic_exception, t.name + " holds this cluster's own state, and cannot be a copy."};
    if (!names.insert(t.name).second) return {ErrorCode::invalid_request, "Duplicate topic name."};
  }
  return {};
}

/// The first id of the lineage that no topic has or had. Zero if there is none.
Uuid free_id_in_lineage(const ControllerContext& c, const Uuid& original, const std::set<Uuid>& taken) {
  for (Uuid id = next_in_lineage(original); id != original; id = next_in_lineage(id))
    if (!taken.contains(id) && !c.image.topic(id)) return id;
  return {};
}

Result<CopyDecision> begin_copies(const ControllerContext& c, const CopyRequest& r) {
  wire::CreateTopicsRequest create;
  wire::CreatePartitionsRequest grow;
  std::map<std::string, Uuid> ids;
  std::set<Uuid> taken(c.image.deleted_ids->begin(), c.image.deleted_ids->end());  // a node may still have their logs
  taken.insert({Uuid(), kMetadataTopicId});
  std::map<std::string, wire::WeirCopyTopicsResponse::Topic> results;
  for (const auto& t : r.topics) {
    if (const TopicImage* begun = c.image.topic(t.name); begun && c.image.copy_mark(t.name) == r.mark) {
      results[t.name].id = begun->id;
      if (std::ssize(begun->partitions) < t.partitions) grow.topics.push_back({t.name, t.partitions, std::nullopt});
      continue;
    }
    create.topics.push_back({t.name, t.partitions, t.replication_factor});
    for (const auto& [name, value] : t.settings)
      if (name != kCopySetting) create.topics.back().configs.push_back({name, value});
    const bool comes_back = r.mark.starts_with(kRestoreMark) && !t.id.is_zero() && taken.contains(t.id);
    const Uuid id = comes_back ? free_id_in_lineage(c, t.id, taken) : t.id;
    if (!c.image.topic(id) && taken.insert(id).second) ids[t.name] = id;
  }
  TRY_ASSIGN(auto created, decide(c, create, ids, /*by_copier=*/true));
  TRY_ASSIGN(const auto grown, decide(c, grow, /*by_copier=*/true));
  CopyDecision d;
  d.records = std::move(created.records);
  d.records.insert(d.records.end(), grown.records.begin(), grown.records.end());
  for (const auto& t : created.response.topics) {
    results[t.name] = {t.error_code, t.error_message.value_or(""), t.topic_id};
    if (t.error_code == 0) d.records.emplace_back(config_record(ConfigType::topic, t.name, kCopySetting, r.mark));
  }
  for (const auto& t : grown.response.results)
    if (t.error_code != 0) results[t.name] = {t.error_code, t.error_message.value_or("")};
  for (const auto& t : r.topics) d.response.topics.push_back(results[t.name]);
  return d;
}

PartError begin_era(const TopicImage& topic, LeaderEpoch source_epoch, MetadataRecords& out) {
  for (size_t i = 0; i < topic.partitions.size(); ++i) {
    wire::PartitionRecord record = partition_record(topic, i);
    const LeaderEpoch era = era_of(std::max(record.leader_epoch, std::min(source_epoch, kSourceEpochMax)));
    if (era == era_of(INT32_MAX))
      return {ErrorCode::policy_violation, topic.name + " has run out of leader epochs. Delete it, and copy it again."};
    record.leader_epoch = era + kEraEpochs;
    ++record.partition_epoch;
    out.emplace_back(std::move(record));
  }
  return {};
}

PartError change_marks(const ControllerContext& c, const CopyRequest& r, MetadataRecords& out) {
  const auto wanted = r.action == CopyRequest::kMark ? std::optional(r.mark) : std::nullopt;
  int64_t partitions = 0;
  for (const auto& t : r.topics) {
    const TopicImage* topic = c.image.topic(t.name);
    if (!topic) return {ErrorCode::unknown_topic_or_partition, "The topic '" + t.name + "' does not exist."};
    const std::string mark = c.image.copy_mark(t.name);
    if (mark == wanted.value_or("")) continue;
    if (const std::string& expected = wanted ? r.replaces : r.mark; mark != expected)
      return {ErrorCode::policy_violation, fmt::format("weir.copy of {} is '{}', not '{}'.", t.name, mark, expected)};
    if ((partitions += std::ssize(topic->partitions)) > kPartitionsMax)
      return {ErrorCode::policy_violation,
              fmt::format("At most {} partitions can change at once. Choose fewer topics.", kPartitionsMax)};
    out.emplace_back(config_record(ConfigType::topic, t.name, kCopySetting, wanted));
    if (wanted || !is_inbound_copy(mark)) continue;
    if (PartError e = begin_era(*topic, r.source_epoch, out); e.code != ErrorCode::none) return e;
  }
  if (const ProducerId floor = wanted_floor(r); floor > c.image.producer_id_floor)
    out.emplace_back(
        wire::ProducerIdsRecord{.next_producer_id = std::max(floor, c.image.next_producer_id), .floor = floor});
  return {};
}

}  // namespace

Result<CopyDecision> decide(const ControllerContext& c, const CopyRequest& r) {
  CopyDecision d;
  PartError e = check_copy_request(r);
  if (e.code == ErrorCode::none && r.action == CopyRequest::kBegin) return begin_copies(c, r);
  if (e.code == ErrorCode::none) e = change_marks(c, r, d.records);
  if (e.code != ErrorCode::none) d.records.clear();
  d.response = {number(e.code), e.message};
  return d;
}

bool shows(const MetadataImage& image, const CopyRequest& r) {
  return image.producer_id_floor >= wanted_floor(r) && std::ranges::all_of(r.topics, [&](const auto& t) {
           const TopicImage* topic = image.topic(t.name);
           return topic && std::ssize(topic->partitions) >= t.partitions &&
                  (image.copy_mark(t.name) == r.mark) == (r.action != CopyRequest::kRelease);
         });
}

}  // namespace weir::replication
