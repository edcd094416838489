#include "base/metrics/exposition.h"

#include <algorithm>
#include <charconv>

#include "base/text/printable.h"
#include "base/text/split.h"
#include "base/util/check.h"

namespace weir::metrics {
namespace {

enum class Kind : uint8_t { counter, gauge, histogram };
enum class Unit : uint8_t { none, bytes, seconds, records };

struct Row {
  std::string name;
  Kind kind;
  std::vector<std::string_view> labels;
  std::string_view help;
};

std::string_view text_of(Kind kind) {
  return kind == Kind::counter ? "counter" : kind == Kind::gauge ? "gauge" : "histogram";
}

std::string full_name(std::string_view id, Kind kind, Unit unit) {
  std::string out(id.starts_with("process_") ? "" : "weir_");
  out += id;
  out += unit == Unit::bytes ? "_bytes" : unit == Unit::seconds ? "_seconds" : unit == Unit::records ? "_records" : "";
  return kind == Kind::counter ? out + "_total" : out;
}

const std::vector<Row>& rows() {
  static const std::vector<Row> all = {
#define WEIR_METRIC(id, kind, unit, labels, help) \
  {full_name(#id, Kind::kind, Unit::unit), Kind::kind, split_at(labels, ','), help},
#include "base/metrics/metrics.def"
#undef WEIR_METRIC
  };
  return all;
}

const Row& row(Metric metric) { return rows()[static_cast<size_t>(metric)]; }

std::string number(double value) {
  char text[32];
  const auto end = std::to_chars(text, text + sizeof(text), value).ptr;
  return {text, end};
}

void append_label(std::string& out, std::string_view name, std::string_view value) {
  out += out.back() == '{' ? "" : ",";
  out += name;
  out += "=\"";
  if (std::ranges::all_of(value, [](char c) { return c >= ' ' && c <= '~' && c != '\\' && c != '"'; }))
    return out.append(value).push_back('"');
  // One byte that is not UTF-8 would fail the whole scrape. Escaping it keeps different values different.
  for (char c : printable(value, "\n")) {
    if (c == '\\' || c == '"') out += '\\';
    c == '\n' ? out += "\\n" : out += c;
  }
  out += '"';
}

}  // namespace

std::string_view name_of(Metric metric) { return row(metric).name; }

std::vector<Description> descriptions() {
  std::vector<Description> all;
  for (const Row& r : rows()) all.push_back({r.name, text_of(r.kind), r.help});
  return all;
}

void Exposition::add(Metric metric, double value, Labels labels) { add_text(metric, number(value), labels); }

void Exposition::add_text(Metric metric, std::string_view value, Labels labels) {
  const Row& r = row(metric);
  CHECK(r.labels.size() == labels.size() && r.kind != Kind::histogram, "a sample without the metric's labels",
        r.name.c_str());
  std::string& out = samples_[static_cast<size_t>(metric)];
  out += r.name;
  if (labels.size() > 0) {
    out += '{';
    for (size_t i = 0; i < r.labels.size(); ++i) append_label(out, r.labels[i], labels.begin()[i]);
    out += '}';
  }
  out += ' ';
  out += value;
  out += '\n';
}

void Exposition::add(Metric metric, const LatencyHistogram& latencies) {
  const Row& r = row(metric);
  CHECK(r.kind == Kind::histogram && r.labels.empty(), "latencies of a metric of another kind", r.name.c_str());
  std::string& out = samples_[static_cast<size_t>(metric)];
  auto line = [&](std::string_view suffix, std::string_view value) {
    out += r.name;
    out += suffix;
    out += ' ';
    out += value;
    out += '\n';
  };
  // Powers of two are the bounds of buckets here, so the counts are exact.
  for (int64_t us = 256; us <= 1 << 24; us *= 2)
    line("_bucket{le=\"" + number(static_cast<double>(us) / 1e6) + "\"}", std::to_string(latencies.count_below_us(us)));
  line("_bucket{le=\"+Inf\"}", std::to_string(latencies.count()));
  line("_sum", number(latencies.sum_seconds()));
  line("_count", std::to_string(latencies.count()));
}

std::string Exposition::text() const {
  std::string out;
  size_t bytes = 0;
  for (const std::string& samples : samples_) bytes += samples.empty() ? 0 : samples.size() + 300;  // with the heading
  out.reserve(bytes);
  for (size_t m = 0; m < rows().size(); ++m) {
    if (samples_[m].empty()) continue;
    const Row& r = rows()[m];
    out += "# HELP " + r.name + " " + std::string(r.help) + "\n# TYPE " + r.name + " " + std::string(text_of(r.kind)) +
           "\n";
    out += samples_[m];
  }
  return out;
}

std::string reference_page() {
  std::string out =
      "# Metrics\n\n"
      "Each node serves them at `/metrics`, next to its dashboard, as Prometheus reads them. What concerns a "
      "partition, a "
      "group or a job\ncomes from one node only, so a sum over all nodes counts nothing twice.\n\n"
      "| name | type | labels | meaning |\n|---|---|---|---|\n";
  for (const Row& r : rows()) {
    std::string labels;
    for (std::string_view l : r.labels) labels += (labels.empty() ? "`" : ", `") + std::string(l) + "`";
    out += "| `" + r.name + "` | " + std::string(text_of(r.kind)) + " | " + labels + " | " + std::string(r.help) +
           " |\n";
  }
  return out + "\nThe table is made from `base/metrics/metrics.def`.\n";
}

}  // namespace weir::metrics
