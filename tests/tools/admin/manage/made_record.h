#pragma once
#include <optional>
#include <string>
#include <vector>

#include "tools/admin/client/producer.h"

namespace weir::manage {

/// A record at offset 17 in a batch of its own.
class MadeRecord {
 public:
  explicit MadeRecord(const client::OutRecord& record) {
    const auto bytes = [](const std::optional<std::string>& s) {
      return s ? std::optional(as_bytes(*s)) : std::nullopt;
    };
    std::vector<wire::RecordHeaderView> headers;
    headers.reserve(record.headers.size());
    for (const auto& [name, value] : record.headers) headers.push_back({name, bytes(value)});
    wire::RecordBatchBuilder builder({.base_offset = 17});
    builder.append(record.timestamp, bytes(record.key), bytes(record.value), headers);
    batch_ = builder.build();
  }
  wire::RecordView view() const { return *wire::RecordIterator::open(*wire::RecordBatchView::parse(batch_))->next(); }

 private:
  Buffer batch_;
};

}  // namespace weir::manage
