#include "web/http/seen_metrics.h"

#include <algorithm>
#include <map>
#include <optional>
#include <utility>

#include "base/metrics/exposition.h"

namespace weir::web {
namespace {

using SampleLabels = std::map<std::string_view, std::string>;

/// Returns the labels of a line such as `name{a="1",b="2"} 3`, or nothing if a value has a backslash, which may be an
/// escape for a byte of the real name.
std::optional<SampleLabels> labels_of_sample(std::string_view line) {
  SampleLabels out;
  for (size_t at = line.find('{'); at < line.size() && line[at] != '}'; ++at) {
    const size_t equals = line.find("=\"", at);
    if (equals == std::string_view::npos) return std::nullopt;
    std::string& value = out[line.substr(at + 1, equals - at - 1)];
    for (at = equals + 2; at < line.size() && line[at] != '"'; ++at) {
      const bool escaped = line[at] == '\\';
      if (escaped && (++at == line.size() || line[at] == '\\')) return std::nullopt;
      value += escaped && line[at] == 'n' ? '\n' : line[at];
    }
  }
  return out;
}

bool is_sample_seen(std::string_view line, service::Sight& sight, const service::JobsView& jobs,
                    const service::DiagnosisView& diagnosis) {
  const std::string_view metric = line.substr(0, line.find_first_of("{ "));
  std::optional<SampleLabels> labels = labels_of_sample(line);
  if (!labels) return false;
  const auto has = [&](std::string_view name) { return labels->contains(name); };
  SampleLabels& of = *labels;
  if (metric == name_of(metrics::Metric::build_info)) return true;
  if (has("subject")) {  // The series describes a problem or a loss.
    return std::ranges::any_of(diagnosis.problems, [&](const service::ProblemView& p) {
      return p.kind == of["kind"] && p.subject == of["subject"];
    });
  }
  if (has("topic") && !sight.sees_topic(of["topic"])) return false;
  if (has("group") && !sight.sees_group(of["group"])) return false;
  if (has("job")) return std::ranges::count(jobs.jobs, of["job"], &service::JobView::name) > 0;
  if (has("receiver")) return sight.sees_cluster(auth::kReceivers);
  if (has("user") || has("client_id"))  // as for DescribeClientQuotas
    return sight.rights().may(auth::Operation::describe_configs, auth::ResourceType::cluster, auth::kCluster);
  return has("topic") || has("group") || sight.sees_cluster();
}

}  // namespace

std::string seen_metrics(std::string_view text, service::Sight sight, const service::JobsView& jobs,
                         const service::DiagnosisView& diagnosis) {
  std::string out, heading;  // a heading is written only before a sample
  while (!text.empty()) {
    const std::string_view line = text.substr(0, std::min(text.find('\n'), text.size() - 1) + 1);
    text.remove_prefix(line.size());
    if (line.starts_with("# HELP")) heading.clear();
    if (line.starts_with('#'))
      heading += line;
    else if (is_sample_seen(line, sight, jobs, diagnosis))
      out.append(std::exchange(heading, {})).append(line);
  }
  return out;
}

}  // namespace weir::web
