#include "processor/monitor/series/series_store.h"

#include <re2/re2.h>

#include <algorithm>
#include <iterator>
#include <memory>
#include <optional>

#include "base/util/check.h"

namespace weir::processor {
namespace {

constexpr size_t kBlockSamples = 512;
/// Old blocks leave the disk together, so none may hold up the others for long.
constexpr int64_t kBlockSpanMs = 4 * 3'600'000;
constexpr size_t kRecentMax = 2 * SeriesStore::kUnorderedMax;
constexpr size_t kAliasesMin = 1000;
constexpr size_t kRefusedAliases = 1 << 17;  // 2 MiB; a power of two
constexpr int64_t kSweepMs = 60'000;
/// A series without new samples for this long has its open block closed.
constexpr int64_t kIdleMs = 30 * 60'000;
/// Memory besides the bytes themselves: of a label in its series and in the index, and of a block in its series and in
/// the queue.
constexpr size_t kLabelCost = 160, kAliasCost = 64, kBlockCost = sizeof(SampleBlock) + 40;

/// A matcher with its regular expression compiled.
class ValueTest {
 public:
  static Result<ValueTest> of(const LabelMatcher& matcher) {
    ValueTest test(matcher);
    if (matcher.kind != LabelMatcher::Kind::matches && matcher.kind != LabelMatcher::Kind::not_matches) return test;
    RE2::Options options;
    options.set_log_errors(false);
    test.regex_ = std::make_unique<RE2>(matcher.value, options);
    if (!test.regex_->ok())
      return Error(ErrorCode::invalid_request, "label matcher", matcher.value + ": " + test.regex_->error());
    return test;
  }
  bool operator()(const std::string& value) const {
    switch (matcher_->kind) {
      case LabelMatcher::Kind::equal:
        return value == matcher_->value;
      case LabelMatcher::Kind::not_equal:
        return value != matcher_->value;
      case LabelMatcher::Kind::matches:
        return RE2::FullMatch(value, *regex_);
      case LabelMatcher::Kind::not_matches:
        return !RE2::FullMatch(value, *regex_);
    }
    return false;
  }

