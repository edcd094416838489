#include <fmt/format.h>
#include <google/protobuf/util/time_util.h>

#include <cmath>

#include "base/schema/protobuf_wire.h"
#include "base/text/base64.h"
#include "base/text/json_writer.h"

namespace weir::schema::protobuf {

namespace {

/// Protobuf's JSON mapping with the schema's own names, the values that proto3 leaves out, and all integers as numbers.
class JsonOfMessage {
 public:
  Result<std::string> convert(const Message& type, Values pieces) {
    TRY(message(type, pieces, 0));
    return out_.take();
  }

 private:
  static constexpr size_t kWorkMax = 32 << 20;  // an empty message of two bytes has all its fields

  static Error unreadable(const std::string& why) {
    return Error::complete(ErrorCode::invalid_record, "Protobuf", why);
  }

  void scalar(const Value& v) {
    const Field::Type type = v.field->type();
    const auto* named = type == Field::TYPE_ENUM ? v.field->enum_type()->FindValueByNumber(static_cast<int>(v.whole))
                                                 : nullptr;
    if (named && named->full_name() == "google.protobuf.NULL_VALUE")
      out_.null();
    else if (named)
      out_.value(named->name());
    else if (type == Field::TYPE_STRING)
      out_.value(v.bytes);
    else if (type == Field::TYPE_BYTES)
      out_.value(base64_of(v.bytes));
    else if (type != Field::TYPE_FLOAT && type != Field::TYPE_DOUBLE)
      out_.raw(key_text(v));
    else if (!std::isfinite(v.real()))
      out_.value(std::isnan(v.real()) ? "NaN" : v.real() > 0 ? "Infinity" : "-Infinity");
    else if (v.whole == INT64_MIN)
      out_.raw("-0.0");
    else
      out_.raw(type == Field::TYPE_FLOAT ? fmt::to_string(static_cast<float>(v.real())) : fmt::to_string(v.real()));
  }

  Status single(const Field& field, Values values, int depth) {
    if (out_.text().size() + fields_seen_ > kWorkMax) return unreadable("the message is larger than 32 MiB as JSON");
    if (field.message_type()) return message(*field.message_type(), values, depth + 1);
    scalar(values.empty() ? default_of(field) : values.back());
    return {};
  }

  Status value(const Field& field, Values values, int depth) {
    if (!field.is_repeated()) return single(field, values, depth);
    if (!field.is_map()) {
      out_.begin_array();
      for (const Value& v : values) TRY(single(field, {&v, 1}, depth));
      out_.end_array();
      return {};
    }
    const auto entries = map_entries(values);
    if (!entries) return unreadable("the bytes are not a valid map " + std::string(field.full_name()));
    out_.begin_object();
    for (const auto& [key, found] : *entries) {
      out_.key(key);
      TRY(single(*field.message_type()->map_value(), found, depth));
    }
    out_.end_object();
    return {};
  }

  /// False if it is out of range; then it is shown as its fields.
  bool time(const Message& type, const FieldValues& fields, Meaning meaning) {
    using pb::util::TimeUtil;
    const int64_t seconds = fields.last_or_default(*type.field(0)).whole,
                  nanos = fields.last_or_default(*type.field(1)).whole;
    const auto write = [&](auto time, int64_t min, int64_t max) {
      if (seconds < min || seconds > max || std::abs(nanos) > 999'999'999) return false;
      time.set_seconds(seconds);
      time.set_nanos(static_cast<int32_t>(nanos));
      out_.value(TimeUtil::ToString(time));
      return true;
    };
    if (meaning == Meaning::timestamp)
      return nanos >= 0 && write(pb::Timestamp(), TimeUtil::kTimestampMinSeconds, TimeUtil::kTimestampMaxSeconds);
    return write(pb::Duration(), nanos > 0 ? 0 : TimeUtil::kDurationMinSeconds,
                 nanos < 0 ? 0 : TimeUtil::kDurationMaxSeconds);
  }

  Status message(const Message& type, Values pieces, int depth) {
    if (depth > kDepthMax) return unreadable(fmt::format("the message is nested more than {} levels deep", kDepthMax));
    FieldValues fields;
    if (!fields.read(type, pieces))
      return unreadable("the bytes are not a valid message " + std::string(type.full_name()));
    const auto write = [&](const Field& field) { return value(field, fields.of(field), depth); };
    const Meaning meaning = meaning_of(type);
    if (meaning == Meaning::wrapper || meaning == Meaning::json_collection) return write(*type.field(0));
    if (meaning == Meaning::json_value) return write(fields.all().empty() ? *type.field(0) : *fields.all()[0].field);
    if ((meaning == Meaning::timestamp || meaning == Meaning::duration) && time(type, fields, meaning)) return {};
    fields_seen_ += static_cast<size_t>(type.field_count());
    out_.begin_object();
    for (int i = 0; i < type.field_count(); ++i) {
      const Field& field = *type.field(i);
      if (field.has_presence() && fields.of(field).empty()) continue;
      out_.key(field.name());
      TRY(write(field));
    }
    for (const Field* last = nullptr; const Value& v : fields.all()) {
      if (!v.field->is_extension() || std::exchange(last, v.field) == v.field) continue;
      out_.key("[" + std::string(v.field->full_name()) + "]");
      TRY(write(*v.field));
    }
    out_.end_object();
    return {};
  }

  JsonWriter out_;
  size_t fields_seen_ = 0;
};

}  // namespace

Result<std::string> to_json(const Message& message, std::string_view bytes) {
  const Value whole{.bytes = bytes};
  return JsonOfMessage().convert(message, {&whole, 1});
}

}  // namespace weir::schema::protobuf
