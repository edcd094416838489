#pragma once
#include <map>
#include <string>
#include <vector>

#include "base/util/open_file.h"

namespace weir::objects {

/// Keeps any number of growing texts in one file without a name, which therefore ends with the process.
class Spool {
 public:
  /// `folder` is created; if it is empty, the system's temporary folder is used.
  explicit Spool(std::string folder) : folder_(std::move(folder)) {}

  /// Precondition: the text has at least `position` bytes.
  Status write(const std::string& name, int64_t position, std::string_view bytes);
  /// Several threads may read at a time.
  Result<std::string> read(const std::string& name, int64_t position, int64_t bytes) const;
  void remove(const std::string& name);

 private:
  Status open();

  std::string folder_;
  OpenFile file_;
  std::map<std::string, std::vector<int64_t>> blocks_;  // where they begin, for each text
  std::vector<int64_t> free_blocks_;
  int64_t end_ = 0;
};

}  // namespace weir::objects
