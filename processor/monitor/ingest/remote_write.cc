#include "processor/monitor/ingest/remote_write.h"

#include <algorithm>
#include <array>

#include "processor/monitor/ingest/histogram_series.h"
#include "processor/monitor/ingest/protobuf_fields.h"

// Field numbers: Prometheus' prompb/types.proto and prompb/io/prometheus/write/v2/types.proto.
namespace weir::processor {
namespace {

constexpr int32_t kCustomBoundsSchema = -53;
constexpr size_t kSymbolsMax = 1 << 21, kNativeBucketsMax = 1 << 16;

Sample read_remote_sample(proto::Reader in) {
  Sample sample;
  while (in.next()) {
    if (in.tag_and_type() == proto::fixed(1))
      sample.value = in.get_double();
    else if (in.tag_and_type() == proto::varint(2))
      sample.time_ms = in.get_int64();
    else
      in.skip();
  }
  return sample;
}

/// The negative or the positive buckets of a native histogram.
struct NativeBuckets {
  std::vector<std::pair<int32_t, uint32_t>> spans;  // the gap before it, and its length
  std::vector<double> counts;

  void add_span(proto::Reader in) {
    auto& [gap, length] = spans.emplace_back();
    while (in.next()) {
      if (in.tag_and_type() == proto::varint(1))
        gap = in.get_sint32();
      else if (in.tag_and_type() == proto::varint(2))
        length = in.get_uint32();
      else
        in.skip();
    }
  }
  /// Integer counts are sent as differences.
  void add_difference(int64_t difference) {
    if (!too_many()) counts.push_back((counts.empty() ? 0 : counts.back()) + static_cast<double>(difference));
  }
  bool too_many() const { return counts.size() + spans.size() > kNativeBucketsMax; }

