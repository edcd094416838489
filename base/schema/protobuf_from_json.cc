#include <fmt/format.h>
#include <fmt/ranges.h>
#include <google/protobuf/util/time_util.h>
#include <re2/re2.h>

#include <charconv>
#include <cmath>
#include <set>

#include "base/schema/json_tree.h"
#include "base/schema/protobuf_library.h"
#include "base/schema/protobuf_wire.h"
#include "base/text/base64.h"
#include "base/text/json_text.h"
#include "base/text/name_hint.h"
#include "base/text/shortened.h"

namespace weir::schema::protobuf {

namespace {

template <class T>
bool parse_real(std::string_view text, Value& out) {
  T v = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), v);
  out.set_real(v);
  return error == std::errc() && end == text.data() + text.size();
}

/// Also takes 1.0 and 1e3.
bool parse_whole(std::string_view text, Value& out) {
  return parse_key(text, out) ||
         (parse_real<double>(text, out) && std::abs(out.real()) < 0x1p53 && out.real() == std::trunc(out.real()) &&
          parse_key(std::to_string(static_cast<int64_t>(out.real())), out));
}

bool takes_null(const Field& field) {
  if (field.message_type()) return meaning_of(*field.message_type()) == Meaning::json_value;
  return field.enum_type() && field.enum_type()->full_name() == "google.protobuf.NullValue";
}

/// `bytes` holds what `out` points to, if `json` does not.
bool parse_scalar(const JsonTree& json, Value& out, std::string& bytes) {
  const Field& field = *out.field;
  if (json.is_null()) return takes_null(field);
  switch (field.type()) {
    case Field::TYPE_STRING:
      return json.is_string() && parse_key(json.text, out);
    case Field::TYPE_BOOL:
      return json.is_boolean() && parse_key(json.text, out);
    case Field::TYPE_FLOAT:
      return parse_real<float>(json.text, out);
    case Field::TYPE_DOUBLE:
      return parse_real<double>(json.text, out);
    case Field::TYPE_BYTES: {
      std::string text = json.text + std::string(-json.text.size() % 4, '=');
      for (char& c : text) c = c == '-' ? '+' : c == '_' ? '/' : c;  // the alphabet for URLs
      return json.is_string() && decode_base64(text, bytes) && parse_key(bytes, out);
    }
    case Field::TYPE_ENUM:
      if (const auto* named = field.enum_type()->FindValueByName(json.text)) {
        out.whole = named->number();
        return true;
      }
      return parse_whole(json.text, out) &&
             (is_proto3(*field.file()) || field.enum_type()->FindValueByNumber(static_cast<int>(out.whole)));
    default:
      return parse_whole(json.text, out);
  }
}

class MessageOfJson {
 public:
  Status message(std::string& out, const Message& type, const JsonTree& json, int depth) {
    if (depth > kDepthMax) return wrong(fmt::format("is nested more than {} levels deep", kDepthMax));
    const Meaning meaning = meaning_of(type);
    if (meaning == Meaning::wrapper || meaning == Meaning::json_collection)
      return value(out, *type.field(0), json, depth);
    if (meaning == Meaning::json_value) {
      const int choice = json.is_null()      ? 0
                         : json.is_number()  ? 1
                         : json.is_string()  ? 2
                         : json.is_boolean() ? 3
                         : json.is_object()  ? 4
                                             : 5;
      return value(out, *type.field(choice), json, depth);
    }
    if (json.is_object()) return members(out, type, json, depth);
    if (meaning == Meaning::timestamp) return time<pb::Timestamp>(out, json, "a time such as \"2026-01-31T12:00:00Z\"");
    if (meaning == Meaning::duration) return time<pb::Duration>(out, json, "a duration such as \"1.5s\"");
    return mismatch("an object", json);
  }

 private:
  struct Names {
    std::map<std::string, const Field*> in_json;
    std::vector<const Field*> required;
  };

  Error wrong(const std::string& what) const {
    const std::string place = path_.empty()
                                  ? "the message"
                                  : "field " + json_text(shortened(fmt::to_string(fmt::join(path_, ".")), 200));
    return Error::complete(ErrorCode::invalid_record, "Protobuf", place + " " + what);
  }
  Error mismatch(const std::string& wanted, const JsonTree& json, const std::string& hint = {}) const {
    return wrong("must be " + wanted + ", not " + shortened(json.dump(), 60) + hint);
  }
  template <class Owner, class Part>
  static std::string hint(const std::string& name, const Owner& owner, const Part* (Owner::*at)(int) const, int count) {
    std::vector<std::string> names(static_cast<size_t>(std::min(count, 1000)));
    for (int i = 0; std::string & known : names) known = (owner.*at)(i++)->name();
    return name_hint(name.substr(0, 100), names);
  }

