/// Runs PromQL queries on samples, for compare_test.py. Standard input has one item a line:
///
///     series <tab> NAME=VALUE <tab> NAME=VALUE …     begins a series
///     TIME_MS <tab> VALUE                            a sample of it; VALUE may be `stale`
///     query <tab> START_MS <tab> END_MS <tab> STEP_MS <tab> QUERY      with step 0: at the start alone
///
/// Each query prints one line, as the HTTP API of Prometheus would respond.
#include <cstdlib>
#include <iostream>
#include <string>
#include <vector>

#include "base/text/json_text.h"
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

}  // namespace

int main() {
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
