#include "log/producers/producer_table.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace weir::log {

ProducerTable::ProducerTable(const ProducerTable& other) : pages_(other.pages_), size_(other.size_) {
  for (const auto& page : pages_) page->shared = true;
}

size_t ProducerTable::page_of(ProducerId id) const {
  const auto begins_at_or_below = [id](const auto& page) { return page->entries.front().id <= id; };
  return static_cast<size_t>(std::partition_point(pages_.begin() + 1, pages_.end(), begins_at_or_below) -
                             pages_.begin() - 1);
}

const ProducerEntry* ProducerTable::find(ProducerId id) const {
  if (pages_.empty()) return nullptr;
  const std::vector<ProducerEntry>& entries = pages_[page_of(id)]->entries;
  const auto at = std::ranges::lower_bound(entries, id, {}, &ProducerEntry::id);
  return at != entries.end() && at->id == id ? &*at : nullptr;
}

std::vector<ProducerEntry>& ProducerTable::writable(size_t page) {
  if (pages_[page]->shared) {
    entries_visited_ += pages_[page]->entries.size();
    pages_[page] = std::make_shared<Page>(Page{pages_[page]->entries});
  }
  return pages_[page]->entries;
}

ProducerEntry& ProducerTable::edit(ProducerId id) {
  if (pages_.empty()) pages_.push_back(std::make_shared<Page>());
  const size_t page = page_of(id);
  std::vector<ProducerEntry>& entries = writable(page);
  const auto at = std::ranges::lower_bound(entries, id, {}, &ProducerEntry::id);
  if (at != entries.end() && at->id == id) return *at;
  if (entries.size() == kPageEntries) {
    split(page, id);
    return edit(id);
  }
  ++size_;
  return *entries.insert(at, ProducerEntry{.id = id});
}

void ProducerTable::split(size_t page, ProducerId id) {
  std::vector<ProducerEntry>& entries = writable(page);
  // Most new ids are the highest so far. The page that they leave behind stays nearly full.
  const bool grows_at_end = page + 1 == pages_.size() && id > entries.back().id;
  const auto from = entries.end() - static_cast<ptrdiff_t>(grows_at_end ? 1 : kPageEntries / 2);
  auto upper = std::make_shared<Page>();
  upper->entries.assign(std::make_move_iterator(from), std::make_move_iterator(entries.end()));
  entries.erase(from, entries.end());
  pages_.insert(pages_.begin() + static_cast<ptrdiff_t>(page) + 1, std::move(upper));
}

void ProducerTable::erase(ProducerId id) {
  if (find(id) == nullptr) return;
  const size_t page = page_of(id);
  std::vector<ProducerEntry>& entries = writable(page);
  entries.erase(std::ranges::lower_bound(entries, id, {}, &ProducerEntry::id));
  --size_;
  if (entries.empty())
    pages_.erase(pages_.begin() + static_cast<ptrdiff_t>(page));
  else if (entries.size() < entries.capacity() / 4)
    entries.shrink_to_fit();
}

}  // namespace weir::log
