#pragma once
#include <string>
#include <string_view>
#include <vector>

#include "processor/table/table.h"

/// The topics of a table, which may have a list or a pattern of them.
namespace weir::processor {

/// The most partitions that such a table may have over the life of a job.
inline constexpr size_t kTablePartitionsMax = 10'000;

/// Empty for a pattern, and for a table that is not a topic.
std::vector<std::string> named_topics(const Table& table);
/// Those of `names` that belong to the table. A pattern matches whole names, and none that begins with `__`.
std::vector<std::string> topics_among(const Table& table, std::vector<std::string> names);
inline bool has_topic(const Table& table, const std::string& name) { return !topics_among(table, {name}).empty(); }
/// What all names of a list or a pattern begin with.
std::string topic_prefix(const Table& table);
/// What a job needs Read on: named_topics(), or the prefix of the pattern with auth::kEachWithPrefix.
std::vector<std::string> guarded_topics(const Table& table);

}  // namespace weir::processor
