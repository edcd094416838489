#pragma once
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "base/text/enum_names.h"

/// The documents of the routes /v1/jobs/NAME/handover/…, for the node and for the command.
namespace weir::processor::host {

struct HandoverRequest {
  std::string attempt{};                 // The plan names the attempt, and all other steps repeat it.
  std::string flink_url{}, flink_job{};  // for commit
  /// See FlinkOptions. Without `bootstrap`, a reply has no statements.
  std::string bootstrap{}, registry_url{};
  std::map<std::string, std::string> properties{}, settings{};
  int32_t parallelism = 1;
  template <class V>
  void fields(V& v) const {
    v.field("attempt", attempt).field("bootstrap", bootstrap);
    v.field("flink_url", flink_url).field("flink_job", flink_job);
    v.field("registry_url", registry_url).field("parallelism", parallelism);
    for (const auto& [name, map] : {std::pair("properties", &properties), std::pair("settings", &settings)}) {
      if constexpr (requires { v.begin_object(); }) {  // the writer
        v.key(name).begin_object();
        for (const auto& [key, value] : *map) v.field(key, value);
        v.end_object();
      } else {
        v.field(name, *map);
      }
    }
  }
};

/// An attempt is stored only as held, committed or aborted. Replies also have the states before those.
enum class HandoverState : uint8_t { none, planned, holding, held, committed, aborted };
inline constexpr std::string_view kHandoverStateNames[] = {"", "planned", "holding", "held", "committed", "aborted"};
inline std::string_view name_of(HandoverState state) { return kHandoverStateNames[std::to_underlying(state)]; }
inline bool parse_name(std::string_view name, HandoverState& out) { return parse_enum(kHandoverStateNames, name, out); }

struct HandoverReply {
  std::string attempt{};
  HandoverState state = HandoverState::none;
  int64_t lease_ms = 0;
  std::string client_id{};  // the group of Flink's consumers, and the beginning of the ids of its clients
  /// These come with "planned" and "held". Only the statements of "held" may be run.
  std::string mode{};   // "stateless", "windows", "read_again"
  std::string start{};  // a sentence that says where Flink begins
  std::vector<std::string> differences{};
  std::vector<std::string> statements{};  // that prepare the session
  std::string explain{}, insert{};
  bool flink_reads = false;  // the clients of this attempt have fetched every input partition
  template <class V>
  void fields(V& v) const {
    v.field("attempt", attempt).field("state", state).field("lease_ms", lease_ms).field("client_id", client_id);
    v.field("mode", mode).field("start", start).field("differences", differences).field("statements", statements);
    v.field("explain", explain).field("insert", insert).field("flink_reads", flink_reads);
  }
};

}  // namespace weir::processor::host
