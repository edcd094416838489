#pragma once
#include <memory>
#include <string>
#include <vector>

#include "processor/formats/row_encoder.h"
#include "processor/formats/schema_source.h"
#include "processor/table/table.h"

namespace weir::processor::protobuf {

/// Writes rows in one schema.
class MessageWriter {
 public:
  virtual ~MessageWriter() = default;
  /// Appends the record, with its prefix if the format has one. After an error, a part of it may have been appended.
  virtual Status append(std::string& out, const std::vector<const Vector*>& values, size_t row) const = 0;
  virtual bool may_refuse() const = 0;
};

/// Enums also take the values that they have in the `other_versions`. Errors: the columns do not fit.
Result<std::unique_ptr<MessageWriter>> make_message_writer(const ProtobufFormat& format,
                                                           const std::vector<RecordField>& fields,
                                                           const schema::Registry::Entry& version,
                                                           SchemaSource::Versions other_versions = {});

}  // namespace weir::processor::protobuf
