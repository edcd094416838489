#include "processor/formats/avro/avro_rows.h"

#include <algorithm>
#include <cmath>
#include <span>

#include "base/schema/avro_json.h"
#include "base/text/ascii.h"
#include "processor/expr/calendar.h"
#include "processor/expr/date_time.h"
#include "processor/expr/fine_time.h"
#include "processor/expr/text.h"
#include "processor/expr/time_range.h"
#include "processor/formats/avro/avro_types.h"
#include "processor/formats/json/json_values.h"
#include "processor/formats/same_digits.h"
#include "processor/formats/unscaled_bytes.h"

namespace weir::processor {

using schema::AvroInput;
using schema::AvroType;

namespace {

const AvroType::Field* avro_field(const AvroType* record, std::string_view name) {
  const auto at = record && !record->fields.empty() ? record->position(name) : std::nullopt;
  return at ? &record->fields[*at] : nullptr;
}

/// The part of a reader's type that is meant for a writer's type, which is no union. Null: there is none.
const AvroType* reader_type_for(const AvroType& written, const AvroType* declared) {
  if (!declared || declared->kind != AvroType::Kind::union_) return declared;
  if (declared->branches.size() == 2 && &declared->without_null() != declared) return &declared->without_null();
  const AvroType* similar = nullptr;
  for (const AvroType* branch : declared->branches) {
    stop_if_overdue();
    if (branch->name == written.name) return branch;
    if (!similar && (branch->short_name() == written.short_name() || std::ranges::count(branch->aliases, written.name)))
      similar = branch;
  }
  return similar;
}

/// A number or bytes without a logical type have that of the reader, as in every library.
const AvroType& meant_type(const AvroType& written, const AvroType* declared) {
  const bool is_bare = written.logical == AvroType::Logical::none &&
                       (written.is_integer() || written.kind == AvroType::Kind::bytes);
  return is_bare && declared && declared->kind == written.kind ? *declared : written;
}

}  // namespace

struct AvroRows::Slot {
  TableColumn column;
  std::string path{};         // "person.id"
  Vector values{};            // empty if no query reads them; inside a collection it has one row
  std::vector<Slot> parts{};  // the fields, or the element
  bool is_read = false;       // it or one of its fields
  bool is_exact = false;      // a DECIMAL that may neither round a value nor make it NULL

  Vector* out() { return values.null.empty() ? nullptr : &values; }

  void set_null(size_t row) {
    if (out()) values.null[row] = 1;
    if (column.type.kind != TypeKind::row) return;
    for (Slot& part : parts) part.set_null(row);
  }

  /// A DECIMAL is rounded only if it is declared narrower than in its schema. This finds the others.
  void find_exact_decimals(const AvroType& declared) {
    stop_if_overdue();
    const Type sql = column.type;
    if (sql.is_decimal() && declared.logical == AvroType::Logical::decimal && sql.scale >= declared.scale)
      is_exact |= sql.precision == kDecimalDigitsMax ||
                  sql.precision - sql.scale >= declared.precision - declared.scale;
    for (const AvroType* branch : declared.branches) find_exact_decimals(*branch);
    for (Slot& part : parts) {
      if (const AvroType::Field* field = avro_field(&declared, part.column.name))
        part.find_exact_decimals(*field->type);
      else if (declared.element && sql.is_collection())
        part.find_exact_decimals(*declared.element);
    }
  }

