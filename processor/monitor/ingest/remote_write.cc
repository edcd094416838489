#include "processor/monitor/ingest/remote_write.h"

#include <array>

#include "processor/monitor/ingest/protobuf_reader.h"

namespace weir::processor {
namespace {

Error malformed(const char* what) { return Error(ErrorCode::malformed, "remote write", what); }

/// The message is the same in both versions.
Result<Sample> read_sample(std::string_view message) {
  Sample sample;
  ProtobufReader in(message);
  while (in.next()) {
    if (in.field() == 1) sample.value = in.as_double();
    if (in.field() == 2) sample.time_ms = static_cast<int64_t>(in.number());
  }
  if (!in.ok()) return malformed("a sample is not valid protobuf");
  return sample;
}

Result<Label> read_label(std::string_view message) {
  Label label;
  ProtobufReader in(message);
  while (in.next()) {
    if (in.field() == 1) label.name = in.bytes();
    if (in.field() == 2) label.value = in.bytes();
  }
  if (!in.ok()) return malformed("a label is not valid protobuf");
  return label;
}

/// Adds a record for each sample of a series.
Status add_series(MetricRecord series, const std::vector<Sample>& samples, PushedMetrics& out) {
  normalize(series.labels);
  for (const Sample& s : samples) {
    series.sample = s;
    TRY(out.add(series));
  }
  return {};
}

}  // namespace

Result<PushedMetrics> parse_remote_write(std::string_view request) {
  PushedMetrics out;
  ProtobufReader in(request);
  while (in.next()) {
    if (in.field() != 1) continue;
    MetricRecord series;
    std::vector<Sample> samples;
    ProtobufReader fields(in.bytes());
    while (fields.next()) {
      if (fields.field() == 1) {
        TRY_ASSIGN(Label label, read_label(fields.bytes()));
        series.labels.push_back(std::move(label));
      } else if (fields.field() == 2) {
        TRY_ASSIGN(const Sample sample, read_sample(fields.bytes()));
        samples.push_back(sample);
      }
    }
    if (!fields.ok()) return malformed("a series is not valid protobuf");
    TRY(add_series(std::move(series), samples, out));
  }
  if (!in.ok()) return malformed("the request is not valid protobuf");
  return out;
}

Result<PushedMetrics> parse_remote_write_2(std::string_view request) {
  constexpr std::array kTypes = {"", "counter", "gauge", "histogram", "", "summary"};  // Metadata.MetricType
  std::vector<std::string_view> symbols;
  ProtobufReader head(request);
  while (head.next())
    if (head.field() == 4) symbols.push_back(head.bytes());
  if (!head.ok()) return malformed("the request is not valid protobuf");
  PushedMetrics out;
  ProtobufReader in(request);
  while (in.next()) {
    if (in.field() != 5) continue;
    MetricRecord series;
    std::vector<Sample> samples;
    std::vector<uint64_t> label_refs;  // name, value, name, value …
    ProtobufReader fields(in.bytes());
    while (fields.next()) {
      if (fields.field() == 1) {
        fields.append_varints(label_refs);
      } else if (fields.field() == 2) {
        TRY_ASSIGN(const Sample sample, read_sample(fields.bytes()));
        samples.push_back(sample);
      } else if (fields.field() == 5) {
        ProtobufReader metadata(fields.bytes());
        while (metadata.next())
          if (metadata.field() == 1 && metadata.number() < kTypes.size()) series.type = kTypes[metadata.number()];
      }
    }
    if (!fields.ok()) return malformed("a series is not valid protobuf");
    if (label_refs.size() % 2 != 0) return malformed("a label without a value");
    size_t label_bytes = 0;
    for (uint64_t ref : label_refs) {
      if (ref >= symbols.size()) return malformed("a label refers to an unknown symbol");
      label_bytes += symbols[ref].size();
    }
    // Many labels may refer to the same long symbol.
    if (label_bytes > PushedMetrics::kBytesMax) return PushedMetrics::too_large();
    for (size_t i = 0; i < label_refs.size(); i += 2)
      series.labels.push_back({std::string(symbols[label_refs[i]]), std::string(symbols[label_refs[i + 1]])});
    TRY(add_series(std::move(series), samples, out));
  }
  return out;
}

}  // namespace weir::processor
