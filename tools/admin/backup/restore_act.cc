#include "tools/admin/backup/restore_act.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/cluster/topic_lineage.h"
#include "base/util/check.h"
#include "tools/admin/backup/restore_gather.h"
#include "tools/admin/client/registry_transport.h"
#include "tools/admin/copy/copy_order.h"
#include "tools/admin/manage/errors.h"
#include "tools/admin/manage/quantities.h"
#include "tools/admin/manage/topics.h"

namespace weir::backup {
namespace {

class RestoreAct {
 public:
  RestoreAct(client::Client& client, Repository& repository, const RestorePlan& plan, const BackupContents& contents,
             const RestoreOptions& options)
      : client_(client),
        repository_(repository),
        plan_(plan),
        contents_(contents),
        options_(options),
        mark_(plan.mark),
        altered_(plan.altered) {}

  Result<int64_t> run(service::MakeSavedStates services) {
    CHECK(plan_.review.allows() && !options_.dry_run, "a restore acts only on a plan without objections");
    CHECK(options_.salvage || contents_.damage.empty(), "known damage needs --salvage");
    const OwnPieces pieces = own_pieces_of(repository_, plan_.manifest, contents_);
    if (options_.is_whole()) TRY(report(begin_own_restore(client_, pieces, notes_)));
    copy::CopyOrder order{.rights = [this] { return restore_rights(); }, .open = [this] { return open_topics(); }};
    if (!plan_.finishing) {
      order.schemas = [this] { return restore_schemas(); };
      order.topics = [this] { return restore_topics(); };
      order.groups = [this] { return restore_groups(); };
    }
    TRY(order.run());
    if (options_.is_whole()) {
      TRY(repository_.advance("Restoring users, jobs and rules", 0, 0, 0));
      const Manifest shared = history_shared_with_original();
      const OwnRestoreFacts facts{altered_, plan_.is_origin, shared};
      TRY(report(restore_own_state(client_, services, pieces, facts, notes_)));
    }
    return missing_;
  }

 private:
  /// After a gap, a job would give its rows the numbers of other rows, so its history forks there.
  Manifest history_shared_with_original() const {
    Manifest shared;
    for (const auto& [tp, saved] : plan_.manifest.partitions)
      shared.partitions[tp] = {.topic_id = saved.topic_id, .end = saved.end};
    for (const Gap& gap : contents_.salvage.gaps()) {
      if (const auto saved = shared.partitions.find(gap.tp); saved != shared.partitions.end())
        saved->second.end = std::min(saved->second.end, gap.offsets.from);
    }
    return shared;
  }

  /// Prints and clears the notes of a step, apart from those that the plan has foreseen.
  Status report(const Status& step) {
    copy::Notes notes = std::exchange(notes_, {});
    std::erase_if(notes, [this](const copy::Note& note) { return plan_.left_out.contains({note.kind, note.name}); });
    missing_ += std::ranges::count(notes, copy::Note::Level::missing, &copy::Note::level);
    for (const std::string& line : lines_of_notes(notes))
      if (std::ranges::count(plan_.review.warnings, line) == 0) repository_.watcher().warn(line);
    return step ? copy::refuse_notes(notes) : step;
  }

  Status restore_rights() {
    TRY(repository_.advance("Restoring ACLs and quotas", 0, 0, 0));
    const Status applied = copy::apply_plan(client_, plan_.access, notes_);
    has_applied_rights_ = applied.ok();
    if (notes_.empty() && !plan_.lacks_rights && plan_.begun.empty())
      mark_ += options_.is_whole() ? kAfterAllRights : kAfterOwnRights;
    return report(applied);
  }

  Status restore_schemas() {
    CHECK(has_applied_rights_, "ACLs precede the schemas that they guard");
    const schema::RegistryClient registry(client::registry_transport(client_.options()));
    if (plan_.highest_schema_id)
      TRY(report(
          client_.retry([&] { return copy::leave_room_for_schemas(registry, *plan_.highest_schema_id, notes_); })));
    return report(copy::apply_schemas(registry, plan_.catalog.schemas, {}, notes_));
  }

  Status restore_topics() {
    // The brokers' defaults may have changed with the first step. The plan has said what becomes of the settings.
    TRY_ASSIGN(const copy::Destination destination, copy::read_destination(client_));
    copy::Notes foreseen;
    TRY(begin(topics_to_create(plan_, options_, destination, foreseen)));
    copy::Topics wanted = plan_.begun;
    for (auto& [name, topic] : wanted) options_.apply_settings(name, topic.settings);
    TRY(report(copy::apply_settings(client_, plan_.begun, wanted, notes_)));
    return write_records();
  }

  Status restore_groups() {
    TRY(repository_.advance("Restoring groups", 0, 0, 0));
    return report(copy::apply_groups(client_, plan_.catalog.groups, copy::Commit::copied, notes_));
  }

  Status open_topics() {
    CHECK(has_all_records_ || plan_.finishing, "a topic is opened only when it has all its records");
    if (options_.is_whole() && !plan_.finishing) TRY(begin({{.name = kFinishingTopic, .id = {}}}));
    return copy::release_copies(client_, mark_, plan_.topic_names(), plan_.highest);
  }

