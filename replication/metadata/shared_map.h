#pragma once
#include <algorithm>
#include <iterator>
#include <memory>
#include <utility>
#include <vector>

#include "base/util/check.h"

namespace weir::replication {

/// A sorted map whose copies share their entries, in chunks: a copy costs a pointer for each chunk, and a change copies
/// one chunk. Copies may live on different threads. A change invalidates the iterators and references of that map.
template <class Key, class Value>
class SharedMap {
 public:
  using value_type = std::pair<Key, Value>;

 private:
  using Chunk = std::vector<value_type>;  // never empty
  using ChunkPtr = std::shared_ptr<Chunk>;

 public:
  class const_iterator {
   public:
    using iterator_category = std::forward_iterator_tag;
    using value_type = SharedMap::value_type;
    using difference_type = ptrdiff_t;
    using reference = const value_type&;
    using pointer = const value_type*;

    const_iterator() = default;
    const_iterator(const ChunkPtr* chunk, size_t at) : chunk_(chunk), at_(at) {}
    reference operator*() const { return (**chunk_)[at_]; }
    pointer operator->() const { return &**this; }
    const_iterator& operator++() {
      if (++at_ == (*chunk_)->size()) {
        ++chunk_;
        at_ = 0;
      }
      return *this;
    }
    const_iterator operator++(int) { return std::exchange(*this, std::next(*this)); }
    bool operator==(const const_iterator&) const = default;

   private:
    const ChunkPtr* chunk_ = nullptr;
    size_t at_ = 0;
  };

  const_iterator begin() const { return {chunks_.data(), 0}; }
  const_iterator end() const { return {chunks_.data() + chunks_.size(), 0}; }
  size_t size() const { return size_; }
  bool empty() const { return chunks_.empty(); }
  const_iterator lower_bound(const Key& key) const {
    const size_t c = chunk_of(key);
    if (c == chunks_.size()) return end();
    return {&chunks_[c], static_cast<size_t>(place_in(*chunks_[c], key) - chunks_[c]->begin())};
  }
  const_iterator upper_bound(const Key& key) const { return std::next(lower_bound(key), contains(key) ? 1 : 0); }
  const_iterator find(const Key& key) const {
    const const_iterator found = lower_bound(key);
    return found != end() && found->first == key ? found : end();
  }
  bool contains(const Key& key) const { return find(key) != end(); }
  const Value& at(const Key& key) const {
    const const_iterator found = find(key);
    CHECK(found != end(), "the map lacks a key");
    return found->second;
  }

  Value& operator[](const Key& key) {
    const size_t c = empty() ? 0 : std::min(chunk_of(key), chunks_.size() - 1);
    if (empty()) chunks_.push_back(std::make_shared<Chunk>());
    Chunk& chunk = own(c);
    const auto place = place_in(chunk, key);
    if (place != chunk.end() && place->first == key) return place->second;
    if (chunk.size() < kChunkMax) {
      ++size_;
      return chunk.emplace(place, key, Value())->second;
    }
    chunks_.insert(chunks_.begin() + c + 1, std::make_shared<Chunk>(chunk.begin() + kChunkMax / 2, chunk.end()));
    chunk.resize(kChunkMax / 2);
    return (*this)[key];
  }
  /// Returns whether it was there.
  bool erase(const Key& key) {
    if (!contains(key)) return false;
    const size_t c = chunk_of(key);
    Chunk& chunk = own(c);
    chunk.erase(place_in(chunk, key));
    if (chunk.empty()) chunks_.erase(chunks_.begin() + c);
    --size_;
    return true;
  }

 private:
  static constexpr size_t kChunkMax = 128;

  /// The first chunk that does not end below `key`.
  size_t chunk_of(const Key& key) const {
    const auto below = [&](const ChunkPtr& chunk) { return chunk->back().first < key; };
    return static_cast<size_t>(std::partition_point(chunks_.begin(), chunks_.end(), below) - chunks_.begin());
  }
  static auto place_in(Chunk& chunk, const Key& key) {
    return std::partition_point(chunk.begin(), chunk.end(), [&](const value_type& e) { return e.first < key; });
  }
  Chunk& own(size_t c) {
    // Unlike a mere look at the count, the end of this reference waits for the reads of a thread that has just let go.
    const bool shared = ChunkPtr(chunks_[c]).use_count() > 2;
    if (shared) chunks_[c] = std::make_shared<Chunk>(*chunks_[c]);
    return *chunks_[c];
  }

  std::vector<ChunkPtr> chunks_;
  size_t size_ = 0;
};

}  // namespace weir::replication
