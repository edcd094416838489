#pragma once
#include <memory>
#include <string>

#include "base/util/open_file.h"
#include "processor/state/checkpoint_parts.h"

namespace weir::processor {

/// Keeps parts of a checkpoint in a file until they are stored, for a node that has no memory for them. The file has no
/// name, and lasts as long as any of the parts. It blocks, so it is for a job's thread.
class SpilledParts {
 public:
  explicit SpilledParts(std::string directory) : directory_(std::move(directory)) {}

  /// Returns the function that reads the part back; null if the file cannot be written.
  NewParts::Read keep(ConstBytes part);

 private:
  bool open();

  const std::string directory_;
  const std::shared_ptr<OpenFile> file_ = std::make_shared<OpenFile>();
  int64_t end_ = 0;
};

}  // namespace weir::processor