  Status begin(const std::vector<copy::NewCopy>& topics) {
    CHECK(has_applied_rights_, "ACLs precede the topics that they guard");
    TRY(repository_.advance("Creating topics", 0, 0, 0));
    TRY_ASSIGN(const auto ids, copy::begin_copies(client_, mark_, topics));
    for (size_t i = 0; i < topics.size(); ++i) {
      const copy::NewCopy& topic = topics[i];
      if (!ids[i]) return ids[i].error();
      if (!topic.id.is_zero() && *ids[i] != topic.id) altered_.emplace(topic.id, service::Altered::new_id);
      if (plan_.reached.contains({topic.name, 0}) && !same_lineage(*ids[i], topic.id))
        return manage::failed(fmt::format(
            "with nodes of this release, jobs would read {} from its beginning. Drop these jobs, or upgrade the "
            "nodes and delete the empty topic",
            topic.name));
    }
    return {};
  }

  static copy::CopyStep step_at(const TopicPartition& tp, const PartitionOffsets& ends) {
    copy::CopyStep step;
    step.topic = tp.topic;
    step.partition = tp.partition;
    step.expected_end = ends.at(tp);
    return step;
  }

  /// Damage that the plan has not seen ends the restore.
  Status check_foreseen(const PackPieces& pack) const {
    bool foreseen = options_.salvage;
    for (const PackPieces::Piece& piece : pack.pieces)
      for (const OffsetRange& lost : piece.lost) foreseen = foreseen && contents_.salvage.knows(piece.tp, lost);
    if (pack.damage || foreseen) return {};
    return manage::failed(pack.damage.error().detail + "; --salvage restores what is whole, and lists the gaps",
                          pack.damage.code());
  }

  Status append(const PackPieces& pack, PartitionOffsets& ends) {
    TRY(check_foreseen(pack));
    std::vector<copy::CopyStep> steps;
    for (const PackPieces::Piece& piece : pack.pieces) {
      ConstBytes batches = piece.batches;
      std::string salvaged, shortened;
      if (contents_.salvage.alters(piece.tp)) batches = as_bytes(salvaged = contents_.salvage.apply(piece.tp, batches));
      if (contents_.until) {
        TRY_ASSIGN(shortened, contents_.until->apply(piece.tp, batches));
        batches = as_bytes(shortened);
      }
      steps.emplace_back(step_at(piece.tp, ends)).batches = BufferChain{Buffer::copy_of(batches)};
    }
    TRY_ASSIGN(const auto states, copy::write_copies(client_, mark_, std::move(steps)));
    for (size_t i = 0; i < pack.pieces.size(); ++i) ends[pack.pieces[i].tp] = states[i].log_end;
    return {};
  }

  /// A consumer that has outlived the topic may have committed its old position by now.
  Result<PartitionOffsets> reached_by_readers() {
    PartitionOffsets reached = plan_.reached;
    for (const auto& [tp, end] : plan_.given_ends) reached[tp] = std::max(reached[tp], end);
    copy::Notes unused;
    const auto is_restored = [this](const std::string& topic) { return plan_.catalog.topics.contains(topic); };
    TRY_ASSIGN(const copy::Groups groups, copy::read_groups(client_, {is_restored}, unused));
    for (const auto& [name, group] : groups)
      for (const auto& [tp, position] : group.offsets) reached[tp] = std::max(reached[tp], position.offset);
    return reached;
  }

  Status write_records() {
    const Manifest& manifest = plan_.manifest;
    std::vector<TopicPartition> partitions;
    partitions.reserve(manifest.partitions.size());
    for (const auto& [tp, saved] : manifest.partitions) partitions.push_back(tp);
    TRY_ASSIGN(const auto states, copy::copy_states(client_, partitions));
    PartitionOffsets ends;
    for (size_t i = 0; i < partitions.size(); ++i) ends[partitions[i]] = states[i].log_end;
    TRY(read_packs(repository_, manifest, "Restoring records", ends,
                   [&](const PackPieces& pack) { return append(pack, ends); }));
    // A reader would skip new records at the offsets that it has passed.
    TRY_ASSIGN(PartitionOffsets reached, reached_by_readers());
    std::vector<copy::CopyStep> steps;
    for (const auto& [tp, saved] : manifest.partitions) {
      copy::CopyStep& step = steps.emplace_back(step_at(tp, ends));
      step.skip_to = std::max(saved.end, reached[tp]);
      step.end_transactions = true;
      step.start = saved.start;
    }
    TRY(copy::write_copies(client_, mark_, std::move(steps)));
    has_all_records_ = true;
    return {};
  }

  client::Client& client_;
  Repository& repository_;
  const RestorePlan& plan_;
  const BackupContents& contents_;
  const RestoreOptions& options_;
  std::string mark_;
  service::AlteredTopics altered_;
  copy::Notes notes_;  // The current step has made these.
  int64_t missing_ = 0;
  bool has_applied_rights_ = false, has_all_records_ = false;
};

}  // namespace

Result<int64_t> carry_out_restore(client::Client& client, Repository& repository, service::MakeSavedStates services,
                                  const RestorePlan& plan, const BackupContents& contents,
                                  const RestoreOptions& options) {
  return RestoreAct(client, repository, plan, contents, options).run(services);
}

Status finish_restore(client::Client& client, Repository& repository, int64_t missing, const RestoreOptions& options) {
  if (missing > 0) {
    return manage::failed(fmt::format(
        "the topics are restored, but {} named above could not be{}", manage::count_text(missing, "other thing"),
        options.is_whole()
            ? fmt::format(". Run the same command again, or accept that with `weir topic delete {}`", kFinishingTopic)
            : ""));
  }
  if (!options.is_whole()) return {};
  const auto results = manage::delete_topics(client, {kFinishingTopic});
  if (const Status deleted = results ? results->at(0).second : results.error(); !deleted)
    repository.watcher().warn(
        fmt::format("the empty topic {} is left to be deleted: {}", kFinishingTopic, manage::explain(deleted.error())));
  return {};
}

}  // namespace weir::backup