  /// As an element in the form of expr/collection.h.
  void append_json(std::string& json) const {
    if (values.null[0]) {
      json += "null";
      return;
    }
    if (column.type.kind != TypeKind::row) return append_json_value(json, values, 0, {});
    json += '{';
    for (const Slot& part : parts) {
      if (json.back() != '{') json += ',';
      append_json_string(json, part.column.name);
      json += ':';
      part.append_json(json);
    }
    json += '}';
  }
};

namespace {

AvroRows::Step::Op op_for(const AvroType& type, Type sql) {
  using Op = AvroRows::Step::Op;
  using enum AvroType::Kind;
  const bool plain = type.logical == AvroType::Logical::none;
  if (type.kind == long_ && (sql == kBigint || sql == kInterval)) return Op::long_;
  if (type.kind == int_ && (sql == kInt || sql == kBigint)) return Op::int_;
  if (type.kind == double_ && sql == kDouble) return Op::double_;
  if ((type.kind == string || (type.kind == bytes && plain)) && (sql.is_text() || sql.kind == TypeKind::bytes))
    return Op::bytes;
  if (corresponds(type, sql))
    return sql.kind == TypeKind::row ? Op::record : type.element ? Op::collection : Op::scalar;
  if (sql.is_text()) return Op::json;
  if ((sql.is_float() || sql.is_decimal()) &&
      (type.is_integer() || type.is_real() || type.is_decimal() || type.kind == string))
    return Op::scalar;
  if ((sql.is_any_timestamp() || sql.kind == TypeKind::time) && type.kind == string) return Op::scalar;
  return sql.is_integer() && type.is_decimal() ? Op::scalar : Op::misfit;
}

/// For the rare conversions between kinds of numbers.
std::string avro_number_text(const AvroType& type, const AvroInput::Scalar& value) {
  if (type.is_decimal()) return avro_logical_text(type, value).value_or("");
  std::string text(value.bytes);
  if (type.is_integer()) append_int(text, value.whole);
  if (type.kind == AvroType::Kind::float_) append_float(text, static_cast<float>(value.real));
  if (type.kind == AvroType::Kind::double_) append_double(text, value.real);
  return text;
}

std::optional<int64_t> exact_integer(const AvroType& type, const AvroInput::Scalar& value) {
  if (type.is_decimal()) return parse_int(avro_number_text(type, value));
  if (!type.is_real()) return value.whole;
  if (value.real != std::trunc(value.real) || std::abs(value.real) >= 0x1p63) return std::nullopt;
  return static_cast<int64_t>(value.real);
}

}  // namespace

AvroRows::AvroRows(const AvroFormat& format, TableColumn row, const AvroType* declared, size_t value_count,
                   const std::vector<int>& wanted)
    : checks_times_(format.registry.has_value()),
      declared_(declared),
      wanted_(value_count),
      columns_(value_count),
      row_(std::make_unique<Slot>(Slot{std::move(row)})) {
  for (const int number : wanted) wanted_[static_cast<size_t>(number)] = true;
  prepare(*row_, false);
  row_->is_read = true;
  if (!declared) return;
  row_->find_exact_decimals(*declared);
  if (is_single_value(declared->without_null(), row_->column)) row_->parts[0].find_exact_decimals(*declared);
}

AvroRows::~AvroRows() = default;

void AvroRows::prepare(Slot& slot, bool in_collection) {
  const TableColumn& column = slot.column;
  const auto number = static_cast<size_t>(column.number);
  slot.is_read = in_collection || (column.number >= 0 && wanted_[number]);
  if (slot.is_read) slot.values.reset(column.type, in_collection ? 1 : kBatchRows);
  if (slot.is_read && !in_collection) columns_[number] = &slot.values;
  if (column.type.is_collection() && slot.is_read)
    prepare(slot.parts.emplace_back(Slot{column.element_column(), slot.path}), true);
  slot.parts.reserve(column.fields.size());  // columns_ points into them
  for (const TableColumn& field : column.fields) {
    Slot& part = slot.parts.emplace_back(Slot{field, slot.path + (slot.path.empty() ? "" : ".") + field.name});
    prepare(part, in_collection);
    slot.is_read |= part.is_read;
  }
}

AvroRows::Step AvroRows::compile(const AvroType& root, size_t& steps) {
  return compile(root, declared_, row_.get(), steps);
}

AvroRows::Step AvroRows::compile(const AvroType& written, const AvroType* declared, Slot* slot, size_t& steps) {
  using Op = Step::Op;
  using enum AvroType::Kind;
  stop_if_overdue();
  if (++steps > kStepsMax) return {};
  if (written.branches.size() == 2 && &written.without_null() != &written) {
    Step step = compile(written.without_null(), declared, slot, steps);
    step.null_branch = written.branches[1]->kind == null;
    return step;
  }
  if (written.kind != union_) declared = reader_type_for(written, declared);
  const AvroType& type = meant_type(written, declared);
  if (slot == row_.get() && type.kind != union_ && is_single_value(type, slot->column)) slot = &slot->parts[0];
  Step step{.out = slot ? slot->out() : nullptr, .type = &type, .slot = slot, .declared = declared};
  if (!slot || !slot->is_read)
    step.op = type.is_integer() ? Op::skip_long : type.kind == string || type.kind == bytes ? Op::skip_bytes : Op::skip;
  else
    step.op = type.kind == union_ ? Op::branch : type.kind == null ? Op::null : op_for(type, slot->column.type);
  if (step.op == Op::record) compile_fields(step, steps);
  if (step.op == Op::collection)
    step.parts.push_back(compile(*type.element, declared ? declared->element : nullptr, &slot->parts[0], steps));
  if (step.op == Op::branch)
    for (const AvroType* branch : type.branches) step.parts.push_back(compile(*branch, declared, slot, steps));
  return step;
}

void AvroRows::compile_fields(Step& record, size_t& steps) {
  const AvroType& type = *record.type;
  std::vector<Slot*> slots(type.fields.size()), unmatched;
  auto field_of = [&](const Slot* slot) { return slot ? avro_field(record.declared, slot->column.name) : nullptr; };
  auto match = [&](Slot* slot, std::optional<size_t> at) { return at && !slots[*at] && (slots[*at] = slot); };
  for (Slot& slot : record.slot->parts)
    if (!match(&slot, type.position(slot.column.name))) unmatched.push_back(&slot);
  // The writer's aliases count, too: a table that is older than the schema still has the old name.
  auto match_alias = [&](Slot* slot) {
    stop_if_overdue();
    const AvroType::Field* field = field_of(slot);
    for (size_t i = 0; field && i < field->aliases.size(); ++i)
      if (match(slot, type.position(field->aliases[i]))) return true;
    for (size_t i = 0; i < type.fields.size(); ++i)
      if (std::ranges::count(type.fields[i].aliases, slot->column.name) > 0 && match(slot, i)) return true;
    return false;
  };
  std::erase_if(unmatched, match_alias);
  for (size_t i = 0; i < slots.size(); ++i) {
    const AvroType::Field* field = field_of(slots[i]);
    record.parts.push_back(compile(*type.fields[i].type, field ? field->type : nullptr, slots[i], steps));
  }
  for (Slot* slot : unmatched) {
    ++steps;
    if (!slot->is_read) continue;
    Step& step = record.parts.emplace_back(Step{.op = Step::Op::missing, .slot = slot});
    const AvroType::Field* field = field_of(slot);
    if (std::optional<std::string> bytes = field ? avro_default(*field) : std::nullopt) {
      step.op = Step::Op::default_value;
      step.default_bytes = std::move(*bytes);
      step.parts = {compile(*field->type, field->type, slot, steps)};
    }
    stop_if_overdue();
    for (size_t i = 0; i < slots.size(); ++i)
      if (!slots[i] && equals_ignore_case(type.fields[i].name, slot->column.name)) step.other_case = &type.fields[i];
  }
}

bool AvroRows::read(const Step& step, AvroInput& in, size_t row, bool partial) {
  failure_.clear();
  partial_ = partial;
  const bool usual = step.op == Step::Op::record && step.null_branch < 0;
  if (usual ? take_all(step.parts.data(), step.parts.size(), in, row) : take_all(&step, 1, in, row)) return true;
  if (in.at_limit()) failure_ = AvroInput::kAtLimit;
  return false;
}

bool AvroRows::take_all(const Step* steps, size_t count, AvroInput& in, size_t row) {
  using Op = Step::Op;
  for (const Step& step : std::span(steps, count)) {
    if (size_t branch = 0; step.null_branch >= 0) {
      if (!in.take_index(2, branch)) return fail(step.slot);
      if (branch == static_cast<size_t>(step.null_branch)) {
        if (!store_null(step.slot, row)) return false;
        continue;
      }
    }
    if (step.out) step.out->null[row] = 0;
    AvroInput::Scalar ignored;
    bool ok = false;
    switch (step.op) {
      case Op::long_:
        ok = in.take_long(step.out->ints[row]);
        break;
      case Op::int_:
        ok = in.take_int(step.out->ints[row]);
        break;
      case Op::double_:
        ok = in.take_real<double>(step.out->reals[row]);
        break;
      case Op::bytes:
        ok = in.take_bytes(step.out->strings[row]);
        break;
      case Op::skip_long:
        ok = in.take_long(ignored.whole);
        break;
      case Op::skip_bytes:
        ok = in.take_bytes(ignored.bytes);
        break;
      default:
        ok = take_other(step, in, row);
    }
    if (!ok) return fail(step.slot);
  }
  return true;
}

bool AvroRows::take_other(const Step& step, AvroInput& in, size_t row) {
  using Op = Step::Op;
  switch (step.op) {
    case Op::scalar: {
      AvroInput::Scalar value;
      return in.take_scalar(*step.type, value) &&
             (store(step, value, row) ||
              fail(step.slot, "its " + avro_type_name(*step.type) + " does not fit; change the column's type"));
    }
    case Op::json: {
      std::string json;
      if (!append_avro_json(json, *step.type, in)) return false;
      step.out->strings[row] = arena_.copy(json[0] == '"' ? json.substr(1, json.size() - 2) : json);  // a time or a
                                                                                                      // UUID
      return true;
    }
    case Op::record:
      return take_all(step.parts.data(), step.parts.size(), in, row);
    case Op::branch: {
      size_t branch = 0;
      return in.take_index(step.parts.size(), branch) && take_all(&step.parts[branch], 1, in, row);
    }
    case Op::collection:
      return take_collection(step, in, row);
    case Op::default_value: {
      AvroInput value(arena_.copy(step.default_bytes));  // the row may outlast the step
      return take_all(step.parts.data(), 1, value, row);
    }
    case Op::missing:
      if (step.other_case)
        return fail(step.slot, "its schema has `" + step.other_case->name + "`; write the column's name in that case");
      if (step.slot->column.not_null)
        return fail(step.slot, "its schema lacks the field; declare the column without NOT NULL");
      [[fallthrough]];
    case Op::null:
      return store_null(step.slot, row);
    case Op::misfit:
      return fail(step.slot,
                  "its schema has " + avro_type_name(*step.type) +
                      (step.slot == row_.get() ? ", which fills only a single column" : "; change the column's type"));
    default:
      return in.skip(*step.type);
  }
}

bool AvroRows::take_collection(const Step& step, AvroInput& in, size_t row) {
  const bool map = step.type->kind == AvroType::Kind::map;
  std::string json = map ? "{" : "[";
  const bool ok = in.take_elements(*step.type, [&](std::string_view key) {
    if (json.size() > 1) json += ',';
    if (map) {
      append_json_string(json, key);
      json += ':';
    }
    if (!take_all(step.parts.data(), 1, in, 0)) return false;
    step.slot->parts[0].append_json(json);
    return in.allows_text(json.size());
  });
  if (ok) step.out->strings[row] = arena_.copy(json += map ? '}' : ']');
  return ok;
}

bool AvroRows::store(const Step& step, AvroInput::Scalar value, size_t row) {
  const AvroType& type = *step.type;
  Vector& out = *step.out;
  const Type sql = out.type;
  if (sql.is_any_timestamp() || sql.kind == TypeKind::time) return store_time(type, value, out, row);
  if (sql.is_decimal()) return store_decimal_of(step, value, row);
  if (type.kind == AvroType::Kind::enum_) {
    const bool is_unknown = step.declared && !step.declared->symbols.empty() && !step.declared->position(value.bytes);
    const std::string_view instead = is_unknown ? step.declared->declaration->string_at("default") : "";
    out.strings[row] = arena_.copy(instead.empty() ? value.bytes : instead);
  } else if (sql.is_string()) {
    out.strings[row] = value.bytes;
  } else if (sql.is_float()) {
    const auto v = type.is_real()      ? value.real
                   : type.is_integer() ? static_cast<double>(value.whole)
                                       : parse_double(avro_number_text(type, value));
    if (!v) return false;
    out.reals[row] = sql.kind == TypeKind::float_ ? static_cast<double>(static_cast<float>(*v)) : *v;
  } else {
    const auto v = exact_integer(type, value);
    out.ints[row] = wrap_to(sql == kDate ? TypeKind::integer : sql.kind, v.value_or(0));
    return v == out.ints[row] || type.kind == AvroType::Kind::int_;  // Flink wraps an int into TINYINT and SMALLINT
  }
  return true;
}

bool AvroRows::store_decimal_of(const Step& step, const AvroInput::Scalar& value, size_t row) {
  const AvroType& type = *step.type;
  const Type sql = step.out->type;
  std::optional<Int128> v;
  bool is_rounded = false;
  const bool bare = type.kind == AvroType::Kind::bytes && !type.is_decimal();
  if (bare || (type.is_decimal() && value.whole == sql.scale)) {
    if ((v = unscaled_of(value.bytes))) v = rescale(*v, sql.scale, sql);
  } else {
    const std::string text = avro_number_text(type, value);
    if (!parse_decimal(text, sql, v)) return false;
    std::string kept;
    if (step.slot->is_exact) append_decimal(kept, v.value_or(0), sql.scale);
    is_rounded = step.slot->is_exact && !has_same_digits(text, kept);
  }
  if (step.slot->is_exact && (!v || is_rounded))
    return fail(step.slot, avro_number_text(type, value).substr(0, 80) +
                               " does not fit; declare the column with another scale, or as STRING");
  step.out->null[row] = !v;
  if (v) step.out->strings[row] = store_decimal(*v, arena_);
  return true;
}

bool AvroRows::store_time(const AvroType& type, const AvroInput::Scalar& value, Vector& out, size_t row) {
  FineTime time{value.whole};
  if (type.kind == AvroType::Kind::string) {
    const bool of_day = out.type.kind == TypeKind::time;  // such as Debezium's ZonedTime
    const auto nanos = schema::parse_time_nanos((of_day ? "1970-01-01T" : "") + std::string(value.bytes));
    if (!nanos) {  // PostgreSQL may give "infinity" or "-infinity", which become NULL.
      out.null[row] = 1;
      return value.bytes.ends_with("infinity");
    }
    time = load_fine_time(decimal_bytes(*nanos));
    if (of_day) time.millis = time_of_day(time.millis);
  } else if (type.scale > 3) {
    const int64_t unit = nanos_per_unit(type), per_milli = kNanosPerMilli / unit;
    time = {floor_div(value.whole, per_milli), (value.whole % per_milli + per_milli) % per_milli * unit};
  }
  const bool valid = out.type.kind == TypeKind::time ? time.millis >= 0 && time.millis < kDayMillis
                                                     : is_valid_time(time.millis);
  constexpr int64_t kInfinity = 9'223'372'036'825'200'000;  // as Debezium writes that of PostgreSQL, in any unit
  if (checks_times_ && !valid) {
    out.null[row] = 1;
    return value.whole >= kInfinity || value.whole <= -kInfinity;
  }
  if (out.type.is_fine_timestamp())
    out.strings[row] = store_decimal(nanos_of(checks_times_ ? truncate(time, out.type.precision) : time), arena_);
  else
    out.ints[row] = truncate_millis(time.millis, out.type.precision);
  return true;
}

bool AvroRows::store_null(Slot* slot, size_t row) {
  if (!slot || !slot->is_read) return true;
  if (slot->column.not_null && !partial_) return fail(slot, "it is null");
  slot->set_null(row);
  return true;
}

bool AvroRows::fail(const Slot* slot, const std::string& why) {
  if (!failure_.empty()) return false;
  if (!slot || slot == row_.get())
    failure_ = why.empty() ? "the bytes do not fit their Avro schema" : "no row in this Avro record";
  else
    failure_ = "no " + type_name(slot->column.type) + (slot->column.not_null ? " NOT NULL" : "") + " for field `" +
               slot->path + "` in this Avro record";
  if (!why.empty()) failure_ += ": " + why;
  return false;
}

}  // namespace weir::processor
