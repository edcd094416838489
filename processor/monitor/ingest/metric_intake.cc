#include "processor/monitor/ingest/metric_intake.h"

#include <fmt/format.h>

#include "base/wire/compress.h"
#include "processor/monitor/ingest/otlp.h"
#include "processor/monitor/ingest/remote_write.h"
#include "processor/monitor/series/series_store.h"

namespace weir::processor::monitor {
namespace {

constexpr size_t kDecompressedMax = 32 << 20;
constexpr size_t kJsonMax = 8 << 20;  // the parser needs several times as much

/// OpenTelemetry's request has one field.
bool is_otlp(std::string_view json) {
  const size_t name = json.find('"');
  return name != json.npos && json.substr(name).starts_with("\"resourceMetrics\"");
}

Result<processor::PushedMetrics> json_metrics(std::string_view body, WallMillis now) {
  if (is_otlp(body)) return processor::parse_otlp_json(body);
  processor::PushedMetrics out;
  TRY(processor::parse_metric_records(body, now, [&](processor::MetricRecord r) { return out.add(std::move(r)); }));
  return out;
}

Result<processor::PushedMetrics> parse_push(const MetricPush& push, WallMillis now) {
  using Format = MetricPush::Format;
  std::string_view body = push.body;
  Buffer storage;
  if (!push.encoding.empty() && push.encoding != "identity") {
    const auto codec = wire::parse_compression(push.encoding);
    if (!codec || *codec == wire::Compression::none)
      return Error(ErrorCode::invalid_request, "metrics", "Content-Encoding must be gzip, snappy or zstd");
    const size_t most = push.format == Format::json ? kJsonMax : kDecompressedMax;
    auto plain = wire::decompress(*codec, as_bytes(body), most);
    if (plain.code() == ErrorCode::limit_reached)
      return Error(ErrorCode::message_too_large, "metrics",
                   fmt::format("more than {} bytes after decompression; send fewer samples at a time", most));
    if (!plain) return Error(ErrorCode::malformed, "metrics", "the body is not valid " + push.encoding);
    storage = std::move(*plain);
    body = as_string(storage.bytes());
  }
  switch (push.format) {
    case Format::json:
      return json_metrics(body, now);
    case Format::otlp:
      return processor::parse_otlp(body);
    case Format::remote_write:
      return processor::parse_remote_write(body);
    case Format::remote_write_2:
      return processor::parse_remote_write_2(body);
  }
  return ErrorCode::unsupported;
}

}  // namespace

Result<processor::PushedMetrics> decode_push(const MetricPush& push, WallMillis now) {
  TRY_ASSIGN(processor::PushedMetrics out, parse_push(push, now));
  out.refuse_after(now + processor::SeriesStore::kFutureMs);
  return out;
}

void MetricIntake::add_routes(service::RouteTable& routes) {
  using Format = MetricPush::Format;
  constexpr const char* kProtobuf = "application/x-protobuf";
  const auto handle = [this](service::Request r, service::Respond respond) {
    Format format = r.content_type.starts_with(kProtobuf) ? Format::otlp : Format::json;
    if (r.path == "/api/v1/write") {
      if (format == Format::json)
        return respond(service::error_reply(415, "invalid_request", "remote write is application/x-protobuf"));
      const bool second = r.content_type.find("io.prometheus.write.v2.Request") != std::string::npos;
      format = second ? Format::remote_write_2 : Format::remote_write;
    }
    push({format, std::move(r.content_encoding), std::move(r.body)}, [format, respond](Result<size_t> result) {
      if (!result) return respond(service::error_reply(result.error()));
      const std::string samples = std::to_string(*result);
      if (format == Format::json) return respond(service::json_reply("{\"samples\":" + samples + "}"));
      if (format == Format::otlp) return respond({200, "", kProtobuf});
      // Version 2.0 requires these; what Weir does not take counts as zero.
      respond({204,
               "",
               "text/plain",
               {{"X-Prometheus-Remote-Write-Samples-Written", samples},
                {"X-Prometheus-Remote-Write-Histograms-Written", "0"},
                {"X-Prometheus-Remote-Write-Exemplars-Written", "0"}}});
    });
  };
  const auto write = service::Permission::write;
  routes.add({"POST", "/v1/metrics", write, handle, {"application/json", "application/x-ndjson", kProtobuf}, true});
  routes.add({"POST", "/api/v1/write", write, handle, {kProtobuf}, true});
}

void MetricIntake::push(MetricPush push, Done done) {
  runtime_.post([this, alive = alive_, push = std::move(push), done = std::move(done)]() mutable {
    *alive ? take(std::move(push), std::move(done)) : done(ErrorCode::broker_not_available);
  });
}

void MetricIntake::take(MetricPush push, Done done) {
  const size_t bytes = push.body.size();
  if (bytes_in_progress_ > 0 && bytes_in_progress_ + bytes > kBytesMax)
    return done(Error(ErrorCode::throttling_quota_exceeded, "metrics", "too many requests at once; try again"));
  bytes_in_progress_ += bytes;
  done = [this, alive = alive_, bytes, done = std::move(done)](Result<size_t> result) {
    if (*alive) bytes_in_progress_ -= bytes;
    done(std::move(result));
  };
  decoder_.post([this, alive = alive_, &shard = runtime_, now = runtime_.wall_now(), push = std::move(push), done] {
    shard.post([this, alive, done, metrics = decode_push(push, now)]() mutable {
      if (!metrics) return done(metrics.error());
      if (*alive) write(std::move(*metrics), done);
    });
  });
}

void MetricIntake::write(processor::PushedMetrics metrics, Done done) {
  const size_t samples = metrics.records().size();
  Result<size_t> result = samples;
  if (metrics.refused() > 0) {
    result = Error(ErrorCode::invalid_request, "metrics",
                   fmt::format("{} of {} samples were refused: {}", metrics.refused(), metrics.refused() + samples,
                               metrics.why()));
  }
  writer_.write(metrics.take_records(), [done = std::move(done), result](Status written) {
    done(written ? result : Result<size_t>(written.error()));
  });
}

}  // namespace weir::processor::monitor
