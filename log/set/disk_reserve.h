#pragma once
#include <array>
#include <cstdint>
#include <string>
#include <vector>

#include "base/io/runtime.h"
#include "log/segment/file_step.h"

namespace weir::log {

/// Files that only occupy room, which the node releases for its own writes when the disk is full.
///
/// The room is released in pieces, because the program that filled the disk may take whatever is left over. Each piece
/// is a file, since btrfs frees nothing when a part of an extent is cut off. Nothing is synced or read.
class DiskReserve {
 public:
  static constexpr size_t kPieces = 16;

  DiskReserve(io::Runtime& runtime, io::FileWork& files, std::string dir)
      : runtime_(runtime), files_(files), dir_(std::move(dir)) {}

  /// Finds the pieces that an earlier process has left.
  void load();
  /// Grows towards `bytes`, and takes at most `room` less one piece. Returns false if it lacks room for that size.
  /// Where the pieces are large or have to be written, that takes several calls.
  /// Only if it `blocks` does the result include what the file system says.
  bool fill(uint64_t bytes, uint64_t room, bool blocks);
  /// Deletes one piece, and blocks. Returns false if none is left.
  bool release();

 private:
  std::string path(size_t piece) const { return dir_ + "/" + std::to_string(piece); }
  FileStep extending(const std::vector<size_t>& numbers, uint64_t bytes);

  io::Runtime& runtime_;
  io::FileWork& files_;
  const std::string dir_;
  std::array<uint64_t, kPieces> sizes_{};
  bool warned_ = false;
  bool is_filling_ = false;
  bool found_room_ = true;  // the last time that it was extended
};

}  // namespace weir::log
