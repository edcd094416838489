#include "tools/admin/backup/create.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "base/cluster/copy_mark.h"
#include "base/cluster/era.h"
#include "base/cluster/own_topics.h"
#include "base/util/flatten.h"
#include "base/wire/messages/fetch.h"
#include "base/wire/messages/offset_for_leader_epoch.h"
#include "tools/admin/backup/history.h"
#include "tools/admin/backup/restore_plan.h"
#include "tools/admin/client/route_call.h"
#include "tools/admin/copy/copies.h"
#include "tools/admin/copy/faults.h"
#include "tools/admin/manage/errors.h"
#include "tools/admin/manage/quantities.h"

namespace weir::backup {
namespace {

constexpr int kPointsMax = 30;
constexpr int kEndsPatienceMs = 5000;
constexpr size_t kPartitionsPerFetch = 500;

/// An empty manifest if that backup is damaged or of another cluster.
Result<Manifest> usable_manifest(Repository& repository, int64_t number, const std::string& cluster_id) {
  TRY(repository.lock().renew());
  auto manifest = repository.manifest(number);
  if (manifest ? manifest->cluster_id == cluster_id : !is_damage(manifest.code())) return manifest;
  if (!manifest && (number != 0 || manifest.code() != ErrorCode::not_found))
    repository.watcher().warn(manifest.error().detail + "; this backup does not build on it");
  return Manifest();
}

Result<Manifest> base_of_increment(Repository& repository, const std::string& cluster_id) {
  TRY_ASSIGN(Manifest unfinished, usable_manifest(repository, 0, cluster_id));
  const std::vector<int64_t>& numbers = repository.numbers();
  for (auto at = numbers.rbegin(); at != numbers.rend(); ++at) {
    TRY_ASSIGN(Manifest newest, usable_manifest(repository, *at, cluster_id));
    // The unfinished one is older if it could not be removed.
    if (newest.number != 0) return std::move(unfinished.time_ms > newest.time_ms ? unfinished : newest);
  }
  return unfinished;
}

/// Half a topic must not pass for a whole one. Returns the marks of these topics.
std::set<std::string> leave_out_restores(BackupPoint& point) {
  std::vector<std::string> restored;
  std::set<std::string> marks;
  for (const auto& [name, topic] : point.catalog.topics) {
    if (!topic.mark.starts_with(kRestoreMark)) continue;
    restored.push_back(name);
    marks.insert(topic.mark);
  }
  for (const std::string& name : restored) {
    point.notes.push_back({copy::Note::Level::differs, "topic", name, "left out, because it is being restored"});
    point.leave_out(name);
  }
  return marks;
}

/// Reads the logs up to a point. The cluster does not wait for that: if it moves a leader, or removes records that the
/// point needs, another point is taken. Little is left to read then.
class BackupRun {
 public:
  BackupRun(client::Client& client, Repository& repository, std::string cluster_id, OpenBackup earlier, Manifest base,
            KnownDamage damage)
      : client_(client),
        repository_(repository),
        cluster_id_(std::move(cluster_id)),
        earlier_(std::move(earlier)),
        damage_(std::move(damage)),
        recorder_(repository, std::move(base), Recorder::kPackBytes, damage_) {}

  Status read(service::MakeSavedStates services, Leaderless leaderless) {
    client::Patience pauses(INT32_MAX);
    for (int points = 0; points < kPointsMax; ++points, pauses.pause()) {
      TRY(repository_.advance("Taking a cut", 0, 0, 0));
      TRY_ASSIGN(point_, take_point(client_, services, leaderless));
      evidence_.restores = leave_out_restores(point_);
      read_epoch_ends();
      TRY(recorder_.aim_at(point_));
      setbacks_.clear();
      done_ = total_ = 0;
      unread_.clear();
      is_last_point_ = points == kPointsMax - 1;
      for (const auto& [tp, range] : point_.partitions) {
        total_ += left_in(tp);
        if (!range.has_leader()) unread_.insert(tp);
      }
      if (!unread_.empty()) leaderless = Leaderless::is_passed_over;
      TRY(read_partitions(true));
      if (setbacks_.empty()) TRY(read_partitions(false));
      if (setbacks_.empty()) {
        TRY_ASSIGN(const bool whole, recorder_.repack());
        if (whole) return {};
      }
      client_.forget_leaders();
    }
    TRY(save_unfinished());
    return manage::failed(
        fmt::format("no backup was made in {} attempts: {}. The next run continues this one", kPointsMax,
                    setbacks_.empty() ? "the target damages what it stores" : setbacks_.begin()->second));
  }

