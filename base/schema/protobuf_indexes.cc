#include "base/schema/protobuf_indexes.h"

#include <utility>
#include <vector>

#include "base/schema/protobuf_wire.h"
#include "base/util/varint.h"

namespace weir::schema::protobuf {

namespace {

constexpr const char* kWhyUnclear =
    "release 0.3.0 stored its schema without saying whether maps count; import the schema again as docs/use/schemas.md "
    "describes under \"Nested messages\"";

bool has_ambiguous_places(const Message& outer, const DeclaredEntries& declared) {
  for (int i = 0, place = 0; i < outer.nested_type_count(); ++i) {
    const Message& nested = *outer.nested_type(i);
    if (is_implied(nested, declared)) continue;
    const Message& other = *outer.nested_type(place++);
    if (nested.options().map_entry() || other.options().map_entry()) continue;
    if (&other != &nested || has_ambiguous_places(nested, declared)) return true;
  }
  return false;
}

/// No record holds the entry of a map.
const Message* unless_entry(const Message* message) {
  return message && !message->options().map_entry() ? message : nullptr;
}

bool take_index(std::string_view& payload, int& out) {
  uint64_t bits = 0;
  if (!take_varint(payload, bits) || bits > UINT32_MAX) return false;
  out = static_cast<int>(unzigzag64(bits));
  return out >= 0;
}

std::string index_bytes(const std::vector<int>& path) {
  if (path == std::vector{0}) return {'\0'};
  std::string out;
  append_varint(out, zigzag64(std::ssize(path)));
  for (const int index : path) append_varint(out, zigzag64(index));
  return out;
}

Error no_message() {
  return Error::complete(ErrorCode::invalid_record, "Protobuf", "the record names no message of its schema");
}

}  // namespace

bool is_ambiguous(const File& file, const DeclaredEntries& declared) {
  for (int i = 0; i < file.message_type_count(); ++i)
    if (has_ambiguous_places(*file.message_type(i), declared)) return true;
  return false;
}

Indexes::Indexes(const File& file, DeclaredEntries declared, bool certain)
    : file_(file), declared_(std::move(declared)), certain_(certain) {}

const Message* Indexes::declared_at(const Message& outer, int index) const {
  for (int i = 0; i < outer.nested_type_count(); ++i)
    if (!is_implied(*outer.nested_type(i), declared_) && index-- == 0) return outer.nested_type(i);
  return nullptr;
}

int Indexes::place_of(const Message& message) const {
  int place = message.index();
  for (int i = 0; message.containing_type() && i < message.index(); ++i)
    place -= is_implied(*message.containing_type()->nested_type(i), declared_) ? 1 : 0;
  return place;
}

Result<const Message*> Indexes::take(std::string_view& payload, const Message* expected) const {
  int count = 0, index = 0;
  if (!take_index(payload, count) || (count > 0 && !take_index(payload, index)) || index >= file_.message_type_count())
    return no_message();
  const Message* message = file_.message_type(index);
  const Message* with_maps = certain_ ? nullptr : message;
  for (int level = 1; level < count && (message || with_maps); ++level) {
    if (!take_index(payload, index)) return no_message();
    if (message) message = unless_entry(declared_at(*message, index));
    if (with_maps)
      with_maps = index < with_maps->nested_type_count() ? unless_entry(with_maps->nested_type(index)) : nullptr;
  }
  if (!message && !with_maps) return no_message();
  if (!message || !with_maps || message == with_maps) return message ? message : with_maps;
  if (expected == message || expected == with_maps) return expected;
  return Error::complete(ErrorCode::unsupported, "Protobuf",
                         "the record holds " + std::string(with_maps->full_name()) + " or " +
                             std::string(message->full_name()) + ", because " + kWhyUnclear);
}

Result<std::string> Indexes::of(const Message& message) const {
  std::vector<int> as_declared, with_maps;
  for (const Message* m = &message; m; m = m->containing_type()) {
    as_declared.insert(as_declared.begin(), place_of(*m));
    with_maps.insert(with_maps.begin(), m->index());
  }
  for (const std::vector<int>& path : {as_declared, with_maps}) {
    const std::string bytes = index_bytes(path);
    std::string_view rest = bytes;
    if (const auto named = take(rest); named && *named == &message) return bytes;
  }
  return Error::complete(
      ErrorCode::unsupported, "Protobuf",
      "a record cannot name the message " + std::string(message.full_name()) + ", because " + kWhyUnclear);
}

}  // namespace weir::schema::protobuf
