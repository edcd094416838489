#include "processor/formats/protobuf/protobuf_from_columns.h"
#include "base/schema/protobuf_library.h"

#include <fmt/format.h>
#include <google/protobuf/descriptor.pb.h>
#include <re2/re2.h>

#include <algorithm>
#include <map>
#include <ranges>
#include <set>

namespace weir::processor::protobuf {

namespace {

constexpr const char* kDerivedMessage = "Record";

/// The messages that earlier versions have in one place, the newest first.
using Predecessors = std::vector<const Message*>;

const Field& element_of(const Field& field) { return field.is_map() ? *field.message_type()->map_value() : field; }

/// Those of the nested message `type`, which the field `name` has if there is one.
Predecessors predecessors_within(const Predecessors& outer, const std::string& type, const std::string& name = "") {
  Predecessors out;
  for (const Message* message : outer) {
    const Field* field = message->FindFieldByName(name);
    const Message* inner = field ? element_of(*field).message_type() : nullptr;
    if (!inner) inner = message->FindNestedTypeByName(type);
    if (inner) out.push_back(inner);
  }
  return out;
}

/// Gives out the numbers of one message.
class FieldNumbers {
 public:
  explicit FieldNumbers(const Predecessors& earlier) : newest_(earlier.empty() ? nullptr : earlier.front()) {
    std::set<int> taken;
    for (const Message* message : earlier) {
      for (int i = 0; i < message->field_count(); ++i) {
        const Field* field = message->field(i);
        // Release 0.3.0 could give a number to another field, which then keeps it.
        if (taken.insert(field->number()).second) by_name_.emplace(field->name(), field);
        highest_ = std::max(highest_, field->number());
      }
      for (int i = 0; i < message->reserved_range_count(); ++i)
        highest_ = std::max(highest_, message->reserved_range(i)->end - 1);
    }
  }

  /// `element` is the type of the column's values, as a .proto file names it.
  int take(const std::string& name, Type type, const std::string& element) {
    const auto found = by_name_.find(name);
    const Field* field = found == by_name_.end() ? nullptr : found->second;
    // The registry judges a change of the type, but only against the newest version.
    const bool keeps = field && (field->containing_type() == newest_ || has_type(*field, type, element));
    return *used_.insert(keeps ? field->number() : ++highest_).first;
  }

  /// Reserves all numbers up to the highest that were not taken.
  std::string reservations() const {
    std::string out;
    int next = 1;
    const auto reserve_below = [&](int end) {
      if (next < end) out += fmt::format("reserved {} to {};", next, end - 1);
      next = end + 1;
    };
    for (const int number : used_) reserve_below(number);
    reserve_below(highest_ + 1);
    return out;
  }

 private:
  static bool has_type(const Field& field, Type type, const std::string& element) {
    const std::string text = schema::protobuf::type_text(element_of(field));
    return field.is_repeated() == type.is_collection() && field.is_map() == (type.kind == TypeKind::map) &&
           (text == element || text.ends_with("." + element));
  }

  const Message* newest_;
  std::map<std::string, const Field*> by_name_;
  std::set<int> used_;
  int highest_ = 0;
};

class MessageOfColumns {
 public:
  Result<std::string> file(const std::vector<RecordField>& fields, const Predecessors& earlier) {
    TRY_ASSIGN(const std::string body, message(kDerivedMessage, fields, earlier));
    std::string out = "syntax = 'proto3';";
    for (const std::string& name : imports_) out += "import '" + name + ".proto';";
    return out + body;
  }

 private:
  std::string imported(const char* file, const char* name) {
    imports_.insert(file);
    return name;
  }

  std::string scalar(Type type) {
    if (type.is_any_timestamp()) return imported("google/protobuf/timestamp", ".google.protobuf.Timestamp");
    if (type.kind == TypeKind::time) return imported("google/type/timeofday", ".google.type.TimeOfDay");
    if (type.is_decimal()) return imported("confluent/type/decimal", ".confluent.type.Decimal");
    if (type == kDate) return imported("google/type/date", ".google.type.Date");
    if (type.is_integer()) return type == kBigint ? "int64" : "int32";
    if (type.is_float()) return type == kDouble ? "double" : "float";
    return type.is_boolean() ? "bool" : type.is_text() ? "string" : "bytes";  // binding refuses what does not fit
  }

