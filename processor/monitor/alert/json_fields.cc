#include "processor/monitor/alert/json_fields.h"

#include <simdjson.h>
#include <cmath>

#include "processor/monitor/series/labels.h"

namespace weir::processor::alert {

namespace dom = simdjson::dom;

void JsonOut::field(const char* name, double v) { add_if(v != 0 && std::isfinite(v), name, v); }

void JsonOut::field(const char* name, const Labels& v) {
  if (!v.empty()) writer_.key(name).raw(labels_json(v));
}

void JsonIn::field(const char* name, std::string& v) {
  std::string_view text;
  if (object_[name].get(text) == simdjson::SUCCESS) v = text;
}

void JsonIn::field(const char* name, int64_t& v) {
  int64_t number = 0;
  if (object_[name].get(number) == simdjson::SUCCESS) v = number;
}

void JsonIn::field(const char* name, bool& v) {
  bool flag = false;
  if (object_[name].get(flag) == simdjson::SUCCESS) v = flag;
}

void JsonIn::field(const char* name, double& v) {
  double number = 0;
  if (object_[name].get(number) == simdjson::SUCCESS) v = number;
}

void JsonIn::field(const char* name, Labels& v) {
  dom::object members;
  if (object_[name].get(members) != simdjson::SUCCESS) return;
  for (auto [key, value] : members) {
    std::string_view text;
    if (value.get(text) == simdjson::SUCCESS) set_label(v, key, text);
  }
}

void JsonIn::field(const char* name, std::vector<std::string>& v) {
  dom::array elements;
  if (object_[name].get(elements) != simdjson::SUCCESS) return;
  for (dom::element e : elements) {
    std::string_view text;
    if (e.get(text) == simdjson::SUCCESS) v.emplace_back(text);
  }
}

void JsonIn::each(const char* name, void* to, void (*read)(void* to, JsonIn& in)) {
  dom::array elements;
  if (object_[name].get(elements) != simdjson::SUCCESS) return;
  for (dom::element e : elements) {
    JsonIn in(e);
    if (e.is_object()) read(to, in);
  }
}

void JsonIn::inside(const char* name, void* to, void (*read)(void* to, JsonIn& in)) {
  dom::element e;
  if (object_[name].get(e) != simdjson::SUCCESS || !e.is_object()) return;
  JsonIn in(e);
  read(to, in);
}

bool JsonIn::parse(std::string_view text, void* to, void (*read)(void* to, JsonIn& in)) {
  dom::parser parser;
  dom::element e;
  if (parser.parse(text.data(), text.size()).get(e) != simdjson::SUCCESS || !e.is_object()) return false;
  JsonIn in(e);
  read(to, in);
  return true;
}

}  // namespace weir::processor::alert
