#include <fmt/format.h>

#include <sstream>

#include "base/schema/protobuf_source.h"
#include "base/schema/protobuf_wire.h"
#include "base/text/split.h"

namespace weir::schema::protobuf {

namespace {

/// "a, b" as "a = 1; b = 2;".
std::string numbered(const char* list, int first) {
  std::string out;
  for (const std::string_view item : split_at(list, ',')) out += fmt::format("{} = {};", item, first++);
  return out;
}

std::map<std::string, std::string> built_in_files() {
  const auto message = [](const char* name, const char* fields, const char* more = "") {
    return fmt::format("message {} {{ {} {} }}", name, numbered(fields, 1), more);
  };
  const auto enumeration = [](const char* name, const char* values) {
    return fmt::format("enum {} {{ {} }}", name, numbered(values, 0));
  };
  const auto uses = [](const char* name) { return fmt::format("import 'google/protobuf/{}.proto';", name); };
  const auto meta = [](const char* of, const char* name) {
    return fmt::format("extend google.protobuf.{}Options {{ Meta {}_meta = 1088; }}", of, name);
  };
  return {
      {"confluent/meta",
       uses("descriptor") +
           message("Meta", "string doc",
                   "map<string, string> params = 2; repeated string tags = 3; repeated Rule rules = 4;") +
           message("Rule", "string name, string doc, string expr, string sql") + meta("File", "file") +
           meta("Message", "message") + meta("Field", "field") + meta("Enum", "enum") +
           meta("EnumValue", "enum_value")},
      {"confluent/type/decimal", message("Decimal", "bytes value, uint32 precision, int32 scale")},
      {"confluent/type/variant", message("Variant", "bytes metadata, bytes value")},
      {"confluent/types/decimal", "import public 'confluent/type/decimal.proto';"},  // as Python's client has it
      {"google/type/calendar_period",
       enumeration("CalendarPeriod", "CALENDAR_PERIOD_UNSPECIFIED, DAY, WEEK, FORTNIGHT, MONTH, QUARTER, HALF, YEAR")},
      {"google/type/color",
       uses("wrappers") + message("Color", "float red, float green, float blue, google.protobuf.FloatValue alpha")},
      {"google/type/date", message("Date", "int32 year, int32 month, int32 day")},
      {"google/type/datetime",
       uses("duration") +
           message("DateTime",
                   "int32 year, int32 month, int32 day, int32 hours, int32 minutes, int32 seconds, int32 nanos",
                   "oneof time_offset { google.protobuf.Duration utc_offset = 8; TimeZone time_zone = 9; }") +
           message("TimeZone", "string id, string version")},
      {"google/type/dayofweek",
       enumeration("DayOfWeek",
                   "DAY_OF_WEEK_UNSPECIFIED, MONDAY, TUESDAY, WEDNESDAY, THURSDAY, FRIDAY, SATURDAY, SUNDAY")},
      {"google/type/decimal", message("Decimal", "string value")},
      {"google/type/expr", message("Expr", "string expression, string title, string description, string location")},
      {"google/type/fraction", message("Fraction", "int64 numerator, int64 denominator")},
      {"google/type/interval",
       uses("timestamp") +
           message("Interval", "google.protobuf.Timestamp start_time, google.protobuf.Timestamp end_time")},
      {"google/type/latlng", message("LatLng", "double latitude, double longitude")},
      {"google/type/localized_text", message("LocalizedText", "string text, string language_code")},
      {"google/type/money", message("Money", "string currency_code, int64 units, int32 nanos")},
      {"google/type/month", enumeration("Month",
                                        "MONTH_UNSPECIFIED, JANUARY, FEBRUARY, MARCH, APRIL, MAY, JUNE, JULY, AUGUST, "
                                        "SEPTEMBER, OCTOBER, NOVEMBER, DECEMBER")},
      {"google/type/phone_number",
       "message PhoneNumber { oneof kind { string e164_number = 1; ShortCode short_code = 2; } string extension = 3;" +
           message("ShortCode", "string region_code, string number") + "}"},
      {"google/type/postal_address",
       message("PostalAddress",
               "int32 revision, string region_code, string language_code, string postal_code, string sorting_code, "
               "string administrative_area, string locality, string sublocality, repeated string address_lines, "
               "repeated string recipients, string organization")},
      {"google/type/quaternion", message("Quaternion", "double x, double y, double z, double w")},
      {"google/type/timeofday", message("TimeOfDay", "int32 hours, int32 minutes, int32 seconds, int32 nanos")},
  };
}

}  // namespace

std::string built_in_text(std::string_view name) {
  static const auto kFiles = built_in_files();
  const auto found = kFiles.find(std::string(name.substr(0, name.rfind('.'))));
  if (found == kFiles.end() || !name.ends_with(".proto")) return {};
  std::string package(name.substr(0, name.rfind('/')));
  std::ranges::replace(package, '/', '.');
  return fmt::format("syntax = 'proto3'; package {}; {}", package, found->second);
}

std::string parameter_of(const Field& field, std::string_view name) {
  const Field* meta = field.file()->pool()->FindExtensionByName("confluent.field_meta");
  if (!meta || meta->file()->name() != "confluent/meta.proto") return {};
  const std::string bytes = field.options().SerializeAsString();
  FieldValues options, given;
  if (!options.read(*meta->containing_type(), bytes) || !given.read(*meta->message_type(), options.of(*meta)))
    return {};
  if (const auto entries = map_entries(given.of(*meta->message_type()->FindFieldByName("params"))))
    for (const auto& [key, values] : *entries)
      if (key == name && !values.empty()) return std::string(values.back().bytes);
  return {};
}

// No reference can replace these files.
Meaning meaning_of(const Message& message) {
  static const std::map<std::string, Meaning> kByFile = {{"google/protobuf/wrappers.proto", Meaning::wrapper},
                                                         {"google/protobuf/timestamp.proto", Meaning::timestamp},
                                                         {"google/protobuf/duration.proto", Meaning::duration},
                                                         {"google/protobuf/struct.proto", Meaning::json_collection},
                                                         {"google/type/date.proto", Meaning::date},
                                                         {"google/type/timeofday.proto", Meaning::time},
                                                         {"confluent/type/decimal.proto", Meaning::decimal}};
  const auto found = kByFile.find(std::string(message.file()->name()));
  if (found == kByFile.end() || message.containing_type()) return Meaning::none;
  return message.name() == "Value" ? Meaning::json_value : found->second;
}

}  // namespace weir::schema::protobuf
