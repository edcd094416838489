#include "processor/sql/samples/sampled_field.h"

#include <algorithm>

#include "base/text/ascii.h"
#include "base/text/printable.h"
#include "processor/expr/text.h"
#include "processor/formats/json/json_reader.h"

namespace weir::processor {
namespace {

constexpr size_t kSampledNameBytesMax = 200, kSampledTextBytesMax = 120;

void count_number(SampledField& field, const JsonReader::Value& number, int64_t& count) {
  ++count;
  field.has_fractions |= number.kind == JsonReader::Kind::real;
  field.only_text_fits |= number.kind == JsonReader::Kind::integer && !parse_int(number.text);
}

void count_text(SampledField& field, const std::string& text) {
  if (const auto number = quoted_number(text))
    count_number(field, *number, field.quoted);
  else
    ++(SampledField::is_placeholder(text) ? field.placeholders : field.texts);
}

bool add_fields(SampledField& object, std::string_view json, size_t record, size_t& all_fields, int depth) {
  bool all = true;
  JsonReader in(json);
  for (in.accept('{'); !in.accept('}'); in.accept(',')) {
    std::string name;
    in.name(name);
    const std::string_view value = in.raw_value();
    auto field = std::ranges::find(object.fields, name, &SampledField::name);
    if (field == object.fields.end()) {
      if (object.fields.size() == SampledField::kFieldsMax || all_fields == SampledField::kAllFieldsMax ||
          name.empty() || name.size() > kSampledNameBytesMax || printable(name) != name) {
        all = false;
        continue;
      }
      field = object.fields.insert(field, {name});
      ++all_fields;
    }
    if (!field->add(value, record, all_fields, depth + 1)) field->only_text_fits = true;
  }
  return all;
}

void add_elements(SampledField& array, std::string_view json, size_t record, size_t& all_fields, int depth) {
  array.element.resize(1);
  SampledField& element = array.element[0];
  JsonReader in(json);
  for (in.accept('['); !in.accept(']'); in.accept(',')) {
    if (!element.add(in.raw_value(), record, all_fields, depth + 1)) element.only_text_fits = true;
    element.scalars.clear();
  }
}

}  // namespace

bool SampledField::add(std::string_view json, size_t record, size_t& all_fields, int depth) {
  if (objects + arrays == 0 && (json.starts_with('{') || json.starts_with('[')))
    first_composite = json.substr(0, kSampledTextBytesMax);
  if (JsonReader(json).accept('{')) {
    ++objects;
    return depth < kDepthMax && add_fields(*this, json, record, all_fields, depth);
  }
  if (JsonReader(json).accept('[')) {
    ++arrays;
    if (depth < kDepthMax) add_elements(*this, json, record, all_fields, depth);
    return depth < kDepthMax;
  }
  JsonReader::Value value;
  JsonReader(json).value(value);
  if (value.kind == JsonReader::Kind::null) return true;
  if (value.kind == JsonReader::Kind::boolean)
    ++booleans;
  else if (value.kind == JsonReader::Kind::string)
    count_text(*this, value.text);
  else
    count_number(*this, value, numbers);
  scalars.push_back({record, value.text.substr(0, kSampledTextBytesMax)});
  return true;
}

bool SampledField::is_placeholder(std::string_view text) {
  return std::ranges::any_of(std::initializer_list<std::string_view>{"", "-", "n/a", "null", "none", "nan"},
                             [&](std::string_view word) { return equals_ignore_case(text, word); });
}

SampledField::Kind SampledField::kind() const {
  if (only_text_fits) return Kind::text;
  for (const Kind candidate : {Kind::number, Kind::boolean, Kind::object, Kind::array})
    if (2 * (values() - misfits(candidate)) > values() - placeholders) return candidate;
  return Kind::text;
}

int64_t SampledField::misfits(Kind as) const {
  switch (as) {
    case Kind::text:
      return 0;
    case Kind::boolean:
      return values() - booleans;
    case Kind::number:
      return values() - numbers - quoted;
    case Kind::object:
      return values() - objects;
    case Kind::array:
      return values() - arrays;
  }
  return 0;
}

}  // namespace weir::processor
