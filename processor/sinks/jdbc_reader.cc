#include "processor/sinks/jdbc_reader.h"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/http/secret_parts.h"
#include "base/text/ascii.h"
#include "base/text/base64.h"
#include "base/text/characters.h"
#include "base/text/hex.h"
#include "base/text/printable.h"
#include "processor/expr/text.h"
#include "processor/sinks/jdbc_dialect.h"

namespace weir::processor {
namespace {

constexpr size_t kKeysPerStatement = 100, kReadRowBytesMax = 16 << 20;

class JdbcReader final : public DatabaseReader {
 public:
  JdbcReader(Table table, FileAccess access, std::shared_ptr<const TimeZone> zone, std::stop_token stop)
      : table_(std::move(table)), access_(std::move(access)), job_{std::move(zone)}, stop_(std::move(stop)) {}

  Status look_up(const std::vector<std::string>& columns, std::span<const std::string> keys,
                 const TakeRow& take) override {
    std::vector<RecordField> fields;
    for (const std::string& name : columns) {
      const auto field = std::ranges::find(declared_, name, &RecordField::name);
      if (field == declared_.end())
        return Error(ErrorCode::invalid_config, "job", "`" + name + "` is not a column in the database");
      fields.push_back(*field);
    }
    TypedRow key(fields);
    return attempt([&]() -> Status {
      std::vector<std::string> selects;
      for (size_t k = 0; k < keys.size(); ++k) {
        TRY(key.read(keys[k]));
        selects.push_back(limited(fmt::format("SELECT {}{} WHERE {}", k, from_, dialect_->has_key(key, false))));
        if (selects.size() == kKeysPerStatement || k + 1 == keys.size())
          TRY(select_all(std::exchange(selects, {}), keys.size(), take));
      }
      return {};
    });
  }

  Status scan(const TakeRow& take) override {
    return attempt([&]() -> Status {
      std::string statement = "SELECT 0" + from_;
      const auto bound = [&](const char* option) { return parse_int(table_.outside->option(option)).value_or(0); };
      if (const std::string& name = table_.outside->option("scan.partition.column"); !name.empty()) {
        if (dialect_->rows_max() > 0 && bound("scan.partition.num") > 1)
          return Error(ErrorCode::invalid_config, "job",
                       "in Flink, maxRows in 'url' limits each of the 'scan.partition.num' parts; remove one of them");
        TRY_ASSIGN(const auto column, dialect_->find_column(name));
        statement += fmt::format(" WHERE {} BETWEEN {} AND {}", dialect_->quoted(column.name),
                                 bound("scan.partition.lower-bound"), bound("scan.partition.upper-bound"));
      }
      // In any other order, the watermark would make rows late.
      if (const auto time = std::ranges::find(declared_, table_.time_column, &RecordField::number);
          time != declared_.end())
        statement += " ORDER BY " + dialect_->quoted(dialect_->column(time->name).name);
      return select(limited(statement), 1, take);
    });
  }

 private:
  using Cell = DatabaseConnection::Cell;
  struct Field {
    std::string label;  // with its colon
    Vector value;       // Has the column's type, or that of an ARRAY's elements.
    JdbcDialect::Clock clock;
    bool is_hex = false;
  };

  std::string limited(const std::string& statement) const {
    return dialect_->rows_max() == 0 ? statement : fmt::format("({} LIMIT {})", statement, dialect_->rows_max());
  }

  Status attempt(const std::function<Status()>& work) {
    const auto connect_and_work = [&]() -> Status {
      if (!dialect_) TRY(connect());
      return work();
    };
    const bool was_connected = dialect_ != nullptr;
    gave_rows_ = false;
    Status done = connect_and_work();
    // Servers close connections that have been idle.
    if (was_connected && !gave_rows_ && done.code() == ErrorCode::connection_failed) {
      dialect_.reset();
      done = connect_and_work();
    }
    if (done) return {};
    dialect_.reset();
    const std::string_view where = done.error().where;
    const std::string why = printable(hide_secrets(done.error().detail, secrets_).substr(0, 2000));
    return Error::complete(done.code() == ErrorCode::invalid_record ? ErrorCode::invalid_config : done.code(), "job",
                           where == "job" || where.empty() ? why : std::string(where) + ": " + why);
  }

  Status connect() {
    for (const auto& [option, value] : table_.outside->options) {
      if (!is_hidden_value(option, value)) continue;
      return Error(ErrorCode::invalid_config, "job",
                   "a job's '" + option + "' is not passed on to queries; declare the table with CREATE TABLE and " +
                       "your own login");
    }
    TRY_ASSIGN(const TargetSetup setup, target_setup(table_, access_, job_));
    secrets_ = setup.secrets();
    TRY_ASSIGN(dialect_, make_jdbc_dialect(setup, true));
    TRY(dialect_->server().open(stop_));
    TRY(dialect_->describe());
    fields_.clear();
    from_.clear();
    for (const RecordField& f : declared_) {
      const JdbcDialect::Column& column = dialect_->column(f.name);
      const Type type = f.column->type, each = type.kind == TypeKind::array ? type.element_type() : type;
      fields_.push_back({{}, Vector(each, 1), dialect_->clock(column, each, false), column.type.starts_with("bytea")});
      append_json_string(fields_.back().label, f.name);
      fields_.back().label += ':';
      from_ += ", " + dialect_->selected(column, type);
    }
    from_ += " FROM " + dialect_->table();
    return {};
  }

