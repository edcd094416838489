#pragma once
#include <set>
#include <string>
#include <vector>

#include "base/text/private_files.h"
#include "base/util/open_file.h"
#include "base/util/result.h"

namespace weir::objects {
struct Confinement;
}

namespace weir::processor {

/// The files of a node that a job may use. Every client can submit a job, so the node decides this, not the script.
struct FileAccess {
  std::string secrets_dir;               // WEIR_SECRETS_DIR; empty: the node has no secrets for jobs
  std::vector<std::string> sink_dirs{};  // weir.sinks.dirs
  bool any_secret = false;               // the job is exempt from the rule about secrets_dir
  bool on_node = true;
  PrivateFiles* private_files = nullptr;  // null: there are none besides those in secrets_dir
  bool serves_others = false;             // other machines reach the node, so only sink_dirs are open to jobs
  std::string store{};                    // weir.remote.storage; it holds the records of all tiered topics

  /// For a SELECT that `weir sql` runs by itself: the secrets folder is that of its own environment.
  static FileAccess of_command();

  /// The path of a secret file, which `option` gives as a name in secrets_dir or as the full path of such a file.
  /// Errors: invalid_config, with the way to move the file.
  Result<std::string> secret_path(const std::string& option, const std::string& file) const;
  /// The folder that a file sink names as its `path`, without symbolic links. Errors: invalid_config if jobs may not
  /// write there; connection_failed if it does not exist, which may change.
  Result<std::string> sink_folder(const std::string& path) const;
  /// The same for part files, whose tables choose the names of folders and files.
  Result<std::string> part_folder(const std::string& path) const;
  /// Errors: invalid_config if a sink may not write this file, because the node uses it or would read it as settings.
  /// The file need not exist.
  Status check_written(const std::string& path) const;

  /// The files that hold the node's settings and secrets at present.
  using Closed = std::set<FileIdentity>;
  Closed closed_files() const;
  /// Opens a regular file or a folder that a table reads. Errors: invalid_config, also if it does not exist.
  Status open_source(const std::string& path, const Closed& closed, OpenFile& out) const;
  /// Errors: invalid_config if jobs may not use s3://BUCKET/PREFIX.
  Status check_s3(const std::string& url) const;
  /// These rules, for the store of a table's folder.
  objects::Confinement confinement() const;

 private:
  bool is_confined() const { return serves_others || !sink_dirs.empty(); }
};

}  // namespace weir::processor
