// What a start does about a log whose files were missing at an earlier one (format.md §15).
#include <algorithm>
#include <utility>

#include "base/text/diag.h"
#include "log/returned.h"
#include "log/set/recovery.h"

namespace weir::log {

Status Recovery::review_missing() {
  for (const LogState::Log& s : set_.state_.last.logs) {
    auto missing = MissingRecords::decode(set_.read_cell(MissingRecords::cell(s.tp)));
    if (!missing) continue;
    const LogKey key = LogSetImpl::key_of(s.tp, s.topic_id);
    const LogPlan& plan = plan_.at(key);
    // Earlier releases change a log without a note in the cell.
    const bool unchanged = s.stored.recovery.offset == missing->left_end && accounts_.at(key).end <= missing->left_end;
    // A crash may also have kept the note of the first append, but not its batch.
    const bool outdated = missing->continued() == unchanged;
    const bool cut = plan.truncated && !missing->outlasts_cut(*plan.truncated);
    if (plan.removed || cut || outdated || missing->log.topic_id != s.topic_id) {
      set_.cells_.set(MissingRecords::cell(s.tp), {});
    } else if (missing->continued()) {
      TRY(missing->set_returned_aside(set_.runtime_.disk(), set_.path(s.tp.to_string()), {}));
    } else {
      accounts_.at(key).awaits_files = true;
      awaited_.emplace(s.tp, std::move(*missing));
    }
  }
  return {};
}

Status Recovery::load_awaited(PartitionRecovery& log, const LogState::Log& now, uint64_t verify_bytes_max) {
  const MissingRecords& missing = awaited_.at(now.tp);
  const Offset log_start = plan_.at(LogSetImpl::key_of(now.tp, now.topic_id)).log_start;
  StoredLog from = missing.log.stored;
  from.recovery.entry = now.stored.recovery.entry;
  from.log_start = std::max(from.log_start, log_start);
  from.high_watermark = now.stored.high_watermark;  // other replicas may have dropped the records meanwhile
  log.keep_later_records();
  if (!missing.damage.empty()) log.expect_damage();
  TRY(log.load(from, std::max(missing.log_start, log_start), verify_bytes_max, false));
  if (missing.synced) TRY(log.take_synced(*missing.synced));
  TRY(log.take_journaled(missing.journaled.empty() ? "" : set_.path(missing.journaled), missing.end,
                         missing.log_start));

  const Offset end = set_.logs_.at(now.tp)->log_end_offset();
  if (end > missing.left_end) {
    TRY(sync_files_of(now.tp));
    set_.cells_.set(compaction_cell(now.tp), missing.compaction);
    set_.cells_.set(damage_cell(now.tp), missing.damage);
  }
  const EpochEnd loss = set_.lost_end(now.tp).value_or(EpochEnd{});
  if (!log.lost() && end >= std::max(missing.end, loss.end_offset)) {
    WEIR_INFO("{}: the records that were missing are back, and the log ends at {} again", now.tp.to_string(), end);
    set_.cells_.set(loss_cell(now.tp), {});
    if (loss.end_offset != kNoOffset) set_.cells_.set(Returned::cell(now.tp), Returned{loss}.encode());
    returned_.insert(now.tp);
  }
  return {};
}

Status Recovery::sync_files_of(const TopicPartition& tp) {
  io::Disk& disk = set_.runtime_.disk();
  const std::string dir = set_.path(tp.to_string());
  const auto files = disk.list(dir);
  if (!files) return files.code() == ErrorCode::not_found ? Status() : Status(files.error());
  io::SyncList unsynced{.dirs = {dir, set_.options_.dir}};
  for (const io::DirEntry& file : *files)
    if (!file.is_directory) unsynced.files.push_back(dir + "/" + file.name);
  return disk.sync_all_now(unsynced);
}

void Recovery::remember_missing(const LogState::Log& before) {
  set_.cells_.set(Returned::cell(before.tp), {});
  if (awaited_.contains(before.tp)) return;
  set_.cells_.set(MissingRecords::cell(before.tp), {});
  const LogKey key = LogSetImpl::key_of(before.tp, before.topic_id);
  const LogPlan& plan = plan_.at(key);
  // Otherwise the state does not describe the files, or the journal does not describe the rest.
  if (plan.truncated || accounts_.at(key).state_is_stale || accepted_loss_) return;
  newly_missing_.push_back({.log = before,
                            .synced = plan.synced,
                            .log_start = plan.log_start,
                            .end = accounts_.at(key).end,
                            .compaction = set_.read_cell(compaction_cell(before.tp)),
                            .damage = set_.read_cell(damage_cell(before.tp))});
}

void Recovery::note_missing(bool replayed) {
  if (replayed) {
    for (MissingRecords& missing : std::exchange(newly_missing_, {})) {
      const TopicPartition tp = missing.log.tp;
      const std::string& strays = strays_of(tp.to_string()).path();
      missing.journaled = strays.substr(strays.rfind('/') + 1);
      awaited_.emplace(tp, std::move(missing));
    }
  }
  for (auto& [tp, missing] : awaited_) {
    PartitionLogImpl& log = *set_.logs_.at(tp);
    missing.left_end = log.store().recovery_point().offset;
    const bool back = replayed && returned_.contains(tp);
    set_.cells_.set(MissingRecords::cell(tp), back ? std::vector<uint8_t>() : missing.encode());
    if (replayed && !back) log.await_files();
  }
}

Status PartitionRecovery::take_journaled(const std::string& dir, Offset end, Offset log_start) {
  io::Disk& disk = host_.runtime().disk();
  auto files = dir.empty() || lost_ ? std::vector<io::DirEntry>() : disk.list(dir);
  if (!files && files.code() != ErrorCode::not_found) return files.error();
  if (!files) files = std::vector<io::DirEntry>();  // an operator has removed it
  std::ranges::sort(*files, {}, &io::DirEntry::name);
  for (const io::DirEntry& file : *files) {
    if (std::ranges::count(file.name, '.') != 2) continue;  // a part of a segment, for which the journal cannot vouch
    Status replayed;
    uint64_t restored = 0;
    TRY(scan_sound_batches(disk, dir + "/" + file.name, 0, file.size, [&](BatchHeader b, FilePos) {
      if (const Offset at = contents_.end(); b.base_offset() == at && b.end_offset() <= end)
        replayed = replay_records({EntryKind::records, log_.id_.key, at, at, UINT64_MAX, b.bytes()}, restored);
      return replayed.ok();
    }));
    if (!replayed) return replayed.error();
  }
  move_log_start(log_start, 0);
  return {};
}

}  // namespace weir::log
