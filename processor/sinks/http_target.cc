#include <fmt/format.h>

#include "base/text/json_text.h"
#include "processor/sinks/http_status.h"
#include "processor/sinks/target.h"

namespace weir::processor {
namespace {

/// Whoever takes the requests knows rows that come again by their ids: JOB/OUTPUT/LANE/SEQUENCE.
class HttpTarget final : public Target {
 public:
  HttpTarget(const Table& table, HttpUrl url, const std::string& token)
      : url_(url),
        table_(table.name),
        events_(table.outside->option("format") == "cloudevents"),
        authorization_(token.empty() ? "" : "Bearer " + token) {}

  Result<LastRows> take_over(const TargetWriter& writer) override {
    output_ = writer.output;
    return LastRows();
  }

  Status write(std::span<const OutputRow> rows) override {
    std::string body;
    for (const OutputRow& r : rows) body.append(body.empty() ? "[" : ",").append(events_ ? event(r) : r.value);
    auto headers = post_headers(events_ ? "application/cloudevents-batch+json" : "application/json", authorization_);
    headers.emplace_back("Idempotency-Key", id(rows.front()) + "-" + std::to_string(rows.back().sequence));
    return judge_reply(client_.send({url_, headers, body + "]"}), url_);
  }

 private:
  std::string id(const OutputRow& r) const { return fmt::format("{}/{}/{}", output_, r.lane, r.sequence); }

  /// CloudEvents 1.0, https://github.com/cloudevents/spec/blob/v1.0.2/cloudevents/formats/json-format.md
  std::string event(const OutputRow& r) const {
    return fmt::format(R"({{"specversion":"1.0","id":{},"source":"/weir/jobs/{}","type":{},"data":{}}})",
                       json_text(id(r)), output_, json_text("weir.row." + table_), r.value);
  }

  const HttpUrl url_;
  const std::string table_;
  const bool events_;
  const std::string authorization_;
  HttpClient client_;
  std::string output_;
};

}  // namespace

MadeTarget make_http_target(const Table& table, const std::string& secret) {
  TRY_ASSIGN(HttpUrl url, HttpUrl::parse(table.outside->option("url")));
  return std::unique_ptr<Target>(std::make_unique<HttpTarget>(table, std::move(url), secret));
}

}  // namespace weir::processor
