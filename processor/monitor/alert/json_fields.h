#pragma once
#include <cmath>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/text/json_fields.h"
#include "base/text/json_text.h"
#include "base/text/json_writer.h"
#include "processor/monitor/series/labels.h"

namespace weir::processor::alert {

/// Writes the fields of a struct as a JSON object. The structs of this folder name each field once, in
/// `fields(visitor)`, for writing and for reading. Fields that are empty, 0 or false are left out.
class JsonOut {
 public:
  void field(const char* name, const std::string& v) { add_if(!v.empty(), name, v); }
  void field(const char* name, int64_t v) { add_if(v != 0, name, v); }
  void field(const char* name, bool v) { add_if(v, name, v); }
  void field(const char* name, double v) { add_if(v != 0 && std::isfinite(v), name, v); }
  void field(const char* name, const Labels& v) {
    if (!v.empty()) writer_.key(name).raw(labels_json(v));
  }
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

template <class T>
std::string to_json(const T& value) {
  return JsonOut::to_text(value);
}
/// False if the text is not a JSON object. Fields that are missing or have another type keep their values.
template <class T>
bool from_json(std::string_view text, T& value) {
  return JsonFields::parse(text, JsonFields::Check::none, [&](JsonFields& in) { value.fields(in); }).ok();
}

}  // namespace weir::processor::alert
