#include "tools/admin/backup/repository.h"

#include <algorithm>
#include <set>
#include <thread>

#include <fmt/format.h>

#include "base/util/clock.h"
#include "base/util/crc32c.h"
#include "tools/admin/manage/errors.h"

namespace weir::backup {
namespace {

/// The most that is read of an index or a manifest before it is known to be one.
constexpr size_t kUncheckedBytesMax = 8 << 20;

/// Checks the CRC at its end, with one piece in memory at a time. Errors: malformed, and those of reading.
Status check_in_pieces(objects::Store& store, const objects::Object& object) {
  const auto read = [&](uint64_t from, size_t bytes) -> Result<std::string> {
    auto range = store.get_range(object, from, bytes);
    if (!is_damage(range.code())) return range;
    return manage::failed(range.error().detail, ErrorCode::io_error);  // that says nothing about its content
  };
  if (object.bytes < sizeof(uint32_t) || object.bytes > kObjectBytesMax) return ErrorCode::malformed;
  const uint64_t end = object.bytes - sizeof(uint32_t);
  uint32_t crc = 0;
  for (uint64_t at = 0; at < end; at += kUncheckedBytesMax) {
    TRY_ASSIGN(const std::string piece, read(at, std::min<uint64_t>(kUncheckedBytesMax, end - at)));
    if (at == 0 && !begins_like_manifest(piece)) return ErrorCode::malformed;
    crc = crc32c(as_bytes(piece), crc);
  }
  TRY_ASSIGN(const std::string stored, read(end, sizeof(uint32_t)));
  return crc == load_le<uint32_t>(as_bytes(stored).data()) ? Status() : ErrorCode::malformed;
}

Result<std::string> manifest_bytes(objects::Store& store, const std::string& name) {
  auto small = store.get(name, kUncheckedBytesMax);
  if (small.code() != ErrorCode::malformed) return small;
  TRY_ASSIGN(const auto listed, store.list(name));
  if (listed.empty() || listed[0].name != name) return ErrorCode::not_found;
  TRY(check_in_pieces(store, listed[0]));
  return store.get(name, listed[0].bytes);
}

}  // namespace

std::string manifest_name(int64_t number) {
  return number == 0 ? kUnfinishedObject : fmt::format("backups/{:010}.weir", number);
}

ObjectKind kind_of_object(std::string_view name) {
  const auto is = [name](std::string_view folder, size_t length, const char* digits = "0123456789abcdef") {
    const size_t end = folder.size() + length;
    return name.starts_with(folder) && name.find_first_not_of(digits, folder.size()) == end &&
           name.substr(end) == ".weir";
  };
  if (name == kIndexObject) return ObjectKind::index;
  if (name == kUnfinishedObject) return ObjectKind::unfinished;
  if (is("backups/", 10, "0123456789") && name != "backups/0000000000.weir") return ObjectKind::manifest;
  if (is("data/", 64)) return ObjectKind::blob;
  if (is("locks/", 16)) return ObjectKind::lock;
  // Only the drafts of blobs are worth removing. "index.weir.backup" is more likely to be somebody's copy.
  const size_t dot = name.rfind('.');
  const bool draft = dot != name.npos && name.size() - dot == 7 &&
                     kind_of_object(name.substr(0, dot)) == ObjectKind::blob;
  return draft ? ObjectKind::draft : ObjectKind::foreign;
}

Error fault_of_object(const std::string& name, ErrorCode code) {
  return manage::failed(name + (code == ErrorCode::not_found     ? " is missing"
                                : code == ErrorCode::unsupported ? " needs a later release of Weir"
                                                                 : " is damaged"),
                        code);
}

Result<copy::Catalog> catalog_of(const Manifest& manifest) {
  auto catalog = copy::parse_catalog(manifest.catalog);
  const Error damaged = fault_of_object(manifest_name(manifest.number), ErrorCode::malformed);
  if (!catalog) return damaged;
  size_t count = 0;
  for (const auto& [name, topic] : catalog->topics) {
    for (int32_t i = 0; i < topic.partitions; ++i, ++count)
      if (!manifest.partitions.contains({name, i})) return damaged;
  }
  if (count != manifest.partitions.size()) return damaged;
  return catalog;
}

BackupSummary BackupSummary::of(const Manifest& manifest) {
  BackupSummary summary{manifest.number, manifest.time_ms, manifest.cluster_id};
  summary.partitions = std::ssize(manifest.partitions);
  for (const Blob& piece : manifest.own_state) summary.bytes += piece.bytes;
  for (const auto& [tp, saved] : manifest.partitions) {
    if (tp.partition == 0) ++summary.topics;
    for (const Extent& extent : saved.extents) summary.bytes += extent.bytes;
  }
  return summary;
}

std::vector<std::string> BackupSummary::unread() const {
  std::vector<std::string> names;
  for (const copy::Break& at : breaks)
    if (at.kind == copy::Break::Kind::unread) names.push_back(at.tp.to_string());
  return names;
}

Status Repository::scan() {
  // In the reverse order of writing, so that a backup that is being created does not look incomplete.
  const auto bytes = store_.get(kIndexObject, kUncheckedBytesMax);
  if (!bytes && !is_damage(bytes.code())) return bytes.error();
  const auto indexed = bytes ? decode_index(*bytes) : bytes.error();
  index_status_ = indexed ? Status() : fault_of_object(kIndexObject, indexed.code());
  if (indexed.code() == ErrorCode::unsupported) return index_status_;
  std::set<int64_t> numbers;
  if (indexed) numbers.insert(indexed->begin(), indexed->end());
  objects_.clear();
  for (const std::string folder : {"backups/", "data/"}) {
    TRY_ASSIGN(const auto listed, store_.list(folder));
    for (const objects::Object& object : listed) {
      const ObjectKind kind = kind_of_object(object.name);
      if (kind != ObjectKind::foreign) objects_[object.name] = object;
      if (kind == ObjectKind::manifest) numbers.insert(std::stoll(object.name.substr(folder.size())));
    }
  }
  numbers_.assign(numbers.begin(), numbers.end());
  return {};
}

Status Repository::scan_existing() {
  TRY(scan());
  if (!objects_.empty() || index_status_.code() != ErrorCode::not_found) return {};
  return manage::failed("there are no backups in this target; check its name", ErrorCode::not_found);
}

Status Repository::check_number(int64_t number) const {
  if (std::ranges::binary_search(numbers_, number)) return {};
  return manage::failed(fmt::format("there is no backup {}; `weir backup ls TARGET` lists them", number),
                        ErrorCode::not_found);
}

Result<Manifest> Repository::manifest(int64_t number) {
  const std::string name = manifest_name(number);
  const auto bytes = manifest_bytes(store_, name);
  if (!bytes && !is_damage(bytes.code())) return bytes.error();
  auto manifest = bytes ? decode_manifest(*bytes) : bytes.error();
  if (!manifest) return fault_of_object(name, manifest.code());
  if (manifest->number != number) return fault_of_object(name, ErrorCode::malformed);
  return manifest;
}

Status Repository::find(const Blob& blob) const {
  const auto found = objects_.find(blob.name());
  if (found == objects_.end()) return fault_of_object(blob.name(), ErrorCode::not_found);
  return found->second.bytes == blob.bytes ? Status() : fault_of_object(blob.name(), ErrorCode::malformed);
}

Result<std::string> Repository::get(const Blob& blob) {
  auto content = store_.get(blob.name(), blob.bytes);
  if (is_damage(content.code())) return fault_of_object(blob.name(), content.code());
  if (content && Blob::of(*content) != blob) return fault_of_object(blob.name(), ErrorCode::malformed);
  return content;
}

Status Repository::put(const Blob& blob, std::string_view content) {
  TRY(lock_.renew());
  written_bytes_ += std::ssize(content);
  return store_.put(blob.name(), content);
}

Status Repository::write_index(std::vector<int64_t> numbers) {
  TRY(lock_.renew(true));
  TRY(store_.put(kIndexObject, encode_index(numbers)));
  numbers_ = std::move(numbers);
  index_status_ = {};
  return {};
}

Status Repository::advance(const char* step, int64_t done, int64_t total, int64_t new_bytes) {
  if (step_ != step) {
    step_ = step;
    step_bytes_ = 0;
  }
  step_bytes_ += new_bytes;
  // The transfer has taken time, too; but an idle spell earns no more than half a second.
  due_ms_ = std::max<double>(due_ms_, mono_clock_ms() - 500) + 1000.0 * new_bytes / watcher_.bytes_per_second;
  for (;;) {
    watcher_.progress(step, done, total, step_bytes_);
    TRY(lock_.renew());
    const int64_t early_ms = static_cast<int64_t>(due_ms_) - mono_clock_ms();
    if (early_ms <= 0) return {};
    std::this_thread::sleep_for(std::chrono::milliseconds(std::min<int64_t>(early_ms, 1000)));
  }
}

}  // namespace weir::backup
