#pragma once
#include <cstdint>
#include <string>
#include <string_view>

#include "tools/admin/manage/records/record_encoder.h"
#include "tools/admin/manage/records/record_query.h"

namespace weir::console {

/// What `GET /v1/topics/NAME/records` was asked for.
struct RecordRequest {
  enum class Format : uint8_t { json, progress, jsonl, csv };
  Format format = Format::json;
  manage::RecordQuery query;
  size_t preview_bytes = SIZE_MAX;
  manage::Form key_form = manage::Form::automatic, value_form = manage::Form::automatic;
  bool decode = true;  // what is listed; the conditions see decoded records in any case

  bool is_download() const { return format == Format::jsonl || format == Format::csv; }
  /// A parameter without a value is taken as missing. Errors: invalid_argument.
  static Result<RecordRequest> parse(const std::string& topic, std::string_view parameters);
};

/// How `POST /v1/topics/NAME/records` writes keys and values.
struct WriteRequest {
  manage::Encoding key, value;
  static Result<WriteRequest> parse(std::string_view parameters);
};

}  // namespace weir::console
