#include "tools/admin/backup/manifest.h"

#include <openssl/sha.h>

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text/hex.h"
#include "base/util/codec.h"
#include "base/wire/record_batch.h"

namespace weir::backup {
namespace {

constexpr std::string_view kManifestMagic = "weir backup", kIndexMagic = "weir backup index";
constexpr uint64_t kBackupFormat = 1;
constexpr int64_t kNumberMax = 9'999'999'999;

StateWriter begin_document(std::string_view magic) {
  StateWriter out;
  out.string(magic);
  out.count(kBackupFormat);
  return out;
}

Result<StateReader> open_document(std::string_view bytes, std::string_view magic) {
  auto in = StateReader::open(as_bytes(bytes));
  if (!in || in->string() != magic) return ErrorCode::malformed;
  if (in->count(0) != kBackupFormat) return ErrorCode::unsupported;
  return in;
}

int64_t read_bounded(StateReader& in, int64_t min = 0, int64_t max = INT64_MAX) {
  const auto value = static_cast<int64_t>(in.count(0));
  if (value >= min && value <= max) return value;
  in.fail();
  return 0;
}

void write_partition(StateWriter& out, const SavedPartition& saved) {
  for (const uint8_t byte : saved.topic_id.bytes) out.u8(byte);
  for (const int64_t value : {saved.start, saved.end, int64_t{saved.leader_epoch}, saved.compacted}) out.count(value);
  out.count(saved.increments);
  out.string(saved.last_batch);
  out.count(saved.extents.size());
  for (const Extent& extent : saved.extents) {
    for (const uint64_t value : {extent.pack, extent.position, extent.bytes}) out.count(value);
    for (const int64_t value : {extent.base, extent.end, extent.oldest_ms}) out.count(value);
  }
}

SavedPartition read_partition(StateReader& in, const std::vector<Blob>& packs) {
  SavedPartition saved;
  for (uint8_t& byte : saved.topic_id.bytes) byte = in.u8();
  saved.start = read_bounded(in);
  saved.end = read_bounded(in, saved.start);
  saved.leader_epoch = read_bounded(in, 0, INT32_MAX);
  saved.compacted = read_bounded(in);
  saved.increments = read_bounded(in);
  saved.last_batch = in.string();
  Extent extent;
  for (uint64_t left = in.count(); left > 0; --left) {
    extent.pack = read_bounded(in, saved.extents.empty() ? 0 : extent.pack + 1, std::ssize(packs) - 1);
    if (!in.ok()) break;
    extent.position = read_bounded(in, 0, packs[extent.pack].bytes);
    extent.bytes = read_bounded(in, wire::kBatchHeaderBytes, packs[extent.pack].bytes - extent.position);
    extent.base = read_bounded(in, extent.end, saved.end - 1);
    extent.end = read_bounded(in, extent.base + 1, saved.end);
    extent.oldest_ms = read_bounded(in);
    saved.extents.push_back(extent);
  }
  return saved;
}

}  // namespace

Blob Blob::of(std::string_view content) {
  uint8_t digest[SHA256_DIGEST_LENGTH];
  CHECK(SHA256(as_bytes(content).data(), content.size(), digest) != nullptr, "OpenSSL has no SHA-256");
  return {std::string(as_string(digest)), content.size()};
}

std::string Blob::name() const { return "data/" + hex_text(sha256) + ".weir"; }

std::string encode_manifest(const Manifest& manifest) {
  StateWriter out = begin_document(kManifestMagic);
  out.count(manifest.number);
  out.count(manifest.time_ms);
  out.string(manifest.cluster_id);
  out.count(manifest.next_producer_id);
  out.string(manifest.catalog);
  for (const auto* blobs : {&manifest.own_state, &manifest.packs}) {
    out.count(blobs->size());
    for (const Blob& blob : *blobs) {
      out.string(blob.sha256);
      out.count(blob.bytes);
    }
  }
  out.count(manifest.partitions.size());
  for (const auto& [tp, saved] : manifest.partitions) {
    out.string(tp.topic);
    out.count(tp.partition);
    write_partition(out, saved);
  }
  return std::string(as_string(out.sealed()));
}

bool begins_like_manifest(std::string_view bytes) {
  return bytes.starts_with(static_cast<char>(kManifestMagic.size()) + std::string(kManifestMagic));
}

Result<Manifest> decode_manifest(std::string_view bytes) {
  TRY_ASSIGN(StateReader in, open_document(bytes, kManifestMagic));
  Manifest manifest;
  manifest.number = read_bounded(in, 0, kNumberMax);
  manifest.time_ms = read_bounded(in);
  manifest.cluster_id = in.string();
  manifest.next_producer_id = read_bounded(in);
  manifest.catalog = in.string();
  for (auto* blobs : {&manifest.own_state, &manifest.packs}) {
    for (uint64_t left = in.count(); left > 0 && in.ok(); --left) {
      Blob& blob = blobs->emplace_back();
      blob.sha256 = in.string();
      blob.bytes = read_bounded(in, 0, kObjectBytesMax);
      if (blob.sha256.size() != SHA256_DIGEST_LENGTH) in.fail();
    }
  }
  for (uint64_t left = in.count(); left > 0 && in.ok(); --left) {
    const TopicPartition tp{std::string(in.string()), static_cast<int32_t>(read_bounded(in, 0, INT32_MAX))};
    if (!manifest.partitions.emplace(tp, read_partition(in, manifest.packs)).second) in.fail();
  }
  if (!in.ok() || !in.at_end()) return ErrorCode::malformed;
  return manifest;
}

std::string encode_index(const std::vector<int64_t>& numbers) {
  StateWriter out = begin_document(kIndexMagic);
  out.count(numbers.size());
  for (const int64_t number : numbers) out.count(number);
  return std::string(as_string(out.sealed()));
}

Result<std::vector<int64_t>> decode_index(std::string_view bytes) {
  TRY_ASSIGN(StateReader in, open_document(bytes, kIndexMagic));
  std::vector<int64_t> numbers;
  for (uint64_t left = in.count(); left > 0 && in.ok(); --left)
    numbers.push_back(read_bounded(in, numbers.empty() ? 1 : numbers.back() + 1, kNumberMax));
  if (!in.ok() || !in.at_end()) return ErrorCode::malformed;
  return numbers;
}

std::vector<PackContents> contents_of_packs(const Manifest& manifest) {
  std::vector<PackContents> contents(manifest.packs.size());
  for (const auto& [tp, saved] : manifest.partitions)
    for (const Extent& extent : saved.extents) contents[extent.pack].emplace_back(&tp, &extent);
  return contents;
}

Result<ConstBytes> batches_of(std::string_view pack, const Extent& extent, Offset from) {
  if (extent.position + extent.bytes > pack.size()) return ErrorCode::malformed;
  ConstBytes wanted = as_bytes(pack).subspan(extent.position, extent.bytes);
  wire::BatchIterator batches(wanted);
  Offset next = extent.base;
  while (const auto batch = batches.next()) {
    if (batch->base_offset() < next || batch->end_offset() <= batch->base_offset() || !batch->crc_matches())
      return ErrorCode::malformed;
    next = batch->end_offset();
    if (next <= from) wanted = wanted.subspan(batch->size_in_bytes());
  }
  if (!batches.status() || batches.leftover() > 0 || next != extent.end) return ErrorCode::malformed;
  return wanted;
}

}  // namespace weir::backup
