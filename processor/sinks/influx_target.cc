#include <cmath>
#include <set>

#include <fmt/format.h>
#include <re2/re2.h>

#include "base/text/url_text.h"
#include "processor/sinks/posting_target.h"
#include "processor/sinks/row_point.h"

namespace weir::processor {
namespace {

constexpr int64_t kExactInFloatMax = int64_t{1} << 53;

/// Points in line protocol. One with the time and tags of an earlier point replaces it, so rows may come again.
/// https://docs.influxdata.com/influxdb/v2/reference/syntax/line-protocol/
class InfluxTarget final : public PostingTarget {
 public:
  InfluxTarget(const TargetSetup& setup, HttpRequest request, bool first_api)
      : PostingTarget(setup, std::move(request)),
        measurement_(setup.option("measurement").empty() ? setup.table.name : setup.option("measurement")),
        first_api_(first_api),
        released_(setup.job.released),
        integers_as_floats_(released_ || setup.option("integers") == "float"),
        breaks_as_spaces_(released_ || setup.option("line-breaks") == "space"),
        points_(setup, std::chrono::microseconds(1)) {}

  Status write(std::span<const OutputRow> rows) override {
    for (;;) {
      Status sent = send(rows);
      // A field keeps the type of its first value, which may have come from a job that wrote integers as floats.
      static const RE2 kIsFloat(
          R"(input field \\?"(.+?)\\?" on measurement .*? is type int\w*, already exists as type float)"
          R"(|column '([^']+)', expected iox::column_type::field::float, got iox::column_type::field::integer)");
      std::string field, column;
      if (sent.code() != ErrorCode::invalid_record || !RE2::PartialMatch(answer(), kIsFloat, &field, &column) ||
          float_fields_.size() > kTargetRowsMax || !float_fields_.insert(field + column).second)
        return sent;
    }
  }

  void make_readable(OutputRow& row) override { points_.make_readable(row); }

 private:
  static Error refusal(const std::string& column, const char* why) {
    return {ErrorCode::invalid_record, "InfluxDB", fmt::format("`{}` {}", column, why)};
  }

  Status send(std::span<const OutputRow> rows) {
    points_.begin(rows);
    std::vector<std::pair<std::string, FineTime>> lines;
    bool fine = false;
    for (const OutputRow& r : rows) {
      TRY_ASSIGN(const RowPoint point, points_.of(r));
      if (point.values.empty()) continue;  // a point needs a field
      TRY(append_point(lines.emplace_back("", point.time).first, point));
      fine = fine || point.time.nanos != 0;
    }
    if (lines.empty()) return {};
    std::string body;
    for (const auto& [line, time] : lines) body += fmt::format("{} {}\n", line, fine ? nanos_of(time) : time.millis);
    return post_lines(std::move(body), !fine ? "ms" : first_api_ ? "n" : "ns");
  }

  Status post_no_rows() override { return post_lines("", "ms"); }
  Status post_lines(std::string body, const std::string& precision) {
    return post(std::move(body), {{"Content-Type", "text/plain; charset=utf-8"}}, "&precision=" + precision);
  }

  Status append_point(std::string& out, const RowPoint& point) const {
    TRY(append_name(out, measurement_, measurement_, ", "));
    for (const auto& [name, text] : point.tags) {
      TRY(append_name(out += ',', name, name));
      TRY(append_name(out += '=', name, text));
    }
    for (const TypedValue* value : point.values) {
      TRY(append_name(out += value == point.values.front() ? ' ' : ',', value->name, value->name));
      TRY(append_field(out += '=', *value));
    }
    return {};
  }

  /// Appends text that stands without quotes. There the protocol has no escape for a line feed or a backslash: what
  /// follows one would be read as further tags, fields or points.
  Status append_name(std::string& out, const std::string& column, std::string_view text,
                     std::string_view special = ", =") const {
    char before = 0;
    for (char c : text) {
      if (breaks_as_spaces_ && (c == '\n' || c == '\r')) c = ' ';
      if (c == '\n') return refusal(column, "has a line break, which a tag cannot hold; set 'line-breaks' = 'space'");
      if (special.find(c) != std::string_view::npos) {
        // InfluxDB 1 and 2 read this as it is meant, and other servers do not.
        if (before == '\\' && !released_) return refusal(column, "has a backslash before a comma, a space or `=`");
        out += '\\';
      }
      out += before = c;
    }
    return before == '\\' ? refusal(column, "ends in a backslash, which a tag cannot hold") : Status();
  }

  Status append_field(std::string& out, const TypedValue& value) const {
    const Type type = value.type();
    if (type.is_float() && !std::isfinite(value.vector.reals[0]))
      return refusal(value.name, "is NaN or infinite, which InfluxDB cannot store");
    if (type.is_numeric() || type.is_decimal() || type.is_boolean()) {
      out += value.text();
      if (!type.is_integer() || integers_as_floats_) return {};
      if (!float_fields_.contains(value.name)) return out += 'i', Status();
      if (const int64_t number = value.vector.ints[0]; number >= -kExactInFloatMax && number <= kExactInFloatMax)
        return {};
      return refusal(value.name, "is too large for its field, which holds floats; 'integers' = 'float' rounds it");
    }
    out += '"';
    for (const char c : value.text()) {
      if (c == '"' || c == '\\') out += '\\';
      out += breaks_as_spaces_ && (c == '\n' || c == '\r') ? ' ' : c;
    }
    out += '"';
    return {};
  }

  const std::string measurement_;
  const bool first_api_, released_, integers_as_floats_, breaks_as_spaces_;
  RowPoints points_;
  std::set<std::string> float_fields_;  // of integer columns
};

}  // namespace

MadeTarget make_influx_target(const TargetSetup& setup) {
  TRY_ASSIGN(HttpRequest request, request_for(setup, "Token"));
  const std::string given = setup.job.released ? "/" : request.url.target;
  const size_t mark = std::min(given.find('?'), given.size());
  std::string path = given.substr(0, mark), query = given.substr(std::min(mark + 1, given.size()));
  while (path.ends_with('/')) path.pop_back();
  if (!path.ends_with("/write")) path += "/api/v2/write";
  const bool first_api = !path.ends_with("/api/v2/write");
  // Of a parameter that is given twice, the first counts; the precision is added to each request.
  static const RE2 kPrecision("(^|&)precision=[^&]*");
  RE2::GlobalReplace(&query, kPrecision, "");
  request.url.target = path + (first_api ? "?db=" : "?bucket=") + url_encoded(setup.option("bucket")) +
                       (first_api ? "" : "&org=" + url_encoded(setup.option("org"))) + (query.empty() ? "" : "&") +
                       query;
  return std::unique_ptr<Target>(std::make_unique<InfluxTarget>(setup, std::move(request), first_api));
}

}  // namespace weir::processor
