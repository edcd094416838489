#include <algorithm>

#include <fmt/format.h>

#include "base/cluster/own_topics.h"
#include "base/wire/messages/weir_call.h"
#include "tools/admin/manage/errors.h"
#include "tools/admin/manage/quantities.h"
#include "tools/services/mirror/state/source.h"
#include "tools/services/mirror/tasks/actions.h"

namespace weir::mirror {
namespace {

/// Two clusters may have been given the same id, but their topics' ids are random.
Result<bool> is_this_cluster(Work& work, const std::string& cluster_id) {
  TRY_ASSIGN(const auto own, work.local().retry([&] { return work.local().metadata(std::vector<std::string>()); }));
  TRY_ASSIGN(const client::Connection* connection, work.source().any());
  if (own.cluster_id != cluster_id || !connection->has_api(wire::WeirCallRequest::kApiKey)) return false;
  TRY_ASSIGN(const auto theirs, work.source().metadata(std::vector<std::string>{kMirrorsTopic}));
  const auto is_own_broker = [&](const auto& a) {
    return std::ranges::any_of(own.brokers, [&](const auto& b) { return a.host == b.host && a.port == b.port; });
  };
  return std::ranges::any_of(theirs.brokers, is_own_broker) ||
         std::ranges::count(theirs.topics, work.state_log_id(), &client::TopicMetadata::topic_id) > 0;
}

Status try_source(Work& work, Definition& definition) {
  TRY(work.aim_at(definition));
  const auto cluster = work.source().retry([&] { return work.source().metadata(std::vector<std::string>()); });
  if (!cluster)
    return manage::failed("the nodes cannot connect to the source: " + source_failure(cluster.error()), cluster.code());
  const std::string id = cluster->cluster_id.value_or("");
  TRY_ASSIGN(const bool is_self, is_this_cluster(work, id));
  if (is_self)
    return manage::failed(
        fmt::format("{} is this cluster itself; --from names the source, and -b the Weir that copies it",
                    definition.from),
        ErrorCode::policy_violation);
  if (!work.state().definition.name.empty() && id != definition.source_cluster_id)
    return manage::failed(
        fmt::format("mirror {} already exists, and follows another cluster at {}; choose another name", work.mirror(),
                    work.state().definition.from),
        ErrorCode::already_exists);
  definition.source_cluster_id = id;
  learn_brokers(definition, *cluster);
  if (!work.source_registry()) return {};
  const auto subjects = schema::RegistryClient(work.source_registry()).call({"GET", "/subjects"});
  return subjects ? Status()
                  : manage::failed("the nodes cannot read the source's registry: " + source_failure(subjects.error()),
                                   subjects.code());
}

/// Adds a note for each topic that would lose its protection.
Status note_exposed(Work& work, const copy::TopicPattern& pattern, const copy::Topics& topics, copy::Notes& notes) {
  copy::Notes unused;  // the first round has them
  TRY_ASSIGN(const copy::Access source, copy::read_access(work.source(), unused));
  TRY_ASSIGN(const copy::AccessPlan plan,
             copy::plan_access(work.local(), source, access_rules(pattern, topics, {}), unused));
  for (const auto& [name, topic] : topics)
    if (const auto cause = plan.exposure.of(name)) notes.push_back(copy::exposure_note(name, *cause));
  return {};
}

void report_skipped(const SyncReport& report, TaskSummary& out) {
  constexpr int64_t kRightsNamedMax = 100;
  int64_t rights = 0;
  for (const Skipped& skipped : report.skipped) {
    if (skipped.blocks)
      out.problems.push_back(skipped.why);
    else if (!skipped.harmless || (skipped.of_rights && ++rights <= kRightsNamedMax))
      out.warnings.push_back(skipped.why);
  }
  if (rights > kRightsNamedMax)
    out.warnings.emplace_back("More ACLs or quotas are left out or narrowed; `weir mirror check --json` names all.");
}

Status check_selection(Work& work, const copy::TopicPattern& pattern, bool allow_public, TaskSummary& out) {
  copy::Notes notes;
  TRY_ASSIGN(const copy::Topics fresh, topics_to_mirror(work.source(), work.local(), pattern, notes));
  std::erase_if(
      notes, [&](const copy::Note& note) { return note.kind == "topic" && work.state().topics.contains(note.name); });
  if (!allow_public && work.state().definition.name.empty()) TRY(note_exposed(work, pattern, fresh, notes));
  const Status refused = copy::refuse_notes(notes);
  // A clash that has come up later must not keep a running mirror from getting new credentials.
  if (!refused && work.state().definition.name.empty()) return refused;
  std::set<std::string> names;
  for (const auto& [name, topic] : fresh) names.insert(name);
  for (const auto& [name, topic] : work.state().topics) names.insert(name);
  if (std::ranges::any_of(names, [&](const std::string& name) { return !pattern.matches(name); }))
    out.warnings.emplace_back("Topics that --topics no longer selects stay in the mirror until they are deleted here.");
  if (!refused) return {};
  for (const std::string& part : pattern.unmatched(names))
    out.warnings.push_back(fmt::format("No topic of the source matches '{}' yet.", part));
  if (names.empty())
    out.warnings.emplace_back(
        "There is nothing to copy yet. The source shows only the topics that the mirror's user may describe.");
  return {};
}

/// Returns the trouble that keeps a partition from being copied, or nothing once all are.
Result<std::string> await_copiers(Work& work, int64_t timeout_ms) {
  constexpr int64_t kRefusedMs = 3000;  // a node may still have the former credentials
  int64_t most = 0, moved_ms = mono_clock_ms();
  for (;;) {
    TRY_ASSIGN(copy::Topics here, copy::list_topics(work.local()));
    auto reports = work.reports();
    int64_t reached = 0, total = 0;
    CopyReport worst;
    for (const auto& [name, topic] : work.state().topics) {
      for (PartitionId p = 0; topic.phase == Phase::copying && !topic.gone && p < std::max(here[name].partitions, 1);
           ++p, ++total) {
        const CopyReport& report = reports[{name, p}];
        reached += report.source_end && report.trouble.empty();
        if (!report.trouble.empty() && !worst.halted && !worst.refused) worst = report;
      }
    }
    if (reached == total) return std::string();
    if (reached > most) {
      most = reached;
      moved_ms = mono_clock_ms();
    }
    if (mono_clock_ms() - moved_ms >= (worst.halted || worst.refused ? kRefusedMs : timeout_ms))
      return worst.trouble.empty()
                 ? fmt::format("{} of {} partitions are not being copied; see `weir health`.", total - reached, total)
                 : worst.trouble;
    work.progress("waiting for the nodes to reach the source", reached, total);
    TRY(work.pause(100 + total / 10));
  }
}

}  // namespace

Definition changed_definition(Definition before, const Order& order) {
  const auto of_registry = [](const auto& secret) { return secret.first.starts_with(kRegistrySecrets); };
  const bool new_registry = std::ranges::any_of(order.secrets.all, of_registry);
  const bool new_login = order.from != before.from || !std::ranges::all_of(order.secrets.all, of_registry);
  std::erase_if(before.secrets.all, [&](const auto& secret) { return of_registry(secret) ? new_registry : new_login; });
  before.secrets.all.insert(order.secrets.all.begin(), order.secrets.all.end());
  before.registry = shown_registry(before.secrets);
  if (std::exchange(before.from, order.from) != order.from) before.brokers.clear();
  before.rate = order.rate.value_or(before.rate);
  if (!order.options.topics.empty()) before.topics = order.options.topics;
  if (order.options.allow_public) before.allow_public = true;
  return before;
}

Result<TaskSummary> start_mirror(Work& work, const Order& order, const std::string& owner, Sync& sync,
                                 std::optional<SyncReport>& synced) {
  Definition definition = changed_definition(work.state().definition, order);
  if (definition.name.empty()) {
    definition.name = work.mirror();
    definition.created_ms = wall_clock_ms();
    definition.allow_public = order.options.allow_public;
  }
  definition.owner = owner;
  TRY_ASSIGN(const auto pattern, copy::TopicPattern::parse(definition.topics));
  TaskSummary out;
  work.progress("reading the source", 0, 0);
  TRY(try_source(work, definition));
  TRY(check_selection(work, pattern, order.options.allow_public, out));
  TRY(work.define(definition));
  work.progress("creating topics", 0, 0);
  const int64_t timeout_ms = order.options.timeout_ms > 0 ? order.options.timeout_ms : 60'000;
  client::Patience patience(static_cast<int>(timeout_ms), 1000, work.local().options().stop);
  const auto may_pass = [](const Skipped& skipped) { return skipped.blocks && skipped.harmless; };
  do {
    TRY_ASSIGN(synced, sync.full_round(work));
  } while (std::ranges::any_of(synced->skipped, may_pass) && patience.pause());
  report_skipped(*synced, out);
  if (out.problems.empty()) {
    TRY_ASSIGN(const std::string trouble, await_copiers(work, timeout_ms));
    if (!trouble.empty()) out.problems.push_back(trouble);
  }
  for (const auto& [name, topic] : work.state().topics)
    if (topic.phase == Phase::copying) out.topics.push_back(name);
  if (const auto left = std::ssize(work.state().topics) - std::ssize(out.topics); left > 0)
    out.warnings.push_back(
        fmt::format("The mirror does not copy {} again after the cutover. To start over, run `weir mirror stop {}` and "
                    "delete the topics here.",
                    manage::count_text(left, "topic"), definition.name));
  const auto is_back = [](const auto& topic) { return topic.second.phase == Phase::returned; };
  if (!work.state().topics.empty() && std::ranges::all_of(work.state().topics, is_back)) {
    out.problems.emplace_back("All topics of this mirror have gone back to the source, so it copies nothing.");
    return out;
  }
  out.groups = synced->groups;
  if (out.problems.empty())
    out.lines = {fmt::format("Mirror {} copies {} from {}.", definition.name,
                             manage::count_text(std::ssize(out.topics), "topic"), definition.from),
                 fmt::format("Next: `weir mirror status {0}` shows the progress, `weir mirror verify {0}` compares "
                             "both sides, and `weir mirror cutover {0}` makes the topics writable here.",
                             definition.name)};
  else
    out.lines = {fmt::format("Mirror {0} is stored and keeps trying; `weir mirror stop {0} --force` removes it.",
                             definition.name)};
  return out;
}

}  // namespace weir::mirror