  Result<std::string> message(const std::string& name, const std::vector<RecordField>& fields,
                              const Predecessors& earlier) {
    static const RE2 kName(R"([A-Za-z_]\w*)");
    FieldNumbers numbers(earlier);
    std::set<std::string> nested_names;
    std::string own, nested;
    for (const RecordField& f : fields) {
      if (!RE2::FullMatch(f.name, kName))
        return misfit("`" + f.name + "` cannot be a field of Protobuf: names consist of letters, digits and `_`");
      const TableColumn one = f.column->type.is_collection() ? f.column->element_column() : *f.column;
      std::string type = one.type == kRow ? f.name + "_Row" : scalar(one.type), options;
      const int number = numbers.take(f.name, f.column->type, type);
      if (one.type == kRow) {
        TRY_ASSIGN(const std::string inner,
                   message(type, fields_of_row(one), predecessors_within(earlier, type, f.name)));
        nested += inner;
        nested_names.insert(type);
      }
      if (one.type.is_decimal())
        options = fmt::format(
            "[(confluent.field_meta) = {{params: [{{key: 'precision', value: '{}'}}, {{key: 'scale', value: '{}'}}]}}]",
            one.type.precision, one.type.scale);
      if (f.column->type.kind == TypeKind::map)
        type = "map<string, " + type + ">";
      else if (f.column->type.kind == TypeKind::array)
        type.insert(0, "repeated ");
      else if (!one.not_null && one.type != kRow && type[0] != '.')
        type.insert(0, "optional ");
      own += fmt::format("{} {} = {} {};", type, f.name, number, options);
    }
    TRY_ASSIGN(const std::string gone, emptied_messages(earlier, nested_names));
    return "message " + name + "{" + numbers.reservations() + own + nested + gone + "}";
  }

  /// The message of a ROW that is gone stays without fields, because removing a message is incompatible.
  Result<std::string> emptied_messages(const Predecessors& earlier, std::set<std::string>& names) {
    std::string out;
    for (const Message* outer : earlier) {
      for (int i = 0; i < outer->nested_type_count(); ++i) {
        const Message& nested = *outer->nested_type(i);
        if (nested.options().map_entry() || !names.insert(std::string(nested.name())).second) continue;
        TRY_ASSIGN(const std::string text,
                   message(std::string(nested.name()), {}, predecessors_within(earlier, std::string(nested.name()))));
        out += text;
      }
    }
    return out;
  }

  std::set<std::string> imports_;
};

bool has_derived_type(const Field& field) {
  if (field.is_map() && field.message_type()->map_key()->type() != Field::TYPE_STRING) return false;
  static const RE2 kType(
      R"(int32|int64|float|double|bool|string|bytes|.*_Row|.*\b(protobuf\.Timestamp|type\.(TimeOfDay|Date|Decimal)))");
  return RE2::FullMatch(schema::protobuf::type_text(element_of(field)), kType);
}

/// Sets `typical` if the message has an optional field or the message of a ROW.
bool has_derived_shape(const Message& message, bool& typical) {
  if (message.enum_type_count() > 0 || message.real_oneof_decl_count() > 0 || message.reserved_name_count() > 0)
    return false;
  typical = typical || message.oneof_decl_count() > 0;
  for (int i = 0; i < message.field_count(); ++i) {
    const int before = message.field(i)->number() - 1;
    const bool follows_gap = before > 0 && !message.FindFieldByNumber(before) && !message.IsReservedNumber(before);
    if (follows_gap || !has_derived_type(*message.field(i))) return false;
  }
  for (int i = 0; i < message.nested_type_count(); ++i) {
    const Message& nested = *message.nested_type(i);
    if (nested.options().map_entry()) continue;
    if (!nested.name().ends_with("_Row") || !has_derived_shape(nested, typical)) return false;
    typical = true;
  }
  return true;
}

}  // namespace

bool looks_derived(const File& file) {
  bool typical = false;
  return schema::protobuf::is_proto3(file) && file.message_type_count() == 1 && file.enum_type_count() == 0 &&
         file.message_type(0)->full_name() == kDerivedMessage && has_derived_shape(*file.message_type(0), typical) &&
         typical;
}

Result<std::string> derived_schema(const std::vector<RecordField>& fields, const SchemaSource::Versions& earlier) {
  Predecessors messages;
  for (const schema::Registry::Entry& version : earlier)
    if (const File* file = schema::protobuf::file_of(*version.schema); file->message_type_count() > 0)
      messages.insert(messages.begin(), file->message_type(0));
  return MessageOfColumns().file(fields, messages);
}

}  // namespace weir::processor::protobuf
