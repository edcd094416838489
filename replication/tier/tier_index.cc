#include "replication/tier/tier_index.h"

#include <algorithm>
#include <deque>

namespace weir::replication {
namespace {

constexpr size_t kEarlierNamesMax = 256;
constexpr size_t kRebuiltIndexesMax = 16;
constexpr Duration kRebuiltIndexesLast = 10s;  // somebody may put the objects back

}  // namespace

struct TierIndex::Search {
  Offset cursor = 0;  // no object that ends at or below it is wanted
  Wanted wanted;
  Done<Found> done;
  Found found{};
};

struct TierIndex::Rebuild {
  wire::TierEntry entry;
  Done<TrailerPtr> done;
  Offset below = 0;                        // the objects that end above it have been tried
  std::deque<wire::TierObject> earlier{};  // the next to try comes last
  bool has_more = true;
};

void TierIndex::trailer_of(const wire::TierObject& object, Done<TrailerPtr> done) {
  const std::string path = c_.path_of(object);
  if (TrailerPtr known = c_.env.trailers.find(path)) return done(std::move(known));
  std::vector<Done<TrailerPtr>>& waiting = loading_[path];
  waiting.push_back(std::move(done));
  if (waiting.size() > 1) return;
  const auto on_read = [this, object, path](const Result<std::string>& bytes) {
    auto decoded = bytes ? decode_trailer(as_bytes(*bytes), c_.tier->id, object) : bytes.error();
    const Result<TrailerPtr> trailer = decoded ? Result(std::make_shared<const wire::TierTrailer>(std::move(*decoded)))
                                               : decoded.error();
    if (trailer) c_.env.trailers.add(path, *trailer);
    const auto all = loading_.extract(path);
    for (const auto& waiter : all.mapped()) waiter(trailer);
  };
  c_.env.store.get(path, static_cast<uint64_t>(object.bytes), kTrailerBytesMax, lifetime_.guard(on_read));
}

void TierIndex::index_of(const wire::TierEntry& entry, const Done<TrailerPtr>& done) {
  if (c_.env.runtime.now() > rebuilt_until_) rebuilt_.clear();
  if (const auto known = rebuilt_.find({entry.from, entry.last.end}); known != rebuilt_.end())
    return done(known->second);
  const auto rebuild = [this, entry, done] {
    list_earlier(std::make_shared<Rebuild>(Rebuild{entry, done, entry.last.base}));
  };
  if (entry.level == 0) return rebuild();
  trailer_of(entry.last, [rebuild, done](Result<TrailerPtr> trailer) {
    is_unreadable(trailer.code()) ? rebuild() : done(std::move(trailer));
  });
}

// Where objects end alike, that of the highest epoch comes last, and so counts.
void TierIndex::list_earlier(const std::shared_ptr<Rebuild>& rebuild) {
  rebuild->has_more = false;
  const auto visit = [rebuild](const std::string& name) {
    const auto object = parse_object_name(name);
    if (!object || object->epoch > rebuild->entry.last.epoch) return true;
    if (object->end > rebuild->below) return false;
    const auto order = [](const wire::TierObject& o) { return std::pair(o.end, o.epoch); };
    rebuild->earlier.insert(std::ranges::upper_bound(rebuild->earlier, order(*object), {}, order), *object);
    if (rebuild->earlier.size() <= kEarlierNamesMax) return true;
    rebuild->earlier.pop_front();
    rebuild->has_more = true;
    return true;
  };
  c_.env.store.scan(c_.folder(), names_above(std::max(rebuild->entry.from, c_.tier->start)), visit,
                    lifetime_.guard([this, rebuild](const Status& listed) {
                      listed ? try_earlier(rebuild) : rebuild->done(listed.error());
                    }));
}

void TierIndex::try_earlier(const std::shared_ptr<Rebuild>& rebuild) {
  const auto finish = [this, rebuild](const TierEntries& before) {
    wire::TierEntry own = rebuild->entry;
    own.level = 0;
    if (!before.empty()) own.from = before.back().last.end;
    const auto made = std::make_shared<wire::TierTrailer>();
    made->index = extend_index(before, own, 0, c_.env.limits.index_fanout);
    if (rebuilt_.size() == kRebuiltIndexesMax) rebuilt_.clear();
    if (rebuilt_.empty()) rebuilt_until_ = c_.env.runtime.now() + kRebuiltIndexesLast;
    rebuilt_[{rebuild->entry.from, own.last.end}] = made;
    rebuild->done(TrailerPtr(made));
  };
  if (rebuild->earlier.empty()) return rebuild->has_more ? list_earlier(rebuild) : finish({});
  const wire::TierObject object = rebuild->earlier.back();
  rebuild->earlier.pop_back();
  rebuild->below = object.end - 1;
  trailer_of(object, [this, rebuild, finish](const Result<TrailerPtr>& trailer) {
    if (trailer) return finish((*trailer)->index);
    is_unreadable(trailer.code()) ? try_earlier(rebuild) : rebuild->done(trailer.error());
  });
}

void TierIndex::find(Offset from, Wanted wanted, Done<Found> done) {
  search_from_root(std::make_shared<Search>(Search{from, std::move(wanted), std::move(done)}));
}

void TierIndex::search_from_root(const std::shared_ptr<Search>& search) {
  const wire::Tier& tier = *c_.tier;
  search->cursor = std::max(search->cursor, tier.start);
  search->found = {.tier_end = tier.end};
  if (search->cursor >= tier.end || (search->wanted && !search->wanted(root_of(tier))))
    return search->done(search->found);
  search_in(search, root_of(tier));
}

void TierIndex::search_in(const std::shared_ptr<Search>& search, const wire::TierEntry& parent) {
  index_of(parent, [this, search, end = parent.last.end](const Result<TrailerPtr>& trailer) {
    if (!trailer) return search->done(trailer.error());
    const TierEntries& index = (*trailer)->index;
    const auto first = std::ranges::find_if(index, [&](const wire::TierEntry& entry) {
      return entry.last.end > search->cursor && (!search->wanted || search->wanted(entry));
    });
    if (first == index.end()) {
      // The parent's figures were those of objects before the cursor.
      search->cursor = end;
      return search_from_root(search);
    }
    Found& found = search->found;
    for (auto later = first + 1; later != index.end(); ++later)
      found.later_max_timestamp = std::max(found.later_max_timestamp, later->max_timestamp);
    search->cursor = std::max(search->cursor, first->from);
    if (first->level > 0) return search_in(search, *first);
    found.in = *trailer;
    found.at = static_cast<size_t>(first - index.begin());
    search->cursor < first->last.base ? search_gap(search) : search->done(found);
  });
}

void TierIndex::search_gap(const std::shared_ptr<Search>& search) {
  index_of(search->found.entry(), [this, search](const Result<TrailerPtr>& rebuilt) {
    if (!rebuilt) return search->done(rebuilt.error());
    const TierEntries& index = (*rebuilt)->index;
    if (index.size() < 2 || index.back().from <= search->cursor) return search->done(search->found);
    Found& found = search->found;
    found.later_max_timestamp = std::max(found.later_max_timestamp, found.entry().max_timestamp);
    found.in = nullptr;
    search_in(search, {.last = index[index.size() - 2].last, .level = INT8_MAX, .from = search->cursor});
  });
}

}  // namespace weir::replication
