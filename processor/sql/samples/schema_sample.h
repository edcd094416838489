#pragma once
#include <map>
#include <string>
#include <vector>

#include "base/schema/registry.h"

namespace weir::processor {

/// How a table reads the keys or values of a schema.
struct SchemaColumns {
  struct Column {
    std::string name, type;  // a schema without fields has one column without a name
  };
  std::string format{};
  std::vector<Column> columns{};  // none: there is no schema
  std::string reader_schema{};    // the format's option `schema`, if it needs one
};

/// Finds the schema of some keys or values of a topic.
class SchemaSample {
 public:
  void add(std::string_view bytes);
  bool all_have_ids() const { return with_id_ == count_; }
  /// From the newest schema of each type of record, if at least half of the records have an id. Without records, from
  /// the subject's last version. Errors: the registry does not answer.
  Result<SchemaColumns> columns(schema::Registry& registry, const std::string& subject) const;

 private:
  struct Seen {
    size_t count = 0;
    std::map<std::string, std::string> payloads;  // the first one of each message, if the schema is Protobuf
  };
  /// The ids to look up, the newest first.
  std::vector<schema::SchemaId> ids_by_age(schema::Registry& registry, const std::string& subject) const;

  std::map<schema::SchemaId, Seen> ids_;
  size_t count_ = 0, with_id_ = 0;
};

}  // namespace weir::processor
