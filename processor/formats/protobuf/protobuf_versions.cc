#include "processor/formats/protobuf/protobuf_versions.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "processor/formats/protobuf/protobuf_lineage.h"

namespace weir::processor::protobuf {

using schema::protobuf::file_of;

namespace {

std::string_view name_in(const SchemaSource::Versions& versions, const Value& value) {
  for (const schema::Registry::Entry& version : versions) {
    const File* file = file_of(*version.schema);
    if (const auto* type = file ? file->pool()->FindEnumTypeByName(value.field->enum_type()->full_name()) : nullptr)
      if (const auto* named = type->FindValueByNumber(static_cast<int>(value.whole))) return named->name();
  }
  return {};
}

}  // namespace

SchemaSource::Versions only_protobuf(SchemaSource::Versions versions) {
  std::erase_if(versions, [](const schema::Registry::Entry& version) { return !file_of(*version.schema); });
  return versions;
}

void Versions::begin_batch() {
  new_batch_ = true;
  changes_type_.clear();
}

void Versions::note_newest() {
  if (newest_ >= 0) return;
  if (const auto versions = format_.registry.source->versions(false); !versions.empty()) newest_ = versions.back().id;
}

void Versions::follow_subject() {
  const SchemaSource::Versions versions = format_.registry.source->versions(false);
  if (versions.empty() || std::exchange(newest_, versions.back().id) == versions.back().id) return;
  plain_.reset();
  by_id_.clear();
  history_.clear();
  remembered_ = 0;
  follows_subject_ = false;
}

SchemaSource::Versions Versions::own_schema() const {
  const auto own = schema::parse(schema::Kind::protobuf, format_.schema);
  return own ? SchemaSource::Versions{{-1, *own}} : SchemaSource::Versions();
}

SchemaSource::Versions Versions::whole_history() {
  note_newest();
  return only_protobuf(format_.registry.source->current_versions({.with_deleted = true}));
}

Result<Binding> Versions::bind_oldest(SchemaSource::Versions versions) {
  Result<Binding> out = misfit(
      "the record names no schema, and the subject has none of Protobuf; add one with `weir schema add`, or set "
      "'protobuf.schema'");
  versions_ = only_protobuf(std::move(versions));
  for (const schema::Registry::Entry& version : versions_) {
    out = bind_exactly(*version.schema, format_.message, fields_);
    if (!out) continue;
    plain_version_ = version;
    TRY(check_numbers_agree(versions_, version.id, *out));
    break;
  }
  return out;
}

Result<Binding> Versions::bind_plain() {
  if (!format_.schema.empty()) return bind_oldest(own_schema());
  follows_subject_ = true;
  note_newest();
  if (Result<Binding> out = bind_oldest(format_.registry.source->versions(true))) return out;
  return bind_oldest(format_.registry.source->current_versions({}));
}

Versions::Known Versions::known(const schema::SchemaPtr& schema) const {
  Known out{schema, schema::protobuf::indexes_of(*schema)};
  // A table that drops unreadable records may pick its message from a topic with several.
  if (!out.indexes || format_.message.empty() || format_.ignore_parse_errors) return out;
  if (const auto named = schema::protobuf::find_message(*file_of(*schema), format_.message)) out.expected = *named;
  return out;
}

Result<Binding> Versions::bind_prefixed(schema::SchemaId id, const Message& message) {
  if (!format_.message.empty())
    if (const auto wanted = schema::protobuf::find_message(*message.file(), format_.message);
        !wanted || *wanted != &message)
      return misfit("the record holds the message " + std::string(message.full_name()) +
                    ", and the table names another");
  bool has_history = std::ranges::count(history_, id, &schema::Registry::Entry::id) > 0;
  return bind_version(message, fields_, [&](const Message& in, const std::string& name) {
    if (!std::exchange(has_history, true)) history_ = format_.schema.empty() ? whole_history() : own_schema();
    const std::optional<const Field*> field = renamed_field(history_, id, in, name);
    if (!field && format_.schema.empty()) follows_subject_ = true;
    return field.value_or(nullptr);
  });
}

Result<Binding*> Versions::binding_for(std::string_view& record) {
  constexpr size_t kRememberedMax = 256;
  if (std::exchange(new_batch_, false) && follows_subject_) follow_subject();
  const auto pointer = [](Result<Binding>& found) { return found ? Result<Binding*>(&*found) : found.error(); };
  const std::optional<schema::SchemaId> id = schema::id_in_prefix(record);  // no tag is zero
  if (!id) return pointer(plain_ ? *plain_ : plain_.emplace(bind_plain()));
  record.remove_prefix(schema::kPrefixBytes);
  if (remembered_ > kRememberedMax) {
    by_id_.clear();
    remembered_ = 0;
  }
  auto found = by_id_.find(*id);
  if (found == by_id_.end()) {
    TRY_ASSIGN(const schema::SchemaPtr schema, format_.registry.source->by_id(*id));  // it may be registered later
    found = by_id_.emplace(*id, known(schema)).first;
    ++remembered_;
  }
  Known& written = found->second;
  if (!written.indexes)
    return misfit(fmt::format("the record's schema {} is not Protobuf's; change the table's 'format'", *id));
  const Result<const Message*> message = written.indexes->take(record, written.expected);
  if (message.code() == ErrorCode::unsupported)
    return Error::complete(message.code(), "Protobuf", fmt::format("schema {}: {}", *id, message.error().detail));
  if (!message) return misfit(fmt::format("the record names no message of its schema {}", *id));
  auto bound = written.messages.find(*message);
  if (bound == written.messages.end()) {
    bound = written.messages.emplace(*message, bind_prefixed(*id, **message)).first;
    ++remembered_;
  }
  return pointer(bound->second);
}

std::string_view Versions::later_name(const Value& value) {
  if (const std::string_view name = name_in(versions_, value); !name.empty()) return name;
  const auto names_it = [&](const SchemaSource::Versions& versions) -> Status {
    if (!name_in(versions, value).empty()) return {};
    return misfit(
        fmt::format("no version names the value {} of {}; register one that does, or declare the field as INT",
                    value.whole, value.field->enum_type()->full_name()));
  };
  versions_ = only_protobuf(format_.registry.source->current_versions({.check = names_it}));
  return name_in(versions_, value);
}

bool Versions::is_cut(const Value& value) {
  if (value.cut_bits == 0) return false;
  if (const auto found = changes_type_.find(value.field); found != changes_type_.end()) return found->second;
  const auto changes = [&] { return changes_type(versions_, plain_version_.id, *value.field); };
  if (!changes()) versions_ = only_protobuf(format_.registry.source->current_versions({}));
  return changes_type_[value.field] = changes();
}

const Field* Versions::cut_field(const Message& message, std::string_view bytes) {
  FieldValues values;
  for (std::vector open{std::pair(&message, bytes)}; !open.empty();) {
    const auto [type, content] = open.back();
    open.pop_back();
    if (!values.read(*type, content)) continue;
    for (const Value& value : values.all()) {
      if (is_cut(value)) return value.field;
      if (value.field->message_type()) open.emplace_back(value.field->message_type(), value.bytes);
    }
  }
  return nullptr;
}

}  // namespace weir::processor::protobuf
