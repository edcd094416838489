/// Runs PromQL queries on samples, for compare_test.py. Standard input has one item a line:
///
///     series <tab> NAME=VALUE <tab> NAME=VALUE …     begins a series
///     TIME_MS <tab> VALUE                            a sample of it; VALUE may be `stale`
///     query <tab> START_MS <tab> END_MS <tab> STEP_MS <tab> QUERY      with step 0: at the start alone
///
/// Each query prints one line, as the HTTP API of Prometheus would respond. With the argument `2.42`, rate() and
/// increase() are scaled to what that version gives.
#include <cstdlib>
#include <iostream>
#include <string>
#include <vector>

#include "base/text/json_text.h"
#include "processor/monitor/promql/functions.h"
#include "processor/monitor/promql/query.h"
#include "processor/monitor/promql/value_text.h"
#include "tests/promql/series_list.h"

namespace {

using namespace weir;
using namespace weir::processor;
using promql::SeriesList;

std::vector<std::string> split(const std::string& line, size_t parts_max) {
  std::vector<std::string> parts;
  size_t from = 0;
  while (parts.size() + 1 < parts_max) {
    size_t tab = line.find('\t', from);
    if (tab == std::string::npos) break;
    parts.push_back(line.substr(from, tab - from));
    from = tab + 1;
  }
  parts.push_back(line.substr(from));
  return parts;
}

Labels labels_of(const std::vector<std::string>& parts) {
  Labels labels;
  for (size_t i = 1; i < parts.size(); ++i) {
    size_t equals = parts[i].find('=');
    labels.push_back({parts[i].substr(0, equals), parts[i].substr(equals + 1)});
  }
  std::sort(labels.begin(), labels.end());
  return labels;
}

std::string error_json(const char* type, const Error& error) {
  return std::string(R"({"status":"error","errorType":")") + type + R"(","error":)" + json_text(error.detail) + "}";
}

std::string run(const SeriesList& source, const std::vector<std::string>& parts) {
  int64_t start = std::stoll(parts[1]), end = std::stoll(parts[2]), step = std::stoll(parts[3]);
  auto query = promql::Query::parse(parts[4]);
  if (!query) return error_json("bad_data", query.error());
  auto value = step == 0 ? query->at(source, start) : query->over(source, start, end, step);
  if (!value) return error_json(value.code() == ErrorCode::invalid_argument ? "bad_data" : "execution", value.error());
  return R"({"status":"success","data":)" + promql::to_json(*value, start) + "}";
}

/// Where a counter begins well after the start of the range, we take it to begin half an interval before its first
/// sample. Prometheus 2.42 goes back to where it would have been zero, if that is up to 1.1 intervals away. Returns how
/// much larger that makes the result.
double factor_of_2_42(const promql::Window& w) {
  const Sample &first = w.samples.front(), &last = w.samples.back();
  double change = last.value - first.value;
  for (double before : w.before_resets) change += before;
  const auto sampled = static_cast<double>(last.time_ms - first.time_ms);
  const double interval = sampled / static_cast<double>(w.samples.size() - 1), near = 1.1 * interval;
  const double to_zero = sampled * first.value / change, to_end = static_cast<double>(w.end_ms - last.time_ms);
  const bool begins_late = static_cast<double>(first.time_ms - w.start_ms) >= near;
  if (!(begins_late && change > 0 && to_zero > interval / 2 && to_zero < near)) return 1;
  const double rest = sampled + (to_end < near ? to_end : interval / 2);
  return (rest + to_zero) / (rest + interval / 2);
}

template <int kEach>  // has its own `ours`
void scale_to_2_42(std::string_view name) {
  auto& function = std::get<promql::OfWindow>(const_cast<promql::Function*>(promql::find_function(name))->how).function;
  static const auto ours = function;
  function = [](const promql::Window& w) { return w.samples.size() < 2 ? ours(w) : ours(w) * factor_of_2_42(w); };
}

}  // namespace

int main(int argc, char** argv) {
  if (argc > 1 && std::string_view(argv[1]) == "2.42") scale_to_2_42<0>("rate"), scale_to_2_42<1>("increase");
  std::vector<Series> series;
  std::vector<std::vector<std::string>> queries;
  for (std::string line; std::getline(std::cin, line);) {
    if (line.starts_with("series")) {
      series.push_back({labels_of(split(line, SIZE_MAX)), {}});
    } else if (line.starts_with("query")) {
      queries.push_back(split(line, 5));
    } else {
      auto parts = split(line, 2);
      double value = parts[1] == "stale" ? std::bit_cast<double>(kStaleBits) : std::strtod(parts[1].c_str(), nullptr);
      series.back().samples.push_back({std::stoll(parts[0]), value});
    }
  }
  SeriesList source(std::move(series));
  for (const auto& query : queries) std::cout << run(source, query) << '\n';
}
