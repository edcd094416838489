#include "log/upkeep/scrubber.h"

#include <algorithm>

#include "base/text/diag.h"
#include "log/faults.h"
#include "log/le_fields.h"

namespace weir::log {
namespace {

constexpr size_t kBlock = OpenFile::kBlock;
constexpr Duration kPause = std::chrono::milliseconds(2);  // at least, between two steps
constexpr Duration kNotePlaceEvery = std::chrono::minutes(1);
constexpr uint64_t kUrgentBytesPerSecond = 64ull << 20;
constexpr size_t kUrgentMax = 1000;
constexpr size_t kLogsAStep = 256;          // without a segment to read
constexpr size_t kOpeningBytes = 64 << 10;  // what a segment counts for at least, where there are more logs than that

bool complete(const Segment& s) { return s.sealed && s.synced == s.size; }

/// The length of the batches at the beginning of `bytes` that are whole and have the right CRC.
size_t sound_bytes(ConstBytes bytes) {
  size_t at = 0;
  for (auto batch = frame_batch(bytes, at); batch && check_stored_batch(*batch); batch = frame_batch(bytes, at))
    at += batch->size();
  return at;
}

}  // namespace

std::vector<uint8_t> ScrubPlace::encode() const {
  std::vector<uint8_t> out;
  put(out, began);
  put(out, from);
  put(out, tp.partition);
  put_bytes(out, as_bytes(tp.topic));
  return out;
}

ScrubPlace ScrubPlace::decode(ConstBytes bytes) {
  FieldReader fields{bytes};
  ScrubPlace place;
  place.began = fields.take<WallMillis>();
  place.from = fields.take<Offset>();
  place.tp.partition = fields.take<PartitionId>();
  place.tp.topic = as_string(fields.take_bytes());
  return fields.bad ? ScrubPlace{} : place;
}

/// The segment that is being read.
struct Scrubber::Work {
  Scrubber* scrubber;  // null once it does not wait for the read any more
  std::shared_ptr<PartitionLogImpl> log;
  SegmentPtr segment;
  std::shared_ptr<OpenFile> file;
  SegmentCheck check;
  uint64_t generation;
  FilePos end;         // of the bytes that were synced when the check began
  bool whole;          // they were the whole of a sealed segment
  bool indexes_final;  // when the check began
  bool urgent;
  Buffer buffer = {};
  size_t lead = 0, wanted = 0;  // of the read in flight: bytes before the position (direct reads are whole blocks)
  size_t batch = 0;             // size of the next batch, if it is known to exceed a chunk

