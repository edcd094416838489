#include "processor/state/checkpoint_parts.h"

#define XXH_INLINE_ALL
#include <xxhash.h>
#undef XXH_INLINE_ALL

#include <algorithm>

#include "base/wire/compress.h"

namespace weir::processor {

namespace {

constexpr uint64_t kFilePartBytes = 1 << 20;
const std::string kJournalFile = "journal/", kNoteFile = "note/", kDraftsFile = "drafts/", kScriptFile = "script/";

std::array<uint64_t, 2> hash_of_part(ConstBytes bytes) {
  XXH128_hash_t h = XXH3_128bits(bytes.data(), bytes.size());
  return {h.low64, h.high64};
}

/// The codec's number, then the bytes.
Result<Buffer> pack(wire::Compression codec, ConstBytes bytes) {
  Buffer packed;
  if (codec != wire::Compression::none) {
    TRY_ASSIGN(packed, wire::compress(codec, bytes, 1));
    bytes = packed;
  }
  Buffer out = Buffer::allocate(bytes.size() + 1);
  out.data()[0] = static_cast<uint8_t>(codec);
  std::copy(bytes.begin(), bytes.end(), out.data() + 1);
  return out;
}

void save_refs(const std::vector<PartRef>& parts, StateWriter& out) {
  out.count(parts.size());
  for (const PartRef& p : parts) out.u64(p.id), out.u64(p.bytes), out.u64(p.hash[0]), out.u64(p.hash[1]);
}

std::vector<PartRef> load_refs(StateReader& in) {
  std::vector<PartRef> parts(in.count(32));
  for (PartRef& p : parts) p.id = in.u64(), p.bytes = in.u64(), p.hash[0] = in.u64(), p.hash[1] = in.u64();
  return parts;
}

}  // namespace

std::vector<uint64_t> PartList::ids() const {
  std::vector<uint64_t> out;
  for (const PartRef& p : state) out.push_back(p.id);
  for (const File& f : files)
    for (const PartRef& p : f.parts) out.push_back(p.id);
  return out;
}

void PartList::save(StateWriter& out) const {
  save_refs(state, out);
  out.count(files.size() + (journal ? 1 : 0));
  for (const File& f : files) out.string(f.name), save_refs(f.parts, out);
  if (journal) out.string(kJournalFile + std::to_string(*journal)), save_refs({}, out);
}

bool PartList::load(StateReader& in) {
  state = load_refs(in);
  files.resize(in.count(2));
  for (File& f : files) f.name = in.string(), f.parts = load_refs(in);
  if (!files.empty() && files.back().name.starts_with(kJournalFile)) {
    journal = std::strtoull(files.back().name.c_str() + kJournalFile.size(), nullptr, 10);
    files.pop_back();
  }
  return in.ok();
}

std::vector<uint64_t> named_parts(ConstBytes checkpoint) {
  StateReader in(checkpoint);
  PartList parts;
  if (in.u8() != kCheckpointVersion || !parts.load(in)) return {};
  return parts.ids();
}

std::optional<uint64_t> journal_start(ConstBytes checkpoint) {
  StateReader in(checkpoint);
  PartList parts;
  return in.u8() == kCheckpointVersion && parts.load(in) ? parts.journal : std::nullopt;
}

std::string note_file(size_t output, bool has_drafts) {
  return (has_drafts ? kDraftsFile : kNoteFile) + std::to_string(output);
}

std::optional<size_t> output_of_note(const std::string& file) {
  if (!file.starts_with(kNoteFile) && !file.starts_with(kDraftsFile)) return std::nullopt;
  return std::strtoull(file.c_str() + file.find('/') + 1, nullptr, 10);
}

bool has_drafts(ConstBytes checkpoint) {
  StateReader in(checkpoint);
  PartList parts;
  return in.u8() == kCheckpointVersion && parts.load(in) &&
         std::ranges::any_of(parts.files, [](const PartList::File& f) { return f.name.starts_with(kDraftsFile); });
}

int64_t replacements_before(ConstBytes checkpoint) {
  StateReader in(checkpoint);
  PartList parts;
  if (in.u8() != kCheckpointVersion || !parts.load(in)) return 0;
  for (const PartList::File& f : parts.files)
    if (f.name.starts_with(kScriptFile)) return std::strtoll(f.name.c_str() + kScriptFile.size(), nullptr, 10);
  return 0;
}

void note_replacements(PartList& parts, int64_t count) {
  if (count > 0) parts.files.push_back({kScriptFile + std::to_string(count), {}});
}

NewParts::NewParts(const PartList& stored, uint64_t& next_id) : next_id_(next_id) {
  for (const PartRef& p : stored.state) stored_.emplace(p.hash, p);
  for (const PartList::File& f : stored.files) stored_files_.emplace(f.name, f);
}

void NewParts::take(ConstBytes bytes) {
  PartRef part{0, bytes.size(), hash_of_part(bytes)};
  auto same = stored_.find(part.hash);
  if (same != stored_.end() && same->second.bytes == part.bytes) return list.state.push_back(same->second);
  part.id = next_id_++;
  list.state.push_back(part);
  const Result<Buffer> packed = pack(wire::Compression::zstd, bytes);
  const Read elsewhere = packed && keep_elsewhere ? keep_elsewhere(*packed) : nullptr;
  missing.push_back({part.id, elsewhere ? elsewhere : Read([packed] { return packed; })});
}

void NewParts::take_file(const std::string& name, uint64_t bytes, bool never_changes, const ReadFile& read) {
  auto stored = stored_files_.find(name);
  if (never_changes && stored != stored_files_.end()) {
    uint64_t had = 0;
    for (const PartRef& p : stored->second.parts) had += p.bytes;
    if (had == bytes) return list.files.push_back(stored->second);
  }
  PartList::File& file = list.files.emplace_back(PartList::File{name, {}});
  for (uint64_t at = 0; at < bytes; at += kFilePartBytes) {
    uint64_t n = std::min(kFilePartBytes, bytes - at);
    file.parts.push_back({next_id_, n, {}});
    missing.push_back({next_id_++, [read, at, n]() -> Result<Buffer> {
                         TRY_ASSIGN(Buffer raw, read(at, n));
                         return pack(wire::Compression::none, raw);
                       }});
  }
}

Result<Buffer> unpack_part(const PartRef& part, ConstBytes stored) {
  const Error bad(ErrorCode::corrupt_message, "checkpoint", "a part is not what was written");
  if (stored.empty()) return bad;
  ConstBytes bytes = stored.subspan(1);
  Buffer out;
  if (auto codec = static_cast<wire::Compression>(stored[0]); codec != wire::Compression::none) {
    TRY_ASSIGN(out, wire::decompress(codec, bytes, part.bytes));
  } else {
    out = Buffer::copy_of(bytes);
  }
  bool checked = part.hash != std::array<uint64_t, 2>{};
  if (out.size() != part.bytes || (checked && hash_of_part(out) != part.hash)) return bad;
  return out;
}

StoredParts::StoredParts(std::vector<PartRef> parts, std::vector<Buffer> stored)
    : parts_(std::move(parts)), stored_(std::move(stored)) {
  for (const PartRef& p : parts_) bytes_left_ += p.bytes;
}

std::optional<Buffer> StoredParts::next() {
  if (next_ == stored_.size()) return std::nullopt;
  auto part = unpack_part(parts_[next_], stored_[next_]);
  if (!part) return std::nullopt;  // bytes_left() tells that it was not the end
  bytes_left_ -= parts_[next_].bytes;
  stored_[next_++] = {};
  return std::move(*part);
}

}  // namespace weir::processor
