#pragma once
#include <simdjson.h>

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "base/util/result.h"

namespace weir {

/// Reads the fields of a JSON object: the counterpart of JsonWriter for a struct that names them in `fields()`. A
/// field that is missing, null or of another type keeps its value.
class JsonFields {
 public:
  /// What is an error besides: nothing, a field of another type, or also an unknown field.
  enum class Check : uint8_t { none, types, names };

  JsonFields() = default;
  explicit JsonFields(simdjson::dom::object object) : object_(object) {}

  /// Calls `name_fields` with a reader. Errors: invalid_request, also if `json` is not an object.
  template <class F>
  static Status parse(std::string_view json, Check check, const F& name_fields) {
    const auto bad = [](const std::string& why) { return Error(ErrorCode::invalid_request, "JSON", why); };
    simdjson::dom::parser parser;
    JsonFields reader;
    if (json.empty() || parser.parse(json.data(), json.size()).get(reader.object_))
      return bad("a JSON object is expected");
    name_fields(reader);
    if (check != Check::none && !reader.wrong_.empty())
      return bad("'" + std::string(reader.wrong_) + "' has the wrong type");
    for (const auto entry : reader.object_)
      if (check == Check::names && std::ranges::count(reader.names_, entry.key) == 0)
        return bad("there is no field '" + std::string(entry.key.substr(0, 100)) + "'");
    return {};
  }
  template <class T>
  static Result<T> parse(std::string_view json, Check check = Check::none) {
    T out;
    TRY(parse(json, check, [&](JsonFields& reader) { out.fields(reader); }));
    return out;
  }

  /// `into` is const only because `fields()` also serves the writer.
  template <class T>
  JsonFields& field(std::string_view name, const T& into) {
    names_.push_back(name);
    Element value;
    if (!object_[name].get(value) && !value.is_null() && !read(value, const_cast<T&>(into))) wrong_ = name;
    return *this;
  }

 private:
  using Element = simdjson::dom::element;
  static bool read(Element from, bool& to) { return !from.get(to); }
  static bool read(Element from, int64_t& to) { return !from.get(to); }
  static bool read(Element from, double& to) { return !from.get(to); }
  static bool read(Element from, int32_t& to) {
    int64_t wide = 0;
    if (!read(from, wide) || !std::in_range<int32_t>(wide)) return false;
    to = static_cast<int32_t>(wide);
    return true;
  }
  static bool read(Element from, std::string& to) {
    std::string_view text;
    if (from.get(text)) return false;
    to = text;
    return true;
  }
  template <class T>
  bool read(Element from, std::optional<T>& to) {
    T value{};
    if (!read(from, value)) return false;
    to = std::move(value);
    return true;
  }
  template <class T>
  bool read(Element from, std::vector<T>& to) {
    simdjson::dom::array list;
    if (from.get(list)) return false;
    bool all = true;
    for (const Element element : list) {
      if (T value{}; read(element, value))
        to.push_back(std::move(value));
      else
        all = false;
    }
    return all;
  }
  /// An object of strings, in which numbers and booleans count as their text.
  static bool read(Element from, std::map<std::string, std::string>& to) {
    simdjson::dom::object members;
    if (from.get(members)) return false;
    for (const auto member : members) {
      std::string& text = to[std::string(member.key)];
      if (member.value.is_number() || member.value.is_bool())
        text = simdjson::minify(member.value);
      else if (!read(member.value, text))
        return false;
    }
    return true;
  }
  /// Labels are an object of strings.
  template <class T>
  requires requires(std::vector<T>& labels, std::string_view text) { set_label(labels, text, text); }
  bool read(Element from, std::vector<T>& to) {
    simdjson::dom::object members;
    if (from.get(members)) return false;
    for (const auto member : members)
      if (std::string_view text; !member.value.get(text)) set_label(to, member.key, text);
    return true;
  }
  /// An enum is read by the parse_name() beside it.
  template <class T>
  requires std::is_enum_v<T>
  bool read(Element from, T& to) {
    std::string_view name;
    return !from.get(name) && parse_name(name, to);
  }
  template <class T>
  bool read(Element from, T& to) {
    JsonFields inner;
    if (from.get(inner.object_)) return false;
    to.fields(inner);
    if (!inner.wrong_.empty()) wrong_ = inner.wrong_;
    return true;
  }

  simdjson::dom::object object_;
  std::vector<std::string_view> names_;
  std::string_view wrong_;
};

}  // namespace weir
