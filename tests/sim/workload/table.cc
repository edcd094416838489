#include "tests/sim/workload/table.h"

#include <fmt/format.h>

#include "base/util/check.h"
#include "base/wire/record_batch.h"
#include "tests/sim/workload/aborted_list.h"

namespace weir::sim::table {
namespace {

void apply_changes(const Changes& changes, Rows& rows) {
  for (const auto& [key, value] : changes) {
    if (value)
      rows[key] = *value;
    else
      rows.erase(key);
  }
}

std::string first_difference(const Rows& rows, const Rows& expected) {
  for (const auto& [key, value] : rows) {
    if (!expected.contains(key)) return fmt::format("has key {}, which was deleted or never committed", key);
    if (expected.at(key) != value) return fmt::format("has {} for key {} instead of {}", value, key, expected.at(key));
  }
  for (const auto& [key, value] : expected)
    if (!rows.contains(key)) return fmt::format("lacks key {}", key);
  return {};
}

}  // namespace

Changes changes(uint8_t writer, int64_t n, bool doomed) {
  constexpr int64_t kLifetime = 6, kKeptEvery = 4;
  auto key = [writer](int64_t number) { return fmt::format("{}-{}", writer, number); };
  if (doomed) return {{key(n), "aborted"}, {key(n / kKeptEvery * kKeptEvery - kKeptEvery), std::nullopt}};
  Changes out{{key(n), std::to_string(n)}};
  if (n >= kLifetime && (n - kLifetime) % kKeptEvery != 0) out[key(n - kLifetime)] = std::nullopt;
  return out;
}

void apply_committed(uint8_t writer, int64_t count, Rows& rows) {
  for (int64_t n = 0; n < count; ++n) apply_changes(changes(writer, n, false), rows);
}

std::string check_replica(const std::vector<std::vector<uint8_t>>& batches, const std::vector<log::AbortedTxn>& aborted,
                          const Rows& expected) {
  AbortedList list(aborted);
  Rows consumed, copied;
  std::map<ProducerId, Changes> open;
  for (const auto& bytes : batches) {
    const auto batch = wire::RecordBatchView::parse(bytes);
    CHECK(batch.ok(), "a log has bytes that are not a batch");
    const std::optional<bool> is_hidden = list.hides(*batch);
    if (!is_hidden) return AbortedList::kDisagreement;
    const bool skipped = *is_hidden;
    auto records = wire::RecordIterator::open(*batch);
    Changes written;
    while (const auto record = records->next()) {
      if (!batch->is_control()) {
        written[std::string(as_string(*record->key))] = record->value
                                                            ? std::optional<std::string>(as_string(*record->value))
                                                            : std::nullopt;
        continue;
      }
      if (*wire::parse_control_key(*record) == wire::ControlType::commit)
        apply_changes(open[batch->producer_id()], copied);
      open.erase(batch->producer_id());
    }
    if (written.empty()) continue;
    if (!skipped) apply_changes(written, consumed);
    if (!open.emplace(batch->producer_id(), std::move(written)).second)
      return fmt::format("lacks the marker of the transaction before offset {}", batch->base_offset());
  }
  if (!open.empty()) return fmt::format("lacks the marker of the last transaction of producer {}", open.begin()->first);
  if (const std::string wrong = first_difference(consumed, expected); !wrong.empty())
    return wrong + " for a read_committed consumer";
  return first_difference(copied, expected);
}

}  // namespace weir::sim::table
