#include "tools/cli/health/voter_report.h"

#include <fmt/format.h>

#include "tools/cli/session.h"

namespace weir::cli {

Result<VoterProblems> ask_for_voter_problems(client::Client& client, Needs needs) {
  return client.retry([&]() -> Result<VoterProblems> {
    TRY_ASSIGN(client::Connection * node, client.any());
    if (!node->has_api(wire::WeirNodeViewRequest::kApiKey)) return VoterProblems();
    TRY_ASSIGN(
        auto view,
        (node->call<wire::WeirNodeViewRequest, wire::WeirNodeViewResponse>({wire::WeirNodeViewRequest::kDamage})));
    if (!(needs == Needs::ready_node ? view.starting : view.leaderless)) return std::move(view.voter_problems);
    const std::string why = view.leaderless
                                ? fmt::format("node {} knows of no leader of the metadata quorum", view.node_id)
                                : fmt::format("node {} has not joined its cluster; see its log", view.node_id);
    return failed(why + problem_lines(view.voter_problems), ErrorCode::request_timed_out);
  });
}

std::string problem_lines(const VoterProblems& problems) {
  std::string text;
  for (const auto& problem : problems) text += fmt::format("\nNode {} cannot vote: {}", problem.id, problem.text);
  return text;
}

}  // namespace weir::cli
