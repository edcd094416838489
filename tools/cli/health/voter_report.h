#pragma once
#include <string>
#include <vector>

#include "base/wire/messages/weir_node_view.h"
#include "tools/admin/client/client.h"

namespace weir::cli {

using VoterProblems = std::vector<wire::WeirNodeViewResponse::VoterProblem>;

/// What a command needs before its requests can be answered.
enum class Needs : uint8_t { ready_node, quorum_leader };

/// The voters that cannot vote, according to one node; none if it does not report them. Waits for what the command
/// needs, as long as the client retries. Errors: connection_failed; request_timed_out, which names those voters.
Result<VoterProblems> ask_for_voter_problems(client::Client& client, Needs needs);

/// One sentence with the next step for each, every one after a line break.
std::string problem_lines(const VoterProblems& problems);

}  // namespace weir::cli
