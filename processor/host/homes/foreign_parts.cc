#include "processor/host/homes/foreign_parts.h"

#include <algorithm>

namespace weir::processor::host {
namespace {

constexpr size_t kPartSearchBytes = 1 << 20;
constexpr Duration kPartIndexKept = std::chrono::seconds(30);
/// For whatever may have passed by the next attempt: the log may be shrunk or compacted at any time.
constexpr ErrorCode kReadPartAgain = ErrorCode::leader_not_available;

}  // namespace

void ForeignParts::read(HomeId home, const std::string& key, const Done& done) {
  IndexPtr& index = indexes_[home];
  if (!index || index->outdated) index = std::make_shared<Index>(Index{partition_of_home(home)});
  index->used = loop_.now();
  if (index->offsets.contains(key)) return fetch(index, key, done);
  partitions_.bounds(index->tp, -1, [this, index, key, done](const Result<service::Bounds>& bounds) {
    if (!bounds) return done(kReadPartAgain);
    index->next = std::max(index->next, bounds->log_start_offset);
    search(index, key, bounds->high_watermark, done);
  });
}

void ForeignParts::search(const IndexPtr& index, const std::string& key, Offset end, const Done& done) {
  index->used = loop_.now();
  if (index->offsets.contains(key)) return fetch(index, key, done);
  if (index->next >= end)
    return done(Error(ErrorCode::not_found, "checkpoint", "there is no record `" + key + "` in " + index->tp.topic));
  partitions_.read(index->tp, index->next, kPartSearchBytes, [=, this](const Result<service::ReadBatches>& read) {
    if (!read) return done(kReadPartAgain);
    index->next = service::each_record(read->buffers, index->next, [&](const wire::RecordView& r) {
      if (r.key && r.value && as_string(*r.key).starts_with("part/"))
        index->offsets[std::string(as_string(*r.key))] = r.offset;
    });
    loop_.post(
        lifetime_.guard([=, this, newest = read->high_watermark] { search(index, key, std::max(end, newest), done); }));
  });
}

void ForeignParts::fetch(const IndexPtr& index, const std::string& key, const Done& done) {
  const Offset at = index->offsets.at(key);
  partitions_.read(index->tp, at, 1, [index, key, at, done](const Result<service::ReadBatches>& read) {
    Result<Buffer> part = kReadPartAgain;
    if (read) {
      service::each_record(read->buffers, at, [&](const wire::RecordView& r) {
        if (r.key && r.value && as_string(*r.key) == key) part = Buffer::copy_of(*r.value);
      });
    }
    if (!part) index->outdated = true;
    done(std::move(part));
  });
}

void ForeignParts::clean_up() {
  std::erase_if(indexes_, [this](const auto& home) { return home.second->used + kPartIndexKept <= loop_.now(); });
}

}  // namespace weir::processor::host
