#pragma once
#include <google/protobuf/descriptor.pb.h>

#include "base/schema/protobuf_indexes.h"

/// Files before they are linked, and the limits that keep libprotobuf's time, memory and recursion bounded.
namespace weir::schema::protobuf {

/// The error of a schema: invalid_argument.
Error invalid(const std::string& why);

enum class Form : uint8_t { text, descriptor };
/// Reads .proto text, or a FileDescriptorProto in base64.
Result<Form> read_source(std::string_view text, pb::FileDescriptorProto& out);

/// `source` is what read_source() gave, and `linked` what libprotobuf made of it.
DeclaredEntries declared_entries(const pb::FileDescriptorProto& source, Form form, const File& linked);

/// Interprets a spelled-out `option map_entry`. Newer linkers decide which fields are maps before they would do that.
pb::FileDescriptorProto with_entry_types_marked(pb::FileDescriptorProto file);

/// The .proto text without comments, and with full names of types. All entry types but the declared ones become
/// `map<K, V>`. Nested messages and maps keep their order.
Result<std::string> print(const File& file, const DeclaredEntries& declared, bool normalized);

/// Checks the files of one schema together, and mends what other registries take but libprotobuf does not.
class SourceCheck {
 public:
  Status admit(pb::FileDescriptorProto& file);

 private:
  Status visit(pb::Message& element, const std::string& scope);
  Status visit_options(pb::Message& owner, const Field& list);

  int64_t files_ = 0, bytes_ = 0, messages_ = 0, fields_ = 0, ranges_ = 0, option_messages_ = 0;
  bool uses_meta_ = false, defines_options_ = false;  // Both describe the current file.
};

}  // namespace weir::schema::protobuf
