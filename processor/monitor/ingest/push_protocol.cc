#include "processor/monitor/ingest/push_protocol.h"

#include <re2/re2.h>

#include <fmt/format.h>
#include <protozero/pbf_writer.hpp>

#include "base/service/request_body.h"
#include "base/text/characters.h"
#include "base/text/json_writer.h"
#include "processor/monitor/ingest/otlp.h"
#include "processor/monitor/ingest/remote_write.h"

namespace weir::processor::monitor {
namespace {

constexpr const char *kProtobufType = "application/x-protobuf", *kJsonType = "application/json";

/// OTLP's request may be empty, and may have unknown fields before its one known field.
bool is_otlp_json(std::string_view json) {
  static const RE2 kOtlp(R"(^\s*\{\s*\}\s*$|[{,]\s*"resource(?:M|_m)etrics"\s*:\s*[^"\s])", RE2::Latin1);
  return RE2::PartialMatch(re2::StringPiece(json.data(), json.size()), kOtlp);
}

Result<PushedMetrics> parse_pushed_records(std::string_view body, WallMillis now) {
  PushedMetrics out;
  TRY(parse_metric_records(body, now, [&](MetricRecord record) {
    out.begin(PushedMetrics::Kind::sample);
    return out.add(std::move(record));
  }));
  return out;
}

/// Remote write 2.0 requires these in every response.
service::Reply with_written(service::Reply reply, const PushedMetrics& metrics) {
  using Kind = PushedMetrics::Kind;
  for (const auto& [name, kind] : {std::pair("Samples", Kind::sample), std::pair("Histograms", Kind::histogram),
                                   std::pair("Exemplars", Kind::exemplar)})
    reply.headers.emplace_back(fmt::format("X-Prometheus-Remote-Write-{}-Written", name),
                               std::to_string(metrics.taken(kind)));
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
  std::string encoding = request.content_encoding;
  for (char& c : encoding) c = c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
  std::string_view body = request.body;
  const size_t most = format <= PushFormat::otlp_json ? kJsonBodyMax : kProtobufBodyMax;
  // Prometheus assumes snappy without the header.
  const bool guess = encoding.empty() && format >= PushFormat::remote_write;
  Buffer storage;
  if (guess || (!encoding.empty() && encoding != "identity")) {
    auto plain = service::decompress_body(guess ? "snappy" : encoding, as_bytes(body), most);
    // Some senders do not compress an empty request.
    if (!plain && (plain.code() != ErrorCode::malformed || !(guess || body.empty()))) return plain.error();
    if (plain) body = as_string((storage = std::move(*plain)).bytes());
  }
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
  if (!refusal.empty() && (format == PushFormat::records || metrics.taken() == 0)) return push_reply(format, refused);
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

service::Reply push_reply(PushFormat format, const Error& error) {
  service::Reply reply = service::error_reply(error);
  if (error.code == ErrorCode::unsupported_compression_type) reply.status = 415;
  if (error.code == ErrorCode::broker_not_available || reply.status == 404) reply.status = 503;  // 404: the topic
  if (format >= PushFormat::remote_write) return with_written(reply, PushedMetrics());
  // A google.rpc.Status, whose code is INVALID_ARGUMENT, INTERNAL or UNAVAILABLE.
  const int32_t code = reply.status < 500 ? 3 : reply.status == 500 ? 13 : 14;
  const std::string message = error.detail.empty() ? error.message() : error.detail;
  if (format == PushFormat::otlp) {
    std::string body;
    protozero::pbf_writer status(body);
    status.add_int32(1, code);
    status.add_string(2, message);
    return {reply.status, body, kProtobufType};
  }
  // It is Weir's error as well: of a body that cannot be read, nobody knows which JSON it was meant to be.
  JsonWriter json;
  json.begin_object().key("error").begin_object().field("code", error_name(error.code)).field("message", message);
  json.end_object().field("code", code).field("message", message).end_object();
  return {reply.status, json.take() + '\n', kJsonType};
}

}  // namespace weir::processor::monitor
