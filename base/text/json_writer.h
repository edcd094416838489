#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

namespace weir {

/// Writes one JSON document into a string. It places the commas; the caller balances begin and end. In text that is not
/// valid UTF-8, each bad byte becomes U+FFFD (a browser would close the WebSocket over one bad byte). NaN and infinity
/// become null.
class JsonWriter {
 public:
  JsonWriter& begin_object() { return mark('{', true); }
  JsonWriter& end_object() { return mark('}', false); }
  JsonWriter& begin_array() { return mark('[', true); }
  JsonWriter& end_array() { return mark(']', false); }
  JsonWriter& key(std::string_view name);

  JsonWriter& value(std::string_view text);
  JsonWriter& value(const char* text) { return value(std::string_view(text)); }
  JsonWriter& value(const std::string& text) { return value(std::string_view(text)); }
  JsonWriter& value(bool flag) { return raw(flag ? "true" : "false"); }
  JsonWriter& value(double number);
  JsonWriter& value(int64_t number);
  JsonWriter& value(int32_t number) { return value(static_cast<int64_t>(number)); }
  JsonWriter& value(uint64_t number);
  /// An enum is written as its letter if its values are letters, and otherwise as its name_of().
  template <class T>
  requires std::is_enum_v<T> JsonWriter& value(T named) {
    if constexpr (std::is_same_v<std::underlying_type_t<T>, char>)
      return value(std::string(1, static_cast<char>(named)));
    else
      return value(name_of(named));
  }
  JsonWriter& null() { return raw("null"); }
  /// Writes a value that already is JSON.
  JsonWriter& raw(std::string_view json);

  template <class T>
  JsonWriter& value(const std::optional<T>& maybe) {
    return maybe ? value(*maybe) : null();
  }
  template <class T>
  JsonWriter& value(const std::vector<T>& list) {
    begin_array();
    for (const auto& element : list) value(element);
    return end_array();
  }
  /// An object with the fields that its `fields()` names (views.h).
  template <class T>
  requires requires(const T& object, JsonWriter& w) { object.fields(w); }
  JsonWriter& value(const T& object) {
    begin_object();
    object.fields(*this);
    return end_object();
  }
  template <class T>
  JsonWriter& field(std::string_view name, const T& v) {
    return key(name).value(v);
  }

  const std::string& text() const { return out_; }
  std::string take() { return std::move(out_); }

 private:
  void separate();
  JsonWriter& mark(char sign, bool opens);
  std::string out_;
  bool first_ = true;
};

/// `{"error":{"code":…,"message":…}}`
std::string error_json(std::string_view code, std::string_view message);

}  // namespace weir
