#include "tools/cli/tier_report.h"

#include <fmt/format.h>

#include "base/text/ascii.h"
#include "tools/admin/manage/errors.h"
#include "tools/admin/manage/quantities.h"
#include "tools/cli/preview.h"
#include "tools/cli/table.h"

namespace weir::cli {

TopicTiers tiers_of(Survey& survey, const std::string& topic) {
  const auto settings = describe_settings(survey.client(), Resource::topic, topic);
  if (settings && ascii_lower(setting_value(*settings, "remote.storage.enable")) != "true") return {};
  auto tiers = describe_tiers(survey.client(), topic);
  if (tiers) return std::move(*tiers);
  if (settings && tiers.code() != ErrorCode::unsupported_version)
    survey.note_gap(fmt::format("what {} has in the store is unknown: {}", topic, explain(tiers.error())));
  return {};
}

void print_tiers(const std::string& topic, const TopicTiers& tiers, const Offsets& starts) {
  if (tiers.has_store && tiers.partitions.empty())
    fmt::print("\nThis topic has no tier yet. If that lasts, `weir health` says why.\n");
  if (tiers.partitions.empty()) return;
  const auto size_cell = [](const std::optional<int64_t>& bytes) { return bytes ? size_text(*bytes) : "-"; };
  Table table({">PARTITION", ">START", ">LOCAL START", ">TIER END", ">IN STORE", ">ON DISK", ">TO UPLOAD"});
  for (const TopicTiers::Partition& p : tiers.partitions) {
    table.add({std::to_string(p.partition), number_cell(offset_in(starts, {topic, p.partition})),
               number_cell(p.tier.local_start), std::to_string(p.tier.end), size_text(p.tier.size_bytes),
               size_cell(p.size_bytes), size_cell(p.tier.copy_lag_bytes)});
  }
  fmt::print("\nThe store has the records before the tier's end, and the disks those from the local start on.\n{}",
             table.text());
}

std::string only_in_store_text(int64_t records) {
  return records > 0 ? fmt::format(", {} of them only in the store", grouped(records)) : "";
}

int64_t records_only_in_store(const TopicTiers& tiers, const TopicUsage& usage) {
  int64_t records = 0;
  for (const auto& [tp, start] : usage.starts) records += tiers.only_in_store(tp.partition, start, INT64_MAX);
  return records;
}

void print_settings_without_store(const client::Client& client, const SettingValues& values) {
  std::vector<std::string> names;
  for (const auto& [name, value] : values)
    if (name == "remote.storage.enable" ? ascii_lower(value) == "true"
                                        : name.starts_with("local.retention.") && value != "-2")
      names.push_back(name);
  if (names.empty()) return;
  if (const auto tiers = describe_tiers(client); !tiers || tiers->has_store) return;
  for (const std::string& name : names)
    fmt::print(stderr, "weir: {} has no effect until the nodes have a store: set weir.remote.storage in their files\n",
               name);
}

}  // namespace weir::cli
