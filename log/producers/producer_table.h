#pragma once
#include <memory>
#include <optional>
#include <vector>

#include "base/util/types.h"

namespace weir::log {

/// What a partition knows about one idempotent producer.
struct ProducerEntry {
  struct Batch {
    int32_t first_sequence = 0, last_sequence = 0;
    Offset base_offset = 0, last_offset = 0;
    WallMillis timestamp = -1;
  };
  ProducerId id = kNoProducerId;
  ProducerEpoch epoch = -1;
  int32_t coordinator_epoch = -1;
  WallMillis last_timestamp = -1;  // The producer last appended at this time, by the node's clock.
  Offset changed_at = kNoOffset;   // snapshots up to this offset lack that time; not stored
  std::optional<Offset> txn_first_offset;
  std::vector<Batch> batches;  // oldest first

  int32_t last_sequence() const { return batches.empty() ? -1 : batches.back().last_sequence; }
};

/// The producers of a partition, sorted by id. A copy shares their memory, in pages that are copied before a change. So
/// copying is cheap, and another thread may read a copy while the original goes on changing.
class ProducerTable {
 public:
  static constexpr size_t kPageEntries = 256;

  ProducerTable() = default;
  ProducerTable(const ProducerTable& other);
  ProducerTable& operator=(const ProducerTable& other) { return *this = ProducerTable(other); }
  ProducerTable(ProducerTable&&) noexcept = default;
  ProducerTable& operator=(ProducerTable&&) noexcept = default;

  size_t size() const { return size_; }
  const ProducerEntry* find(ProducerId id) const;
  /// Null if the table is empty.
  const ProducerEntry* highest() const { return pages_.empty() ? nullptr : &pages_.back()->entries.back(); }
  /// Adds the entry if it is missing. The reference is valid until the table is next changed or copied.
  ProducerEntry& edit(ProducerId id);
  void erase(ProducerId id);
  template <class Visit>
  void for_each(const Visit& visit) const {
    entries_visited_ += size_;
    for (const auto& page : pages_) {
      for (const ProducerEntry& entry : page->entries) visit(entry);
    }
  }
  /// How many entries this object has gone through or copied. Tests measure work with it.
  uint64_t entries_visited() const { return entries_visited_; }

 private:
  struct Page {
    std::vector<ProducerEntry> entries;  // never empty
    bool shared = false;                 // only the thread that makes the copies uses it
  };
  /// The index of the page that has the id, or that would get it. Precondition: there is a page.
  size_t page_of(ProducerId id) const;
  std::vector<ProducerEntry>& writable(size_t page);
  /// Makes room for `id`, which belongs into this full page.
  void split(size_t page, ProducerId id);

  std::vector<std::shared_ptr<Page>> pages_;
  size_t size_ = 0;
  mutable uint64_t entries_visited_ = 0;
};

}  // namespace weir::log
