#pragma once
#include "processor/source.h"
#include "processor/table/table.h"
#include "tools/admin/client/client.h"

namespace weir::cli {

/// The topics that the table names, or those that match its pattern now.
Result<std::vector<std::string>> topics_of_table(client::Client& client, const processor::Table& table);
/// What processor::describe_table() gives on a node. If the table ends at its latest offsets, a partition with an open
/// transaction ends before that, and is added to `held_back`.
Result<processor::TopicBounds> table_partitions(client::Client& client, const processor::Table& table,
                                                std::vector<std::string>& held_back);

}  // namespace weir::cli
