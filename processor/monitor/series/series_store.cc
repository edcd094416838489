#include "processor/monitor/series/series_store.h"

#include <algorithm>
#include <bit>
#include <cmath>

#include "base/cluster/time_marks.h"
#include "base/util/check.h"
#include "processor/monitor/series/series_reader.h"

namespace weir::processor {
namespace {

constexpr size_t kBlockSamples = 512;
/// Old blocks leave the disk together, so none may hold up the others for long.
constexpr int64_t kBlockSpanMs = 4 * 3'600'000;
constexpr size_t kRefusedAliases = 1 << 17;  // 2 MiB; a power of two
constexpr int64_t kSweepMs = 60'000;
/// A series without new samples for this long ends, and has its open block closed.
constexpr int64_t kIdleMs = 30 * 60'000;
/// Memory of a block besides its bytes.
constexpr size_t kBlockCost = sizeof(SampleBlock) + 40;

}  // namespace

std::string_view refusal_text(SampleOutcome outcome) {
  constexpr std::array<std::string_view, kSampleOutcomes.size()> kTexts = {
      "is kept",
      "is older than weir.series.retention.ms, or more than 16 later samples of its series came first; send the "
      "samples of a series in order",
      "is more than 10 minutes ahead of this node's clock; check the clocks",
      "begins a series for which there is no room; remove labels with many different values, such as ids, or raise "
      "weir.series.memory.bytes and weir.memory.bytes",
      "has more than 64 labels, or more than 4096 bytes of them; remove some",
      "is not a sample",
      "has the name and the label `node` of a node's own figure; add the label `instance`, or use another name"};
  return kTexts[static_cast<size_t>(outcome)];
}

bool SeriesStore::accepts(const Labels& labels) {
  return labels.size() <= kLabelsMax && text_bytes(labels) <= kLabelBytesMax;
}

void SeriesStore::advance(int64_t now_ms, int64_t earliest_ms, int64_t latest_ms) {
  if (lies_ahead(latest_ms_, latest_ms)) {
    for (const auto& series : by_id_)
      if (series) series->stays_ahead = false;
  }
  now_ms_ = now_ms;
  earliest_ms_ = earliest_ms;
  latest_ms_ = latest_ms;
  if (swept_ms_ != INT64_MIN && now_ms < swept_ms_ + kSweepMs && now_ms >= swept_ms_) return;
  swept_ms_ = now_ms;
  ++changes_;
  end_quiet(now_ms - kIdleMs);
  oldest_ms_ = INT64_MAX;
  for (const auto& series : by_id_) {
    if (!series) continue;
    Stored& s = *series;
    bring_back(s, now_ms);
    if (s.latest.time_ms < now_ms - kIdleMs) {
      if (!s.recent.empty()) {
        pack(s, s.recent.size());
        list(s, s.live, s.listed_ms);
      }
      close_block(s);
    }
    // Its samples are from a time that was taken back, so it would not become quiet before then.
    if (s.live && s.latest.time_ms > latest_ms + kFutureMs) list(s, false, s.listed_ms);
    const int64_t kept_ms = std::max(kept_from_ms(), std::min(now_ms - kInMemoryMs, s.archived.last_ms + 1));
    while (!s.blocks.empty() && s.blocks.front().last_ms() < kept_ms) drop_first_block(s);
    int64_t first_ms = std::min(archived_from_ms(s), s.recent.empty() ? INT64_MAX : s.recent.front().time_ms);
    if (const SampleBlock& first = s.blocks.empty() ? s.open.block() : s.blocks.front(); first.count() > 0)
      first_ms = std::min(first_ms, first.first_ms());
    oldest_ms_ = std::min(oldest_ms_, first_ms);
    // One that was admitted keeps its room until the next sweep.
    if (first_ms == INT64_MAX) s.live ? list(s, false, s.listed_ms) : remove(s);
  }
}

SeriesUsage SeriesStore::usage() const {
  SeriesUsage out{by_hash_.size(), bytes(),        archive_ ? archive_->bytes() : 0,
                  samples_,        replaced_,      replaced_metric_,
                  advice_,         cut_at_age_ms_, oldest_ms()};
  out.samples[static_cast<size_t>(SampleOutcome::too_new)] += samples_set_aside_;
  for (const uint64_t source : full_columns_)
    if (topics_.contains(source)) out.full_columns.insert(topics_.at(source));
  return out;
}

bool SeriesStore::refuse(const Sample& sample) {
  const auto refused = refuse_time(sample.time_ms);
  if (refused) count(*refused);
  return refused.has_value();
}

void SeriesStore::forget_source(uint64_t source) {
  for (const auto& series : by_id_)
    if (series && series->source == source) remove(*series);
  topics_.erase(source);
  full_columns_.erase(source);
}

void SeriesStore::keep_apart(Labels& labels, std::string_view topic) const {
  const auto named = std::ranges::find(topics_, topic, [](const auto& t) { return std::string_view(t.second); });
  keep_apart(labels, named == topics_.end() ? 0 : named->first);
}

/// Senders could choose kWriterLabel up to release 0.3.0, so the first value may be taken, too.
void SeriesStore::keep_apart(Labels& labels, uint64_t source) const {
  for (const Stored* s = find_series(labels); s != nullptr && !s->is_open_to(source); s = find_series(labels))
    set_label(labels, kWriterLabel, std::string(label_value(labels, kWriterLabel)) + ':' + std::to_string(source));
}

SampleOutcome SeriesStore::append(const Labels& labels, Sample sample, size_t metric_series_max) {
  if (const auto refused = refuse_time(sample.time_ms)) return count(*refused);
  if (!accepts(labels)) return count(SampleOutcome::too_long);
  if (labels.size() == 2 && labels[0].name == kMetricName && labels[0].value == kUnchangedSince) {
    repeat(labels[1], sample.value, sample.time_ms);
    return SampleOutcome::added;
  }
  Stored* series = find_series(labels);
  CHECK(!series || series->is_open_to(source_), "a series has one source");
  if (!series) series = create_live(labels, sample.time_ms, metric_series_max);
  return count(series ? store(*series, sample, metric_series_max) : SampleOutcome::too_many);
}

SampleOutcome SeriesStore::admit(const Labels& labels, Sample sample) {
  use_reserve(false);
  if (const auto refused = refuse_time(sample.time_ms)) return *refused;
  if (!accepts(labels)) return SampleOutcome::too_long;
  Stored* series = find_series(labels);
  if (!series) return create_live(labels, sample.time_ms, SIZE_MAX) ? SampleOutcome::added : SampleOutcome::too_many;
  make_way(*series, sample.time_ms);
  // With more later samples than that, those that are admitted with this one might push it out of `recent`.
  const std::vector<Sample>& recent = series->recent;
  const bool late = recent.size() > kUnorderedMax && sample.time_ms < recent[recent.size() - kUnorderedMax - 1].time_ms;
  if (late || sample.time_ms <= series->packed_to_ms) return SampleOutcome::too_old;
  const bool needs_room = !series->live && sample.time_ms >= series->latest.time_ms && !is_stale(sample.value);
  return !needs_room || revive(*series, sample.time_ms, SIZE_MAX) ? SampleOutcome::added : SampleOutcome::too_many;
}

void SeriesStore::repeat(const Label& label, double from_ms, int64_t to_ms) {
  const LabelIndex::Values& values = index_.values(label.name);
  const auto found = values.find(label.value);
  if (found == values.end() || static_cast<double>(to_ms) <= from_ms) return;
  for (const SeriesId id : found->second.series.ids()) {
    Stored* s = by_id_[id].get();  // null if it has just made room for another
    if (!s || s->source != source_) continue;
    Sample last = s->latest;
    // The marker of end_series() does not count if the source was only slow. Its own has the time of a round.
    if (is_stale(last.value) && last.time_ms != to_ms && s->recent.size() > 1) last = s->recent.end()[-2];
    if (static_cast<double>(last.time_ms) == from_ms && !is_stale(last.value))
      count(store(*s, {to_ms, last.value}, SIZE_MAX));
  }
}

void SeriesStore::end_series(SeriesId id, int64_t time_ms) {
  Stored& s = *by_id_[id];
  if (!is_stale(s.latest.value) && s.latest.time_ms < time_ms && s.latest.time_ms > time_ms - kQuietMs)
    store(s, {time_ms, std::bit_cast<double>(kStaleBits)}, SIZE_MAX);
}

std::optional<SampleOutcome> SeriesStore::append(const Alias& given, Sample sample) {
  const Alias alias = own_alias(given);
  const auto found = aliases_.find(alias);
  if (found != aliases_.end() && !found->second->is_open_to(source_)) return std::nullopt;
  if (found == aliases_.end() && (refused_.empty() || refused_[alias.low % kRefusedAliases] != refusal_of(alias)))
    return std::nullopt;
  if (const auto refused = refuse_time(sample.time_ms)) return count(*refused);
  return count(found == aliases_.end() ? SampleOutcome::too_many : store(*found->second, sample, SIZE_MAX));
}

void SeriesStore::remember(const Alias& given, const Labels& labels, SampleOutcome outcome) {
  const Alias alias = own_alias(given);
  if (outcome == SampleOutcome::too_many) {
    refused_.resize(kRefusedAliases);
    refused_[alias.low % kRefusedAliases] = refusal_of(alias);
  } else if (Stored* series = find_series(labels); series && series->live && aliases_.emplace(alias, series).second) {
    // Records may write the labels of a series in ever new ways.
    if (series->alias != Alias()) aliases_.erase(series->alias);
    series->alias = alias;
  }
}

std::optional<Sample> SeriesStore::last_sample(const Labels& labels, int64_t start_ms, int64_t end_ms) const {
  const Stored* series = find_series(labels);
  if (!series || series->latest.time_ms < start_ms) return std::nullopt;
  if (series->latest.time_ms <= end_ms) return series->latest;
  for (auto at = series->recent.rbegin(); at != series->recent.rend(); ++at)
    if (at->time_ms <= end_ms) return at->time_ms >= start_ms ? std::optional(*at) : std::nullopt;
  // Backwards in growing steps, so that a long history is not read for its last sample.
  std::vector<Sample> found;
  start_ms = std::max(start_ms, oldest_ms_);
  for (int64_t span_ms = kIdleMs; found.empty() && end_ms >= start_ms; end_ms -= span_ms, span_ms *= 2) {
    const auto packed = copy(series->id, {start_ms, end_ms}, end_ms - span_ms, SIZE_MAX);
    if (!packed) return std::nullopt;
    for (auto at = packed->blocks.rbegin(); at != packed->blocks.rend() && found.empty(); ++at)
      at->read(start_ms, end_ms, found);
  }
  return found.empty() ? std::nullopt : std::optional(found.back());
}

SampleOutcome SeriesStore::count(SampleOutcome outcome) {
  ++samples_[static_cast<size_t>(outcome)];
  return outcome;
}

std::optional<SampleOutcome> SeriesStore::refuse_time(int64_t time_ms) const {
  if (time_ms < kept_from_ms()) return SampleOutcome::too_old;
  if (time_ms > latest_ms_ + kFutureMs) return SampleOutcome::too_new;
  return std::nullopt;
}

SampleOutcome SeriesStore::store(Stored& series, Sample sample, size_t metric_series_max) {
  make_way(series, sample.time_ms);
  if (sample.time_ms <= series.packed_to_ms)
    return rewrites_ ? insert_among_packed(series, sample) : SampleOutcome::too_old;
  const bool live = sample.time_ms >= series.latest.time_ms ? !is_stale(sample.value) : series.live;
  if (live && !series.live && !revive(series, sample.time_ms, metric_series_max)) return SampleOutcome::too_many;
  if (series.latest.time_ms == INT64_MIN) note_first_sample(series);
  insert(series, sample);
  if (!live) list(series, false, series.latest.time_ms);
  return SampleOutcome::added;
}

/// Precondition: the sample is later than those that are packed.
void SeriesStore::insert(Stored& series, Sample sample) {
  series.changed = true;
  oldest_ms_ = std::min(oldest_ms_, sample.time_ms);
  if (sample.time_ms >= series.latest.time_ms) {
    series.latest = sample;
    series.stays_ahead = true;  // until the clock goes back: a sender may be ahead
  }
  std::vector<Sample>& recent = series.recent;
  auto at = recent.end();
  while (at != recent.begin() && at[-1].time_ms >= sample.time_ms) --at;
  if (at == recent.end() || at->time_ms != sample.time_ms) {
    recent.insert(at, sample);
  } else if (std::islessgreater(std::exchange(at->value, sample.value), sample.value) && !updates_expected_) {
    ++replaced_;
    replaced_metric_ = LabelIndex::value_of(series.labels, kMetricName);
  }
  if (recent.size() < kRecentMax) return;
  pack(series, recent.size() - kUnorderedMax);
  keep_to_budget();
}

/// Compresses the first `count` samples of `recent`.
void SeriesStore::pack(Stored& series, size_t count) {
  SampleBlockWriter open = series.open;  // a failed allocation must not leave half a sample behind
  for (size_t i = 0; i < count; ++i) open.append(series.recent[i]);
  block_bytes_ += open.block().bytes() - series.open.block().bytes();
  series.open = std::move(open);
  series.packed_to_ms = series.recent[count - 1].time_ms;
  series.recent.erase(series.recent.begin(), series.recent.begin() + static_cast<ptrdiff_t>(count));
  const SampleBlock& block = series.open.block();
  if (block.count() >= kBlockSamples || block.last_ms() - block.first_ms() >= kBlockSpanMs) close_block(series);
}

void SeriesStore::close_block(Stored& series) {
  if (series.open.block().count() == 0) return;
  block_bytes_ -= series.open.block().bytes();
  series.changed = true;
  add_block(series, series.open.finish());
}

void SeriesStore::add_block(Stored& series, SampleBlock block) {
  series.blocks.reserve(series.blocks.size() + 1);  // a series has few blocks, so this costs less than spare memory
  if (series.blocks.empty()) first_blocks_.emplace(block.last_ms(), series.id);
  block_bytes_ += block.bytes() + kBlockCost;
  series.blocks.push_back(std::move(block));
}

void SeriesStore::drop_first_block(Stored& series) {
  const SampleBlock& first = series.blocks.front();
  auto listed = first_blocks_.extract({first.last_ms(), series.id});
  block_bytes_ -= first.bytes() + kBlockCost;
  series.blocks.erase(series.blocks.begin());
  if (series.blocks.empty()) return;
  listed.value().first = series.blocks.front().last_ms();
  first_blocks_.insert(std::move(listed));
}

void SeriesStore::drop_last_block(Stored& series) {
  if (series.blocks.size() == 1) return drop_first_block(series);
  block_bytes_ -= series.blocks.back().bytes() + kBlockCost;
  series.blocks.pop_back();
}

void SeriesStore::count_cut(HistoryCut reason, int64_t last_ms) {
  if (refuse_time(last_ms)) return;
  note_cut(last_ms + 1);
  int64_t& least_ms = cut_at_age_ms_[static_cast<size_t>(reason)];
  least_ms = std::clamp<int64_t>(now_ms_ - last_ms, 1, least_ms == 0 ? INT64_MAX : least_ms);
}

int64_t SeriesStore::incomplete_before(std::optional<SeriesId> id) const {
  int64_t before_ms = std::max(cut_before_ms_, missed_.any_ms);
  if (id)
    if (const auto own = missed_.by_source_ms.find(by_id_[*id]->source); own != missed_.by_source_ms.end())
      before_ms = std::max(before_ms, own->second);
  return is_too_old(before_ms) ? 0 : before_ms;
}

void SeriesStore::fit_into(size_t sample_bytes, size_t label_bytes) {
  spare_sample_bytes_ = sample_bytes;
  // The series that exist stay. The limit does not follow them upwards, or the reserve would raise it again and again.
  spare_label_bytes_ = std::max(label_bytes, std::min(spare_label_bytes_, this->label_bytes()));
  keep_to_budget();
}

void SeriesStore::keep_to_budget() {
  while (bytes() > limits_.bytes_max || block_bytes_ > sample_bytes_max()) {
    if (first_blocks_.empty())
      for (const auto& series : by_id_)
        if (series) close_block(*series);
    if (first_blocks_.empty()) return;
    evict_first_block(*by_id_[first_blocks_.begin()->second]);
  }
}

const LabelIndex::Refs* SeriesStore::labels_of(SeriesId id, uint64_t created, int64_t start_ms, int64_t end_ms) const {
  const Stored* s = by_id_[id].get();
  if (!s || s->serial >= created || s->latest.time_ms < start_ms) return nullptr;
  const auto overlaps = [&](const SampleBlock& b) { return b.overlaps(start_ms, end_ms); };
  const bool found = (!s->recent.empty() && s->recent.front().time_ms <= end_ms) ||
                     s->open.block().overlaps(start_ms, end_ms) ||
                     std::any_of(s->blocks.begin(), s->blocks.end(), overlaps) ||
                     std::max(start_ms, archived_from_ms(*s)) <= std::min(end_ms, s->archived.last_ms);
  return found ? &s->labels : nullptr;
}

std::string_view SeriesStore::topic_of(SeriesId id) const {
  const auto found = topics_.find(by_id_[id]->source);
  return found == topics_.end() ? std::string_view() : found->second;
}

Status SeriesStore::each(const std::vector<LabelMatcher>& matchers, const SampleTimes& times, size_t samples_max,
                         const Take& take) const {
  return SeriesReader::on_this_thread(*this).each(matchers, times, samples_max, take);
}

Result<std::vector<Labels>> SeriesStore::find(const std::vector<LabelMatcher>& matchers, int64_t start_ms,
                                              int64_t end_ms) const {
  return SeriesReader::on_this_thread(*this).find(matchers, start_ms, end_ms);
}

}  // namespace weir::processor
