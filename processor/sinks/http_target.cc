#include <fmt/format.h>

#include "base/text/json_writer.h"
#include "processor/sinks/posting_target.h"

namespace weir::processor {
namespace {

/// The receiver recognizes rows that come again by their ids: JOB/OUTPUT/LANE/SEQUENCE.
class HttpTarget final : public PostingTarget {
 public:
  HttpTarget(const TargetSetup& setup, HttpRequest request)
      : PostingTarget(setup, std::move(request)),
        event_type_(setup.option("format") == "cloudevents" ? "weir.row." + setup.table.name : "") {}

  Status write(std::span<const OutputRow> rows) override {
    weir::JsonWriter body;
    body.begin_array();
    for (const OutputRow& r : rows) {
      if (event_type_.empty()) {
        body.raw(r.value);
        continue;
      }
      // CloudEvents 1.0, https://github.com/cloudevents/spec/blob/v1.0.2/cloudevents/formats/json-format.md
      body.begin_object().field("specversion", "1.0").field("id", id(r));
      body.field("source", "/weir/jobs/" + writer().output).field("type", event_type_);
      body.key("data").raw(r.value).end_object();
    }
    std::string key = fmt::format("{}-{}", id(rows.front()), rows.back().sequence);
    // Otherwise a request and its first half could have one key.
    if (rows.back().lane != rows.front().lane) key += fmt::format("/{}", rows.back().lane);
    return post(body.end_array().take(),
                {{"Content-Type", event_type_.empty() ? "application/json" : "application/cloudevents-batch+json"},
                 {"Idempotency-Key", key}});
  }

 private:
  std::string id(const OutputRow& r) const { return fmt::format("{}/{}/{}", writer().output, r.lane, r.sequence); }

  const std::string event_type_;  // "": plain rows
};

}  // namespace

MadeTarget make_http_target(const TargetSetup& setup) {
  TRY_ASSIGN(HttpRequest request, request_for(setup, "Bearer"));
  return std::unique_ptr<Target>(std::make_unique<HttpTarget>(setup, std::move(request)));
}

}  // namespace weir::processor
