#include "tools/cli/sql/rows/table_partitions.h"

#include <algorithm>

#include "base/wire/messages/offset_fetch.h"
#include "processor/table/topic_set.h"

namespace weir::cli {
namespace {

using OffsetsByPartition = std::map<TopicPartition, Offset>;

Result<OffsetsByPartition> offsets_of_group(client::Client& client, const std::string& group) {
  constexpr int16_t kOneGroupByNames = 7;
  const wire::OffsetFetchRequest request{.group_id = group, .topics = std::nullopt, .require_stable = true};
  TRY_ASSIGN(const auto response, (client.call_coordinator<wire::OffsetFetchRequest, wire::OffsetFetchResponse>(
                                      group, request, kOneGroupByNames)));
  TRY(client::answered(response.error_code, "group " + group));
  OffsetsByPartition out;
  for (const auto& topic : response.topics) {
    for (const auto& p : topic.partitions) {
      TRY(client::answered(p.error_code, "group " + group));
      out[{topic.name, p.partition_index}] = p.committed_offset;
    }
  }
  return out;
}

}  // namespace

Result<std::vector<std::string>> topics_of_table(client::Client& client, const processor::Table& table) {
  if (table.source.topics != processor::TopicChoice::pattern) return processor::named_topics(table);
  TRY_ASSIGN(const wire::MetadataResponse all, client.metadata(std::nullopt));
  std::vector<std::string> names(all.topics.size());
  std::ranges::transform(all.topics, names.begin(), [](const client::TopicMetadata& t) { return t.name.value_or(""); });
  std::ranges::sort(names);
  return processor::topics_among(table, std::move(names));
}

Result<processor::TopicBounds> table_partitions(client::Client& client, const processor::Table& table,
                                                std::vector<std::string>& held_back) {
  const processor::SourceOptions& source = table.source;
  TRY_ASSIGN(const std::vector<std::string> topics, topics_of_table(client, table));
  if (topics.empty())
    return Error::complete(ErrorCode::not_found, "sql", "there is no topic that matches `" + table.topic + "`");
  std::vector<TopicPartition> partitions;
  for (const std::string& topic : topics) {
    TRY_ASSIGN(const auto more, client.partitions_of(topic));
    partitions.insert(partitions.end(), more.begin(), more.end());
  }
  OffsetsByPartition committed, at_time;
  if (!source.group.empty()) {
    TRY_ASSIGN(committed, client.retry([&] { return offsets_of_group(client, source.group); }));
  }
  TRY_ASSIGN(auto starts, client.list_offsets(partitions, -2));
  TRY_ASSIGN(auto ends, client.list_offsets(partitions, -1));
  // The end of a query must not lie behind an open transaction, which may take minutes.
  TRY_ASSIGN(auto stable, client.list_offsets(partitions, -1, true));
  if (source.startup == processor::StartupMode::timestamp) {
    TRY_ASSIGN(at_time, client.list_offsets(partitions, source.startup_timestamp_ms));
  }
  processor::TopicBounds out;
  for (const TopicPartition& tp : partitions) {
    processor::PartitionBounds log{starts[tp], ends[tp], at_time.contains(tp) ? at_time[tp] : -1,
                                   committed.contains(tp) ? committed[tp] : -1};
    if (source.bounded == processor::BoundedMode::latest && stable[tp] < ends[tp]) {
      held_back.push_back(tp.to_string());
      log.high_watermark = stable[tp];
      if (log.committed_offset <= ends[tp]) log.committed_offset = std::min(log.committed_offset, stable[tp]);
    }
    if (source.topics != processor::TopicChoice::one)
      log.origin = std::make_shared<const processor::PartitionOrigin>(processor::origin_or({}, tp.topic, tp.partition));
    out.partitions.push_back(std::move(log));
  }
  return out;
}

}  // namespace weir::cli
