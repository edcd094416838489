#pragma once
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "processor/monitor/series/series.h"

/// Reading, changing and writing Labels, which are sorted by name.
namespace weir::processor {

/// The value of a label, or "" if it is missing.
std::string_view label_value(const Labels& labels, std::string_view name);
inline std::string_view metric_name(const Labels& labels) { return label_value(labels, kMetricName); }
inline bool is_named_like_node_series(const Labels& labels) {
  const std::string_view name = metric_name(labels);
  return name.starts_with("weir_") || name.starts_with("process_");
}

/// An empty value removes the label.
void set_label(Labels& labels, std::string_view name, std::string_view value);
inline void remove_name(Labels& labels) { set_label(labels, kMetricName, ""); }

/// Whether a label's name needs no quotes: letters of ASCII, digits and `_`. In quotes, any UTF-8 is a name.
bool is_label_name(std::string_view name);
bool is_utf8_name(std::string_view name);
/// In quotes, if it needs them.
std::string label_name_text(std::string_view name);

/// Bytes of all names and values.
size_t text_bytes(const Labels& labels);
/// About what a copy takes.
inline size_t memory_bytes(const Labels& labels) { return labels.size() * sizeof(Label) + text_bytes(labels); }
uint64_t hash_labels(const Labels& labels);

/// `up{job="api", zone="a"}`, as Prometheus and Alertmanager write labels; without the metric's name if there is none.
/// Names that need quotes: `{"温度", "room.id"="a"}`.
std::string labels_text(const Labels& labels);
/// `{"__name__":"up","job":"api"}`
std::string labels_json(const Labels& labels);
/// `job=~"a|b"`
std::string matcher_text(const LabelMatcher& matcher);
/// A string in the notation of PromQL, with quotes.
std::string quoted_text(std::string_view value);

}  // namespace weir::processor
