#include "processor/monitor/ingest/otlp.h"

#include <algorithm>
#include <bit>
#include <charconv>
#include <cmath>
#include <map>

#include "base/text/base64.h"
#include "base/text/json_text.h"
#include "processor/monitor/ingest/histogram_series.h"
#include "processor/monitor/ingest/otlp_json.h"
#include "processor/monitor/ingest/otlp_names.h"
#include "processor/monitor/ingest/protobuf_fields.h"

// Field numbers: opentelemetry-proto, metrics/v1/metrics.proto and common/v1/common.proto.
namespace weir::processor {
namespace {

constexpr int kAttributeDepthMax = 16;
/// Queries look back five minutes, so they always find a `target_info` between a resource's first and last point.
constexpr int64_t kTargetInfoStepMs = 150'000, kTargetInfoSpanMs = 86'400'000;

/// As JavaScript writes numbers.
std::string attribute_number(double value) {
  if (!std::isfinite(value)) return std::isnan(value) ? "NaN" : value > 0 ? "Infinity" : "-Infinity";
  const bool plain = value == 0 || (std::abs(value) >= 1e-6 && std::abs(value) < 1e21);
  char text[64];
  const auto format = plain ? std::chars_format::fixed : std::chars_format::scientific;
  std::string out(text, std::to_chars(text, text + sizeof text, value, format).ptr);
  if (const size_t at = out.find("e-0"); at != std::string::npos) out.erase(at + 2, 1);
  return out;
}

/// An AnyValue as the value of a label. Lists and maps are JSON, and so is all that they hold (`depth` > 0).
std::string attribute_text(proto::Reader in, int depth = 0) {
  const auto string = [&](std::string_view text) { return depth > 0 ? json_text(text) : std::string(text); };
  while (depth <= kAttributeDepthMax && in.next()) {
    std::string items;
    switch (in.tag_and_type()) {
      case proto::bytes(1):
        return string(proto::text(in));
      case proto::varint(2):
        return in.get_uint64() != 0 ? "true" : "false";
      case proto::varint(3):
        return std::to_string(in.get_int64());
      case proto::fixed(4):
        return attribute_number(in.get_double());
      case proto::bytes(5):
        for (proto::Reader list = in.get_message(); proto::next(list, 1);)
          items.append(items.empty() ? "" : ",").append(attribute_text(list.get_message(), depth + 1));
        return "[" + items + "]";
      case proto::bytes(6): {
        std::map<std::string_view, proto::Reader> sorted;
        for (proto::Reader map = in.get_message();
             sorted.size() < PushedMetrics::kLabelsReadMax && proto::next(map, 1);)
          sorted.insert(proto::key_and_value(map.get_message()));
        for (const auto& [key, value] : sorted)
          items.append(items.empty() ? "" : ",").append(json_text(key) + ":" + attribute_text(value, depth + 1));
        return "{" + items + "}";
      }
      case proto::bytes(7):
        return string(base64_of(proto::text(in)));
      default:
        in.skip();
    }
  }
  return depth > 0 ? "null" : "";
}

/// The attributes in this field of a message.
Labels read_attributes(proto::Reader in, uint32_t field) {
  Labels out;
  while (out.size() < PushedMetrics::kLabelsReadMax && proto::next(in, field)) {
    const auto [key, value] = proto::key_and_value(in.get_message());
    if (key != kMetricName) out.push_back({std::string(key), attribute_text(value)});
  }
  return out;
}

/// Removes an attribute and returns its value.
std::string take_attribute(Labels& attributes, std::string_view key) {
  const auto found = std::ranges::find(attributes, key, &Label::name);
  return found == attributes.end() ? "" : std::exchange(found->value, "");
}

/// By the numbers of their fields in a Metric.
enum class OtlpData : uint8_t { none = 0, gauge = 5, sum = 7, histogram = 9, exponential = 10, summary = 11 };

struct OtlpPoint {
  uint64_t start_ns = 0, time_ns = 0;
  bool ended = false;
  std::optional<double> value;  // of a gauge or sum
  Distribution distribution;
};

/// Reads the current field if a HistogramDataPoint or SummaryDataPoint has it. `counts`: of the buckets.
bool read_explicit_field(proto::Reader& in, OtlpData data, Distribution& out, std::vector<double>& counts) {
  if (data == OtlpData::summary) {
    if (in.tag_and_type() != proto::bytes(6) || out.quantiles.size() == PushedMetrics::kLabelsReadMax) return false;
    auto& [quantile, value] = out.quantiles.emplace_back();
    for (proto::Reader at = in.get_message(); at.next();) {
      if (at.tag_and_type() == proto::fixed(1))
        quantile = at.get_double();
      else if (at.tag_and_type() == proto::fixed(2))
        value = at.get_double();
      else
        at.skip();
    }
  } else if (in.tag_and_type() == proto::fixed(6)) {
    counts.push_back(static_cast<double>(in.get_fixed64()));
  } else if (in.tag_and_type() == proto::bytes(6)) {
    for (const uint64_t count : in.get_packed_fixed64()) counts.push_back(static_cast<double>(count));
  } else if (in.tag_and_type() == proto::fixed(7)) {
    out.buckets.emplace_back(in.get_double(), 0);
  } else if (in.tag_and_type() == proto::bytes(7)) {
    for (const double bound : in.get_packed_double()) out.buckets.emplace_back(bound, 0);
  } else {
    return false;
  }
  return true;
}

/// The buckets of an ExponentialHistogramDataPoint.
std::vector<std::pair<double, double>> exponential_buckets(const proto::Reader& point, std::string_view name) {
  using Wire = protozero::pbf_wire_type;
  const auto field = [](proto::Reader in, uint32_t number, Wire type, auto get) {
    return in.next(number, type) ? (in.*get)() : 0;
  };
  const int32_t scale = field(point, 6, Wire::varint, &proto::Reader::get_sint32);
  FixedBuckets out(name);
  out.add_small(field(point, 14, Wire::fixed64, &proto::Reader::get_double),
                static_cast<double>(field(point, 7, Wire::fixed64, &proto::Reader::get_fixed64)));
  for (const uint32_t side : {8U, 9U}) {  // positive, negative
    for (proto::Reader sides = point; proto::next(sides, side);) {
      proto::Reader in = sides.get_message();
      int64_t index = field(in, 1, Wire::varint, &proto::Reader::get_sint32);  // that of the bucket's lower bound
      const auto add = [&](uint64_t count) {
        side == 8 ? out.add(++index, scale, static_cast<double>(count)) : out.add_small(0, static_cast<double>(count));
      };
      while (in.next()) {
        if (in.tag_and_type() == proto::varint(2))
          add(in.get_uint64());
        else if (in.tag_and_type() == proto::bytes(2))
          for (const uint64_t count : in.get_packed_uint64()) add(count);
        else
          in.skip();
      }
    }
  }
  return out.take();
}

/// All but the attributes. Nothing if a histogram's bounds and counts disagree.
std::optional<OtlpPoint> read_point(const proto::Reader& message, OtlpData data, std::string_view name) {
  const bool number = data == OtlpData::gauge || data == OtlpData::sum;
  const uint32_t flags = number || data == OtlpData::summary ? 8 : 10;
  OtlpPoint p;
  std::vector<double> counts;
  if (data == OtlpData::summary) p.distribution.sum = 0;  // only a histogram's is optional
  for (proto::Reader in = message; in.next();) {
    const uint32_t field = in.tag_and_type();
    if (field == proto::fixed(2) || field == proto::fixed(3))
      (field == proto::fixed(2) ? p.start_ns : p.time_ns) = in.get_fixed64();
    else if (field == proto::varint(flags))
      p.ended = (in.get_uint64() & 1) != 0;
    else if (number && (field == proto::fixed(4) || field == proto::fixed(6)))
      p.value = field == proto::fixed(4) ? in.get_double() : static_cast<double>(in.get_sfixed64());
    else if (!number && field == proto::fixed(4))
      p.distribution.count = static_cast<double>(in.get_fixed64());
    else if (!number && field == proto::fixed(5))
      p.distribution.sum = in.get_double();
    else if (number || data == OtlpData::exponential || !read_explicit_field(in, data, p.distribution, counts))
      in.skip();
  }
  auto& buckets = p.distribution.buckets;
  // The last count is that of +Inf, which the point's own count makes redundant.
  if (!p.ended && (counts.size() < buckets.size() || counts.size() > buckets.size() + 1)) return std::nullopt;
  if (!std::ranges::is_sorted(buckets)) return std::nullopt;
  for (size_t i = 0; i < buckets.size() && i < counts.size(); ++i) buckets[i].second = counts[i];
  if (data == OtlpData::exponential) buckets = exponential_buckets(message, name);
  return p;
}

/// Reads one ResourceMetrics.
class OtlpResource {
 public:
  explicit OtlpResource(PushedMetrics& out) : out_(out) {}

