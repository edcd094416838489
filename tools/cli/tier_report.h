#pragma once
#include <string>
#include <vector>

#include "tools/admin/manage/settings.h"
#include "tools/admin/manage/topic_tiers.h"
#include "tools/admin/manage/topic_usage.h"
#include "tools/cli/session.h"

/// What the commands say about tiered topics.
namespace weir::cli {

/// Asks only if the topic may be tiered. Notes a gap if the cluster does not tell.
TopicTiers tiers_of(Survey& survey, const std::string& topic);
/// What lies where. Prints nothing for a topic that is not to be tiered.
void print_tiers(const std::string& topic, const TopicTiers& tiers, const Offsets& starts);

/// ", 40 of them only in the store"; empty for none.
std::string only_in_store_text(int64_t records);
int64_t records_only_in_store(const TopicTiers& tiers, const TopicUsage& usage);

/// Names on stderr the settings of tiers that have no effect, because the cluster has no store.
void print_settings_without_store(const client::Client& client, const SettingValues& values);

}  // namespace weir::cli
