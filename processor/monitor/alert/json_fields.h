#pragma once
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/text/json_text.h"
#include "processor/monitor/series/series.h"

namespace simdjson::dom {
class element;
}

namespace weir::processor::alert {

/// Writes the fields of a struct as a JSON object. The structs of this folder name each field once, in
/// `fields(visitor)`, for writing and for reading. Fields that are empty, 0 or false are left out.
class JsonOut {
 public:
  void field(const char* name, const std::string& v) { v.empty() ? void() : add(name, json_text(v)); }
  void field(const char* name, int64_t v) { v == 0 ? void() : add(name, std::to_string(v)); }
  void field(const char* name, bool v) { v ? add(name, "true") : void(); }
  void field(const char* name, double v);
  void field(const char* name, const Labels& v);
  void field(const char* name, const std::vector<std::string>& v);
  template <class T>
  void field(const char* name, const std::vector<T>& list) {
    std::string text;
    for (const T& element : list) text += (text.empty() ? "" : ",") + to_text(element);
    if (!list.empty()) add(name, "[" + text + "]");
  }
  template <class T>
  requires requires(T& v, JsonOut& out) { v.fields(out); }
  void field(const char* name, const T& v) {
    if (const std::string text = to_text(v); text != "{}") add(name, text);
  }
  template <class T>
  static std::string to_text(const T& value) {
    JsonOut out;
    const_cast<T&>(value).fields(out);  // which only reads here
    return "{" + out.text_ + "}";
  }

 private:
  void add(const char* name, std::string_view json);
  std::string text_;
};

/// Reads such an object. Fields that are missing or have another type keep their defaults.
class JsonIn {
 public:
  explicit JsonIn(const simdjson::dom::element& object) : object_(object) {}
  void field(const char* name, std::string& v);
  void field(const char* name, int64_t& v);
  void field(const char* name, bool& v);
  void field(const char* name, double& v);
  void field(const char* name, Labels& v);
  void field(const char* name, std::vector<std::string>& v);
  template <class T>
  void field(const char* name, std::vector<T>& list) {
    each(name, &list, [](void* to, JsonIn& in) { static_cast<std::vector<T>*>(to)->emplace_back().fields(in); });
  }
  template <class T>
  requires requires(T& v, JsonIn& in) { v.fields(in); }
  void field(const char* name, T& v) {
    inside(name, &v, [](void* to, JsonIn& in) { static_cast<T*>(to)->fields(in); });
  }
  /// False if the text is not a JSON object; then nothing is read.
  static bool parse(std::string_view text, void* to, void (*read)(void* to, JsonIn& in));

 private:
  void each(const char* name, void* to, void (*read)(void* to, JsonIn& in));
  void inside(const char* name, void* to, void (*read)(void* to, JsonIn& in));
  const simdjson::dom::element& object_;
};

template <class T>
std::string to_json(const T& value) {
  return JsonOut::to_text(value);
}
template <class T>
bool from_json(std::string_view text, T& value) {
  return JsonIn::parse(text, &value, [](void* to, JsonIn& in) { static_cast<T*>(to)->fields(in); });
}

}  // namespace weir::processor::alert
