#pragma once
#include <optional>
#include <string_view>

#include "base/wire/record_batch.h"

namespace weir::broker {

/// Events are records in the binary mode of CloudEvents, so that any library for these reads them.
/// https://github.com/cloudevents/spec/blob/v1.0.2/cloudevents/bindings/kafka-protocol-binding.md
inline constexpr const char* kEventSpecHeader = "ce_specversion";
inline constexpr const char* kEventIdHeader = "ce_id";
inline constexpr const char* kEventTypeHeader = "ce_type";
inline constexpr const char* kEventSourceHeader = "ce_source";
inline constexpr const char* kContentTypeHeader = "content-type";

inline std::optional<std::string_view> header_of(const wire::RecordView& record, std::string_view name) {
  for (const wire::RecordHeaderView& h : record.headers())
    if (h.key == name && h.value) return as_string(*h.value);
  return std::nullopt;
}

}  // namespace weir::broker
