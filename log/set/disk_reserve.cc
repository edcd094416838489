#include "log/set/disk_reserve.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/text/diag.h"
#include "base/util/bytes.h"
#include "base/util/rng.h"

namespace weir::log {
namespace {

constexpr uint64_t kReserveWriteBytes = 2 << 20;      // in one call of fill()
constexpr uint64_t kReserveAllocateBytes = 32 << 20;  // likewise, or one piece

/// Bytes that a file system can neither compress nor share with another file.
std::vector<uint8_t> incompressible_bytes(uint64_t size, uint64_t seed) {
  SplitMix64 random(seed);
  std::vector<uint8_t> bytes(size);
  for (size_t at = 0; at + sizeof(uint64_t) <= size; at += sizeof(uint64_t))
    store_le<uint64_t>(bytes.data() + at, random.next());
  return bytes;
}

struct Piece {
  size_t number = 0;
  std::string path;
  uint64_t size_before = 0, size = 0;
};

Status extend(io::FileSystem& fs, Piece& piece, uint64_t bytes, uint64_t& write_budget, uint64_t seed) {
  TRY_ASSIGN(const io::FileId file, fs.open(piece.path, io::OpenMode::read_write));
  Status done = fs.preallocate(piece.path, bytes);
  if (done) {
    piece.size = bytes;
  } else {
    if (done.code() == ErrorCode::unsupported) {
      const uint64_t step = std::min(bytes - piece.size, write_budget);
      write_budget -= step;
      done = fs.write_now(file, piece.size, incompressible_bytes(step, seed));
      if (done) piece.size += step;
    }
    (void)fs.truncate(file, piece.size).ok();  // load() goes by the size
  }
  fs.close(file);
  return done;
}

}  // namespace

void DiskReserve::load() {
  const auto entries = runtime_.disk().list(dir_);
  if (!entries) return;
  for (size_t piece = 0; piece < kPieces; ++piece) {
    const auto found = std::ranges::find(*entries, std::to_string(piece), &io::DirEntry::name);
    sizes_[piece] = found == entries->end() ? 0 : found->size;
  }
}

bool DiskReserve::fill(uint64_t bytes, uint64_t room, bool blocks) {
  if (is_filling_) return false;
  const uint64_t each = bytes / kPieces;
  uint64_t added = 0;
  bool fits = true;
  std::vector<size_t> pieces;
  for (size_t piece = 0; piece < kPieces; ++piece) {
    if (sizes_[piece] >= each) continue;
    const uint64_t missing = each - sizes_[piece];
    fits = room >= missing + each;
    if (!fits) break;
    room -= missing;
    if (added >= kReserveAllocateBytes) continue;
    added += missing;
    pieces.push_back(piece);
  }
  if (pieces.empty()) return fits;
  if (blocks) return extending(pieces, each).take(runtime_.disk()) && found_room_ && fits;
  is_filling_ = true;
  extending(pieces, each).begin(files_, dir_, [this](const Status&) { is_filling_ = false; });
  return fits;
}

FileStep DiskReserve::extending(const std::vector<size_t>& numbers, uint64_t bytes) {
  const auto pieces = std::make_shared<std::vector<Piece>>();
  for (const size_t n : numbers) pieces->push_back({n, path(n), sizes_[n], sizes_[n]});
  const auto result = std::make_shared<Status>();
  const auto work = [pieces, result, bytes, dir = dir_, seed = runtime_.random().next()](io::FileSystem& fs) {
    SplitMix64 seeds(seed);
    uint64_t write_budget = kReserveWriteBytes;
    *result = fs.make_dirs(dir);
    for (Piece& piece : *pieces) {
      if (*result && write_budget > 0) *result = extend(fs, piece, bytes, write_budget, seeds.next());
    }
    return Status();
  };
  const auto then = [this, pieces, result] {
    for (const Piece& piece : *pieces) {
      if (sizes_[piece.number] == piece.size_before) sizes_[piece.number] = piece.size;  // unless it was released
    }
    found_room_ = result->code() != ErrorCode::no_space;
    if (!*result && found_room_ && !std::exchange(warned_, true))
      WEIR_WARN("the reserve for a full disk is incomplete: {}", result->error().message());
  };
  return {work, then};
}

bool DiskReserve::release() {
  for (size_t piece = kPieces; piece-- > 0;) {
    if (std::exchange(sizes_[piece], 0) > 0 && runtime_.disk().remove(path(piece))) return true;
  }
  return false;
}

}  // namespace weir::log
