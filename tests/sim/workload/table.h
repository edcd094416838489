#pragma once
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "log/partition_log.h"

/// A compacted topic that transactions write to, and the model of what it holds. Each transaction adds a key and
/// deletes an earlier one; some keys stay for good. Keys are never used again, so whatever a replica gets wrong stays
/// wrong.
namespace weir::sim::table {

inline constexpr const char* kTopic = "table";

using Rows = std::map<std::string, std::string>;
/// A value of none deletes the key.
using Changes = std::map<std::string, std::optional<std::string>>;

/// The one batch that a writer's transaction number `n` has. One that is `doomed` never commits, and would do harm.
Changes changes(uint8_t writer, int64_t n, bool doomed);
/// Applies the writer's first `count` transactions.
void apply_committed(uint8_t writer, int64_t count, Rows& rows);

/// What is wrong with the batches of a replica's whole log, in which no transaction is open; empty if nothing is. The
/// rows must be the `expected` ones both for a read_committed consumer, which goes by the list of `aborted`
/// transactions, and for a replica that copies the log, which has only the markers.
std::string check_replica(const std::vector<std::vector<uint8_t>>& batches, const std::vector<log::AbortedTxn>& aborted,
                          const Rows& expected);

}  // namespace weir::sim::table
