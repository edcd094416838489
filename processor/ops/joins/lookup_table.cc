#include "processor/ops/joins/lookup_table.h"

#include "processor/outside_wait.h"

namespace weir::processor {

namespace {

int64_t lookup_cost(const std::string& key, const std::string& matches) {
  return std::ssize(key) + std::ssize(matches) + 160;
}

}  // namespace

LookupTable::LookupTable(const PlanNode& node, const Surroundings& around, LookupStats& stats, int64_t bytes_max)
    : step_(*node.as<LookupNode>()),
      clock_(around.clock),
      database_(around.databases ? around.databases(*step_.table) : nullptr),
      stats_(stats),
      bytes_max_(bytes_max),
      columns_(node, step_.left_columns, node.types.size() - 1),
      codec_(columns_.types),
      decoder_(*step_.table, std::vector<int>(columns_.at.begin(), columns_.at.end())),
      limits_(lookup_cache_options(*step_.table->outside)) {}

Status LookupTable::fetch(const std::vector<const std::string*>& keys) {
  if (answer_bytes_ > bytes_max_ &&
      std::ranges::any_of(keys, [&](const std::string* key) { return !answers_.contains(*key); }))
    end_round();
  const WallMillis began = clock_();
  std::vector<std::string> unknown;
  for (const std::string* key : keys) {
    const auto [answer, is_new] = answers_.try_emplace(*key);
    if (!is_new) continue;
    if (const std::string* known = cached(*key, began)) {
      answer->second = *known;
      ++stats_.cache_hits;
    } else {
      unknown.push_back(*key);
    }
    answer_bytes_ += lookup_cost(*key, answer->second);
  }
  if (unknown.empty()) return {};
  std::vector<std::string> missing = unknown;
  for (int64_t attempt = 0; attempt <= step_.retries && !missing.empty(); ++attempt) {
    if (attempt > 0)
      ask_outside(service::JobWait::of(service::WaitKind::lookup_retry, step_.table->name), [this] {
        pause_step(std::chrono::milliseconds(step_.retry_delay_ms));
        return Status();
      });
    if (Status asked = ask(missing); !asked) {
      end_round();
      return asked;
    }
    std::erase_if(missing, [&](const std::string& key) { return !matches(key).empty(); });
  }
  const WallMillis now = clock_();
  stats_.keys += std::ssize(unknown);
  stats_.misses += std::ssize(missing);
  stats_.wait_ms += std::max<int64_t>(0, now - began);
  for (const std::string& key : unknown) remember(key, now);
  return {};
}

Status LookupTable::ask(const std::vector<std::string>& keys) {
  if (!database_)
    return Error(ErrorCode::unsupported, "job", "databases cannot be reached from here; use a job or `weir sql`");
  std::vector<std::string> names(step_.key_columns.size());
  std::ranges::transform(step_.key_columns, names.begin(), [&](size_t c) { return step_.table->columns[c].name; });
  const std::vector<const Vector*> values = columns_.of({.columns = {decoder_.columns()}});
  const int64_t bytes_before = answer_bytes_, broken_before = database_->broken_records();
  std::vector<uint8_t> scratch;
  StateWriter match;
  Status asked = database_->look_up(names, keys, [&](size_t key, std::string_view row) -> Status {
    stop_if_overdue();
    decoder_.clear();
    match.clear();
    if (decoder_.decode(row, row.size(), 0) != TableReader::Outcome::decoded)
      return Error(ErrorCode::invalid_record, "job", "a row does not fit the declared columns: " + decoder_.failure());
    match.string(codec_.encode(values, 0, scratch));
    answers_.at(keys.at(key)) += as_string(match.bytes());
    answer_bytes_ += std::ssize(match.bytes());
    return answer_bytes_ - bytes_before <= bytes_max_ ? Status() : too_many_matches(bytes_max_);
  });
  stats_.broken_records += database_->broken_records() - broken_before;
  return asked;
}

void LookupTable::end_round() {
  if (std::exchange(answer_bytes_, 0) > 0) answers_.clear();
}

const std::string* LookupTable::cached(const std::string& key, WallMillis now) {
  const auto known = cache_.find(key);
  if (known == cache_.end()) return nullptr;
  const CacheOrder::iterator entry = known->second;
  const auto is_over = [&](WallMillis since, int64_t limit) {
    return limit > 0 && (now < since || now - since >= limit);
  };
  if (is_over(entry->written, limits_->after_write_ms) || is_over(entry->read, limits_->after_access_ms)) {
    evict(entry);
    return nullptr;
  }
  entry->read = now;
  by_use_.splice(by_use_.end(), by_use_, entry);
  return &entry->matches;
}

void LookupTable::remember(const std::string& key, WallMillis now) {
  if (!limits_ || (!limits_->keeps_missing && matches(key).empty())) return;
  const auto entry = by_use_.insert(by_use_.end(), {key, answers_.at(key), now, now});
  cache_.emplace(entry->key, entry);
  cache_bytes_ += lookup_cost(key, entry->matches);
  while (cache_bytes_ > bytes_max_ || (limits_->rows_max > 0 && std::ssize(cache_) > limits_->rows_max))
    evict(by_use_.begin());
}

void LookupTable::evict(CacheOrder::iterator entry) {
  cache_bytes_ -= lookup_cost(entry->key, entry->matches);
  cache_.erase(entry->key);
  by_use_.erase(entry);
}

}  // namespace weir::processor