  template <class Time>
  Status time(std::string& out, const JsonTree& json, const char* wanted) const {
    static const RE2 kForms(R"(-?\d{1,12}(\.\d{1,9})?s|\d{4}-[\d\-:.T+Z]+)");  // libprotobuf overlooks overflows
    Time parsed;
    try {
      if (RE2::FullMatch(json.text, kForms) && pb::util::TimeUtil::FromString(json.text, &parsed) &&
          parsed.AppendToString(&out))
        return {};
    } catch (const FailedCheck&) {  // its zone moves it out of the years 1 to 9999
    }
    return mismatch(wanted, json);
  }

  Status single(std::string& out, const Field& field, const JsonTree& json, int depth) {
    std::string bytes;
    Value v{&field};
    if (field.message_type()) {
      TRY(message(bytes, *field.message_type(), json, depth + 1));
      v.bytes = bytes;
    } else if (!parse_scalar(json, v, bytes)) {
      if (const auto* e = field.enum_type())
        return mismatch("a value of " + std::string(e->name()), json,
                        hint(json.text, *e, &pb::EnumDescriptor::value, e->value_count()));
      return mismatch(field.type() == Field::TYPE_BYTES ? "bytes in base64" : "of type " + type_text(field), json);
    }
    append_value(out, v);
    return {};
  }

  Status value(std::string& out, const Field& field, const JsonTree& json, int depth) {
    if (!field.is_repeated()) return single(out, field, json, depth);
    if (field.is_map() ? !json.is_object() : !json.is_array())
      return mismatch(field.is_map() ? "an object" : "an array", json);
    const size_t start = out.size();
    for (const JsonTree& item : json.items) {
      path_.push_back(field.is_map() ? item.name : std::to_string(&item - json.items.data()));
      if (field.is_map()) {
        Value key{field.message_type()->map_key()};
        if (!parse_key(item.name, key)) return wrong("needs a key of type " + type_text(*key.field));
        std::string entry;
        append_value(entry, key);
        TRY(single(entry, *field.message_type()->map_value(), item, depth));
        append_value(out, {&field, 0, entry});
      } else {
        TRY(single(out, field, item, depth));
      }
      path_.pop_back();
    }
    end_repeated(out, start, field);
    return {};
  }

  Status members(std::string& out, const Message& type, const JsonTree& json, int depth) {
    const auto [known, first] = names_.try_emplace(&type);
    Names& names = known->second;
    for (int i = 0; first && i < type.field_count(); ++i) {
      names.in_json.emplace(type.field(i)->json_name(), type.field(i));
      if (type.field(i)->is_required()) names.required.push_back(type.field(i));
    }
    std::map<int, std::string> by_number;  // equal keys must give equal bytes, to reach the same partition
    std::set<int> oneofs;
    for (const JsonTree& member : json.items) {
      const std::string& name = path_.emplace_back(member.name);
      const Field* field = type.FindFieldByName(name);
      if (!field && names.in_json.contains(name)) field = names.in_json[name];
      if (!field && name.starts_with('[') && name.ends_with(']'))
        field = type.file()->pool()->FindExtensionByName(name.substr(1, name.size() - 2));
      if (!field || field->containing_type() != &type)
        return wrong("is not in the message " + std::string(type.name()) +
                     hint(name, type, &Message::field, type.field_count()));
      if (!member.is_null() || (!field->is_repeated() && takes_null(*field))) {
        if (by_number.contains(field->number())) return wrong("is given twice");
        if (const auto* oneof = field->containing_oneof(); oneof && !oneofs.insert(oneof->index()).second)
          return wrong("is the second of the oneof " + std::string(oneof->name()) + "; give only one");
        TRY(value(by_number[field->number()], *field, member, depth));
      }
      path_.pop_back();
    }
    for (const Field* field : names.required)
      if (!by_number.contains(field->number())) return wrong("lacks the required field " + json_text(field->name()));
    for (const auto& field : by_number) out += field.second;
    return {};
  }

  std::vector<std::string> path_;
  std::map<const Message*, Names> names_;  // only looked up
};

}  // namespace

Result<std::string> from_json(const Message& message, std::string_view json) {
  TRY_ASSIGN(const JsonTree tree, parse_json(json, 2 * kDepthMax + 2, ErrorCode::invalid_record));
  std::string out;
  TRY(MessageOfJson().message(out, message, tree, 0));
  return out;
}

}  // namespace weir::schema::protobuf
