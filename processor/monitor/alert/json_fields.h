#pragma once
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/text/json_text.h"
#include "base/text/json_writer.h"
#include "processor/monitor/series/series.h"

namespace simdjson::dom {
class element;
}

namespace weir::processor::alert {

/// Writes the fields of a struct as a JSON object. The structs of this folder name each field once, in
/// `fields(visitor)`, for writing and for reading. Fields that are empty, 0 or false are left out.
class JsonOut {
 public:
  void field(const char* name, const std::string& v) { add_if(!v.empty(), name, v); }
  void field(const char* name, int64_t v) { add_if(v != 0, name, v); }
  void field(const char* name, bool v) { add_if(v, name, v); }
  void field(const char* name, double v);
  void field(const char* name, const Labels& v);
  void field(const char* name, const std::vector<std::string>& v) { add_if(!v.empty(), name, v); }
  template <class T>
  void field(const char* name, const std::vector<T>& list) {
    if (list.empty()) return;
    writer_.key(name).begin_array();
    for (const T& element : list) writer_.raw(to_text(element));
    writer_.end_array();
  }
  template <class T>
  requires requires(T& v, JsonOut& out) { v.fields(out); }
  void field(const char* name, const T& v) {
    if (const std::string text = to_text(v); text != "{}") writer_.key(name).raw(text);
  }
  template <class T>
  static std::string to_text(const T& value) {
    JsonOut out;
    out.writer_.begin_object();
    const_cast<T&>(value).fields(out);  // which only reads here
    return out.writer_.end_object().take();
  }

 private:
  template <class T>
  void add_if(bool present, const char* name, const T& v) {
    if (present) writer_.field(name, v);
  }
  JsonWriter writer_;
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