 private:
  explicit ValueTest(const LabelMatcher& matcher) : matcher_(&matcher) {}
  const LabelMatcher* matcher_;
  std::unique_ptr<RE2> regex_;
};

}  // namespace

bool SeriesStore::accepts(const Labels& labels) {
  return labels.size() <= kLabelsMax && text_bytes(labels) <= kLabelBytesMax;
}

void SeriesStore::advance(int64_t now_ms) {
  now_ms_ = now_ms;
  if (swept_ms_ != INT64_MIN && now_ms < swept_ms_ + kSweepMs && now_ms >= swept_ms_) return;
  swept_ms_ = now_ms;
  for (Entry* entry : by_id_) {
    if (!entry) continue;
    Stored& s = entry->second;
    if (!s.recent.empty() && s.recent.back().time_ms < now_ms - kIdleMs) pack(s, s.recent.size());
    if (s.recent.empty() && s.packed_to_ms < now_ms - kIdleMs) close_block(s);
  }
  while (!block_ends_.empty() && block_ends_.top().first < now_ms - limits_.retention_ms) drop_oldest_block();
  drop_empty_series();
}

bool SeriesStore::refuse(const Sample& sample) {
  const auto refused = refuse_time(sample.time_ms);
  if (refused) count(*refused);
  return refused.has_value();
}

void SeriesStore::forget_source(uint64_t source) {
  for (Entry* entry : by_id_) {
    if (!entry || entry->second.source != source) continue;
    Stored& s = entry->second;
    std::vector<int64_t> archived;
    for (const Block& b : s.blocks) {
      bytes_ -= b.samples.bytes() + kBlockCost;
      disk_bytes_ -= b.disk_bytes;
      if (b.disk_bytes > 0) archived.push_back(b.samples.first_ms());
    }
    if (archive_) (void)archive_->remove_series(SeriesArchive::key_of(entry->first), archived);
    bytes_ -= s.open.block().bytes();
    s.blocks.clear();
    s.open = {};
    s.recent.clear();
  }
  block_ends_ = {};
  for (const Entry* entry : by_id_)
    if (entry)
      for (const Block& b : entry->second.blocks) block_ends_.emplace(b.samples.last_ms(), entry->second.id);
  drop_empty_series();
}

SampleOutcome SeriesStore::append(const Labels& labels, Sample sample, size_t metric_series_max) {
  return count(store(labels, sample, metric_series_max));
}

std::optional<SampleOutcome> SeriesStore::append(const Alias& alias, Sample sample) {
  auto found = aliases_.find(alias);
  if (found == aliases_.end()) {
    if (refused_.empty() || refused_[alias.low % kRefusedAliases] != alias) return std::nullopt;
    return count(refuse_time(sample.time_ms).value_or(SampleOutcome::too_many));
  }
  const auto refused = refuse_time(sample.time_ms);
  return count(refused ? *refused : store(by_id_[found->second]->second, sample));
}

void SeriesStore::remember(const Alias& alias, const Labels& labels, SampleOutcome outcome) {
  auto found = series_.find(labels);
  if (outcome == SampleOutcome::too_many) {
    refused_.resize(kRefusedAliases);
    refused_[alias.low % kRefusedAliases] = alias;
  }
  if (found == series_.end()) return;
  // Records may write the labels of a series in ever new ways.
  if (aliases_.size() > 2 * series_.size() + kAliasesMin) aliases_.clear();
  aliases_[alias] = found->second.id;
}

SampleOutcome SeriesStore::count(SampleOutcome outcome) {
  ++samples_[static_cast<size_t>(outcome)];
  return outcome;
}

std::optional<SampleOutcome> SeriesStore::refuse_time(int64_t time_ms) const {
  if (time_ms < now_ms_ - limits_.retention_ms) return SampleOutcome::too_old;
  if (time_ms > now_ms_ + kFutureMs) return SampleOutcome::too_new;
  return std::nullopt;
}

SampleOutcome SeriesStore::store(const Labels& labels, Sample sample, size_t metric_series_max) {
  if (const auto refused = refuse_time(sample.time_ms)) return *refused;
  if (auto found = series_.find(labels); found != series_.end()) return store(found->second, sample);
  if (!accepts(labels)) return SampleOutcome::too_long;
  Entry* created = create(labels, metric_series_max);
  if (!created) return SampleOutcome::too_many;
  keep_to_budget();
  return store(created->second, sample);
}

SampleOutcome SeriesStore::store(Stored& series, Sample sample) {
  if (sample.time_ms <= series.packed_to_ms) return SampleOutcome::too_old;
  series.changed = true;
  std::vector<Sample>& recent = series.recent;
  if (recent.empty() || sample.time_ms > recent.back().time_ms) {
    recent.push_back(sample);
  } else {
    auto at = std::lower_bound(recent.begin(), recent.end(), sample.time_ms,
                               [](const Sample& s, int64_t time_ms) { return s.time_ms < time_ms; });
    if (at->time_ms == sample.time_ms) {
      at->value = sample.value;
      return SampleOutcome::added;
    }
    recent.insert(at, sample);
  }
  if (recent.size() == kRecentMax) {
    pack(series, kRecentMax - kUnorderedMax);
    keep_to_budget();
  }
  return SampleOutcome::added;
}

/// How many series have the metric's name.
size_t SeriesStore::count_of(std::string_view metric) const {
  const auto names = index_.find(kMetricName);
  if (names == index_.end()) return 0;
  const auto ids = names->second.find(std::string(metric));
  return ids == names->second.end() ? 0 : ids->second.size();
}

/// Returns nullptr if there is no room.
SeriesStore::Entry* SeriesStore::create(const Labels& labels, size_t metric_series_max) {
  const size_t cost = sizeof(Entry) + 2 * kAliasCost + 2 * text_bytes(labels) + labels.size() * kLabelCost +
                      kRecentMax * sizeof(Sample);
  if (series_.size() >= limits_.series_max || label_bytes_ + cost > limits_.bytes_max / 2) return nullptr;
  // A program that labels its metric with ids must leave room for the metrics of others.
  const size_t same = count_of(metric_name(labels));
  if (same >= std::min(metric_series_max, limits_.series_max / 2) || (same + 1) * cost > limits_.bytes_max / 4)
    return nullptr;
  if (free_ids_.empty()) {
    free_ids_.push_back(static_cast<SeriesId>(by_id_.size()));
    by_id_.push_back(nullptr);
  }
  const SeriesId id = free_ids_.back();
  free_ids_.pop_back();
  Entry* entry = &*series_.try_emplace(labels).first;
  by_id_[id] = entry;
  entry->second.id = id;
  entry->second.cost = static_cast<uint32_t>(cost);
  entry->second.source = source_;
  entry->second.recent.reserve(kRecentMax);
  for (const Label& l : labels) {
    Ids& ids = index_[l.name][l.value];
    ids.insert(std::upper_bound(ids.begin(), ids.end(), id), id);
  }
  label_bytes_ += cost;
  bytes_ += cost;
  return entry;
}

/// Compresses the first `count` samples of `recent`.
void SeriesStore::pack(Stored& series, size_t count) {
  bytes_ -= series.open.block().bytes();
  for (size_t i = 0; i < count; ++i) series.open.append(series.recent[i]);
  bytes_ += series.open.block().bytes();
  series.packed_to_ms = series.recent[count - 1].time_ms;
  series.recent.erase(series.recent.begin(), series.recent.begin() + static_cast<ptrdiff_t>(count));
  const SampleBlock& open = series.open.block();
  if (open.count() >= kBlockSamples || open.last_ms() - open.first_ms() >= kBlockSpanMs) close_block(series);
}

void SeriesStore::close_block(Stored& series) {
  if (series.open.block().count() == 0) return;
  bytes_ -= series.open.block().bytes();
  add_block(series, {series.open.finish()});
}

void SeriesStore::add_block(Stored& series, Block block) {
  bytes_ += block.samples.bytes() + kBlockCost;
  disk_bytes_ += block.disk_bytes;
  block_ends_.emplace(block.samples.last_ms(), series.id);
  series.blocks.reserve(series.blocks.size() + 1);  // a series has few blocks, so this costs less than spare memory
  series.blocks.push_back(std::move(block));
}

void SeriesStore::drop_oldest_block() {
  std::vector<Block>& blocks = by_id_[block_ends_.top().second]->second.blocks;
  CHECK(!blocks.empty() && blocks.front().samples.last_ms() == block_ends_.top().first,
        "the queue lists a block that no longer exists");
  bytes_ -= blocks.front().samples.bytes() + kBlockCost;
  disk_bytes_ -= blocks.front().disk_bytes;
  blocks.erase(blocks.begin());
  block_ends_.pop();
}

void SeriesStore::keep_to_budget() {
  if (bytes_ > limits_.bytes_max && archive_) free_samples();
  while (bytes_ > limits_.bytes_max || disk_bytes_ > limits_.disk_bytes_max) {
    if (block_ends_.empty())
      for (Entry* entry : by_id_)
        if (entry) close_block(entry->second);
    if (block_ends_.empty()) return;
    drop_oldest_block();
  }
}

void SeriesStore::drop_empty_series() {
  std::vector<bool> gone(by_id_.size());
  bool any = false;
  for (SeriesId id = 0; id < by_id_.size(); ++id) {
    if (!by_id_[id]) continue;
    const Stored& s = by_id_[id]->second;
    if (!s.blocks.empty() || !s.recent.empty() || s.open.block().count() > 0) continue;
    gone[id] = any = true;
    if (archive_) (void)archive_->remove_series(SeriesArchive::key_of(by_id_[id]->first), {});
    label_bytes_ -= s.cost;
    bytes_ -= s.cost;
    series_.erase(series_.find(by_id_[id]->first));
    by_id_[id] = nullptr;
    free_ids_.push_back(id);
  }
  if (!any) return;
  refused_ = {};
  std::erase_if(aliases_, [&](const auto& alias) { return gone[alias.second]; });
  for (auto& [name, values] : index_) {
    for (auto& [value, ids] : values) std::erase_if(ids, [&](SeriesId id) { return gone[id]; });
    std::erase_if(values, [](const auto& value) { return value.second.empty(); });
  }
  std::erase_if(index_, [](const auto& label) { return label.second.empty(); });
}

/// The series that all matchers accept.
Result<SeriesStore::Ids> SeriesStore::matching(const std::vector<LabelMatcher>& matchers) const {
  std::optional<Ids> fitting;  // nullopt: all
  Ids excluded;
  for (const LabelMatcher& m : matchers) {
    TRY_ASSIGN(const ValueTest test, ValueTest::of(m));
    // If series without the label fit, look up those that do not fit instead.
    const bool fits_without = test("");
    Ids ids;
    auto add = [&ids](const Ids& more) { ids.insert(ids.end(), more.begin(), more.end()); };
    if (auto label = index_.find(m.name); label != index_.end()) {
      const bool one_value = m.kind == LabelMatcher::Kind::equal || m.kind == LabelMatcher::Kind::not_equal;
      if (one_value && !m.value.empty()) {
        if (auto found = label->second.find(m.value); found != label->second.end()) add(found->second);
      } else {
        for (const auto& [value, of_value] : label->second)
          if (test(value) != fits_without) add(of_value);
      }
    }
    if (fits_without) {
      excluded.insert(excluded.end(), ids.begin(), ids.end());
      continue;
    }
    std::sort(ids.begin(), ids.end());
    if (fitting) {
      Ids both;
      std::set_intersection(fitting->begin(), fitting->end(), ids.begin(), ids.end(), std::back_inserter(both));
      ids = std::move(both);
    }
    fitting = std::move(ids);
  }
  if (!fitting) {
    fitting.emplace();
    for (SeriesId id = 0; id < by_id_.size(); ++id)
      if (by_id_[id]) fitting->push_back(id);
  }
  std::sort(excluded.begin(), excluded.end());
  Ids out;
  std::set_difference(fitting->begin(), fitting->end(), excluded.begin(), excluded.end(), std::back_inserter(out));
  return out;
}

Result<std::vector<Series>> SeriesStore::select(const std::vector<LabelMatcher>& matchers, int64_t start_ms,
                                                int64_t end_ms, size_t samples_max) const {
  TRY_ASSIGN(const Ids ids, matching(matchers));
  std::vector<Series> out;
  size_t samples = 0;
  for (SeriesId id : ids) {
    const auto& [labels, stored] = *by_id_[id];
    Series found;
    size_t most = stored.open.block().count() + stored.recent.size();
    for (const Block& b : stored.blocks)
      most += b.samples.last_ms() >= start_ms && b.samples.first_ms() <= end_ms ? b.samples.count() : 0;
    found.samples.reserve(most);
    for (const Block& b : stored.blocks) read_block(*by_id_[id], b, start_ms, end_ms, found.samples);
    if (!archive_status_) return archive_status_.error();
    stored.open.block().read(start_ms, end_ms, found.samples);
    for (const Sample& s : stored.recent)
      if (s.time_ms >= start_ms && s.time_ms <= end_ms) found.samples.push_back(s);
    if (found.samples.empty()) continue;
    samples += found.samples.size();
    if (samples > samples_max)
      return Error(ErrorCode::limit_reached, "series",
                   "the query needs more than " + std::to_string(samples_max) +
                       " samples; ask for fewer series or a shorter time");
    found.labels = labels;
    out.push_back(std::move(found));
  }
  std::sort(out.begin(), out.end(), [](const Series& a, const Series& b) { return a.labels < b.labels; });
  return out;
}

bool SeriesStore::has_samples(const Stored& series, int64_t start_ms, int64_t end_ms) {
  auto overlaps = [&](int64_t first_ms, int64_t last_ms) { return last_ms >= start_ms && first_ms <= end_ms; };
  const SampleBlock& open = series.open.block();
  return (open.count() > 0 && overlaps(open.first_ms(), open.last_ms())) ||
         (!series.recent.empty() && overlaps(series.recent.front().time_ms, series.recent.back().time_ms)) ||
         std::any_of(series.blocks.begin(), series.blocks.end(),
                     [&](const Block& b) { return overlaps(b.samples.first_ms(), b.samples.last_ms()); });
}

Result<std::vector<Labels>> SeriesStore::find(const std::vector<LabelMatcher>& matchers, int64_t start_ms,
                                              int64_t end_ms) const {
  TRY_ASSIGN(const Ids ids, matching(matchers));
  std::vector<Labels> out;
  for (SeriesId id : ids)
    if (has_samples(by_id_[id]->second, start_ms, end_ms)) out.push_back(by_id_[id]->first);
  std::sort(out.begin(), out.end());
  return out;
}

}  // namespace weir::processor
