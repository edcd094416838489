#include "base/schema/protobuf.h"

#include <algorithm>
#include <set>
#include <utility>

#include "base/schema/protobuf_library.h"
#include "base/schema/protobuf_source.h"
#include "base/text/base64.h"
#include "base/text/json_text.h"
#include "base/text/name_hint.h"

namespace weir::schema::protobuf {

namespace {

constexpr const char* kOwnFileName = "default";  // as in Confluent's registry
using Pool = std::unique_ptr<pb::DescriptorPool>;

struct Linked {
  Pool pool;
  const File* file;
  Form form;
  DeclaredEntries declared;
};

/// Links a file and copies of all that it imports in a pool of their own.
class Linker : pb::DescriptorPool::ErrorCollector {
 public:
  explicit Linker(const Imports& imports) : imports_(imports) {}

  Result<Linked> link(std::string_view text) {
    try {
      pb::FileDescriptorProto file;
      TRY_ASSIGN(const Form form, read_source(text, file));
      TRY(add(kOwnFileName, file));
      const File* linked = pool_->FindFileByName(kOwnFileName);
      return Linked{std::move(pool_), linked, form, declared_entries(file, form, *linked)};
    } catch (const FailedCheck& e) {
      // The destructor of a pool that was interrupted ends the process.
      if (building_) std::ignore = pool_.release();
      return invalid("libprotobuf cannot process the schema (" + e.message() + "); check it with protoc");
    }
  }

 private:
  Status find_import(const std::string& name, pb::FileDescriptorProto& out) const {
    if (const std::string text = built_in_text(name); !text.empty()) {
      TRY(read_source(text, out));
      return {};
    }
    const File* file = pb::DescriptorPool::generated_pool()->FindFileByName(name);
    if (!file && imports_.contains(name)) file = file_of(*imports_.at(name));
    for (const auto& other : imports_)
      if (!file) file = file_of(*other.second)->pool()->FindFileByName(name);
    if (!file)
      return invalid("the import " + json_text(name) +
                     " is unknown; register that file, and add a reference with this name");
    file->CopyTo(&out);
    return {};
  }

  Status add(const std::string& name, pb::FileDescriptorProto& file) {
    if (!begun_.insert(name).second) return invalid("the import " + json_text(name) + " imports itself");
    file.set_name(name);
    TRY(check_.admit(file));
    for (const std::string& import : file.dependency()) {
      if (pool_->FindFileByName(import)) continue;
      pb::FileDescriptorProto imported;
      TRY(find_import(import, imported));
      TRY(add(import, imported));
    }
    building_ = true;
    const File* built = pool_->BuildFileCollectingErrors(with_entry_types_marked(file), this);
    building_ = false;
    return built ? Status() : invalid(error_);
  }

  void WEIR_PROTOBUF_ON_ERROR(ErrorText file, ErrorText element, const pb::Message* /*source*/, ErrorLocation /*part*/,
                              ErrorText message) override {
    if (!error_.empty()) return;
    if (file != kOwnFileName) error_.append(file).append(": ");
    if (element != file) error_.append(element).append(": ");
    error_.append(message);
  }

  const Imports& imports_;
  Pool pool_ = std::make_unique<pb::DescriptorPool>();
  SourceCheck check_;
  std::set<std::string> begun_;
  std::string error_;
  bool building_ = false;
};

/// A reader of a descriptor counts all its messages, so those that take no index go to the end.
void put_implied_entries_last(const Message& linked, const DeclaredEntries& declared, pb::DescriptorProto& copy) {
  const std::vector<pb::DescriptorProto*> nested(copy.mutable_nested_type()->pointer_begin(),
                                                 copy.mutable_nested_type()->pointer_end());
  auto next = copy.mutable_nested_type()->pointer_begin();
  for (const bool implied : {false, true}) {
    for (int i = 0; i < linked.nested_type_count(); ++i) {
      if (is_implied(*linked.nested_type(i), declared) != implied) continue;
      *next = nested[static_cast<size_t>(i)];
      put_implied_entries_last(*linked.nested_type(i), declared, **next++);
    }
  }
}

class ProtobufSchema final : public Schema {
 public:
  /// `printed` is the text that was linked. `form` and `sent_as_printed` tell how the schema came.
  ProtobufSchema(Linked linked, std::string printed, Form form, bool sent_as_printed)
      : pool_(std::move(linked.pool)),
        file_(*linked.file),
        printed_(std::move(printed)),
        form_(form),
        ambiguous_(is_ambiguous(file_, linked.declared)),
        indexes_(file_, linked.declared, ambiguous_ && !(sent_as_printed && linked.declared.empty())) {}

  const File& file() const { return file_; }
  const Indexes& indexes() const { return indexes_; }
  bool is_unclear() const { return ambiguous_ && !indexes_.certain(); }

  std::vector<std::string> texts_to_store(const Arrival& arrival) const {
    if (!ambiguous_ && indexes_.declared().empty()) return {text(arrival.normalized)};
    const std::string as_sent = text(arrival.normalized);
    const std::string released = printed({}, arrival.normalized);  // as release 0.3.0 stored it
    const std::string with_maps = is_ambiguous(file_, {}) ? with_counting_note(released) : released;
    if (arrival.imported) return is_unclear() ? std::vector{released, as_sent} : std::vector{as_sent, released};
    // Java's serializer counts no entry types if it normalizes. Those that send a descriptor still do.
    if (arrival.client_normalizes && form_ == Form::text) return {with_maps, released};
    return arrival.client_normalizes ? std::vector{as_sent, with_maps, released} : std::vector{as_sent, released};
  }

