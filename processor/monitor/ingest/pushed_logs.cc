#include "processor/monitor/ingest/pushed_logs.h"

#include <algorithm>

#include <fmt/format.h>
#include <re2/re2.h>

#include "base/service/request_body.h"
#include "base/text/counts.h"
#include "base/text/json_writer.h"
#include "base/wire/record_batch.h"
#include "processor/monitor/ingest/otlp_json.h"
#include "processor/monitor/ingest/otlp_logs.h"

namespace weir::processor::monitor {
namespace {

constexpr size_t kLogBatchBytes = 512 << 10;  // before compression
/// This covers the framing of a record, and that of zstd.
constexpr size_t kLogFramingBytes = 64;

Error too_many_logs(const std::string& size) {
  return Error(ErrorCode::message_too_large, "logs",
               fmt::format("the log records, each with the attributes of its resource, have more than {}; send fewer "
                           "at a time, or give the resource fewer attributes",
                           size));
}

/// Packs the records of one request into batches, within the limits.
class LogPacker {
 public:
  LogPacker(size_t sent_bytes, size_t plain_bytes, size_t batch_bytes_max, WallMillis now)
      : json_bytes_max_(PushedLogs::kJsonBytesFree + PushedLogs::kJsonPerBodyByte * plain_bytes),
        stored_bytes_max_(PushedLogs::kStoredBytesFree + PushedLogs::kStoredPerSentByte * sent_bytes),
        batch_bytes_max_(batch_bytes_max),
        now_(now) {}

  Status add(const Result<std::string>& read) {
    if (logs_.taken + logs_.refused >= PushedLogs::kRecordsMax) {
      return Error(ErrorCode::message_too_large, "logs",
                   "the request has more than " + grouped(PushedLogs::kRecordsMax) + " records; send fewer at a time");
    }
    if (!read) return refuse(read.error().detail);
    const std::string& record = *read;
    // A refused record counts too, because it was made.
    json_bytes_ += record.size();
    if (json_bytes_ > json_bytes_max_) return too_many_logs(fmt::format("{} MiB", json_bytes_max_ >> 20));
    const size_t bytes = record.size() + kLogFramingBytes;
    if (wire::kBatchHeaderBytes + bytes > batch_bytes_max_) return refuse(log_record_too_large().detail);
    if (open_.size_in_bytes() + bytes > std::min(kLogBatchBytes, batch_bytes_max_)) TRY(close());
    open_.append(now_, std::nullopt, as_bytes(record));
    ++logs_.taken;
    return {};
  }

  Status refuse(std::string_view why, size_t records = 1) {
    if (logs_.refused == 0) logs_.why = why;
    logs_.refused += records;
    return {};
  }

  Result<PushedLogs> finish() {
    TRY(close());
    return std::move(logs_);
  }

 private:
  static wire::RecordBatchBuilder empty_batch() {
    return wire::RecordBatchBuilder({.compression = wire::Compression::zstd});
  }

  Status close() {
    if (open_.empty()) return {};
    logs_.stored_bytes += logs_.batches.emplace_back(open_.build()).size();
    open_ = empty_batch();
    if (logs_.stored_bytes <= stored_bytes_max_) return {};
    return too_many_logs(fmt::format("{} times the bytes of the request", PushedLogs::kStoredPerSentByte));
  }

  const size_t json_bytes_max_, stored_bytes_max_, batch_bytes_max_;
  const WallMillis now_;
  wire::RecordBatchBuilder open_ = empty_batch();
  size_t json_bytes_ = 0;
  PushedLogs logs_;
};

}  // namespace

PushFormat PushedLogs::format_of(const service::Request& request) {
  return request.content_type.starts_with("application/json") ? PushFormat::otlp_json : PushFormat::otlp;
}

Result<PushedLogs> PushedLogs::decode(const service::Request& request, size_t batch_bytes_max, WallMillis now) {
  TRY_ASSIGN(const service::PlainBody plain, service::plain_body(request, service::kPushedBodyBytesMax));
  std::string_view body = plain.text;
  LogPacker packer(request.body.size(), body.size(), batch_bytes_max, now);
  TranslatedOtlp translated;
  if (format_of(request) == PushFormat::otlp_json && !body.empty()) {
    TRY_ASSIGN(translated, otlp_logs_from_json(body, std::max(kOtlpPartBytesMax, 2 * batch_bytes_max)));
    // Unknown fields are skipped, so any other JSON would be acknowledged and lost.
    static const RE2 kEmptyRequest(R"(^[^"]*$|"resource(L|_l)ogs"\s*:)", RE2::Latin1);
    if (translated.protobuf.empty() && !RE2::PartialMatch(re2::StringPiece(body.data(), body.size()), kEmptyRequest)) {
      return Error(ErrorCode::malformed, "logs",
                   "the body has no `resourceLogs` of OTLP; send other logs as lines to /v1/topics/NAME/records");
    }
    TRY(packer.refuse(translated.why, translated.refused));
    body = translated.protobuf;
  }
  TRY(read_otlp_logs(body, now, batch_bytes_max,
                     [&](const Result<std::string>& record) { return packer.add(record); }));
  return packer.finish();
}

service::Reply PushedLogs::reply(PushFormat format) const {
  const std::string refusal = refused == 0
                                  ? ""
                                  : fmt::format("{} of {} log records were refused: {}", refused, refused + taken, why);
  // OTLP/HTTP, "Partial Success": 200, unless nothing was taken.
  if (refused > 0 && taken == 0) return push_error(Error(ErrorCode::invalid_request, "logs", refusal));
  if (format == PushFormat::otlp) return otlp_success(refused, refusal);
  JsonWriter json;
  json.begin_object();
  if (refused > 0) {
    json.key("partialSuccess").begin_object().field("rejectedLogRecords", std::to_string(refused));
    json.field("errorMessage", refusal).end_object();
  }
  return {200, json.end_object().take() + '\n', "application/json"};
}

}  // namespace weir::processor::monitor
