#include <charconv>
#include <cmath>

#include "base/schema/avro_json.h"
#include "base/text/base64.h"
#include "base/text/json_text.h"
#include "base/text/shortened.h"

namespace weir::schema {
namespace {

/// Java takes a string such as "1.5" as the default of a field that is a real number.
std::optional<JsonTree> quoted_real_default(const AvroType::Field& field) {
  if (!field.type->is_real() || !field.default_value->is_string()) return std::nullopt;
  return JsonTree{JsonTree::Kind::number, field.default_value->text};
}

class AvroFromJson {
 public:
  /// Defaults may contain defaults, and unions are tried branch by branch, so the work has a limit.
  explicit AvroFromJson(int64_t steps_max) : steps_left_(steps_max) {}

  Result<std::string> encode(const AvroType& type, const JsonTree& json, bool is_default) {
    if (append(type, json, {0, is_default}) && steps_left_ >= 0) return std::move(out_);
    if (steps_left_ < 0)
      return Error::reason(ErrorCode::invalid_record, "avro",
                           "the value is nested too deeply, or its unions and defaults take too much work");
    const std::string& path = failure_.path;
    const std::string place = path.empty() ? "the value " : "the field `" + path.substr(path[0] == '.') + "` ";
    return Error::reason(ErrorCode::invalid_record, "avro",
                         place + (failure_.type ? "must be " + expected(*failure_.type) : failure_.why));
  }

 private:
  using Kind = AvroType::Kind;
  using Logical = AvroType::Logical;
  struct Level {
    int depth;
    bool is_default;  // then bytes are characters up to U+00FF, and logical types do not count

    Level inside() const { return {depth + 1, is_default}; }
  };
  struct Failure {
    const AvroType* type = nullptr;  // that the value lacks
    const char* why = "";            // otherwise
    std::string path{};
  };

  static std::string expected(const AvroType& type) {
    const std::string zeros(16, '\0');
    if (type.logical == Logical::decimal)
      return "a number with at most " + std::to_string(type.precision - type.scale) + " digits before the point and " +
             std::to_string(type.scale) + " after it";
    if (type.is_decimal() || type.is_real()) return "a number";
    if (type.kind == Kind::string) return "a string";
    if (type.logical == Logical::date) return R"(a day that the calendar has, like "1970-01-02")";
    if (type.logical != Logical::none) return "like \"" + *avro_logical_text(type, {1, 0, zeros}) + '"';
    if (type.is_integer()) return type.kind == Kind::int_ ? "an integer of 32 bits" : "an integer of 64 bits";
    if (type.kind == Kind::bytes) return "bytes in base64";
    if (type.kind == Kind::fixed) return std::to_string(type.size) + " bytes in base64";
    if (type.kind == Kind::record || type.kind == Kind::map) return "an object";
    if (type.kind == Kind::array) return "an array";
    if (type.kind <= Kind::boolean) return type.kind == Kind::null ? "null" : "true or false";
    std::string names;
    for (const auto& [name, position] : type.positions) names += (names.empty() ? "" : ", ") + name;
    return "one of " + shortened(names, 200);
  }

  bool fail(const AvroType& type) {
    failure_ = {&type};
    return false;
  }
  bool fail_at(const std::string& name, const char* why = nullptr) {
    if (why) failure_ = {nullptr, why};
    std::string step = ".";
    append_json_escaped(step, shortened(name.substr(0, 101), 100));
    failure_.path.insert(0, step);
    return false;
  }

  template <class T>
  static bool read_real(const JsonTree& json, double& out) {
    T value = 0;
    const char* end = json.text.data() + json.text.size();
    const auto read = std::from_chars(json.text.data(), end, value);
    out = static_cast<double>(value);
    return read.ec == std::errc() && read.ptr == end && (json.is_number() || !std::isfinite(out));
  }

  bool append_scalar(const AvroType& type, const JsonTree& json, bool is_default) {
    AvroInput::Scalar value{.bytes = json.text};
    std::string bytes;
    if (type.logical != Logical::none && !is_default && (json.is_string() || type.is_decimal())) {
      const auto parsed = parse_avro_logical(type, json.text, bytes);
      steps_left_ -= std::ssize(bytes);
      if (!parsed) return false;
      value = *parsed;
    } else if (type.is_integer()) {
      const auto whole = json.integer();
      if (!whole) return false;
      value.whole = *whole;
    } else if (type.is_real()) {
      if (!(type.kind == Kind::float_ ? read_real<float> : read_real<double>)(json, value.real)) return false;
    } else if (type.kind == Kind::bytes || type.kind == Kind::fixed) {
      if (!json.is_string() || (!is_default && !decode_base64(json.text, bytes))) return false;
      for (std::string_view rest = json.text; is_default && !rest.empty();)
        bytes += static_cast<char>(take_character(rest));
      value.bytes = bytes;
    } else {
      if (json.kind != avro_json_kind(type)) return false;
      value.whole = json.text == "true";
    }
    return append_avro_scalar(out_, type, value);
  }

