#include <fmt/format.h>

#include "base/text/json_writer.h"
#include "processor/sinks/posting_target.h"
#include "processor/table/refused_rows.h"

namespace weir::processor {
namespace {

/// The receiver recognizes rows that come again by their ids: JOB/OUTPUT/LANE/SEQUENCE.
class HttpTarget final : public PostingTarget {
 public:
  HttpTarget(const TargetSetup& setup, HttpRequest request)
      : PostingTarget(setup, std::move(request)),
        event_type_(setup.option("format") == "cloudevents" ? "weir.row." + setup.table.name : ""),
        keeps_refused_rows_(!setup.option(kErrorTopic).empty()) {}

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
    return post(body.end_array().take(), {{"Content-Type", content_type()}, {"Idempotency-Key", key}});
  }

  /// A service may refuse an empty array in the same words as a bad row, so it is asked only if rows would be lost.
  bool refuses_all(const Error& refusal) override {
    return !keeps_refused_rows_ && PostingTarget::refuses_all(refusal);
  }
  bool may_misjudge() const override { return true; }

 private:
  Status post_no_rows() override {
    return post("[]",
                {{"Content-Type", content_type()},
                 {"Idempotency-Key", fmt::format("{}/none/{}-{}", writer().output, writer().epoch, ++empty_posts_)}});
  }
  const char* content_type() const {
    return event_type_.empty() ? "application/json" : "application/cloudevents-batch+json";
  }
  std::string id(const OutputRow& r) const { return fmt::format("{}/{}/{}", writer().output, r.lane, r.sequence); }

  const std::string event_type_;  // "": plain rows
  const bool keeps_refused_rows_;
  uint64_t empty_posts_ = 0;
};

}  // namespace

MadeTarget make_http_target(const TargetSetup& setup) {
  TRY_ASSIGN(HttpRequest request, request_for(setup, "Bearer"));
  return std::unique_ptr<Target>(std::make_unique<HttpTarget>(setup, std::move(request)));
}

}  // namespace weir::processor