  Status read(proto::Reader in) {
    Labels attributes;
    if (proto::Reader head = in; proto::next(head, 1)) attributes = read_attributes(head.get_message(), 1);
    const std::string space = take_attribute(attributes, "service.namespace");
    job_ = take_attribute(attributes, "service.name");
    if (!job_.empty() && !space.empty()) job_.insert(0, space + "/");
    instance_ = take_attribute(attributes, "service.instance.id");
    normalize(attributes);
    origin_ = hash_labels(attributes);
    const auto add = [this](proto::Reader metric) { return add_metric(metric); };
    while (proto::next(in, 2)) {
      for (proto::Reader scope = in.get_message(); proto::next(scope, 2);)
        TRY(out_.refuse_rest_if_malformed(proto::read(scope.get_message(), "a metric", add)));
    }
    if (attributes.empty() || (job_.empty() && instance_.empty()) || first_ms_ > last_ms_) return {};
    const Labels labels = labels_of(std::move(attributes), "target_info");
    out_.begin(PushedMetrics::Kind::derived);
    for (int64_t time = std::max(first_ms_, last_ms_ - kTargetInfoSpanMs); time < last_ms_; time += kTargetInfoStepMs)
      TRY(out_.add({labels, {time, 1}, "gauge"}));
    return out_.add({labels, {last_ms_, 1}, "gauge"});
  }

