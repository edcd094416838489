#include <snappy.h>

#include <cstdlib>

#include <protozero/pbf_writer.hpp>

#include "processor/monitor/series/metric_record.h"
#include "processor/sinks/http_status.h"
#include "processor/sinks/row_point.h"
#include "processor/sinks/target.h"

namespace weir::processor {
namespace {

/// Series in Prometheus' remote-write protocol 1.0: TABLE_COLUMN for each number.
/// https://prometheus.io/docs/specs/prw/remote_write_spec/
class PrometheusTarget final : public Target {
 public:
  PrometheusTarget(const Table& table, HttpUrl url, const std::string& token)
      : url_(url),
        name_(table.name),
        headers_(post_headers("application/x-protobuf", token.empty() ? "" : "Bearer " + token)),
        points_(table) {
    headers_.emplace_back("Content-Encoding", "snappy");
    headers_.emplace_back("X-Prometheus-Remote-Write-Version", "0.1.0");
  }

  Result<LastRows> take_over(const TargetWriter& /*writer*/) override { return LastRows(); }

  Status write(std::span<const OutputRow> rows) override {
    std::string request;
    for (const OutputRow& r : rows) {
      TRY_ASSIGN(const RowPoint point, points_.of(r));
      add(point, request);
    }
    if (request.empty()) return {};
    std::string body;
    snappy::Compress(request.data(), request.size(), &body);
    return judge_reply(client_.send({url_, headers_, std::move(body)}), url_);
  }

 private:
  void add(const RowPoint& point, std::string& bytes) const {
    for (const JsonField& value : point.values) {
      if (value.kind != JsonField::Kind::number) continue;
      Labels labels{{kMetricName, name_ + "_" + value.name}};
      for (const auto& [name, text] : point.tags) labels.push_back({name, text});
      normalize(labels);
      protozero::pbf_writer request(bytes), series(request, 1);
      for (const auto& [name, text] : labels) {
        protozero::pbf_writer label(series, 1);
        label.add_string(1, name);
        label.add_string(2, text);
      }
      protozero::pbf_writer sample(series, 2);
      sample.add_double(1, std::strtod(value.text.c_str(), nullptr));
      sample.add_int64(2, point.time_ms);
    }
  }

  const HttpUrl url_;
  const std::string name_;
  HttpHeaders headers_;
  const RowPoints points_;
  HttpClient client_;
};

}  // namespace

MadeTarget make_prometheus_target(const Table& table, const std::string& secret) {
  TRY_ASSIGN(HttpUrl url, HttpUrl::parse(table.outside->option("url")));
  return std::unique_ptr<Target>(std::make_unique<PrometheusTarget>(table, std::move(url), secret));
}

}  // namespace weir::processor
