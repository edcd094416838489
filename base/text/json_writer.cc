#include "base/text/json_writer.h"

#include <charconv>
#include <cmath>
#include <string>
#include <string_view>

#include "base/text/json_text.h"

namespace weir {
namespace {

template <class T>
std::string number_text(T number) {
  char buffer[32];
  return {buffer, std::to_chars(buffer, buffer + sizeof(buffer), number).ptr};
}

}  // namespace

void JsonWriter::separate() {
  if (!first_) out_ += ',';
  first_ = false;
}

JsonWriter& JsonWriter::mark(char sign, bool opens) {
  if (opens) separate();
  out_ += sign;
  first_ = opens;
  return *this;
}

JsonWriter& JsonWriter::key(std::string_view name) {
  value(name).out_ += ':';
  first_ = true;
  return *this;
}

JsonWriter& JsonWriter::value(std::string_view text) {
  separate();
  out_ += '"';
  append_json_escaped(out_, text);
  out_ += '"';
  return *this;
}

JsonWriter& JsonWriter::value(double number) { return std::isfinite(number) ? raw(number_text(number)) : null(); }
JsonWriter& JsonWriter::value(int64_t number) { return raw(number_text(number)); }
JsonWriter& JsonWriter::value(uint64_t number) { return raw(number_text(number)); }

JsonWriter& JsonWriter::raw(std::string_view json) {
  separate();
  out_ += json;
  return *this;
}

std::string error_json(std::string_view code, std::string_view message) {
  JsonWriter w;
  w.begin_object().key("error").begin_object().field("code", code).field("message", message).end_object().end_object();
  return w.take();
}

}  // namespace weir
