#include "processor/expr/flat_json.h"

#include <simdjson.h>

#include "processor/expr/text.h"

namespace weir::processor {

Result<std::span<const JsonField>> parse_flat_json(std::string_view json) {
  using simdjson::ondemand::json_type;
  static thread_local simdjson::ondemand::parser parser;
  static thread_local std::string padded;
  static thread_local std::vector<JsonField> out;
  padded.assign(json).append(simdjson::SIMDJSON_PADDING, ' ');
  out.clear();
  simdjson::ondemand::document document;
  simdjson::ondemand::object object;
  const ErrorCode malformed = ErrorCode::malformed;
  if (parser.iterate(padded.data(), json.size(), padded.size()).get(document) || document.get_object().get(object))
    return malformed;
  for (auto field : object) {
    std::string_view name, text;
    json_type type{};
    if (field.unescaped_key().get(name)) return malformed;
    JsonField& f = out.emplace_back();
    f.name = name;
    simdjson::ondemand::value value;
    if (field.value().get(value) || value.type().get(type)) return malformed;
    if (type == json_type::string ? value.get_string().get(text) : simdjson::to_json_string(value).get(text))
      return malformed;
    f.text = type == json_type::string ? text : trim_blanks(text);
    f.kind = type == json_type::null      ? JsonField::Kind::null
             : type == json_type::boolean ? JsonField::Kind::boolean
             : type == json_type::number  ? JsonField::Kind::number
             : type == json_type::string  ? JsonField::Kind::string
                                          : JsonField::Kind::nested;
  }
  return std::span<const JsonField>(out);
}

}  // namespace weir::processor
