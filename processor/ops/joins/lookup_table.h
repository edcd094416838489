#pragma once
#include <list>
#include <unordered_map>

#include "processor/formats/tables/table_reader.h"
#include "processor/keys/group_key.h"
#include "processor/ops/kept_columns.h"
#include "processor/ops/surroundings.h"

namespace weir::processor {

/// The table of a lookup join: finds the matches of keys in a cache, or in the database.
class LookupTable {
 public:
  /// The node and `stats` must outlive it. The cache takes at most `bytes_max`, and so do the matches of one fetch().
  LookupTable(const PlanNode& node, const Surroundings& around, LookupStats& stats, int64_t bytes_max);

  /// Gets the matches of the keys, which are typed rows and may repeat. The database is asked for all at once.
  Status fetch(const std::vector<const std::string*>& keys);
  /// Those of a key that was fetched: a counted string for each, in the form of codec().
  std::string_view matches(const std::string& key) const { return answers_.at(key); }
  /// Forgets what was fetched, except for the cache. Until then, fetch() does not ask for a key twice.
  void end_round();

  /// The values of the table that the join needs.
  const KeptColumns& columns() const { return columns_; }
  const GroupKeyCodec& codec() const { return codec_; }

 private:
  struct Cached {
    std::string key, matches;
    WallMillis written, read;
  };
  using CacheOrder = std::list<Cached>;
  Status ask(const std::vector<std::string>& keys);
  const std::string* cached(const std::string& key, WallMillis now);
  void remember(const std::string& key, WallMillis now);
  void evict(CacheOrder::iterator entry);

  const LookupNode& step_;
  const std::function<WallMillis()> clock_;
  const std::unique_ptr<DatabaseReader> database_;
  LookupStats& stats_;
  const int64_t bytes_max_;
  const KeptColumns columns_;
  const GroupKeyCodec codec_;
  TableReader decoder_;
  std::unordered_map<std::string, std::string> answers_;
  const std::optional<LookupCacheOptions> limits_;
  CacheOrder by_use_;  // the next one to go is the first
  std::unordered_map<std::string_view, CacheOrder::iterator> cache_;
  int64_t answer_bytes_ = 0, cache_bytes_ = 0;
};

}  // namespace weir::processor
