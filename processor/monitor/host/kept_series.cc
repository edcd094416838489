#include "processor/monitor/host/kept_series.h"

#include <filesystem>
#include <sstream>

#include <fmt/format.h>

#include "base/service/subject.h"
#include "base/util/diag.h"

namespace weir::processor::monitor {
namespace {

using processor::SeriesArchive;
using processor::SeriesStore;

/// After a crash, the samples since the last round come from the topics again.
constexpr WallMillis kSaveEveryMs = 10 * 60'000;
constexpr WallMillis kFirstSaveMs = 60'000;  // after the start, when much may have been read from the topics
/// The series of one turn, so that queries and alert rules need not wait long.
constexpr size_t kSeriesAtOnce = 500;

/// The general texts of errors speak of record batches.
std::string reason(const Error& error) { return error.detail.empty() ? error.message() : error.detail; }

uint64_t source_of(const Uuid& topic) { return std::hash<Uuid>()(topic); }

}  // namespace

KeptSeries::KeptSeries(Options options)
    : options_(std::move(options)), store_(std::make_unique<SeriesStore>(options_.limits)) {}

/// Closes the files, too.
void KeptSeries::reset(WallMillis now) {
  store_ = std::make_unique<SeriesStore>(options_.limits);
  store_->advance(now);
  ++resets_;
  save_at_ = now + kFirstSaveMs;
}

std::vector<KeptSeries::Progress> KeptSeries::load(WallMillis now) {
  reset(now);
  std::error_code ignored;
  if (options_.directory.empty() || !std::filesystem::exists(options_.directory, ignored)) return {};
  auto loaded = load_archive();
  if (!loaded) {
    WEIR_WARN("the metrics in {} cannot be used: {}. They are read from their topics again", options_.directory,
              reason(loaded.error()));
    reset(now);
    if (loaded.code() == ErrorCode::corrupt_message) SeriesArchive::remove(options_.directory);
    warned_ = true;
    return {};
  }
  for (const Progress& p : *loaded) {
    progress_.insert_or_assign(p.target, p);
    topics_[p.target.tp.topic] = p.target.topic_id;
    store_->name_source(source_of(p.target.topic_id), p.target.tp.topic);
  }
  return std::move(*loaded);
}

/// The note has a line for each partition: topic, partition, id of the topic, meaning, next offset.
Result<std::vector<KeptSeries::Progress>> KeptSeries::load_archive() {
  TRY_ASSIGN(auto archive, SeriesArchive::open(options_.directory));
  TRY_ASSIGN(const std::string note, archive->note());
  store_->keep_in(std::move(archive));
  // Each block is a new piece of work, so large files are not taken for an endless loop.
  TRY(store_->load([subject = service::Subject::current()] {
    if (subject) (void)subject->attempt([] {});
  }));
  std::vector<Progress> out;
  std::istringstream lines(note);
  std::string topic, id;
  PartitionId partition = 0;
  uint64_t meaning = 0;
  for (Offset next = 0; lines >> topic >> partition >> id >> meaning >> next;) {
    TRY_ASSIGN(const Uuid topic_id, Uuid::parse(id));
    out.push_back({service::ReadTarget({topic, partition}, topic_id), meaning, next});
  }
  WEIR_INFO("metrics: {} series are loaded from disk", store_->usage().series);
  return out;
}

std::string KeptSeries::note() const {
  std::string out;
  for (const auto& [target, p] : progress_)
    out += fmt::format("{} {} {} {} {}\n", target.tp.topic, target.tp.partition, target.topic_id.to_string(), p.meaning,
                       p.next);
  return out;
}

void KeptSeries::begin(const service::ReadTarget& target, WallMillis now) {
  store_->advance(now);
  Uuid& topic = topics_.try_emplace(target.tp.topic, target.topic_id).first->second;
  if (topic != target.topic_id) forget(std::exchange(topic, target.topic_id));  // another one has its name now
  store_->read_from(source_of(target.topic_id));
  store_->name_source(source_of(target.topic_id), target.tp.topic);
  // Many samples may come before the first round of saving, more than fit into memory.
  if (store_->usage().bytes > options_.limits.bytes_max / 2)
    if (const Status opened = open_archive(); !opened) on_failure(opened.error());
}

/// Does nothing if it is open, or if there is to be none.
Status KeptSeries::open_archive() {
  if (options_.directory.empty() || store_->archive() || damaged_) return {};
  TRY_ASSIGN(auto archive, SeriesArchive::open(options_.directory));
  store_->keep_in(std::move(archive));
  return {};
}

void KeptSeries::forget(const Uuid& topic) {
  store_->forget_source(source_of(topic));
  std::erase_if(progress_, [&](const auto& p) { return p.first.topic_id == topic; });
}

void KeptSeries::added(const Progress& progress, WallMillis now) {
  progress_.insert_or_assign(progress.target, progress);
  check_files();
  if (const SeriesArchive* archive = store_->archive())
    if (const Status written = archive->written(); !written) on_failure(written.error());
  if (options_.directory.empty() || damaged_ || now < save_at_) return;
  const Status saved = save_some(kSeriesAtOnce);
  if (!saved) on_failure(saved.error());
  if (!saving_) save_at_ = now + kSaveEveryMs;
}

void KeptSeries::check_files() {
  if (const Status read = store_->archive_status(); !read) abandon(read.error());
}

Status KeptSeries::save_some(size_t series_max) {
  std::error_code unknown;
  const auto space = std::filesystem::space(std::filesystem::path(options_.directory).parent_path(), unknown);
  if (!unknown && space.capacity > 0 && space.available < options_.free_bytes_floor)
    return Error(ErrorCode::no_space, "series on disk", "less than weir.free.bytes.floor is free");
  TRY(open_archive());
  if (!saving_) saving_ = note();
  TRY_ASSIGN(const bool more, store_->save(series_max));
  if (more) return {};
  TRY(store_->archive()->put_note(*saving_));
  saving_.reset();
  warned_ = false;
  return {};
}

void KeptSeries::on_failure(const Error& error) {
  saving_.reset();
  if (error.code == ErrorCode::corrupt_message) return abandon(error);
  if (!std::exchange(warned_, true))
    WEIR_WARN("metrics are not copied to {}, so a restart will read more of them from their topics: {}",
              options_.directory, reason(error));
}

void KeptSeries::abandon(const Error& error) {
  WEIR_WARN(
      "the metrics in {} are damaged: {}. They are read from their topics again; until that is done, queries wait or "
      "fail, and no alert rule is evaluated",
      options_.directory, reason(error));
  store_->abandon_archive();
  SeriesArchive::remove(options_.directory);
  saving_.reset();
  damaged_ = incomplete_ = true;
  if (options_.on_damage) options_.on_damage();
}

void KeptSeries::start_again(WallMillis now) {
  reset(now);
  progress_.clear();
  topics_.clear();
  damaged_ = false;
}

void KeptSeries::complete() {
  if (std::exchange(incomplete_, false)) WEIR_INFO("metrics: all are there again, {} series", store_->usage().series);
}

void KeptSeries::close() {
  if (!store_->archive()) return;
  saving_.reset();
  if (const Status saved = save_some(SIZE_MAX); !saved) on_failure(saved.error());
}

}  // namespace weir::processor::monitor
