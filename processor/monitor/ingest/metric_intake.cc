#include "processor/monitor/ingest/metric_intake.h"

#include <fmt/format.h>

#include "base/wire/compress.h"
#include "processor/monitor/ingest/otlp.h"
#include "processor/monitor/ingest/remote_write.h"
#include "processor/monitor/series/series_store.h"

namespace weir::main {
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

Result<processor::PushedMetrics> parse_push(const web::MetricPush& push, WallMillis now) {
  using Format = web::MetricPush::Format;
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

Result<processor::PushedMetrics> decode_push(const web::MetricPush& push, WallMillis now) {
  TRY_ASSIGN(processor::PushedMetrics out, parse_push(push, now));
  out.refuse_after(now + processor::SeriesStore::kFutureMs);
  return out;
}

void MetricIntake::push(web::MetricPush push, Done done) {
  runtime_.post([this, alive = alive_, push = std::move(push), done = std::move(done)]() mutable {
    *alive ? take(std::move(push), std::move(done)) : done(ErrorCode::broker_not_available);
  });
}

void MetricIntake::take(web::MetricPush push, Done done) {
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

}  // namespace weir::main