 private:
  struct Metric {
    std::string name;
    OtlpData data = OtlpData::none;
    const char* type = "gauge";
    bool delta = false;
  };

  Labels labels_of(Labels attributes, const std::string& name) const {
    attributes.push_back({kMetricName, name});
    normalize(attributes);
    if (!job_.empty()) set_label(attributes, "job", job_);
    if (!instance_.empty()) set_label(attributes, "instance", instance_);
    return attributes;
  }

  Status add_metric(proto::Reader in) {
    Metric metric;
    std::string_view name, unit;
    proto::Reader data;
    while (in.next()) {
      const uint32_t field = in.wire_type() == protozero::pbf_wire_type::length_delimited ? in.tag() : 0;
      if (field == 1 || field == 3) {
        (field == 1 ? name : unit) = proto::text(in);
      } else if (field == 5 || field == 7 || (field >= 9 && field <= 11)) {
        metric.data = static_cast<OtlpData>(field);
        data = in.get_message();
      } else {
        in.skip();
      }
    }
    const auto is_one = [&](uint32_t field) {
      proto::Reader at = data;
      return at.next(field, protozero::pbf_wire_type::varint) && at.get_uint64() == 1;
    };
    metric.delta = metric.data != OtlpData::gauge && metric.data != OtlpData::summary && is_one(2);
    if (metric.data == OtlpData::sum && is_one(3)) metric.type = "counter";
    if (metric.data > OtlpData::sum) metric.type = metric.data == OtlpData::summary ? "summary" : "histogram";
    const bool level = metric.data == OtlpData::sum && !is_one(3);
    metric.name = otlp_metric_name(name, unit, level ? "" : metric.type);
    const auto add = [&](const proto::Reader& point) { return add_point(point, metric); };
    while (proto::next(data, 1)) {
      const proto::Reader point = data.get_message();
      out_.begin(PushedMetrics::Kind::sample);
      if (level && metric.delta)  // its total would be wrong for good once a single change is lost
        out_.refuse("a sum that may fall has delta temporality; send it with cumulative temporality");
      else
        TRY(out_.refuse_if_malformed(proto::read(point, "a point", add)));
    }
    return {};
  }

  Status add_point(const proto::Reader& message, const Metric& metric) {
    const std::optional<OtlpPoint> p = read_point(message, metric.data, metric.name);
    const bool number = metric.data <= OtlpData::sum;
    if (!p) return out_.refuse("a histogram needs rising bounds and a count for each of its buckets"), Status();
    if (number && !p->value && !p->ended) return out_.refuse("a point has no value"), Status();
    const uint32_t attributes = metric.data == OtlpData::histogram ? 9 : metric.data == OtlpData::exponential ? 1 : 7;
    MetricRecord record{labels_of(read_attributes(message, attributes), metric.name),
                        {static_cast<int64_t>(p->time_ns / 1'000'000), p->value.value_or(0)},
                        metric.type};
    if (p->ended) record.sample.value = std::bit_cast<double>(kStaleBits);
    if (metric.delta && !p->ended) record.delta_since_ms = static_cast<int64_t>(p->start_ns / 1'000'000);
    record.origin = origin_ + (metric.delta ? p->time_ns ^ std::rotl(p->start_ns, 32) : 0);
    if (is_metric_time(record.sample.time_ms)) {
      first_ms_ = std::min(first_ms_, record.sample.time_ms);
      last_ms_ = std::max(last_ms_, record.sample.time_ms);
    }
    return number ? out_.add(std::move(record)) : add_distribution(record, p->distribution, out_);
  }

  PushedMetrics& out_;
  std::string job_, instance_;
  uint64_t origin_ = 0;                         // of its other attributes
  int64_t first_ms_ = INT64_MAX, last_ms_ = 0;  // of its points
};

}  // namespace

Result<PushedMetrics> parse_otlp(std::string_view request) {
  PushedMetrics out(request.size());
  const auto add = [&](proto::Reader resource) { return OtlpResource(out).read(resource); };
  TRY(proto::read_request(request, [&](proto::Reader in) -> Status {
    while (proto::next(in, 1)) TRY(out.refuse_rest_if_malformed(proto::read(in.get_message(), "a resource", add)));
    return {};
  }));
  return out;
}

Result<PushedMetrics> parse_otlp_json(std::string_view request) {
  TRY_ASSIGN(const TranslatedOtlp translated, otlp_metrics_from_json(request));
  TRY_ASSIGN(PushedMetrics out, parse_otlp(translated.protobuf));
  for (size_t i = 0; i < translated.refused; ++i) {
    out.begin(PushedMetrics::Kind::sample);
    out.refuse(translated.why);
  }
  return out;
}

}  // namespace weir::processor
