#pragma once
#include <cstdint>
#include <string>
#include <vector>

/// What a follower saves. A hash is XXH3 with 64 bits.
namespace weir::follow {

/// How far one file was read, and how to find it again under another name, as a copy or in gzip.
struct FilePosition {
  int64_t inode = 0, created_ns = 0;
  int64_t head_bytes = 0, head_hash = 0;
  int64_t offset = 0, tail_hash = 0;
  int64_t seen_bytes = 0;   // its last known size
  bool is_current = false;  // It had the log's own name.

  bool operator==(const FilePosition&) const = default;
  template <class V>
  void fields(V& v) const {
    v.field("inode", inode).field("created_ns", created_ns).field("head_bytes", head_bytes);
    v.field("head_hash", head_hash).field("offset", offset).field("tail_hash", tail_hash);
    v.field("seen_bytes", seen_bytes).field("is_current", is_current);
  }
};

/// A rotated file that was read to its end, or that was there before the log was first followed.
struct PastFile {
  int64_t head_hash = 0;
  bool was_read = false;

  bool operator==(const PastFile&) const = default;
  template <class V>
  void fields(V& v) const {
    v.field("head_hash", head_hash).field("was_read", was_read);
  }
};

struct LogPosition {
  std::vector<FilePosition> files;  // the oldest first
  std::vector<PastFile> past;
  bool has_begun = false;

  bool operator==(const LogPosition&) const = default;
  template <class V>
  void fields(V& v) const {
    v.field("files", files).field("past", past).field("has_begun", has_begun);
  }
};

}  // namespace weir::follow
