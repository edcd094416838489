#pragma once
#include <map>
#include <optional>

#include "base/schema/protobuf_indexes.h"
#include "processor/formats/protobuf/protobuf_binding.h"
#include "processor/formats/schema_source.h"

namespace weir::processor::protobuf {

/// Chooses the schema by which a record is read. A record must give the same row after a failover, so whatever the
/// record's own schema does not tell comes from the table's schema, or from a version that no later one overrules.
class Versions {
 public:
  Versions(ProtobufFormat format, std::vector<RecordField> fields)
      : format_(std::move(format)), fields_(std::move(fields)) {}

  /// Lets the next record see the versions that were added.
  void begin_batch();
  /// Takes the prefix off the record, if it has one. The binding is valid until the next call. Errors: unsupported, if
  /// the record is sound but may hold one of two messages.
  Result<Binding*> binding_for(std::string_view& record);
  /// The name that a version of the subject has for a value of an enum. Waits for such a version. Empty if none can
  /// come.
  std::string_view later_name(const Value& value);
  /// Whether a value of a record without the prefix was cut to fit its field, and another version has another type.
  bool is_cut(const Value& value);
  /// The field of such a value at any depth of the message, or null.
  const Field* cut_field(const Message& message, std::string_view bytes);

 private:
  struct Known {
    schema::SchemaPtr schema;
    const schema::protobuf::Indexes* indexes = nullptr;    // null: the schema is of another kind
    const Message* expected = nullptr;                     // in all records, as the table says
    std::map<const Message*, Result<Binding>> messages{};  // only looked up
  };
  void follow_subject();
  void note_newest();
  SchemaSource::Versions own_schema() const;
  SchemaSource::Versions whole_history();
  Result<Binding> bind_plain();
  Result<Binding> bind_oldest(SchemaSource::Versions versions);
  Known known(const schema::SchemaPtr& schema) const;
  Result<Binding> bind_prefixed(schema::SchemaId id, const Message& message);

  const ProtobufFormat format_;
  const std::vector<RecordField> fields_;

  // These serve records without the prefix.
  std::optional<Result<Binding>> plain_;
  schema::Registry::Entry plain_version_{};
  SchemaSource::Versions versions_;
  std::map<const Field*, bool> changes_type_;  // as of this batch; only looked up

  // These serve records with the prefix.
  std::map<schema::SchemaId, Known> by_id_;
  size_t remembered_ = 0;
  SchemaSource::Versions history_;  // with the deleted versions

  bool follows_subject_ = false;  // a new version may change a binding
  bool new_batch_ = false;
  schema::SchemaId newest_ = -1;  // every binding has seen the versions up to this one
};

/// Leaves out the versions of other kinds.
SchemaSource::Versions only_protobuf(SchemaSource::Versions versions);

}  // namespace weir::processor::protobuf
