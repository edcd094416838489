#pragma once
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "processor/formats/record_decoder.h"
#include "processor/table/table.h"

namespace weir::processor {

/// Decodes JSON records into columns, like Flink's json format, in one pass without an index of the record. It expects
/// the text between two values (`,"service":`) to be that of an earlier record, and compares it eight characters at a
/// time. A record with anything unusual is read again by JsonReader, which is exact; so are the errors.
/// A field is converted to its column's type ("12" is BIGINT 12, 5.9 is BIGINT 5, 7 is STRING '7'); a missing one is
/// null. Like Flink, it stops looking for fields of an object once it has found as many as the table has; until then
/// the last of a repeated field counts. Fields that no query reads are checked only for structure and UTF-8.
class JsonDecoder final : public RecordDecoder {
 public:
  /// Decodes those of the fields, or of the fields inside them, whose numbers are in `wanted`. `value_count` is that of
  /// the table.
  JsonDecoder(const JsonFormat& format, const std::vector<RecordField>& fields, size_t value_count,
              const std::vector<int>& wanted);
  ~JsonDecoder() override;

  /// If less than 64 bytes are readable after the value, the value is copied first.
  Outcome decode(std::string_view value, size_t readable, size_t row) override;
  size_t decode_run(std::span<const std::string_view> values, const char* readable_end, size_t row) override;
  Misfit misfit() const override;
  /// A record that is an array gives one row per object.
  bool has_more() const override;
  Outcome decode_next(size_t row) override;
  void clear() override;

  const std::vector<const Vector*>& columns() const override;
  const std::string& failure() const override;

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace weir::processor
