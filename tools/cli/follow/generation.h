#pragma once
#include <memory>
#include <string_view>

#include "base/text/line_cutter.h"
#include "tools/cli/follow/log_file.h"
#include "tools/cli/follow/position.h"

namespace weir::follow {

int64_t hash_of(std::string_view bytes);

/// One of the files that a log consists of over time, and how far it is read.
struct Generation {
  enum class Match : uint8_t {
    other,
    shorter,  // a copy that was made before the last lines that were read
    same,
  };

  /// Null after a restart or a truncation, until a file with its content is found.
  std::unique_ptr<LogFile> file;
  LineCutter cutter;
  FilePosition lost;  // the position while there is no file
  bool is_current = false;
  int64_t rotated_ms = 0, grew_ms = 0;

  FilePosition position() const;
  bool is_inode_of(const FileIdentity& identity) const;
  bool begins_as(const LogFile& other) const;
  /// Goes on in `other` if that has what was read so far, and then takes it.
  Match resume_in(std::unique_ptr<LogFile>& other);
  /// Gives up the file, which no longer has this content.
  void detach();
};

}  // namespace weir::follow
