#pragma once
#include <map>
#include <optional>
#include <set>
#include <string>

#include "base/wire/record_batch.h"
#include "tools/admin/manage/records/record_forms.h"
#include "tools/admin/manage/schemas.h"

namespace weir::manage {

/// A key or a value as people read it.
struct Decoded {
  std::string_view format{};  // "avro", "protobuf", "json" or the name of a Form; empty with an error
  std::string text{};         // JSON if there is a schema
  std::optional<schema::SchemaId> schema_id{};
  std::string error{};
};

/// A part is missing if it is to be taken as it is.
struct DecodedRecord {
  std::optional<Decoded> key{}, value{};
  /// `record` with the texts in place of its bytes. It refers to this object.
  wire::RecordView shown(wire::RecordView record) const;
};

/// Whether the bytes begin with a schema's id, and are unlikely to be a long or other binary data.
bool has_clear_prefix(std::string_view bytes);

/// Makes the keys and values of one topic readable; docs/use/records.md has the rules. Calls may wait for the registry.
class RecordDecoder {
 public:
  /// So many unknown ids are asked for in half a minute. Keys and values count apart, as do clear prefixes and others.
  static constexpr size_t kMissesMax = 16;

  RecordDecoder(schema::RegistryClient& registry, std::string topic, Form key, Form value);

  std::optional<Decoded> key(const wire::RecordView& record) { return decode(key_, record.key); }
  std::optional<Decoded> value(const wire::RecordView& record) { return decode(value_, record.value); }
  DecodedRecord both(const wire::RecordView& record) { return {key(record), value(record)}; }
  Form key_form() const { return key_.form; }
  Form value_form() const { return value_.form; }

  /// Why some record was not decoded, or may have been misread; empty if there was none.
  const std::string& problem() const { return problem_; }
  void note_problem(std::string_view text);
  /// Whether the registry has failed to respond. problem() then says how.
  bool had_outage() const { return had_outage_; }

 private:
  using Misses = std::map<schema::SchemaId, std::string>;
  struct Part {
    const char* name;
    Form form;
    std::set<schema::SchemaId> in_use{};  // by records with a clear prefix
    Misses clear_misses{}, other_misses{};
    std::optional<bool> has_subject{};
  };

  std::optional<Decoded> decode(Part& part, const std::optional<ConstBytes>& given);
  std::optional<Decoded> by_schema(Part& part, schema::SchemaId id, std::string_view bytes);
  /// Errors: not_found if the registry has responded, connection_failed if not.
  Result<schema::SchemaPtr> schema_with(schema::SchemaId id, Misses& misses);
  bool has_subject(Part& part);
  Decoded failure(std::optional<schema::SchemaId> id, std::string why);

  schema::RegistryClient& registry_;
  const std::string topic_;
  Part key_, value_;
  std::set<schema::SchemaId> found_;  // the registry's client has these at hand
  std::string outage_, problem_;
  MonoTime ask_again_{};
  bool had_outage_ = false;
};

}  // namespace weir::manage