  Result<BackupSummary> finish(bool full) {
    TRY_ASSIGN(Manifest manifest, snapshot());
    manifest.next_producer_id = point_.next_producer_id;
    TRY(read_recorded_histories());
    record_breaks(manifest);
    manifest.catalog = copy::catalog_json(point_.catalog);
    TRY(point_.own.save([&](std::string_view piece) -> Status {
      const Blob& blob = manifest.own_state.emplace_back(Blob::of(piece));
      if (!full && damage_.check(repository_, blob)) return {};
      TRY(repository_.put(blob, piece));
      return repository_.advance("Saving users, jobs and rules", 0, 0, std::ssize(piece));
    }));
    TRY(repository_.scan());
    for (const auto* blobs : {&manifest.own_state, &manifest.packs})
      for (const Blob& blob : *blobs) TRY(repository_.find(blob));
    std::vector<int64_t> numbers = repository_.numbers();
    manifest.number = numbers.emplace_back(numbers.empty() ? 1 : numbers.back() + 1);
    const std::string bytes = encode_manifest(manifest);
    if (bytes.size() > kObjectBytesMax)
      return manage::failed("the cluster is too large: the manifest would exceed 1 GiB");
    if (!decode_manifest(bytes) || !catalog_of(manifest))
      return manage::failed("no backup was made, because its manifest could not be read back; try --full");
    TRY(repository_.lock().renew(true));
    TRY(repository_.store().put(manifest_name(manifest.number), bytes));
    TRY(repository_.write_index(std::move(numbers)));
    if (const Status removed = repository_.store().remove(kUnfinishedObject); !removed)
      repository_.watcher().warn("the backup is complete, but it cannot tidy up: " + manage::explain(removed.error()));
    if (!point_.deleted.empty())
      repository_.watcher().warn(fmt::format("{} deleted during the backup, and left out, such as {}",
                                             manage::count_text(std::ssize(point_.deleted), "topic"),
                                             *point_.deleted.begin()));
    for (const copy::Note& note : point_.notes) repository_.watcher().warn(note.line());
    BackupSummary summary = BackupSummary::of(manifest);
    summary.breaks = std::move(*point_.catalog.breaks);
    const auto lost = lost_partitions(summary.breaks, repository_.numbers());
    if (const auto news = lost.find(earlier_.manifest.number); news != lost.end())
      repository_.watcher().warn(fmt::format(
          "the cluster lacks records of {} that backup {} has, and nobody has deleted them. That backup is not pruned",
          some_names(news->second), news->first));
    const auto doubts = lost_partitions(summary.breaks, repository_.numbers(), copy::Break::Kind::doubt);
    if (const auto news = doubts.find(earlier_.manifest.number); news != doubts.end())
      repository_.watcher().warn(fmt::format("backup {} is not pruned: it has records of {}, {}", news->first,
                                             some_names(news->second), copy::Break::kWhyInDoubt));
    return summary;
  }

 private:
  /// A leader tells the end of a deleted partition with its next heartbeat.
  Status read_recorded_histories() {
    client::Patience patience(kEndsPatienceMs, 200, client_.options().stop);
    do {
      TRY_ASSIGN(auto histories, copy::read_histories(client_));
      if (!histories) return {};
      evidence_.topics.emplace();
      for (wire::TopicHistory& history : *histories) (*evidence_.topics)[Uuid(history.id)] = std::move(history);
    } while (evidence_.awaits_ends(earlier_.manifest) && patience.pause());
    return {};
  }

