#include "processor/monitor/ingest/pushed_records.h"

#include <algorithm>

#include <fmt/format.h>

#include "processor/monitor/ingest/json_cursor.h"

namespace weir::processor {
namespace {

class PushedRecordReader {
 public:
  PushedRecordReader(size_t body_bytes, WallMillis now) : out_(body_bytes), now_(now) {}

  Result<PushedMetrics> read(std::string_view body) {
    // A broken record may have swallowed the next ones, so only the end of its line is a safe place to resume.
    for (std::string_view rest = read_values(body); status_ && !rest.empty();) {
      const std::string_view line = rest.substr(0, rest.find('\n'));
      rest.remove_prefix(std::min(line.size() + 1, rest.size()));
      if (!read_values(line).empty()) add(Error(ErrorCode::malformed, "metric", "it is not complete, valid JSON"));
    }
    TRY(status_);
    return std::move(out_);
  }

 private:
  /// Returns the text from the first record on whose end is unknown.
  std::string_view read_values(std::string_view text) {
    for (JsonCursor in(text); status_ && !in.rest().empty();) {
      std::string_view rest = in.rest();
      const auto read_element = [&] {
        const std::string_view json = in.value();
        if (!json.empty()) add(parse(json));
        // The array lacks its end if the body ends here, and that has to be reported.
        rest = in.rest().empty() ? "[" : in.rest();
        return !json.empty() && status_.ok();
      };
      if (rest.starts_with('[') ? !in.elements(read_element) : !read_record(in.value())) return rest;
    }
    return {};
  }

  bool read_record(std::string_view json) {
    if (!json.starts_with('{')) return false;
    Result<MetricRecord> record = parse(json);
    // A line that begins an object is the next record, so this one was cut.
    if (!record && json.contains("\n{")) return false;
    add(std::move(record));
    return true;
  }

  Result<MetricRecord> parse(std::string_view json) const {
    constexpr size_t kMendedBytesMax = 1 << 20;
    Result<MetricRecord> record = parse_pushed_record(json, now_);
    return record || json.size() > kMendedBytesMax ? std::move(record)
                                                   : parse_pushed_record(with_valid_unicode(json), now_);
  }

  void add(Result<MetricRecord> record) {
    if (!status_) return;
    ++count_;
    out_.begin(PushedMetrics::Kind::sample);
    status_ = record ? out_.add(std::move(*record))
                     : out_.refuse_if_malformed(Error(ErrorCode::malformed, "metric",
                                                      fmt::format("record {}: {}", count_, record.error().detail)));
  }

  PushedMetrics out_;
  const WallMillis now_;
  size_t count_ = 0;
  Status status_;
};

}  // namespace

Result<PushedMetrics> parse_pushed_records(std::string_view body, WallMillis now) {
  return PushedRecordReader(body.size(), now).read(body);
}

}  // namespace weir::processor
