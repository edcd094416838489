#pragma once
#include <filesystem>
#include <string>

#include "base/util/open_file.h"

namespace weir::processor {

/// Follows a path one name at a time, and keeps its end open. So what the caller learns about the way and the end holds
/// for the file that it then reads, however links and folders change meanwhile. Blocks.
class PathWalk {
 public:
  /// With `as_everybody`, the walk ends in the first folder that some user of the machine may not enter.
  PathWalk(const std::string& path, bool as_everybody);

  /// Absolute, and without links as far as the walk has come.
  const std::filesystem::path& real() const { return real_; }
  /// The folder in which a walk as everybody has ended; empty if there is none.
  const std::string& closed_folder() const { return closed_folder_; }
  /// The errno that has ended the walk; 0 if it has reached the end of the path.
  int failure() const { return failure_; }

  // The rest is about the end of the path. Precondition: failure() is 0.
  bool is_folder() const;
  bool is_regular_file() const;
  /// Whether the mode and the POSIX ACL let every user read it, and also enter it if it is a folder.
  bool everybody_reads() const;
  /// A name that leads to it for as long as this object exists.
  std::string handle() const;

 private:
  bool allows_everybody(unsigned permissions) const;
  unsigned mode() const;
  /// Returns the target if `name` is a link, and then stays where it is.
  std::filesystem::path step(const std::filesystem::path& name);

  const bool as_everybody_;
  OpenFile here_;
  std::filesystem::path real_;
  std::string closed_folder_;
  int failure_ = 0;
};

}  // namespace weir::processor