  /// Asks about the partitions that have had an election since the earlier backup. No answer is no evidence.
  void read_epoch_ends() {
    using Request = wire::OffsetForLeaderEpochRequest;
    evidence_.epoch_ends.clear();
    std::map<BrokerId, Request> requests;
    for (const auto& [tp, saved] : earlier_.manifest.partitions) {
      const auto range = point_.partitions.find(tp);
      if (range == point_.partitions.end() || point_.catalog.topics.at(tp.topic).id != saved.topic_id) continue;
      const LeaderEpoch epoch = range->second.leader_epoch;
      if (saved.extents.empty() || epoch <= saved.leader_epoch || era_of(epoch) != era_of(saved.leader_epoch)) continue;
      const auto leader = client_.leader(tp);
      if (!leader) continue;
      auto& topics = requests[*leader].topics;
      if (topics.empty() || topics.back().topic != tp.topic) topics.push_back({tp.topic, {}});
      topics.back().partitions.push_back({tp.partition, epoch, saved.leader_epoch});
    }
    for (const auto& [leader, request] : requests) {
      const auto response = client_.call_node<Request, wire::OffsetForLeaderEpochResponse>(leader, request, 4);
      if (!response) continue;
      for (const auto& topic : response->topics) {
        for (const auto& found : topic.partitions)
          if (found.error_code == 0 && found.end_offset >= 0)
            evidence_.epoch_ends[{topic.topic, found.partition}] = found.end_offset;
      }
    }
  }

  void record_breaks(const Manifest& manifest) {
    point_.catalog.state_losses = evidence_.state_losses();
    copy::Breaks breaks = continue_history(earlier_, {manifest, point_.catalog}, evidence_, repository_.numbers());
    for (const TopicPartition& tp : unread_) {
      if (!point_.partitions.contains(tp)) continue;
      const SavedPartition& saved = manifest.partitions.at(tp);
      Offset end = std::max(saved.end, point_.partitions.at(tp).end);
      for (const auto& [name, group] : point_.catalog.groups)
        if (group.offsets.contains(tp)) end = std::max(end, group.offsets.at(tp).offset);
      breaks.push_back({.kind = copy::Break::Kind::unread, .tp = tp, .topic_id = saved.topic_id, .end = end});
    }
    point_.catalog.breaks = std::move(breaks);
  }

  /// Every way of reading a partition passes the last batch of the backup before.
  void compare_with_earlier(const TopicPartition& tp, const Recorder::Fetched& fetched) {
    const copy::Topic& topic = point_.catalog.topics.at(tp.topic);
    const auto found = earlier_.manifest.partitions.find(tp);
    if (found == earlier_.manifest.partitions.end() || found->second.topic_id != topic.id) return;
    const manage::SettingValues& values = topic.settings.contains("cleanup.policy") ? topic.settings : topic.inherited;
    const bool is_compacted = values.contains("cleanup.policy") && values.at("cleanup.policy") != "delete";
    if (contradicts(found->second, *recorder_.next_fetch(tp), fetched, is_compacted)) evidence_.diverged.insert(tp);
  }

  /// A replica that is in sync may still repair a storage error.
  bool is_lasting_damage(ErrorCode code) const {
    return !copy::faults().damage_ends_backup &&
           (code == ErrorCode::corrupt_message || (code == ErrorCode::kafka_storage_error && is_last_point_));
  }

  Status pass_damage(const TopicPartition& tp) {
    if (!recorder_.pass_damage(tp)) unread_.insert(tp);
    return {};
  }

  int64_t left_in(const TopicPartition& tp) const {
    const Offset end = point_.partitions.at(tp).end;
    return end - recorder_.next_fetch(tp).value_or(end);
  }

  void outrun_by(const char* what, const TopicPartition& tp) {
    setbacks_[tp.topic] = fmt::format("{} removes records of {} faster than they are read", what, tp.to_string());
    fleeting_.insert(tp.topic);
  }

  Status set_back_by(const Error& error, const std::string& topic) {
    if (!error_is_retriable(error.code)) return error;
    setbacks_[topic] = manage::explain(error);
    return {};
  }

  /// A topic that cannot be read because it is gone is no reason for another point.
  Status leave_out_deleted() {
    if (setbacks_.empty()) return {};
    TRY_ASSIGN(const std::set<Uuid> present, topics_of_any_node(client_));
    for (const auto& [name, why] : std::exchange(setbacks_, {})) {
      if (present.contains(point_.catalog.topics.at(name).id)) {
        setbacks_[name] = why;
        continue;
      }
      TRY(recorder_.forget(name));
      point_.leave_out(name);
      point_.deleted.insert(name);
    }
    return {};
  }

