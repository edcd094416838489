#pragma once
#include <optional>
#include <string>
#include <vector>

#include "base/schema/registry.h"

/// The JSON of Confluent's REST API, for JsonWriter and JsonFields.
namespace weir::schema {

inline constexpr const char* kRegistryContentType = "application/vnd.schemaregistry.v1+json";
/// These limit all the schemas that one schema refers to, directly or not.
inline constexpr size_t kReferencedMax = 1000, kReferencedBytesMax = 16 << 20;

inline const char* schema_type_of(Kind kind) {
  return kind == Kind::avro ? "AVRO" : kind == Kind::protobuf ? "PROTOBUF" : "JSON";
}
inline std::optional<Kind> kind_of_schema_type(std::string_view type) {
  for (const Kind kind : {Kind::avro, Kind::protobuf, Kind::json})
    if (type == schema_type_of(kind)) return kind;
  return type.empty() ? std::optional(Kind::avro) : std::nullopt;
}

struct Reference {
  std::string name, subject;
  int32_t version = -1;  // -1: the latest
  auto operator<=>(const Reference&) const = default;
  void fields(auto& v) const { v.field("name", name).field("subject", subject).field("version", version); }
};

/// A version of a subject. Each request and response has some of these fields.
struct VersionDocument {
  std::string subject{};
  int32_t version = 0;
  SchemaId id = -1;
  std::string type = "AVRO";
  std::vector<Reference> references{};
  std::string schema{};
  void fields(auto& v) const {
    v.field("subject", subject).field("version", version).field("id", id).field("schemaType", type);
    v.field("references", references).field("schema", schema);
  }
};

struct ErrorDocument {
  int32_t error_code = 0;  // the HTTP status, or that and two more digits
  std::string message{};
  void fields(auto& v) const { v.field("error_code", error_code).field("message", message); }
};

}  // namespace weir::schema
