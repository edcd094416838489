#include <fmt/format.h>

#include "base/text/url_text.h"
#include "processor/sinks/http_status.h"
#include "processor/sinks/row_point.h"
#include "processor/sinks/target.h"

namespace weir::processor {
namespace {

/// https://docs.influxdata.com/influxdb/v2/reference/syntax/line-protocol/#special-characters
std::string escaped(std::string_view text, std::string_view special) {
  std::string out;
  for (const char c : text) {
    if (c == '\n' || c == '\r') {
      out += ' ';
      continue;
    }
    if (special.find(c) != std::string_view::npos) out += '\\';
    out += c;
  }
  return out;
}

/// Points in line protocol. One with the time and tags of an earlier point replaces it, so rows may come again.
class InfluxTarget final : public Target {
 public:
  InfluxTarget(const Table& table, HttpUrl server, const std::string& token)
      : server_(server),
        target_("/api/v2/write?precision=ms&bucket=" + url_encoded(table.outside->option("bucket")) +
                "&org=" + url_encoded(table.outside->option("org"))),
        headers_(post_headers("text/plain; charset=utf-8", token.empty() ? "" : "Token " + token)),
        measurement_(escaped(
            table.outside->option("measurement").empty() ? table.name : table.outside->option("measurement"), ", ")),
        points_(table) {}

  Result<LastRows> take_over(const TargetWriter& /*writer*/) override { return LastRows(); }

  Status write(std::span<const OutputRow> rows) override {
    std::string lines;
    for (const OutputRow& r : rows) {
      TRY_ASSIGN(const std::string line, point(r));
      lines += line;
    }
    return lines.empty()
               ? Status()
               : judge_reply(client_.send({{server_.tls, server_.host, server_.port, target_, server_.user_info},
                                           headers_,
                                           std::move(lines)}),
                             server_);
  }

 private:
  /// "" if no column has a value for a field, which InfluxDB demands.
  Result<std::string> point(const OutputRow& row) const {
    TRY_ASSIGN(const RowPoint point, points_.of(row));
    std::string tags, fields;
    for (const auto& [name, value] : point.tags) tags += "," + escaped(name, ", =") + "=" + escaped(value, ", =");
    for (const JsonField& c : point.values) {
      const bool plain = c.kind == JsonField::Kind::number || c.kind == JsonField::Kind::boolean;
      fields.append(fields.empty() ? "" : ",").append(escaped(c.name, ", =") + "=");
      fields += plain ? c.text : "\"" + escaped(c.text, "\"\\") + "\"";
    }
    if (fields.empty()) return std::string();
    return fmt::format("{}{} {} {}\n", measurement_, tags, fields, point.time_ms);
  }

  const HttpUrl server_;
  const std::string target_;
  const HttpHeaders headers_;
  const std::string measurement_;
  const RowPoints points_;
  HttpClient client_;
};

}  // namespace

MadeTarget make_influx_target(const Table& table, const std::string& secret) {
  TRY_ASSIGN(HttpUrl server, HttpUrl::parse(table.outside->option("url")));
  return std::unique_ptr<Target>(std::make_unique<InfluxTarget>(table, std::move(server), secret));
}

}  // namespace weir::processor