  Status read_partitions(bool fleeting) {
    std::map<BrokerId, std::set<TopicPartition>> led;
    TRY(client_.metadata(std::nullopt));
    for (const auto& [tp, range] : point_.partitions) {
      if (fleeting_.contains(tp.topic) != fleeting || !recorder_.next_fetch(tp)) continue;
      if (const auto leader = client_.leader(tp))
        led[*leader].insert(tp);
      else
        setbacks_[tp.topic] = manage::explain(leader.error());
    }
    served_ms_ = mono_clock_ms();
    while (!led.empty()) {
      for (auto& [leader, unread] : led) TRY(fetch(leader, unread));
      std::erase_if(led, [](const auto& entry) { return entry.second.empty(); });
      if (!led.empty() && mono_clock_ms() - served_ms_ > client_.options().retry_ms)
        return manage::failed(fmt::format("the leader of {} returns no records; see `weir health`",
                                          led.begin()->second.begin()->to_string()));
    }
    return leave_out_deleted();
  }

  wire::FetchRequest request_for(const std::set<TopicPartition>& unread) const {
    wire::FetchRequest request;
    request.wants_compaction = true;
    request.min_bytes = 1;
    request.max_wait_ms = 200;
    request.max_bytes = std::min<int64_t>(8 << 20, repository_.watcher().bytes_per_second / 4);
    size_t count = 0;
    for (const TopicPartition& tp : unread) {
      if (++count > kPartitionsPerFetch) break;
      if (request.topics.empty() || request.topics.back().topic != tp.topic)
        request.topics.push_back({tp.topic, point_.catalog.topics.at(tp.topic).id, {}});
      auto& wanted = request.topics.back().partitions.emplace_back();
      wanted.partition = tp.partition;
      wanted.current_leader_epoch = point_.partitions.at(tp).leader_epoch;
      wanted.fetch_offset = *recorder_.next_fetch(tp);
      wanted.partition_max_bytes = 4 << 20;
    }
    return request;
  }

  /// Takes out of `unread` what has reached the point, and what cannot.
  Status fetch(BrokerId leader, std::set<TopicPartition>& unread) {
    const wire::FetchRequest request = request_for(unread);
    const auto response = client_.call_node<wire::FetchRequest, wire::FetchResponse>(leader, request, 13);
    if (const Status served = response ? client::answered(response->error_code, "fetch") : response.error(); !served) {
      for (const TopicPartition& tp : std::exchange(unread, {})) TRY(set_back_by(served.error(), tp.topic));
      served_ms_ = mono_clock_ms();
      return {};
    }
    int64_t bytes = 0;
    for (const auto& topic : response->responses) {
      const auto asked = std::ranges::find(request.topics, topic.topic_id, &wire::FetchRequest::FetchTopic::topic_id);
      if (asked == request.topics.end()) continue;
      for (const auto& data : topic.partitions) {
        const TopicPartition tp{asked->topic, data.partition_index};
        if (!unread.contains(tp)) continue;
        if (data.records) bytes += chain_size(*data.records);
        TRY(take(tp, data));
        if ((data.error_code != 0 && setbacks_.contains(tp.topic)) || !recorder_.next_fetch(tp)) unread.erase(tp);
      }
    }
    unsaved_bytes_ += bytes;
    if (unsaved_bytes_ >= save_after_bytes_ && mono_clock_ms() - saved_ms_ >= 1000) TRY(save_unfinished());
    TRY(repository_.advance("Reading records", done_, total_, bytes));
    if (bytes > 0 || response->throttle_time_ms > 0) served_ms_ = mono_clock_ms();
    return {};
  }

