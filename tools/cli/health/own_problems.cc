#include "tools/cli/health/own_problems.h"

#include <simdjson.h>

#include <algorithm>
#include <map>
#include <string>

#include "base/text/json_writer.h"
#include "base/views/mutes.h"

namespace weir::cli {
namespace {

using service::Severity;

Severity rank_of(const std::string& name) {
  Severity severity = Severity::critical;  // An unknown name counts as the worst.
  parse_name(name, severity);
  return severity;
}

/// A problem as JSON, with its index among the node's problems followed by the command's own.
struct ListedProblem {
  Severity severity;
  int32_t index;
  std::string json;
};

void write_incidents(JsonWriter& out, std::vector<Diagnosis::Incident> incidents,
                     const std::vector<ListedProblem>& problems) {
  std::map<int32_t, int32_t> places;
  for (const ListedProblem& p : problems) places.emplace(p.index, static_cast<int32_t>(places.size()));
  for (Diagnosis::Incident& incident : incidents)
    for (std::vector<int32_t>* indexes : {&incident.causes, &incident.consequences})
      for (int32_t& i : *indexes) i = places[i];
  std::ranges::stable_sort(incidents, std::greater(), [](const auto& i) { return rank_of(i.severity); });
  out.field("incidents", incidents);
}

}  // namespace

Result<Diagnosis> with_own_problems(const Diagnosis& diagnosis, std::vector<service::ProblemView> own,
                                    const std::string& headline) {
  simdjson::dom::parser parser;
  simdjson::dom::object document;
  simdjson::dom::array listed;
  if (own.empty()) return diagnosis;
  if (parser.parse(diagnosis.json).get(document) || document["problems"].get(listed) ||
      listed.size() != diagnosis.problems.size())
    return Error(ErrorCode::malformed, "diagnosis", "the node's list of problems cannot be read");
  std::vector<ListedProblem> problems;
  const auto next_index = [&] { return static_cast<int32_t>(problems.size()); };
  for (const simdjson::dom::element p : listed)
    problems.push_back({rank_of(diagnosis.problems[problems.size()].severity), next_index(), simdjson::minify(p)});

  Diagnosis::Incident incident{.headline = headline, .since_ms = own[0].since_ms.value_or(0)};
  incident.id = own[0].kind;
  incident.effect = own[0].effect;
  Severity worst = Severity::info;
  for (service::ProblemView& p : own) {
    service::apply_mutes(p, diagnosis.mutes);
    worst = std::max(worst, p.severity);
    if (p.severity > Severity::info) incident.causes.push_back(next_index());
    problems.push_back({p.severity, next_index(), JsonWriter().value(p).take()});
  }
  incident.severity = service::severity_name(worst);
  std::vector<Diagnosis::Incident> incidents = diagnosis.incidents;
  if (worst > Severity::info) incidents.push_back(incident);
  std::ranges::stable_sort(problems, std::greater(), &ListedProblem::severity);

  JsonWriter out;
  out.begin_object().field("status", service::status_name(problems[0].severity)).key("problems").begin_array();
  for (const ListedProblem& p : problems) out.raw(p.json);
  write_incidents(out.end_array(), std::move(incidents), problems);
  for (const auto [key, value] : document)
    if (key != "status" && key != "problems" && key != "incidents") out.key(key).raw(simdjson::minify(value));
  return parse_diagnosis(out.end_object().take());
}

}  // namespace weir::cli
