#include "processor/monitor/ingest/push_protocol.h"

#include <re2/re2.h>

#include <algorithm>
#include <map>

#include <fmt/format.h>
#include <protozero/pbf_writer.hpp>

#include "base/service/request_body.h"
#include "base/text/characters.h"
#include "base/text/json_fields.h"
#include "base/text/json_writer.h"
#include "processor/monitor/ingest/otlp.h"
#include "processor/monitor/ingest/pushed_records.h"
#include "processor/monitor/ingest/remote_write.h"

namespace weir::processor::monitor {
namespace {

constexpr const char *kProtobufType = "application/x-protobuf", *kJsonType = "application/json";
constexpr const char* kWrittenPrefix = "X-Prometheus-Remote-Write-";

/// OTLP's request may be empty, and may have unknown fields before its one known field.
bool is_otlp_json(std::string_view json) {
  static const RE2 kOtlp(R"(^\s*\{\s*\}\s*$|[{,]\s*"resource(?:M|_m)etrics"\s*:\s*[^"\s])", RE2::Latin1);
  return RE2::PartialMatch(re2::StringPiece(json.data(), json.size()), kOtlp);
}

/// Remote write 2.0 requires these in every response.
service::Reply with_written(service::Reply reply, const PushedMetrics& metrics) {
  using Kind = PushedMetrics::Kind;
  for (const auto& [name, kind] : {std::pair("Samples", Kind::sample), std::pair("Histograms", Kind::histogram),
                                   std::pair("Exemplars", Kind::exemplar)})
    reply.headers.emplace_back(fmt::format("{}{}-Written", kWrittenPrefix, name), std::to_string(metrics.taken(kind)));
  return reply;
}

}  // namespace

std::optional<PushFormat> push_format(const service::Request& request) {
  const std::string& type = request.content_type;
  if (request.path != "/api/v1/write") {
    if (type.starts_with(kProtobufType)) return PushFormat::otlp;
    return request.path == "/v1/metrics" ? PushFormat::records : PushFormat::otlp_json;
  }
  static const RE2 kType(R"(application/x-protobuf\s*(?:;.*)?)"), kProto(R"re((?i);\s*proto="?([^";\s]*))re");
  std::string proto = "prometheus.WriteRequest";
  if (!RE2::FullMatch(type, kType)) return std::nullopt;
  RE2::PartialMatch(type, kProto, &proto);
  if (proto == "prometheus.WriteRequest") return PushFormat::remote_write;
  if (proto == "io.prometheus.write.v2.Request") return PushFormat::remote_write_2;
  return std::nullopt;
}

Result<PushedMetrics> decode_push(const service::Request& request, PushFormat& format, WallMillis now) {
  // Prometheus assumes snappy without the header.
  TRY_ASSIGN(const service::PlainBody plain, service::plain_body(request, service::kPushedBodyBytesMax,
                                                                 format >= PushFormat::remote_write ? "snappy" : ""));
  const std::string_view body = plain.text;
  if (format == PushFormat::records && is_otlp_json(body)) format = PushFormat::otlp_json;
  if (body.empty()) return PushedMetrics();
  switch (format) {
    case PushFormat::records:
      return parse_pushed_records(body, now);
    case PushFormat::otlp_json:
      return parse_otlp_json(body);
    case PushFormat::otlp:
      return parse_otlp(body);
    case PushFormat::remote_write:
      return parse_remote_write(body);
    default:
      return parse_remote_write_2(body);
  }
}

std::string push_refusal(PushFormat format, const PushedMetrics& metrics) {
  const bool otlp = format == PushFormat::otlp || format == PushFormat::otlp_json;
  std::string text = metrics.refused() > 0
                         ? fmt::format("{} of {} {} were refused: ", metrics.refused(),
                                       metrics.refused() + metrics.taken(), otlp ? "points" : "samples")
                     : otlp ? "all points were stored, but not target_info: "
                            : "all samples were stored, but ";
  append_decoded(text, metrics.why());
  return text;
}

service::Reply otlp_success(size_t refused, const std::string& refusal) {
  std::string body;
  if (!refusal.empty()) {
    protozero::pbf_writer response(body), partial(response, 1);
    partial.add_uint64(1, refused);
    partial.add_string(2, refusal);
  }
  return {200, body, kProtobufType};
}

service::Reply push_reply(PushFormat format, const PushedMetrics& metrics) {
  const std::string refusal = metrics.why().empty() ? "" : push_refusal(format, metrics);
  const Error refused(ErrorCode::invalid_request, "metrics", refusal);
  if (format >= PushFormat::remote_write)
    return with_written(refusal.empty() ? service::Reply{204, "", "text/plain"} : service::error_reply(refused),
                        metrics);
  // OTLP/HTTP, "Partial Success": 200, unless nothing was taken.
  if (!refusal.empty() && (format == PushFormat::records || metrics.taken() == 0)) return push_error(refused);
  if (format == PushFormat::otlp) return otlp_success(metrics.refused(), refusal);
  JsonWriter json;
  json.begin_object().field("samples", uint64_t{metrics.taken()});
  if (!refusal.empty()) {
    json.key("partialSuccess").begin_object().field("rejectedDataPoints", std::to_string(metrics.refused()));
    json.field("errorMessage", refusal).end_object();
  }
  service::Reply reply = service::json_reply(json.end_object().take());
  if (format == PushFormat::otlp_json) reply.content_type = kJsonType;
  return reply;
}

service::Reply push_error(const Error& error) {
  service::Reply reply = service::error_reply(error);
  if (reply.status == 404) reply.status = 503;  // the topic is not known here yet
  return reply;
}

void word_otlp_error(std::string_view content_type, service::Reply& error) {
  std::map<std::string, std::string> said;
  const auto read = [&](JsonFields& in) { in.field("error", said); };
  if (error.status < 400 || !JsonFields::parse(error.body, JsonFields::Check::none, read)) return;
  // The codes of google.rpc.Status, each for its usual status of HTTP.
  static const std::map<int, int32_t> kCodes = {{401, 16}, {403, 7}, {404, 5}, {413, 8}, {429, 8}, {500, 13}};
  const int32_t code = kCodes.contains(error.status) ? kCodes.at(error.status) : error.status < 500 ? 3 : 14;
  if (content_type.starts_with(kProtobufType)) {
    error.content_type = kProtobufType;
    error.body.clear();
    protozero::pbf_writer status(error.body);
    status.add_int32(1, code);
    status.add_string(2, said["message"]);
    return;
  }
  // It stays Weir's error as well: nobody knows which JSON a body that cannot be read was meant to be.
  JsonWriter json;
  json.begin_object().key("error").begin_object();
  for (const auto& [name, text] : said) json.field(name, text);
  error.body = json.end_object().field("code", code).field("message", said["message"]).end_object().take() + '\n';
  error.content_type = kJsonType;
}

void word_remote_write_error(std::string_view /*content_type*/, service::Reply& error) {
  const auto is_count = [](const auto& header) { return header.first.starts_with(kWrittenPrefix); };
  if (std::ranges::none_of(error.headers, is_count)) error = with_written(std::move(error), PushedMetrics());
}

}  // namespace weir::processor::monitor