  Status take(const TopicPartition& tp, const wire::FetchResponse::PartitionData& data) {
    const Status served = client::answered(data.error_code, tp.to_string());
    if (served.code() == ErrorCode::offset_out_of_range) {
      outrun_by("retention", tp);
      return {};
    }
    if (is_lasting_damage(served.code())) return pass_damage(tp);
    if (!served) return set_back_by(served.error(), tp.topic);
    const Buffer batches = data.records ? flatten(*data.records) : Buffer();
    const int64_t left = left_in(tp);
    const Recorder::Fetched fetched{batches, data.compacted_offset, data.compacting_offset, data.purged_offset};
    compare_with_earlier(tp, fetched);
    const Result<bool> holds = recorder_.take(tp, fetched);
    if (!holds) return is_lasting_damage(holds.code()) ? pass_damage(tp) : holds.error();
    if (!*holds) outrun_by("compaction", tp);
    const int64_t read = left - left_in(tp);
    (read >= 0 ? done_ : total_) += std::abs(read);
    return {};
  }

  Result<Manifest> snapshot() {
    TRY_ASSIGN(Manifest manifest, recorder_.snapshot());
    manifest.time_ms = point_.time_ms;
    manifest.cluster_id = cluster_id_;
    return manifest;
  }

  Status save_unfinished() {
    TRY_ASSIGN(Manifest manifest, snapshot());
    // The run that continues this one must find the break, too.
    for (const TopicPartition& tp : evidence_.diverged) manifest.partitions.erase(tp);
    const std::string bytes = encode_manifest(manifest);
    TRY(repository_.store().put(kUnfinishedObject, bytes));
    save_after_bytes_ = std::max<int64_t>(save_after_bytes_, 100 * std::ssize(bytes));
    unsaved_bytes_ = 0;
    saved_ms_ = mono_clock_ms();
    return {};
  }

  client::Client& client_;
  Repository& repository_;
  const std::string cluster_id_;
  const OpenBackup earlier_;  // Its history is continued.
  const KnownDamage damage_;
  Recorder recorder_;
  BackupPoint point_;
  Evidence evidence_;
  std::set<TopicPartition> unread_;  // These are damaged or have no leader, and end before the point.
  bool is_last_point_ = false;
  std::map<std::string, std::string> setbacks_;  // by topic: why it cannot reach this point
  std::set<std::string> fleeting_;               // topics that have outrun the reader, and are read first from then on
  int64_t done_ = 0, total_ = 0;                 // offsets
  int64_t unsaved_bytes_ = 0, save_after_bytes_ = 1 << 20, saved_ms_ = mono_clock_ms(), served_ms_ = 0;
};

}  // namespace

Result<BackupSummary> create_backup(client::Client& client, Repository& repository, service::MakeSavedStates services,
                                    bool full) {
  TRY_ASSIGN(const auto metadata, client.metadata(std::vector<std::string>()));
  const std::string cluster_id = metadata.cluster_id.value_or("");
  TRY(repository.lock().take(client.options().retry_ms));
  TRY(repository.scan());
  if (const Status& index = repository.index_status(); !index) {
    if (!repository.objects().empty()) repository.watcher().warn(index.error().detail + "; it is rebuilt");
    TRY(repository.write_index(repository.numbers()));
  }
  TRY_ASSIGN(Manifest base, full ? Manifest() : base_of_increment(repository, cluster_id));
  TRY_ASSIGN(KnownDamage damage, full ? KnownDamage() : KnownDamage::read(repository));
  TRY_ASSIGN(OpenBackup earlier, predecessor_of(repository, cluster_id));
  BackupRun run(client, repository, cluster_id, std::move(earlier), std::move(base), std::move(damage));
  // A partition without a leader keeps the records of the backup before, which --full does not build on.
  TRY(run.read(services, full ? Leaderless::fails : Leaderless::is_awaited));
  TRY_ASSIGN(BackupSummary summary, run.finish(full));
  if (!summary.unread().empty()) return summary;  // The alert on the age of the last backup must fire.
  const auto told = client::call_route(
      client, kMirrorsTopic,
      {.method = "POST", .path = "/v1/backups/last", .body = fmt::format(R"({{"time_ms":{}}})", summary.time_ms)});
  if (!told)
    repository.watcher().warn("the backup is complete, but the cluster has not noted its time: " +
                              manage::explain(told.error()));
  return summary;
}

}  // namespace weir::backup