  Kind kind() const override { return Kind::protobuf; }
  std::string text(bool normalized) const override {
    const std::string text = normalized ? printed(indexes_.declared(), true) : printed_;
    return ambiguous_ ? with_counting_note(text) : text;
  }
  std::string formatted(std::string_view format) const override {
    if (format != "serialized") return is_unclear() ? printed_ : text(false);
    pb::FileDescriptorProto out;
    file_.CopyTo(&out);
    for (int i = 0; indexes_.certain() && i < file_.message_type_count(); ++i)
      put_implied_entries_last(*file_.message_type(i), indexes_.declared(), *out.mutable_message_type(i));
    return base64_of(out.SerializeAsString());
  }
  std::vector<std::string> obstacles_to_reading(const Schema& writer) const override {
    return protobuf::obstacles_to_reading(file_, *file_of(writer));
  }
  Result<std::string> to_json(std::string_view payload) const override {
    const Result<const Message*> message = indexes_.take(payload);
    if (!message) return invalid_record(message.error());
    return protobuf::to_json(**message, payload);
  }
  Result<std::string> from_json(std::string_view json, std::string_view name) const override {
    const Result<const Message*> message = find_message(file_, name);
    const Result<std::string> indexes = message ? indexes_.of(**message) : message.error();
    if (!indexes) return invalid_record(indexes.error());
    TRY_ASSIGN(const std::string bytes, protobuf::from_json(**message, json));
    return *indexes + bytes;
  }

 private:
  static Error invalid_record(const Error& why) {
    return Error::complete(ErrorCode::invalid_record, "Protobuf", why.detail);
  }
  std::string printed(const DeclaredEntries& declared, bool normalized) const {
    const Result<std::string> text = print(file_, declared, normalized);
    return text ? *text : printed_;  // its blank lines may make it too large
  }

  Pool pool_;
  const File& file_;
  std::string printed_;
  Form form_;
  bool ambiguous_;
  Indexes indexes_;
};

const ProtobufSchema* as_protobuf(const Schema& schema) { return dynamic_cast<const ProtobufSchema*>(&schema); }

}  // namespace

const File* file_of(const Schema& schema) {
  const ProtobufSchema* own = as_protobuf(schema);
  return own ? &own->file() : nullptr;
}

const Indexes* indexes_of(const Schema& schema) {
  const ProtobufSchema* own = as_protobuf(schema);
  return own ? &own->indexes() : nullptr;
}

bool is_unclear(const Schema& schema) {
  const ProtobufSchema* own = as_protobuf(schema);
  return own && own->is_unclear();
}

std::string with_counting_note(const std::string& text) {
  return text + "\n// The indexes in records count the messages that are declared above, and no maps.\n";
}

std::vector<std::string> texts_to_store(const Schema& schema, const Arrival& arrival) {
  const ProtobufSchema* own = as_protobuf(schema);
  return own ? own->texts_to_store(arrival) : std::vector{schema.text(arrival.normalized)};
}

std::string local_name(const Message& message) {
  const std::string_view package = message.file()->package();
  return std::string(message.full_name()).substr(package.empty() ? 0 : package.size() + 1);
}

Result<const Message*> find_message(const File& file, std::string_view name) {
  if (file.message_type_count() == 0) return invalid("the schema has no message");
  if (name.empty()) return file.message_type(0);
  std::string wanted = (name[0] == '.' ? "" : ".") + std::string(name);
  std::ranges::replace(wanted, '$', '.');
  std::vector<const Message*> all(static_cast<size_t>(file.message_type_count())), by_end;
  for (size_t i = 0; i < all.size(); ++i) all[i] = file.message_type(static_cast<int>(i));
  std::vector<std::string> names;
  const Message* deepest = nullptr;
  for (size_t next = 0; next < all.size(); ++next) {
    const Message* message = all[next];
    if (message->map_key()) continue;
    for (int i = 0; i < message->nested_type_count(); ++i) all.push_back(message->nested_type(i));
    const std::string full = "." + std::string(message->full_name());
    if (full == wanted) return message;
    // Java's package and outer class need not have anything to do with the schema's package.
    if (wanted.ends_with("." + names.emplace_back(local_name(*message)))) deepest = message;
    if (full.ends_with(wanted)) by_end.push_back(message);
  }
  if (deepest || by_end.size() == 1) return deepest ? deepest : by_end[0];
  return invalid("the schema has no message " + json_text(name) +
                 name_hint(wanted.substr(wanted.rfind('.') + 1, 100), names));
}

}  // namespace weir::schema::protobuf

namespace weir::schema {

// The schema is what its printed text says: so all its forms give the same, and what is stored can be parsed again.
Result<SchemaPtr> parse_protobuf(std::string_view text, const Imports& imports) {
  std::string source(text);
  protobuf::Form form{};
  for (int round = 0; round < 3; ++round) {
    TRY_ASSIGN(protobuf::Linked linked, protobuf::Linker(imports).link(source));
    if (round == 0) form = linked.form;
    TRY_ASSIGN(std::string printed, protobuf::print(*linked.file, linked.declared, false));
    if (printed == source)
      return SchemaPtr(
          std::make_shared<protobuf::ProtobufSchema>(std::move(linked), std::move(printed), form, round == 0));
    source = std::move(printed);
  }
  return protobuf::invalid("the schema cannot be written as a .proto file; check it with protoc");
}

}  // namespace weir::schema
