#include "processor/monitor/host/kept_series.h"

#include <algorithm>
#include <filesystem>

#include "base/cluster/node_clock.h"
#include "base/cluster/own_topics.h"
#include "base/service/fault_scope.h"
#include "base/text/diag.h"

namespace weir::processor::monitor {
namespace {

using processor::SeriesArchive;
using processor::SeriesStore;

/// After a crash, the samples since the last round come from the topics again.
constexpr WallMillis kSaveEveryMs = 10 * 60'000;
constexpr WallMillis kFirstSaveMs = 60'000;  // after the start, when much may have been read from the topics
constexpr WallMillis kSaveAgainMs = 10'000;  // after a failure
/// The topics usually have a history of up to this length, so it is better read again than kept in part.
constexpr int64_t kReadAgainMs = 24 * 3'600'000;
constexpr int kSalvagesMax = 10;  // of one process; damage that keeps returning is not in single files
/// The series of one turn, so that queries and alert rules need not wait long.
constexpr size_t kSeriesAtOnce = 500;

/// The general texts of errors speak of record batches.
std::string reason(const Error& error) { return error.detail.empty() ? error.message() : error.detail; }

/// Each block or file is a new piece of work, so a large archive is not taken for an endless loop.
std::function<void()> progress_reporter() {
  return [subject = service::FaultScope::current()] {
    if (subject) (void)subject->attempt([] {});
  };
}

uint64_t source_of(const Uuid& topic) { return std::hash<Uuid>()(topic); }

}  // namespace

KeptSeries::KeptSeries(Options options)
    : options_(std::move(options)), store_(std::make_unique<SeriesStore>(options_.limits)) {}

WallMillis KeptSeries::sure_ms(WallMillis now) const {
  return options_.runtime != nullptr ? std::min(now, options_.runtime->sure_now()) : now;
}

void KeptSeries::advance(WallMillis now) {
  const NodeClock* clock = options_.runtime != nullptr ? &options_.runtime->clock() : nullptr;
  const WallMillis other = clock != nullptr ? clock->other_ms().value_or(now) : now;
  store_->advance(clock != nullptr ? clock->without_lead(now) : now, std::min(sure_ms(now), other),
                  std::max(now, other));
  if (const service::NodeMemory* memory = options_.memory)
    store_->fit_into(memory->limit(MemoryPart::samples), memory->is_tight() ? sure_bytes() : SIZE_MAX);
}

/// What the series may take however little memory the node has left.
size_t KeptSeries::sure_bytes() const {
  if (options_.memory == nullptr) return options_.limits.bytes_max;
  return std::min(options_.limits.bytes_max, static_cast<size_t>(options_.memory->budget().figure() / 16));
}

/// Closes the files, too.
void KeptSeries::reset(WallMillis now) {
  store_ = std::make_unique<SeriesStore>(options_.limits);
  advance(now);
  ++resets_;
  note_ = {};
  topics_.clear();
  saving_.reset();
  damaged_ = false;
  now_ = now;
  save_at_ = now + kFirstSaveMs;
}

std::vector<KeptSeries::Progress> KeptSeries::load(WallMillis now) {
  reset(now);
  files_ = Files::usable;
  failure_.clear();
  offers_.end_all();
  const Status damage = std::exchange(damage_, {});
  std::error_code ignored;
  if (options_.directory.empty() || !std::filesystem::exists(options_.directory, ignored)) return {};
  Status loaded = damage.ok() ? load_archive() : damage;
  if (loaded.code() == ErrorCode::corrupt_message) loaded = load_despite(loaded.error());
  if (!loaded) {
    WEIR_WARN("the metrics in {} cannot be used: {}. They are read from their topics again", options_.directory,
              reason(loaded.error()));
    reset(now);
    if (loaded.code() == ErrorCode::corrupt_message) loaded = set_aside_archive(options_.directory, now);
    if (loaded) files_ = Files::usable;
    failure_ = loaded ? "" : reason(loaded.error());
    return {};
  }
  std::vector<Progress> out;
  for (const auto& [target, p] : note_.progress) {
    out.push_back(p);
    topics_[target.tp.topic] = target.topic_id;
    store_->name_source(source_of(target.topic_id), target.tp.topic);
  }
  return out;
}

Status KeptSeries::load_despite(const Error& damage) {
  reset(now_);
  files_ = Files::not_loaded;
  if (options_.limits.retention_ms <= kReadAgainMs || ++salvages_ > kSalvagesMax) return damage;
  const std::string aside = damaged_folder(options_.directory, now_);
  const auto line = [&](int64_t last_ms) {
    WEIR_WARN("metrics: damaged files with old samples are moved to {}, and the others are kept", aside);
    return SeriesNote::Gap::of_damage(last_ms + 1, now_).line();
  };
  TRY(SeriesArchive::salvage(options_.directory, aside, line, progress_reporter()));
  return load_archive();
}

Status KeptSeries::load_archive() {
  files_ = Files::not_loaded;
  TRY(IncomingSeries::install(options_.directory));
  files_ = Files::not_opened;
  TRY_ASSIGN(auto archive, SeriesArchive::open(options_.directory, options_.limits.on_disk(), progress_reporter()));
  files_ = Files::not_loaded;
  TRY_ASSIGN(const std::string text, archive->note());
  TRY_ASSIGN(note_, SeriesNote::parse(text));
  store_->note_cut(note_.cut_before_ms);
  if (note_.retention_ms < options_.limits.retention_ms && archive->first_ms() < note_.oldest_ms)
    store_->note_cut(note_.oldest_ms == INT64_MAX ? 0 : note_.oldest_ms);
  store_->keep_in(std::move(archive));
  TRY(store_->load(progress_reporter()));
  files_ = Files::usable;
  (void)store_->trim_archive();  // the first round of saving reports a failure
  review_gaps();
  WEIR_INFO("metrics: {} series are loaded from disk", store_->usage().series);
  return {};
}

SeriesNote KeptSeries::note(WallMillis now) {
  now_ = now;
  review_gaps();
  note_.topics = options_.topics;
  note_.retention_ms = options_.limits.retention_ms;
  note_.disk_bytes_max = options_.limits.disk_bytes_max;
  note_.oldest_ms = store_->oldest_ms();
  note_.disk_bytes = store_->usage().disk_bytes;
  note_.cut_before_ms = store_->cut_before_ms();
  return note_;
}

/// A new gap is saved at once. Else a start after a crash would find it again, and give it a later time.
void KeptSeries::note_deleted(const service::ReadPartition& target, Offset end, WallMillis now) {
  const size_t known = note_.gaps.size();
  note_.note_deleted(target, end, now);
  if (note_.gaps.size() == known) return;
  saving_.reset();
  save_at_ = now;
}

void KeptSeries::date_gap(const service::ReadPartition& target, Offset offset, WallMillis written_ms) {
  for (SeriesNote::Gap& gap : note_.gaps)
    if (gap.target == target && gap.end == offset) gap.until_ms = std::min(gap.until_ms, written_ms);
}

/// Forgets the gaps whose samples would be too old, and tells the store of the others. One in a topic of users' metrics
/// may hide any series.
void KeptSeries::review_gaps() {
  const WallMillis kept_from_ms = sure_ms(now_) - options_.limits.retention_ms;
  std::erase_if(note_.gaps, [&](const SeriesNote::Gap& g) { return g.until_ms < kept_from_ms; });
  SeriesStore::Missed missed;
  for (const SeriesNote::Gap& gap : note_.gaps) {
    const std::string& topic = gap.target.tp.topic;
    const bool of_users = topic != kMetricsTopic && std::ranges::count(options_.topics, topic) > 0;
    int64_t& until_ms = of_users || gap.is_damage() ? missed.any_ms
                                                    : missed.by_source_ms[source_of(gap.target.topic_id)];
    until_ms = std::max(until_ms, gap.until_ms);
  }
  store_->set_missed(std::move(missed));
}

Result<SeriesOffer> KeptSeries::offer(BrokerId node, WallMillis now) {
  saving_.reset();
  TRY(save_some(SIZE_MAX));
  return offers_.make(node, *store_->archive(), now);
}

void KeptSeries::begin(const service::ReadPartition& target, WallMillis now) {
  advance(now);
  Uuid& topic = topics_.try_emplace(target.tp.topic, target.topic_id).first->second;
  if (topic != target.topic_id) forget(std::exchange(topic, target.topic_id));  // another one has its name now
  store_->read_from(source_of(target.topic_id));
  store_->name_source(source_of(target.topic_id), target.tp.topic);
  // Many samples may come before the first round of saving, more than fit into memory.
  if (!options_.directory.empty() && !damaged_ && files_ == Files::usable &&
      store_->usage().bytes > std::min(options_.limits.bytes_max, store_->sample_bytes_max()) / 2)
    if (const Status opened = open_archive(); !opened) on_failure(opened.error());
}

/// Does nothing if it is open.
Status KeptSeries::open_archive() {
  if (store_->archive()) return {};
  const Error not_loaded(ErrorCode::io_error, "series on disk", "the files there have not been loaded");
  if (damaged_ || files_ == Files::not_loaded) return not_loaded;
  TRY_ASSIGN(auto archive, SeriesArchive::open(options_.directory, options_.limits.on_disk()));
  if (files_ == Files::not_opened) return ask_for_load(), not_loaded;
  store_->keep_in(std::move(archive));
  return {};
}

bool KeptSeries::ends_at(const service::ReadPartition& target, Offset offset) const {
  const auto read = note_.progress.find(target);
  return read != note_.progress.end() && read->second.next == offset;
}

void KeptSeries::forget(const Uuid& topic) {
  note_.jobs.erase(topic);
  store_->forget_source(source_of(topic));
  std::erase_if(note_.progress, [&](const auto& p) { return p.first.topic_id == topic; });
  std::erase_if(note_.gaps, [&](const SeriesNote::Gap& gap) { return gap.target.topic_id == topic; });
  review_gaps();
}

void KeptSeries::added(const Progress& progress, WallMillis now) {
  note_.progress.insert_or_assign(progress.target, progress);
  now_ = now;
  review_gaps();
  check_files();
  if (const SeriesArchive* archive = store_->archive())
    if (const Status written = archive->written(); !written) on_failure(written.error());
  save_at_ = std::min(save_at_, now + (!failure_.empty() && files_ == Files::usable ? kSaveAgainMs : kSaveEveryMs));
  if (options_.directory.empty() || damaged_ || now < save_at_) return;
  const Status saved = save_some(kSeriesAtOnce);
  if (!saved) on_failure(saved.error());
  if (!saving_) save_at_ = now + (files_ == Files::not_opened ? kFirstSaveMs : kSaveEveryMs);
}

void KeptSeries::check_files() {
  if (const Status read = store_->archive_status(); !read) abandon(read.error());
}

Status KeptSeries::save_some(size_t series_max) {
  TRY(store_->trim_archive());  // also on a full disk
  std::error_code unknown;
  const auto space = std::filesystem::space(std::filesystem::path(options_.directory).parent_path(), unknown);
  if (!unknown && space.capacity > 0 && space.available < options_.free_bytes_floor)
    return Error(ErrorCode::no_space, "series on disk", "less than weir.free.bytes.floor is free");
  TRY(open_archive());
  if (!saving_) saving_ = note(now_).text(), store_->begin_round();
  TRY_ASSIGN(const bool more, store_->save(series_max));
  if (more) return {};
  TRY(store_->archive()->put_note(*saving_));
  saving_.reset();
  failure_.clear();
  return {};
}

void KeptSeries::on_failure(const Error& error) {
  saving_.reset();
  if (error.code == ErrorCode::corrupt_message) return abandon(error);
  if (std::exchange(failure_, reason(error)).empty())
    WEIR_WARN("metrics are not copied to {}, so a restart will read more of them from their topics: {}",
              options_.directory, reason(error));
}

void KeptSeries::abandon(const Error& error) {
  WEIR_WARN(
      "the metrics in {} are damaged: {}. They are checked and loaded again; until that is done, queries wait or "
      "fail, and no alert rule is evaluated",
      options_.directory, reason(error));
  store_->abandon_archive();
  damage_ = error;
  saving_.reset();
  ask_for_load();
}

void KeptSeries::ask_for_load() {
  damaged_ = incomplete_ = true;
  if (options_.on_damage) options_.on_damage();
}

void KeptSeries::start_again(WallMillis now) {
  reset(now);
  files_ = Files::not_loaded;
  failure_ = "loading it has failed";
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