  /// A truncation, retention or compaction may have changed the file since it was read.
  bool stale() const { return log->changed_since(generation) || !log->contents().has(segment); }
};

struct Scrubber::Read : io::Completion {
  std::shared_ptr<Work> work;
  DiskScheduler::Turn turn;
};

Scrubber::Scrubber(io::Runtime& runtime, DiskScheduler& scheduler, const Logs& logs, ScrubOptions options, Hooks hooks)
    : runtime_(runtime),
      scheduler_(scheduler),
      logs_(logs),
      options_(options),
      hooks_(std::move(hooks)),
      timer_([this] { step(); }),
      pool_(runtime) {}

Scrubber::~Scrubber() { stop(); }

void Scrubber::stop() {
  stopped_ = true;
  runtime_.disarm(timer_);
  if (work_) work_->scrubber = nullptr, work_->log.reset();
  work_.reset();
}

void Scrubber::check_soon(const TopicPartition& tp, Offset segment) {
  const std::pair wanted{tp, segment};
  const bool known = std::find(urgent_.begin(), urgent_.end(), wanted) != urgent_.end();
  if (!known && urgent_.size() < kUrgentMax) urgent_.push_back(wanted);
}

void Scrubber::tick() {
  if (stopped_ || work_ || opening_ || timer_.armed()) return;
  if (!urgent_.empty()) return step();
  if (options_.bytes_per_second == 0) return;
  if (!place_) place_ = ScrubPlace::decode(hooks_.read_place());
  if (place_->ended()) {
    const WallMillis now = runtime_.wall_now();
    const Duration since = std::chrono::milliseconds(now - place_->began);
    if (logs_.empty() || (place_->began >= 0 && since >= Duration{0} && since < options_.interval)) return;
    *place_ = {now, logs_.begin()->first, 0};
  }
  step();
}

/// Opens the next segment, if there is one now.
void Scrubber::begin_next() {
  while (!urgent_.empty()) {
    const auto [tp, base] = urgent_.front();
    urgent_.pop_front();
    const auto log = logs_.find(tp);
    if (log == logs_.end()) continue;
    for (const SegmentPtr& s : log->second->contents().segments) {
      if (s->base == base && s->size > 0 && complete(*s)) return begin(log->second, s, true);
    }
  }
  if (!place_ || place_->ended()) return;
  size_t passed = 0;
  for (auto log = logs_.lower_bound(place_->tp); log != logs_.end(); ++log) {
    if (log->first != place_->tp) place_->tp = log->first, place_->from = 0;
    if (++passed > kLogsAStep) return step_after(kOpeningBytes);
    // A node whose metadata log is damaged ends, to be started again. Each start reads all of it anyway.
    if (log->second->topic_id() == kMetadataTopicId || log->second->files_removed()) continue;
    for (const SegmentPtr& s : log->second->contents().segments) {
      if (s->base >= place_->from && s->synced > 0 && !s->damaged) return begin(log->second, s, false);
    }
  }
  *place_ = {place_->began, {}, 0};
  ++counts_.rounds;
  buffer_ = {};
  note_place(true);
}

void Scrubber::begin(const std::shared_ptr<PartitionLogImpl>& log, const SegmentPtr& segment, bool urgent) {
  struct Opened {
    std::shared_ptr<OpenFile> file;
    SegmentCheck::IndexFiles indexes{.missing = true};
  };
  const auto opened = std::make_shared<Opened>();
  SegmentFiles& files = log->store().files();
  const bool whole = complete(*segment);
  const auto open = [opened, whole, path = files.name_of(*segment), index = files.name_of(*segment, ".index"),
                     time_index = files.name_of(*segment, ".timeindex")](io::FileSystem& fs) -> Status {
    if (whole) {
      auto offsets = fs.read_file(index);
      auto times = fs.read_file(time_index);
      if (offsets && times) opened->indexes = {std::move(*offsets), std::move(*times)};
    }
    TRY_ASSIGN(opened->file, open_past_cache(fs, path));
    return {};
  };
  opening_ = true;
  files.begin({open}, [=, this, generation = log->generation(), end = segment->synced,
                       indexes_final = segment->indexes_final](const Status& result) {
    opening_ = false;
    if (stopped_) return;
    const bool stale = log->changed_since(generation) || !log->contents().has(segment) || log->store().is_renaming();
    if (result && !stale) {
      work_ = std::make_shared<Work>(
          Work{this, log, segment, std::move(opened->file),
               SegmentCheck(*segment, std::move(opened->indexes), log->config().index_interval_bytes), generation, end,
               whole, indexes_final, urgent, std::move(buffer_)});
      return step();
    }
    // The removal of the whole directory is for the log set to report. After other errors, the next round reads it.
    if (!stale && result.code() == ErrorCode::not_found && !log->store().files().was_removed()) {
      ++counts_.damaged;
      log->note_damage(*segment, 0, result.error());
    }
    if (!urgent) place_->from = segment->base + 1;
    step_after(0);
  });
}

void Scrubber::step() {
  if (stopped_) return;
  if (!work_) return begin_next();
  scheduler_.ask(DiskScheduler::Kind::background, kChunk, [work = work_](DiskScheduler::Turn turn) {
    if (work->scrubber) work->scrubber->read(std::move(turn));
  });
}

void Scrubber::read(DiskScheduler::Turn turn) {
  Work& w = *work_;
  const FilePos at = w.check.position();
  w.wanted = std::min<uint64_t>(std::max(kChunk, w.batch), w.end - at);
  w.lead = w.file->direct ? at % kBlock : 0;
  const size_t bytes = w.file->direct ? (w.lead + w.wanted + kBlock - 1) / kBlock * kBlock : w.wanted;
  if (w.buffer.size() < bytes) w.buffer = Buffer::allocate(bytes, kBlock);
  turn->use(bytes);
  auto* read = new Read{{[](io::Completion& c, int32_t result) noexcept {
                          const std::unique_ptr<Read> ended(static_cast<Read*>(&c));
                          if (ended->work->scrubber) ended->work->scrubber->read_done(result);
                        }},
                        work_,
                        std::move(turn)};
  runtime_.disk().read(w.file->id, at - w.lead, w.buffer.mutable_bytes().first(bytes), *read);
}

void Scrubber::step_after(size_t bytes) {
  const uint64_t rate = work_ && work_->urgent ? std::max(kUrgentBytesPerSecond, options_.bytes_per_second)
                                               : std::max<uint64_t>(options_.bytes_per_second, 1);
  const Duration pause{static_cast<int64_t>(static_cast<double>(bytes) / static_cast<double>(rate) * 1e9)};
  runtime_.arm_in(timer_, std::max(kPause, pause));
}

void Scrubber::read_done(int32_t result) {
  Work& w = *work_;
  if (w.stale()) return leave();
  if (result < 0) {
    const Error error = io::error_of_errno(result, "segment check");
    return error.code == ErrorCode::io_error ? found_damage(w.check.position(), error) : leave();
  }
  const size_t got = static_cast<size_t>(result) - std::min(static_cast<size_t>(result), w.lead);
  const Buffer bytes = w.buffer.slice(w.lead, std::min(got, w.wanted));
  const auto sound = std::make_shared<size_t>();
  pool_.run([bytes, sound] { *sound = sound_bytes(bytes); },
            [work = work_, bytes, sound] {
              if (work->scrubber) work->scrubber->check(bytes, *sound);
            });
}

void Scrubber::check(ConstBytes bytes, size_t sound_to) {
  Work& w = *work_;
  if (w.stale()) return leave();
  counts_.bytes += bytes.size();
  size_t at = 0;
  while (at < bytes.size()) {
    const auto batch = frame_batch(bytes, at);
    if (batch.code() == ErrorCode::truncated) break;
    Status sound = !batch ? Status(batch.error()) : at < sound_to ? Status() : check_stored_batch(*batch);
    if (sound) sound = w.check.add_sound(*batch, w.log->epoch_of(batch->base_offset()));
    if (sound) sound = w.check.check_transaction(*batch, w.log->contents().aborted, w.log->log_start_offset());
    if (!sound) return found_damage(w.check.position(), sound.error());
    at += batch->size();
  }
  const uint64_t left = w.end - w.check.position();
  if (left == 0) return w.whole ? end_segment() : leave();
  w.batch = bytes.size() - at >= BatchHeader::kLengthEnd
                ? BatchHeader::kLengthEnd + load_be<uint32_t>(bytes.data() + at + 8)
                : 0;
  const bool past_end = w.batch > left || (at == 0 && w.batch == 0);
  // A sync may end in the middle of a batch. The next round reads the rest.
  if (!w.whole && past_end && bytes.size() == w.wanted && w.batch <= w.segment->size - w.check.position())
    return leave();
  if (bytes.size() < w.wanted || past_end)
    return found_damage(w.check.position(),
                        Error(ErrorCode::corrupt_message, "segment check", "the file ends before its last batch"));
  step_after(bytes.size());
}

void Scrubber::end_segment() {
  Work& w = *work_;
  if (const Status end = w.check.end(); !end) return found_damage(0, end.error());
  if (w.indexes_final && w.segment->indexes_final && !w.check.indexes_fit()) {
    ++counts_.indexes;
    WEIR_WARN("{}: the index files of {} are missing or do not fit it, and are rebuilt",
              w.log->topic_partition().to_string(), w.log->store().files().name_of(*w.segment));
    w.log->store().renew_indexes(*w.segment, w.check.take_indexes());
  }
  leave();
}

void Scrubber::found_damage(FilePos at, const Error& why) {
  ++counts_.damaged;
  if (!mutations().keep_quiet_about_rot) work_->log->note_damage(*work_->segment, at, why);
  leave();
}

/// Continues with the next segment.
void Scrubber::leave() {
  // Readers have dropped the entries of the index in memory that they doubted.
  if (work_->urgent && work_->segment->indexes_final) work_->segment->indexes_loaded = false;
  if (!work_->urgent) {
    place_->from = work_->segment->base + 1;
    note_place(false);
  }
  step_after(std::max(work_->wanted, logs_.size() > kLogsAStep ? kOpeningBytes : 0));
  buffer_ = std::move(work_->buffer);
  work_->scrubber = nullptr;
  work_.reset();
}

void Scrubber::note_place(bool now) {
  if (!now && runtime_.now() - place_noted_ < kNotePlaceEvery) return;
  place_noted_ = runtime_.now();
  hooks_.write_place(place_->encode());
}

}  // namespace weir::log