  /// A key that the column's type cannot hold, such as a malformed UUID, has no rows. The server refuses it before it
  /// reads any.
  Status select_all(std::span<const std::string> selects, size_t keys, const TakeRow& take) {
    const std::string statement = fmt::to_string(fmt::join(selects, " UNION ALL "));
    Status done = select(statement, keys, take);
    const ErrorCode code = done.code();
    if (code != ErrorCode::invalid_record && code != ErrorCode::message_too_large) return done;
    if (Status probe = select(statement + " LIMIT 0", keys, take); probe.code() != code) return probe ? done : probe;
    if (selects.size() == 1) return {};
    TRY(select_all(selects.first(selects.size() / 2), keys, take));
    return select_all(selects.subspan(selects.size() / 2), keys, take);
  }

  Status select(const std::string& statement, size_t keys, const TakeRow& take) {
    std::string row;
    const auto convert = [&](std::span<const Cell> cells) -> Status {
      const auto key = cells.size() == fields_.size() + 1 ? parse_int(cells[0].value_or("")) : std::nullopt;
      if (!key || static_cast<size_t>(*key) >= keys)
        return Error(ErrorCode::invalid_config, dialect_->system, "the answer does not fit the statement");
      values_.arena().clear();
      row = "{";
      for (size_t c = 0; c < fields_.size(); ++c) TRY(append_cell(row += c > 0 ? "," : "", c, cells[c + 1]));
      gave_rows_ = true;
      return take(static_cast<size_t>(*key), row += '}');
    };
    TRY(dialect_->server().stream(dialect_->reading_settings() + statement, convert));
    return {};
  }

  Status append_cell(std::string& row, size_t c, const Cell& cell) {
    const Type type = declared_[c].column->type;
    row += fields_[c].label;
    if (!cell) {
      row += "null";
      return Status();
    }
    if (row.size() + cell->size() > kReadRowBytesMax)
      return Error(ErrorCode::invalid_config, "job", "a row has more than 16 MiB; leave its large columns out");
    if (type.kind == TypeKind::array ? append_array(row, fields_[c], *cell) : append_value(row, fields_[c], *cell))
      return {};
    return Error(ErrorCode::invalid_config, "job",
                 fmt::format("column `{}` holds '{}', which {} cannot hold; {}", declared_[c].name,
                             cell->substr(0, 100), type_name(type),
                             cell->starts_with("0000-00-00") ? "add zeroDateTimeBehavior=convertToNull to 'url'"
                                                             : "declare it with another type"));
  }

  bool append_array(std::string& out, Field& field, std::string_view json) {
    JsonReader in(json);
    if (!in.accept('[')) return false;
    out += '[';
    for (bool first = true; !in.accept(']'); first = false) {
      JsonReader::Value element;
      if ((!first && !in.accept(',')) || !in.value(element)) return false;
      if (!first) out += ',';
      if (element.kind == JsonReader::Kind::null)
        out += "null";
      else if (!append_value(out, field, element.text))
        return false;
    }
    out += ']';
    return in.at_end();
  }

  /// False if the server's text is not a value of the field's type.
  bool append_value(std::string& out, Field& field, std::string_view text) {
    const Type type = field.value.type;
    if (type.is_any_timestamp()) return append_time(out, field, std::string(text));
    if (type.is_collection() || type.kind == TypeKind::row) {
      JsonReader in(text);
      out += text;
      return in.skip_value() && in.at_end();
    }
    std::string converted;
    if (type.is_text()) {
      append_decoded(converted, text);
      append_json_string(out, converted);
    } else if (type.kind == TypeKind::bytes) {
      if (field.is_hex && text.size() > 2) converted = bytes_of_hex(text.substr(2)).value_or("");
      append_base64(out += '"', field.is_hex ? std::string_view(converted) : text);
      out += '"';
    } else if (type.is_boolean()) {
      const auto number = text == "t" || text == "true" ? 1 : text == "f" || text == "false" ? 0 : parse_int(text);
      if (!number) return false;
      out += *number != 0 ? "true" : "false";
    } else {
      if (!values_.store_string(text, field.value, 0) || field.value.null[0]) return false;
      append_json_value(out, field.value, 0, {.plain_decimals = true});
    }
    return true;
  }

  bool append_time(std::string& out, const Field& field, std::string text) const {
    std::ranges::replace(text, 'T', ' ');
    if (text.ends_with("+00") || text.ends_with("+00:00")) text.resize(text.rfind('+'));
    FineTime time;
    const auto millis = parse_timestamp(text, TimeLayout::cast, &time.nanos);
    if (!millis) return false;
    const bool instant = field.value.type.is_instant();
    time.millis = field.clock && *field.clock ? (*field.clock)->to_utc(*millis) : *millis;
    if (field.clock && job_.zone && !instant) time.millis = job_.zone->to_local(time.millis);
    append_fine_time(out += '"', time, ' ');
    out += instant ? "Z\"" : "\"";
    return true;
  }

  const Table table_;
  const std::vector<RecordField> declared_ = table_.value_fields();
  const FileAccess access_;
  const TargetJob job_;
  const std::stop_token stop_;
  std::vector<std::string> secrets_;
  std::unique_ptr<JdbcDialect> dialect_;  // null: not connected
  std::vector<Field> fields_;
  std::string from_;  // ", COLUMN, … FROM TABLE"
  JsonValues values_{JsonFormat{}};
  bool gave_rows_ = false;
};

}  // namespace

std::unique_ptr<DatabaseReader> make_database_reader(const Table& table, const FileAccess& access,
                                                     std::shared_ptr<const TimeZone> zone, std::stop_token stop) {
  return std::make_unique<JdbcReader>(table, access, std::move(zone), std::move(stop));
}

}  // namespace weir::processor
