#include "tools/admin/manage/truncation.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/cluster/entity_setting.h"
#include "base/wire/messages/delete_records.h"
#include "tools/admin/manage/errors.h"
#include "tools/admin/manage/quantities.h"
#include "tools/admin/manage/topics.h"
#include "tools/admin/manage/transactions.h"

namespace weir::manage {
namespace {

Status refuse_by_settings(client::Client& client, const std::string& topic) {
  const auto described = describe_settings(client, Resource::topic, topic);
  if (auth::is_denial(described.code())) return {};  // the leaders refuse it, too
  TRY_ASSIGN(const auto settings, described);
  const auto entities = std::ranges::find(settings, kEntitiesSetting, &Setting::name);
  if (entities != settings.end() && entities->value == "whole")
    return failed(topic + " holds entities, which would lose their events. " + accept_partial_histories(topic),
                  ErrorCode::policy_violation);
  const auto policy = std::ranges::find(settings, "cleanup.policy", &Setting::name);
  if (policy == settings.end() || policy->value.value_or("").find("delete") != std::string::npos) return {};
  return failed(
      fmt::format("{0} is compacted, and records can be deleted only while cleanup.policy includes delete. Run `weir "
                  "topic alter {0} --set cleanup.policy=compact,delete`, which also turns retention on; empty the "
                  "topic; then run `weir topic alter {0} --set cleanup.policy={1}`",
                  topic, policy->value.value_or("")),
      ErrorCode::policy_violation);
}

/// A transaction that loses its first records would still commit the rest. Those of working producers end in a moment.
Status refuse_open_transactions(client::Client& client, const Truncation& plan) {
  Survey survey(client);
  Survey::Partitions held;
  Offsets before;
  for (const DeletedRange& range : plan.cuts) {
    if (range.before <= range.start) continue;
    held.insert({plan.topic, range.partition});
    before[{plan.topic, range.partition}] = range.before;
  }
  do {
    for (const auto& [tp, stable] : survey.offsets(held, Survey::Position::last_stable))
      if (stable >= before[tp]) held.erase(tp);
  } while (!held.empty() && survey.pause());
  if (held.empty()) return {};
  TRY_ASSIGN(const auto open, list_transactions(survey, plan.topic));
  for (const Transaction& txn : open) {
    for (const TransactionPartition& part : txn.partitions) {
      if (!held.contains(part.tp) || !part.first_offset || *part.first_offset >= before[part.tp]) continue;
      return failed(fmt::format("{} is open in {} from offset {}, and would commit without its first records. Wait "
                                "until it ends, or abort it: `{}`",
                                txn.title(), part.tp.to_string(), *part.first_offset, txn.abort_command()),
                    ErrorCode::policy_violation);
    }
  }
  const auto gaps = survey.gaps();
  return gaps.empty() ? Status() : failed(gaps.front() + "; `weir health` says why", ErrorCode::leader_not_available);
}

}  // namespace

int64_t Truncation::records() const {
  int64_t total = 0;
  for (const DeletedRange& range : cuts) total += range.before - range.start;
  return total;
}

Result<Truncation> plan_truncation(client::Client& client, const std::string& topic, const TruncateRequest& request) {
  TRY(refuse_clusters_own(topic, "emptied"));
  if (request.before_offset && (!request.before.empty() || *request.before_offset < 0))
    return usage("give either a time or an offset that is not negative");
  std::vector<int32_t> numbers = request.partitions;
  if (request.cuts) {
    if (request.cuts->empty() || !numbers.empty() || !request.before.empty() || request.before_offset)
      return usage("`cuts` must be those of a preview, without other fields");
    for (const DeletedRange& range : *request.cuts) numbers.push_back(range.partition);
  }
  TRY_ASSIGN(const auto partitions, select_partitions(client, topic, numbers));
  TRY(refuse_by_settings(client, topic));
  TRY_ASSIGN(Offsets start, client.list_offsets(partitions, -2));
  TRY_ASSIGN(Offsets end, client.list_offsets(partitions, -1));
  Offsets before = end;
  if (!request.before.empty()) {
    TRY_ASSIGN(before, offsets_at(client, end, request.before));
  }
  for (const DeletedRange& range : request.cuts.value_or(std::vector<DeletedRange>())) {
    const TopicPartition tp{topic, range.partition};
    if (range.before < 0 || range.before > end[tp])
      return usage(fmt::format("`before` must be an offset of {}, which ends at {}", tp.to_string(), end[tp]));
    before[tp] = range.before;
  }
  Truncation plan{topic, {}};
  for (const TopicPartition& tp : partitions) {
    const Offset wanted = std::min(request.before_offset.value_or(before[tp]), end[tp]);
    plan.cuts.push_back({tp.partition, start[tp], std::max(start[tp], wanted)});
  }
  TRY(refuse_open_transactions(client, plan));
  return plan;
}

Status truncate(client::Client& client, const Truncation& plan) {
  // Repeating the request is harmless, because it names its offsets.
  return client.retry([&]() -> Status {
    std::map<BrokerId, wire::DeleteRecordsRequest> by_leader;
    for (const DeletedRange& range : plan.cuts) {
      TRY_ASSIGN(const BrokerId leader, client.leader({plan.topic, range.partition}));
      entry_for(by_leader[leader].topics, plan.topic).partitions.push_back({range.partition, range.before});
    }
    for (auto& [leader, request] : by_leader) {
      request.timeout_ms = client.options().connection.request_timeout_ms / 2;
      TRY_ASSIGN(const auto response,
                 (client.call_node<wire::DeleteRecordsRequest, wire::DeleteRecordsResponse>(leader, request)));
      for (const auto& t : response.topics) {
        for (const auto& p : t.partitions) {
          const bool by_policy = static_cast<ErrorCode>(p.error_code) == ErrorCode::policy_violation;
          TRY(client::answered(p.error_code, TopicPartition{t.name, p.partition_index}.to_string(),
                               by_policy ? "records cannot be deleted from a topic that is only compacted, holds "
                                           "entities, or is read-only because of a mirror or a restore"
                                         : ""));
        }
      }
    }
    return {};
  });
}

}  // namespace weir::manage
