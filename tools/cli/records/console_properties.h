#pragma once
#include <optional>
#include <string>
#include <vector>

#include "base/util/result.h"
#include "tools/cli/records/record_format.h"

/// The --property of Kafka's console consumer and producer. Errors: invalid_argument, for a property that Weir lacks.
namespace weir::cli {

struct FormatterProperties {
  std::optional<RecordFormat::Columns> columns;  // nothing without properties
  std::string key_format, value_format;          // as for --key-format; empty for text
};
Result<FormatterProperties> parse_formatter_properties(const std::vector<std::string>& properties);

struct ReaderProperties {
  std::string key_separator;  // empty: lines have no key
  bool needs_key = false;
  std::string warning;
};
Result<ReaderProperties> parse_reader_properties(const std::vector<std::string>& properties);

}  // namespace weir::cli
