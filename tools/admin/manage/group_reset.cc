#include "tools/admin/manage/group_reset.h"

#include <algorithm>
#include <charconv>

#include <fmt/format.h>

#include "base/text/shell_word.h"
#include "base/wire/messages/alter_share_group_offsets.h"
#include "base/wire/messages/offset_commit.h"
#include "tools/admin/manage/errors.h"
#include "tools/admin/manage/quantities.h"
#include "tools/admin/manage/topics.h"

namespace weir::manage {
namespace {

/// Offsets may be set for a group that does not exist yet.
Result<Group> group_or_new(client::Client& client, const std::string& name) {
  auto group = find_group(client, name);
  return group.code() == ErrorCode::group_id_not_found ? Group() : std::move(group);
}

Offsets commits_of(const Group& group) {
  Offsets out;
  for (const GroupPartition& p : group.partitions)
    if (p.committed) out[p.tp] = *p.committed;
  return out;
}

/// The numbers after the colon of "orders:0,2".
Result<std::vector<int32_t>> partitions_named(const std::string& text) {
  std::vector<int32_t> out;
  for (size_t at = text.find(':'); at < text.size();) {
    const auto [rest, error] = std::from_chars(text.data() + at + 1, text.data() + text.size(), out.emplace_back());
    at = static_cast<size_t>(rest - text.data());
    if (error != std::errc() || (at < text.size() && text[at] != ','))
      return usage(fmt::format("`{}` is not TOPIC or TOPIC:PARTITION,…", text));
  }
  return out;
}

Result<Survey::Partitions> partitions_to_move(client::Client& client, const ResetRequest& request, const Offsets& now) {
  Survey::Partitions out;
  for (const OffsetMove& move : request.offsets) {
    TRY(select_partitions(client, move.topic, {move.partition}));
    if (!out.insert({move.topic, move.partition}).second)
      return usage(fmt::format("{}-{} is given twice", move.topic, move.partition));
  }
  for (const std::string& text : request.topics) {
    TRY_ASSIGN(const auto own, partitions_named(text));
    TRY_ASSIGN(const auto some,
               select_partitions(client, text.substr(0, text.find(':')), own.empty() ? request.partitions : own));
    out.insert(some.begin(), some.end());
  }
  if (!out.empty()) return out;
  for (const auto& [tp, offset] : now)
    if (request.partitions.empty() || std::ranges::count(request.partitions, tp.partition) > 0) out.insert(tp);
  return out;
}

Error moved_since_preview(const std::string& group, const TopicPartition& tp) {
  return failed(fmt::format("group {} has committed another offset for {} since the preview, so nothing was changed; "
                            "preview the reset again",
                            group, tp.to_string()),
                ErrorCode::policy_violation);
}

Status commit_plan(client::Client& client, const ResetPlan& plan) {
  wire::OffsetCommitRequest request;
  request.group_id = plan.group;
  for (const OffsetMove& move : plan.offsets) {
    auto& p = entry_for(request.topics, move.topic).partitions.emplace_back();
    p.partition_index = move.partition;
    p.committed_offset = move.to;
    p.committed_metadata = "";
  }
  TRY_ASSIGN(const auto response,
             (client.call_coordinator<wire::OffsetCommitRequest, wire::OffsetCommitResponse>(plan.group, request, 8)));
  for (const auto& t : response.topics) {
    for (const auto& p : t.partitions)
      TRY(client::answered(p.error_code, TopicPartition{t.name, p.partition_index}.to_string()));
  }
  return {};
}

Status set_start_offsets(client::Client& client, const ResetPlan& plan) {
  using Request = wire::AlterShareGroupOffsetsRequest;
  Request request{plan.group, {}};
  for (const OffsetMove& move : plan.offsets) {
    if (request.topics.empty() || request.topics.back().topic_name != move.topic)
      request.topics.push_back({move.topic, {}});
    request.topics.back().partitions.push_back({move.partition, move.to});
  }
  TRY_ASSIGN(const auto response,
             (client.call_coordinator<Request, wire::AlterShareGroupOffsetsResponse>(plan.group, request)));
  TRY(client::answered(response.error_code, "group " + plan.group, response.error_message));
  for (const auto& t : response.responses) {
    for (const auto& p : t.partitions)
      TRY(client::answered(p.error_code, TopicPartition{t.topic_name, p.partition_index}.to_string(), p.error_message));
  }
  return {};
}

}  // namespace

int ResetRequest::targets() const {
  return int{!to.empty()} + int{!time.empty()} + int{offset.has_value()} + int{shift.has_value()} +
         int{!offsets.empty()};
}

Result<ResetPlan> plan_reset(client::Client& client, const std::string& name, const ResetRequest& request) {
  if (request.targets() != 1) return usage("give one of `to`, `time`, `offset`, `shift` and `offsets`");
  if (!request.to.empty() && request.to != "earliest" && request.to != "latest")
    return usage("`to` is `earliest` or `latest`");
  if (request.offset.value_or(0) < 0) return usage("an offset cannot be negative; `shift` moves backwards");
  if (!request.offsets.empty() && !(request.topics.empty() && request.partitions.empty()))
    return usage("`offsets` names its partitions, so leave out `topics` and `partitions`");
  TRY_ASSIGN(const Group group, group_or_new(client, name));
  const Offsets now = commits_of(group);
  TRY_ASSIGN(const auto selected, partitions_to_move(client, request, now));
  if (selected.empty()) {
    return usage(fmt::format("group {} has committed no offsets{}; name the topic to move (--topic TOPIC)", name,
                             now.empty() ? "" : " for these partitions"));
  }
  const std::vector<TopicPartition> partitions(selected.begin(), selected.end());
  TRY_ASSIGN(Offsets start, client.list_offsets(partitions, -2));
  TRY_ASSIGN(Offsets end, client.list_offsets(partitions, -1));
  Offsets wanted = request.to == "earliest" ? start : end;
  if (!request.time.empty()) {
    TRY_ASSIGN(wanted, offsets_at(client, end, request.time));
  }
  for (const OffsetMove& move : request.offsets) {
    const TopicPartition tp{move.topic, move.partition};
    if (move.from && move.from != offset_in(now, tp)) return moved_since_preview(name, tp);
    if (move.to < 0 || move.to > end[tp])
      return usage(fmt::format("`to` must be an offset of {}, which ends at {}", tp.to_string(), end[tp]));
    wanted[tp] = move.to;
  }
  ResetPlan plan{name, static_cast<int32_t>(group.members.size()), {}};
  for (const TopicPartition& tp : partitions) {
    const auto from = offset_in(now, tp);
    if (request.shift && !from) continue;
    const Offset to = request.shift ? *from + std::min(*request.shift, INT64_MAX - *from)
                                    : request.offset.value_or(wanted[tp]);
    // Like Kafka's tool, move an offset outside the log to the nearest one inside.
    const Offset inside = std::max(start[tp], std::min(to, end[tp]));
    plan.offsets.push_back({tp.topic, tp.partition, from, inside, std::max<int64_t>(0, end[tp] - inside)});
  }
  return plan;
}

Error still_consuming(const ResetPlan& plan) {
  return failed(fmt::format("group {} has {}, which would overwrite the new offsets; stop the consumers first. `weir "
                            "group describe {}` lists them",
                            plan.group, count_text(plan.members, "member"), shell_word(plan.group)),
                ErrorCode::non_empty_group);
}

Status apply_reset(client::Client& client, const ResetPlan& plan) {
  TRY_ASSIGN(const Group group, group_or_new(client, plan.group));
  if (!group.members.empty()) return still_consuming({plan.group, static_cast<int32_t>(group.members.size()), {}});
  const Offsets now = commits_of(group);
  for (const OffsetMove& move : plan.offsets)
    if (const TopicPartition tp{move.topic, move.partition}; move.from != offset_in(now, tp))
      return moved_since_preview(plan.group, tp);
  if (plan.offsets.empty()) return {};
  return admin(client, [&] { return group.is_share() ? set_start_offsets(client, plan) : commit_plan(client, plan); });
}

}  // namespace weir::manage
