#include "processor/monitor/ingest/otlp.h"

#include "processor/monitor/ingest/otlp_metric.h"
#include "processor/monitor/ingest/protobuf_reader.h"

// Field numbers: opentelemetry-proto, metrics/v1/metrics.proto and common/v1/common.proto.
namespace weir::processor {
namespace {

Error malformed(const char* what) {
  return Error(ErrorCode::malformed, "otlp", std::string(what) + " is not valid protobuf");
}

/// A KeyValue. Lists and maps cannot be labels: they get an empty value, so normalize() removes them.
Result<Label> read_attribute(std::string_view message) {
  Label out;
  ProtobufReader in(message);
  while (in.next()) {
    if (in.field() == 1) out.name = in.bytes();
    if (in.field() != 2) continue;
    ProtobufReader value(in.bytes());
    while (value.next()) {
      if (value.field() == 1) out.value = value.bytes();
      if (value.field() == 2) out.value = value.number() ? "true" : "false";
      if (value.field() == 3) out.value = std::to_string(static_cast<int64_t>(value.number()));
      if (value.field() == 4) out.value = std::to_string(value.as_double());
    }
    if (!value.ok()) return malformed("an attribute");
  }
  if (!in.ok()) return malformed("an attribute");
  return out;
}

/// Field numbers that depend on the type of the point.
struct PointFields {
  uint32_t attributes, flags;
};

Result<OtlpMetric::Point> read_point(std::string_view message, OtlpMetric::Kind kind) {
  using Kind = OtlpMetric::Kind;
  const bool is_number = kind == Kind::gauge || kind == Kind::sum;
  const PointFields fields = kind == Kind::histogram ? PointFields{9, 10} : PointFields{7, 8};
  OtlpMetric::Point p;
  std::vector<uint64_t> bounds;
  ProtobufReader in(message);
  while (in.next()) {
    if (in.field() == 3) {
      p.time_ns = in.number();
    } else if (in.field() == fields.attributes) {
      TRY_ASSIGN(Label label, read_attribute(in.bytes()));
      p.attributes.push_back(std::move(label));
    } else if (in.field() == fields.flags) {
      p.no_value = in.number() & 1;
    } else if (is_number) {
      if (in.field() == 4) p.value = in.as_double();
      if (in.field() == 6) p.value = static_cast<double>(static_cast<int64_t>(in.number()));
    } else if (in.field() == 4) {
      p.count = in.number();
    } else if (in.field() == 5) {
      p.sum = in.as_double();
    } else if (kind == Kind::histogram) {
      if (in.field() == 6) in.append_fixed64(p.bucket_counts);
      if (in.field() == 7) in.append_fixed64(bounds);
    } else if (in.field() == 6) {
      auto& [quantile, value] = p.quantiles.emplace_back();
      ProtobufReader at(in.bytes());
      while (at.next()) {
        if (at.field() == 1) quantile = at.as_double();
        if (at.field() == 2) value = at.as_double();
      }
      if (!at.ok()) return malformed("a quantile");
    }
  }
  if (!in.ok()) return malformed("a point");
  for (uint64_t b : bounds) p.bounds.push_back(std::bit_cast<double>(b));
  return p;
}

Result<OtlpMetric> read_metric(std::string_view message) {
  using Kind = OtlpMetric::Kind;
  OtlpMetric out;
  ProtobufReader in(message);
  while (in.next()) {
    if (in.field() == 1) out.name = in.bytes();
    if (in.field() == 3) out.unit = in.bytes();
    out.kind = in.field() == 5    ? Kind::gauge
               : in.field() == 7  ? Kind::sum
               : in.field() == 9  ? Kind::histogram
               : in.field() == 11 ? Kind::summary
                                  : out.kind;
    if (in.field() < 5 || in.field() > 11 || out.kind == Kind::unsupported) continue;
    ProtobufReader data(in.bytes());
    while (data.next()) {
      if (data.field() == 1) {
        TRY_ASSIGN(OtlpMetric::Point point, read_point(data.bytes(), out.kind));
        out.points.push_back(std::move(point));
      }
      if (data.field() == 2) out.delta = data.number() == 1;
      if (data.field() == 3) out.monotonic = data.number();
    }
    if (!data.ok()) return malformed("a metric");
  }
  if (!in.ok()) return malformed("a metric");
  return out;
}

Status read_resource_metrics(std::string_view message, PushedMetrics& out) {
  Labels resource;
  ProtobufReader head(message);
  while (head.next()) {
    if (head.field() != 1) continue;
    ProtobufReader in(head.bytes());
    while (in.next()) {
      if (in.field() != 1) continue;
      TRY_ASSIGN(Label label, read_attribute(in.bytes()));
      resource.push_back(std::move(label));
    }
    if (!in.ok()) return malformed("a resource");
  }
  if (!head.ok()) return malformed("the metrics of a resource");
  const Labels service = otlp_service_labels(resource);
  ProtobufReader scopes(message);
  while (scopes.next()) {
    if (scopes.field() != 2) continue;
    ProtobufReader metrics(scopes.bytes());
    while (metrics.next()) {
      if (metrics.field() != 2) continue;
      TRY_ASSIGN(const OtlpMetric metric, read_metric(metrics.bytes()));
      TRY(add_otlp_metric(metric, service, out));
    }
    if (!metrics.ok()) return malformed("a scope");
  }
  return {};
}

}  // namespace

Result<PushedMetrics> parse_otlp(std::string_view request) {
  PushedMetrics out;
  ProtobufReader in(request);
  while (in.next())
    if (in.field() == 1) TRY(read_resource_metrics(in.bytes(), out));
  if (!in.ok()) return malformed("the request");
  return out;
}

}  // namespace weir::processor
