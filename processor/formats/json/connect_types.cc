#include "processor/formats/json/connect_types.h"

#include <algorithm>

#include "base/schema/json_tree.h"
#include "base/text/base64.h"
#include "base/util/long_step.h"
#include "processor/expr/date_time.h"
#include "processor/expr/fine_time.h"
#include "processor/expr/text.h"
#include "processor/expr/time_parser.h"
#include "processor/expr/time_range.h"
#include "processor/formats/json/json_reader.h"

namespace weir::processor {
namespace {

constexpr int kConnectDepthMax = 100;
constexpr size_t kConnectDecimalBytesMax = 512;  // 1,232 digits

const schema::JsonTree* connect_field(const schema::JsonTree& of, std::string_view name) {
  stop_if_overdue();
  if (const schema::JsonTree* fields = of.find("fields"))
    for (const schema::JsonTree& field : fields->items)
      if (field.string_at("field") == name) return &field;
  return nullptr;
}

/// "MicroTime" for io.debezium.time.MicroTime; empty for the names of others.
std::string_view connect_logical_name(std::string_view name) {
  const bool known = name.starts_with("io.debezium.") || name.starts_with("org.apache.kafka.connect.data.");
  return known ? name.substr(name.rfind('.') + 1) : "";
}

/// The unscaled value is big-endian, in two's complement.
std::optional<std::string> connect_decimal(std::string_view base64, int64_t scale) {
  std::string bytes;
  if (!decode_base64(base64, bytes) || bytes.empty() || bytes.size() > kConnectDecimalBytesMax ||
      scale != static_cast<int16_t>(scale))
    return std::nullopt;
  const bool negative = (bytes[0] & 0x80) != 0;
  std::string digits = "0";  // the last one first
  const auto multiply_and_add = [&](int factor, int carry) {
    for (size_t i = 0; i < digits.size() || carry > 0; ++i, carry /= 10) {
      if (i == digits.size()) digits += '0';
      carry += (digits[i] - '0') * factor;
      digits[i] = static_cast<char>('0' + carry % 10);
    }
  };
  for (const char byte : bytes) multiply_and_add(256, static_cast<uint8_t>(negative ? ~byte : byte));
  if (negative) {
    multiply_and_add(1, 1);
    digits += '-';
  }
  std::ranges::reverse(digits);
  return scale == 0 ? digits : digits + "E" + std::to_string(-scale);
}

std::optional<std::string> connect_scaled_decimal(std::string_view json) {
  const auto both = schema::parse_json(json, 2, ErrorCode::invalid_record);
  const schema::JsonTree* scale = both ? both->find("scale") : nullptr;
  return scale && scale->integer() ? connect_decimal(both->string_at("value"), *scale->integer()) : std::nullopt;
}

}  // namespace

ConnectTypes ConnectTypes::of_event(std::string_view schema, const TableColumn& row, TimestampFormat timestamps) {
  const auto event = schema::parse_json(schema, kConnectDepthMax, ErrorCode::invalid_record);
  const schema::JsonTree* after = event ? connect_field(*event, "after") : nullptr;
  return after ? ConnectTypes(*after, row, timestamps) : ConnectTypes();
}

ConnectTypes::ConnectTypes(const schema::JsonTree& schema, const TableColumn& column, TimestampFormat timestamps)
    : type_(column.type), separator_(timestamps == TimestampFormat::sql ? ' ' : 'T') {
  const auto add_part = [&](const schema::JsonTree* of, const TableColumn& part, Form form) {
    ConnectTypes types = of ? ConnectTypes(*of, part, timestamps) : ConnectTypes();
    if (types.form_ == Form::same) return;
    form_ = form;
    fields_[part.name] = parts_.size();
    parts_.push_back(std::move(types));
  };
  for (const TableColumn& field : column.fields) add_part(connect_field(schema, field.name), field, Form::row);
  if (type_.is_collection())
    add_part(schema.find(type_.kind == TypeKind::map ? "values" : "items"), column.element_column(), Form::collection);
  choose_scalar(schema);
}

void ConnectTypes::choose_scalar(const schema::JsonTree& schema) {
  const std::string_view name = connect_logical_name(schema.string_at("name"));
  const bool counts = schema.string_at("type").starts_with("int");
  const bool is_number = type_.is_decimal() || type_.is_numeric();
  const bool has_day = type_.is_any_timestamp() || type_.kind == TypeKind::date;
  if (type_.is_boolean() && counts) {
    form_ = Form::flag;  // MySQL's BOOLEAN
  } else if (is_number && name == "VariableScaleDecimal") {
    form_ = Form::scaled_decimal;
  } else if (const schema::JsonTree* parameters = schema.find("parameters");
             is_number && name == "Decimal" && parameters) {
    form_ = Form::decimal;
    scale_ = parse_int(parameters->string_at("scale")).value_or(INT64_MAX);
  } else if (has_day ? name.ends_with("Date") || name.ends_with("Timestamp")
                     : type_.kind == TypeKind::time && name.ends_with("Time")) {
    form_ = counts ? Form::count : Form::iso_text;
    scale_ = name.starts_with("Nano") ? 1 : name.starts_with("Micro") ? 1000 : kNanosPerMilli;
    if (name == "Date") scale_ *= kDayMillis;
  }
}

void ConnectTypes::append(std::string& out, std::string_view json) const {
  if (!parts_.empty()) return append_parts(out, json);
  const std::optional<std::string> text = form_ == Form::same ? std::nullopt : scalar_text(json);
  if (!text)
    out += json;
  else if (text->empty())
    out += "null";
  else
    out.append(1, '"').append(*text) += '"';
}

void ConnectTypes::append_parts(std::string& out, std::string_view json) const {
  const bool named = type_.kind != TypeKind::array;
  JsonReader in(json);
  size_t copied = 0;
  std::string name;
  for (bool more = in.accept(named ? '{' : '['); more && (!named || in.name(name)); more = in.accept(',')) {
    stop_if_overdue();
    const std::string_view value = in.raw_value();
    const auto part = form_ == Form::row ? fields_.find(name) : fields_.begin();
    if (value.empty() || part == fields_.end()) continue;
    out += json.substr(copied, in.position() - value.size() - copied);
    parts_[part->second].append(out, value);
    copied = in.position();
  }
  out += json.substr(copied);
}

std::optional<std::string> ConnectTypes::scalar_text(std::string_view json) const {
  if (form_ == Form::scaled_decimal) return connect_scaled_decimal(json);
  if (form_ == Form::flag || form_ == Form::count) {
    const auto number = parse_int(json);
    if (!number) return std::nullopt;
    if (form_ == Form::flag) return *number == 0 ? "false" : "true";
    // Debezium writes PostgreSQL's `infinity` as a number near the limit of its type.
    const int64_t infinite = scale_ > kNanosPerMilli ? 2'147'000'000 : 9'223'372'036'825'200'000;
    if (*number >= infinite || *number <= -infinite) return "";
    return time_text(Int128{*number} * scale_);
  }
  std::string text;
  if (!json.starts_with('"') || !JsonReader(json).string(&text)) return std::nullopt;
  return form_ == Form::decimal ? connect_decimal(text, scale_) : iso_text(text);
}

std::optional<std::string> ConnectTypes::time_text(Int128 nanos) const {
  const auto rest = static_cast<int64_t>((nanos % kNanosPerMilli + kNanosPerMilli) % kNanosPerMilli);
  const auto millis = static_cast<int64_t>(std::clamp<Int128>((nanos - rest) / kNanosPerMilli, INT64_MIN, INT64_MAX));
  std::string out;
  if (type_.kind == TypeKind::time) {
    if (millis < 0 || millis >= kDayMillis) return std::nullopt;
    append_time(out, millis);
  } else if (!is_valid_time(millis)) {
    return std::nullopt;
  } else if (type_.kind == TypeKind::date) {
    append_date(out, day_of(millis));
  } else {
    append_fine_time(out, {millis, rest}, separator_);
    if (type_.is_instant()) out += 'Z';
  }
  return out;
}

/// A date, a time or both, and then Z or an offset such as +02:00.
std::optional<std::string> ConnectTypes::iso_text(std::string_view text) const {
  if (text == "infinity" || text == "-infinity") return "";
  const size_t zone = text.find_last_of("Z+-");
  if (zone == std::string_view::npos) return std::nullopt;
  const auto offset_ms = text.substr(zone) == "Z" ? 0 : parse_time(std::string(text.substr(zone + 1)) + ":00", false);
  const bool of_day = type_.kind == TypeKind::time;
  std::string local = (of_day ? "1970-01-01T" : "") + std::string(text.substr(0, zone));
  if (local.find('T') == std::string::npos) local += "T00:00";
  int64_t rest = 0;
  const auto local_ms = parse_timestamp(local, TimeLayout::iso, &rest);
  if (!local_ms || !offset_ms) return std::nullopt;
  const int64_t millis = *local_ms + (text[zone] == '-' ? *offset_ms : -*offset_ms);
  return time_text(nanos_of({of_day ? time_of_day(millis) : millis, rest}));
}

}  // namespace weir::processor
