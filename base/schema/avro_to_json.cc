#include <charconv>
#include <cmath>

#include "base/schema/avro_json.h"
#include "base/text/base64.h"
#include "base/text/json_text.h"

namespace weir::schema {
namespace {

struct AvroToJson {
  using Kind = AvroType::Kind;

  void append_string(std::string_view text) {
    out += '"';
    append_json_escaped(out, text);
    out += '"';
  }

  void append_key(std::string_view name) {
    if (out.back() != '{') out += ',';
    append_string(name);
    out += ':';
  }

  void append_real(Kind kind, double value) {
    if (!std::isfinite(value)) return append_string(std::isnan(value) ? "NaN" : value > 0 ? "Infinity" : "-Infinity");
    char text[40];
    const double size = std::abs(value);
    const auto form = size == 0 || (size >= 1e-5 && size < 1e15) ? std::chars_format::fixed
                                                                 : std::chars_format::scientific;
    const std::string_view digits(text, kind == Kind::float_
                                            ? std::to_chars(text, std::end(text), static_cast<float>(value), form).ptr
                                            : std::to_chars(text, std::end(text), value, form).ptr);
    out += digits;
    if (digits.find_first_of(".e") == digits.npos) out += ".0";
  }

  bool append_scalar(const AvroType& type) {
    AvroInput::Scalar value;
    if (!in.take_scalar(type, value)) return false;
    const auto text = type.logical == AvroType::Logical::none ? std::nullopt : avro_logical_text(type, value);
    if (type.is_decimal()) {
      out += text.value_or("");
      return text.has_value();
    }
    if (text) {
      append_string(*text);
    } else if (type.is_integer()) {
      out += std::to_string(value.whole);
    } else if (type.is_real()) {
      append_real(type.kind, value.real);
    } else if (type.kind == Kind::string || type.kind == Kind::enum_) {
      append_string(value.bytes);
    } else if (type.kind == Kind::bytes || type.kind == Kind::fixed) {
      out += '"';
      append_base64(out, value.bytes);
      out += '"';
    } else {
      out += type.kind == Kind::null ? "null" : value.whole ? "true" : "false";
    }
    return true;
  }

  bool append(const AvroType& type, int depth) {
    if (!in.count_value(depth) || !in.allows_text(out.size())) return false;
    if (AvroInput::is_scalar(type)) return append_scalar(type);
    const AvroType* branch = nullptr;
    if (size_t i = 0; type.kind == Kind::union_) {
      if (!in.take_index(type.branches.size(), i)) return false;
      branch = type.branches[i];
      if (branch->kind == Kind::null || !has_similar_branches(type)) return append(*branch, depth);
    }
    out += type.kind == Kind::array ? '[' : '{';
    if (branch) {
      append_key(branch->name);
      if (!append(*branch, depth)) return false;
    }
    for (const AvroType::Field& field : type.fields) {
      append_key(field.name);
      if (!append(*field.type, depth + 1)) {
        path.insert(0, '.' + field.name);
        return false;
      }
    }
    auto append_element = [&](std::string_view key) {
      if (type.kind == Kind::map)
        append_key(key);
      else if (out.back() != '[')
        out += ',';
      return append(*type.element, depth + 1);
    };
    if (type.element && !in.take_elements(type, append_element)) return false;
    out += type.kind == Kind::array ? ']' : '}';
    return true;
  }

  std::string& out;
  AvroInput& in;
  std::string path{};  // Leads to the field that failed.
};

}  // namespace

JsonTree::Kind avro_json_kind(const AvroType& type) {
  using enum AvroType::Kind;
  if (type.logical != AvroType::Logical::none)
    return type.is_decimal() ? JsonTree::Kind::number : JsonTree::Kind::string;
  if (type.is_integer() || type.is_real()) return JsonTree::Kind::number;
  if (type.kind == record || type.kind == map) return JsonTree::Kind::object;
  if (type.kind == array) return JsonTree::Kind::array;
  return type.kind == null      ? JsonTree::Kind::null
         : type.kind == boolean ? JsonTree::Kind::boolean
                                : JsonTree::Kind::string;
}

bool has_similar_branches(const AvroType& type) {
  bool seen[static_cast<size_t>(JsonTree::Kind::object) + 1] = {};
  for (const AvroType* branch : type.branches)
    if (std::exchange(seen[static_cast<size_t>(avro_json_kind(*branch))], true)) return true;
  return false;
}

Status append_avro_json(std::string& out, const AvroType& type, AvroInput& in) {
  AvroToJson writer{out, in};
  if (writer.append(type, 0)) return {};
  if (in.at_limit()) return Error::reason(ErrorCode::invalid_record, "avro", AvroInput::kAtLimit);
  const std::string place = writer.path.empty() ? "" : " at the field `" + writer.path.substr(1) + '`';
  return Error::reason(ErrorCode::invalid_record, "avro", "the bytes do not fit their Avro schema" + place);
}

Result<std::string> AvroSchema::to_json(std::string_view payload) const {
  std::string out, framed;
  if (is_bare_payload(root())) {
    append_avro_bytes(framed, payload);
    payload = framed;
  }
  AvroInput in(payload);
  TRY(append_avro_json(out, root(), in));
  // Otherwise any bytes that happen to begin like a prefix would be shown in part.
  if (in.bytes_left() > 0)
    return Error::reason(ErrorCode::invalid_record, "avro", "bytes are left over after the Avro value");
  return out;
}

}  // namespace weir::schema
