#include "tools/cli/records/console_properties.h"

#include <map>
#include <utility>
#include <variant>

#include <fmt/format.h>

#include "base/text/ascii.h"
#include "base/text/name_hint.h"
#include "tools/admin/manage/errors.h"

namespace weir::cli {
namespace {

using PropertyVariables = std::map<std::string, std::variant<bool*, std::string*>>;

/// `otherwise` says what there is instead of an unknown property.
Status read_properties(const std::vector<std::string>& properties, const PropertyVariables& variables,
                       std::string_view otherwise) {
  for (const std::string& property : properties) {
    const size_t equals = property.find('=');
    if (equals == std::string::npos) return manage::usage("--property takes KEY=VALUE, such as key.separator=:");
    const std::string key = property.substr(0, equals), value = property.substr(equals + 1);
    const auto variable = variables.find(key);
    if (variable == variables.end()) {
      std::vector<std::string> known;
      for (const auto& entry : variables) known.push_back(entry.first);
      const std::string near = nearest_name(key, known);
      return manage::usage(fmt::format("--property {} is not supported; {}{}", key,
                                       near.empty() ? "" : fmt::format("did you mean `{}`? ", near), otherwise));
    }
    if (std::string* const* text = std::get_if<std::string*>(&variable->second))
      **text = value;
    else if (equals_ignore_case(value, "true") || equals_ignore_case(value, "false"))
      *std::get<bool*>(variable->second) = equals_ignore_case(value, "true");
    else
      return manage::usage(fmt::format("--property {}: expected true or false", property));
  }
  return {};
}

Result<std::string> form_of_deserializer(const std::string& name) {
  const std::map<std::string, std::string> forms = {{"String", ""},   {"ByteArray", ""},  {"Bytes", ""},
                                                    {"UUID", ""},     {"Short", "short"}, {"Integer", "int"},
                                                    {"Long", "long"}, {"Float", "float"}, {"Double", "double"}};
  if (name.empty()) return std::string();
  for (const auto& [type, form] : forms)
    if (name == "org.apache.kafka.common.serialization." + type + "Deserializer") return form;
  return manage::usage(
      fmt::format("the deserializer {} is not supported; see --decode, --key-format and --value-format", name));
}

}  // namespace

Result<FormatterProperties> parse_formatter_properties(const std::vector<std::string>& properties) {
  FormatterProperties out;
  if (properties.empty()) return out;
  RecordFormat::Columns& columns = out.columns.emplace();
  std::string keys, values;
  TRY(read_properties(properties,
                      {{"print.timestamp", &columns.timestamp},
                       {"print.partition", &columns.partition},
                       {"print.offset", &columns.offset},
                       {"print.headers", &columns.headers},
                       {"print.key", &columns.key},
                       {"print.value", &columns.value},
                       {"key.separator", &columns.separator},
                       {"line.separator", &columns.line_end},
                       {"headers.separator", &columns.header_separator},
                       {"null.literal", &columns.null},
                       {"key.deserializer", &keys},
                       {"value.deserializer", &values}},
                      "-f and --json choose what is printed, and --decode and --registry read schemas"));
  TRY_ASSIGN(out.key_format, form_of_deserializer(keys));
  TRY_ASSIGN(out.value_format, form_of_deserializer(values));
  return out;
}

Result<ReaderProperties> parse_reader_properties(const std::vector<std::string>& properties) {
  bool has_keys = false, has_headers = false, ignores_errors = false;
  std::string separator = "\t";
  constexpr std::string_view kOtherwise =
      "-H adds headers, -Z writes nulls, --encode uses a schema, and `--input records` takes whole records";
  TRY(read_properties(properties,
                      {{"parse.key", &has_keys},
                       {"parse.headers", &has_headers},
                       {"key.separator", &separator},
                       {"ignore.error", &ignores_errors}},
                      kOtherwise));
  if (has_headers) return manage::usage(fmt::format("--property parse.headers is not supported; {}", kOtherwise));
  if (!has_keys)
    return ReaderProperties{"", false, separator == "\t" ? "" : "key.separator has no effect without parse.key=true"};
  if (separator.empty()) return manage::usage("--property key.separator must not be empty");
  return ReaderProperties{std::move(separator), !ignores_errors, ""};
}

}  // namespace weir::cli