  bool append_union(const AvroType& type, const JsonTree& json, Level level) {
    const size_t start = out_.size();
    std::optional<Failure> nearest;
    auto append_branch = [&](size_t i, const JsonTree& value, bool was_meant) {
      append_avro_long(out_, static_cast<int64_t>(i));
      if (append(*type.branches[i], value, level)) return true;
      if (was_meant) nearest = failure_;
      out_.resize(start);
      return false;
    };
    const auto named = json.is_object() && json.items.size() == 1 && !level.is_default
                           ? type.position(json.items[0].name)
                           : std::nullopt;
    const bool name_first = named && has_similar_branches(type);
    if (name_first && append_branch(*named, json.items[0], true)) return true;
    for (const bool usual : {true, false}) {
      for (size_t i = 0; i < type.branches.size() && --steps_left_ >= 0; ++i) {
        const bool is_usual = level.is_default || avro_json_kind(*type.branches[i]) == json.kind;
        if (is_usual == usual &&
            append_branch(i, json, !nearest && (usual || type.branches[i] == &type.without_null())))
          return true;
      }
    }
    if (named && !name_first && append_branch(*named, json.items[0], true)) return true;
    failure_ = nearest.value_or(Failure{&type});
    return false;
  }

  bool append_default(const AvroType::Field& field, int depth) {
    const std::optional<JsonTree> real = quoted_real_default(field);
    return append(*field.type, real ? *real : *field.default_value, {depth, true});
  }

  bool append_record(const AvroType& type, const JsonTree& json, Level level) {
    for (const JsonTree& member : json.items) {
      --steps_left_;
      if (!level.is_default && !type.position(member.name)) return fail_at(member.name, "is not in the schema");
    }
    for (const AvroType::Field& field : type.fields) {
      const size_t start = out_.size();
      if (const JsonTree* value = json.find(field.name)) {
        if (!append(*field.type, *value, level.inside())) return fail_at(field.name);
      } else if (!field.default_value || !append_default(field, level.depth + 1)) {
        out_.resize(start);
        if (!append(*field.type, JsonTree{}, level.inside())) return fail_at(field.name, "is missing");
      }
    }
    return true;
  }

  bool append(const AvroType& type, const JsonTree& json, Level level) {
    steps_left_ -= 1 + static_cast<int64_t>(json.text.size() + json.name.size() +
                                            std::min<size_t>(type.size, kAvroDigitsMax)) /
                           8;
    if (level.depth > kDepthMax) steps_left_ = -1;
    if (steps_left_ < 0) return false;
    if (type.kind == Kind::union_) return append_union(type, json, level);
    if (type.kind == Kind::record && json.is_object()) return append_record(type, json, level);
    if (AvroInput::is_scalar(type))
      return append_scalar(type, json, level.is_default && type.kind != Kind::record) || fail(type);
    if (json.kind != avro_json_kind(type)) return fail(type);
    if (!json.items.empty()) append_avro_long(out_, std::ssize(json.items));
    for (size_t i = 0; i < json.items.size(); ++i) {
      if (type.kind == Kind::map) append_avro_bytes(out_, json.items[i].name);
      if (append(*type.element, json.items[i], level.inside())) continue;
      if (type.kind == Kind::map) return fail_at(json.items[i].name);
      failure_.path.insert(0, '[' + std::to_string(i) + ']');
      return false;
    }
    append_avro_long(out_, 0);
    return true;
  }

  std::string out_;
  int64_t steps_left_;
  Failure failure_;
};

}  // namespace

std::optional<std::string> avro_default(const AvroType::Field& field) {
  if (!field.default_value) return std::nullopt;
  const JsonTree json = quoted_real_default(field).value_or(*field.default_value);
  Result<std::string> bytes = AvroFromJson(256 + 8 * std::ssize(json.dump())).encode(*field.type, json, true);
  return bytes ? std::optional(std::move(*bytes)) : std::nullopt;
}

Result<std::string> AvroSchema::from_json(std::string_view json, std::string_view /*message*/) const {
  TRY_ASSIGN(const JsonTree tree, parse_json(json, 2 * (kDepthMax + 1), ErrorCode::invalid_record));
  TRY_ASSIGN(std::string payload, AvroFromJson(500'000 + 8 * std::ssize(json)).encode(root(), tree, false));
  if (std::string_view bare; is_bare_payload(root()) && AvroInput(payload).take_bytes(bare)) return std::string(bare);
  return payload;
}

}  // namespace weir::schema