  /// Calls `take` with the index and count of each bucket. False if the spans do not fit the counts.
  template <class Take>
  bool each(const Take& take) const {
    int64_t index = 0;
    size_t next = 0;
    for (const auto& [gap, length] : spans) {
      if (length > counts.size() - next) return false;
      index += gap;
      for (uint32_t i = 0; i < length; ++i) take(index++, counts[next++]);
    }
    return next == counts.size();
  }
};

Status add_native_histogram(proto::Reader in, MetricRecord series, PushedMetrics& out) {
  Distribution point{.sum = 0};
  NativeBuckets negative, positive;
  int32_t schema = 0;
  double zero_threshold = 0, zero_count = 0;
  while (in.next()) {
    NativeBuckets& side = in.tag() < 11 ? negative : positive;
    switch (in.tag_and_type()) {
      case proto::varint(1):
        point.count = static_cast<double>(in.get_uint64());
        break;
      case proto::fixed(2):
        point.count = in.get_double();
        break;
      case proto::fixed(3):
        point.sum = in.get_double();
        break;
      case proto::varint(4):
        schema = in.get_sint32();
        break;
      case proto::fixed(5):
        zero_threshold = in.get_double();
        break;
      case proto::varint(6):
        zero_count = static_cast<double>(in.get_uint64());
        break;
      case proto::fixed(7):
        zero_count = in.get_double();
        break;
      case proto::bytes(8):
      case proto::bytes(11):
        side.add_span(in.get_message());
        break;
      case proto::varint(9):
      case proto::varint(12):
        side.add_difference(in.get_sint64());
        break;
      case proto::bytes(9):
      case proto::bytes(12):
        for (const int64_t difference : in.get_packed_sint64()) side.add_difference(difference);
        break;
      case proto::fixed(10):
      case proto::fixed(13):
        side.counts.push_back(in.get_double());
        break;
      case proto::bytes(10):
      case proto::bytes(13):
        for (const double count : in.get_packed_double()) side.counts.push_back(count);
        break;
      case proto::varint(15):
        series.sample.time_ms = in.get_int64();
        break;
      case proto::fixed(16):
        point.buckets.emplace_back(in.get_double(), 0);
        break;
      case proto::bytes(16):
        for (const double bound : in.get_packed_double()) point.buckets.emplace_back(bound, 0);
        break;
      default:
        in.skip();
    }
    if (side.too_many())
      return Error(ErrorCode::malformed, "remote write", "a histogram has more than 65,536 buckets; lower its schema");
  }
  bool fits = false;
  if (schema == kCustomBoundsSchema) {
    fits = positive.each([&](int64_t index, double count) {
      if (static_cast<size_t>(index) < point.buckets.size()) point.buckets[static_cast<size_t>(index)].second = count;
    });
  } else {
    FixedBuckets buckets(metric_name(series.labels));
    buckets.add_small(zero_threshold, zero_count);
    fits = negative.each([&](int64_t, double count) { buckets.add_small(0, count); }) &&
           positive.each([&](int64_t index, double count) { buckets.add(index, schema, count); });
    point.buckets = buckets.take();
  }
  if (!fits) return Error(ErrorCode::malformed, "remote write", "the spans of a histogram do not fit its buckets");
  series.type = "histogram";
  series.sample.value = *point.sum;  // a stale sum ends the histogram
  return add_distribution(series, point, out);
}

/// The numbers of the fields that differ between the versions; 0: it is skipped.
struct SeriesFields {
  uint32_t histograms, exemplars;
};

/// Adds the points of a TimeSeries, whose labels and type are those of `series`.
Status add_points(proto::Reader in, SeriesFields fields, MetricRecord series, PushedMetrics& out) {
  using Kind = PushedMetrics::Kind;
  std::ranges::sort(series.labels);
  const bool twice = std::ranges::adjacent_find(series.labels, {}, &Label::name) != series.labels.end();
  normalize(series.labels);
  while (in.next()) {
    const bool histogram = in.tag_and_type() == proto::bytes(fields.histograms);
    if (!histogram && in.tag_and_type() != proto::bytes(2)) {
      if (in.tag() == fields.exemplars) {
        out.begin(Kind::exemplar);
        out.refuse("Weir does not store exemplars; have the sender leave them out (send_exemplars: false)");
      }
      in.skip();
      continue;
    }
    const proto::Reader point = in.get_message();
    out.begin(histogram ? Kind::histogram : Kind::sample);
    TRY(out.refuse_if_malformed(proto::read(point, "a sample", [&](proto::Reader one) -> Status {
      if (twice) {
        out.refuse("a series has two labels with the same name");
        return {};
      }
      if (histogram) return add_native_histogram(one, series, out);
      series.sample = read_remote_sample(one);
      return out.add(series);
    })));
  }
  return {};
}

Labels labels_of_series(proto::Reader in) {
  Labels labels;
  while (labels.size() < PushedMetrics::kLabelsReadMax && proto::next(in, 1)) {
    Label& label = labels.emplace_back();
    for (proto::Reader parts = in.get_message(); parts.next();) {
      if (parts.tag_and_type() == proto::bytes(1))
        label.name = proto::text(parts);
      else if (parts.tag_and_type() == proto::bytes(2))
        label.value = proto::text(parts);
      else
        parts.skip();
    }
  }
  return labels;
}

/// The labels and the type of a TimeSeries of version 2.0. `left`: how many more bytes of symbols may be copied.
Result<MetricRecord> head_of_series(proto::Reader in, const std::vector<std::string_view>& symbols, size_t& left) {
  constexpr std::array kTypes = {"", "counter", "gauge", "histogram", "", "summary"};  // Metadata.MetricType
  MetricRecord series;
  std::vector<uint32_t> references;  // name, value, name, value …
  const auto refer = [&](uint32_t symbol) {
    if (references.size() < 2 * PushedMetrics::kLabelsReadMax) references.push_back(symbol);
  };
  while (in.next()) {
    if (in.tag_and_type() == proto::varint(1)) {
      refer(in.get_uint32());
    } else if (in.tag_and_type() == proto::bytes(1)) {
      for (const uint32_t symbol : in.get_packed_uint32()) refer(symbol);
    } else if (in.tag_and_type() == proto::bytes(5)) {
      for (proto::Reader metadata = in.get_message(); metadata.next(1, protozero::pbf_wire_type::varint);)
        if (const uint64_t type = metadata.get_uint64(); type < kTypes.size()) series.type = kTypes[type];
    } else {
      in.skip();
    }
  }
  if (references.size() % 2 != 0) return Error(ErrorCode::malformed, "remote write", "a label has no value");
  for (const uint32_t symbol : references) {
    if (symbol >= symbols.size())
      return Error(ErrorCode::malformed, "remote write", "a label refers to an unknown symbol");
    // Many labels may refer to the same long symbol.
    if (symbols[symbol].size() > left) return PushedMetrics::too_large();
    left -= symbols[symbol].size();
  }
  for (size_t i = 0; i < references.size(); i += 2)
    series.labels.push_back({std::string(symbols[references[i]]), std::string(symbols[references[i + 1]])});
  return series;
}

}  // namespace

Result<PushedMetrics> parse_remote_write(std::string_view request) {
  PushedMetrics out(request.size());
  TRY(proto::read_request(request, [&](proto::Reader in) -> Status {
    if (proto::Reader second = in; proto::next(second, 5))  // or all of it would be skipped
      return Error(ErrorCode::malformed, "remote write", "the body has version 2.0, but Content-Type does not name it");
    const auto add = [&](proto::Reader series) {
      return add_points(series, {4, 0}, {labels_of_series(series), {}, ""}, out);
    };
    while (proto::next(in, 1)) TRY(out.refuse_rest_if_malformed(proto::read(in.get_message(), "a series", add)));
    return {};
  }));
  return out;
}

Result<PushedMetrics> parse_remote_write_2(std::string_view request) {
  PushedMetrics out(request.size());
  TRY(proto::read_request(request, [&](proto::Reader in) -> Status {
    if (proto::Reader first = in; proto::next(first, 1))  // the field is reserved so that this can be told
      return Error(ErrorCode::malformed, "remote write", "Content-Type names version 2.0, but the body has 1.0");
    std::vector<std::string_view> symbols;
    for (proto::Reader all = in; proto::next(all, 4);) {
      if (symbols.size() == kSymbolsMax) return PushedMetrics::too_large();
      symbols.push_back(proto::text(all));
    }
    size_t left = out.bytes_max();
    const auto add = [&](proto::Reader series) -> Status {
      TRY_ASSIGN(MetricRecord head, head_of_series(series, symbols, left));
      return add_points(series, {3, 4}, std::move(head), out);
    };
    while (proto::next(in, 5)) TRY(out.refuse_rest_if_malformed(proto::read(in.get_message(), "a series", add)));
    return {};
  }));
  return out;
}

}  // namespace weir::processor
