#pragma once
#include <optional>
#include <string>

#include "tools/admin/manage/records/record_text.h"

namespace weir::manage {

/// How the text of a key or a value is written.
struct Encoding {
  Form form = Form::raw;  // automatic: by the topic's schema if it has one, and otherwise raw
  std::string subject{};  // SUBJECT or SUBJECT@VERSION; empty: the topic's
  std::string message{};  // Names a Protobuf message; empty means the first one.
};

/// Turns JSON into records with a registry's prefix, and text into numbers and UUIDs. Null stays null.
class RecordEncoder {
 public:
  /// Fetches the schemas. Errors: invalid_argument, and the registry's.
  static Result<RecordEncoder> open(schema::RegistryClient& registry, const std::string& topic, const Encoding& key,
                                    const Encoding& value);
  /// If the record is a copy that was decoded, this encodes the decoded text. Errors: invalid_argument.
  Status encode(IncomingRecord& incoming) const;

 private:
  struct Part {
    const char* name;
    Encoding how{};
    schema::Registry::Entry entry{};

    Status open(schema::RegistryClient& registry, const std::string& topic, const Encoding& wanted);
    Status encode(std::optional<std::string>& bytes, const std::optional<std::string>& decoded) const;
  };
  Part key_{"key"}, value_{"value"};
};

}  // namespace weir::manage
