// Metrics as other programs send them: the first byte chooses the format.
#include <cstddef>
#include <cstdint>

#include "base/util/check.h"
#include "processor/monitor/ingest/exposition_reader.h"
#include "processor/monitor/ingest/otlp.h"
#include "processor/monitor/ingest/pushed_records.h"
#include "processor/monitor/ingest/remote_write.h"

using namespace weir::processor;

constexpr int64_t kNow = 1'700'000'000'000;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  if (size == 0) return 0;
  const std::string_view text(reinterpret_cast<const char*>(data) + 1, size - 1);
  std::vector<MetricRecord> records;
  auto keep = [&](const auto& parsed) {
    if (parsed) records = parsed->records();
  };
  if (data[0] == 0) keep(parse_remote_write(text));
  if (data[0] == 1) keep(parse_remote_write_2(text));
  if (data[0] == 2) keep(parse_otlp(text));
  if (data[0] == 3) keep(parse_otlp_json(text));
  if (data[0] == 4) keep(parse_pushed_records(text, kNow));
  if (data[0] == 5) records = parse_exposition(text, kNow).ok() ? *parse_exposition(text, kNow) : records;
  // What is written to a topic must be readable from there.
  for (const MetricRecord& r : records)
    CHECK(parse_metric_record(to_json(r), kNow).ok(), "a record that cannot be read");
  return 0;
}
