#pragma once
#include <optional>
#include <string>
#include <string_view>

#include "base/io/disk.h"
#include "base/util/uuid.h"

/// Records that a node does not recognise, or cannot use, are not erased. They go to a directory `NAME.N-stray` in the
/// log directory, which only an operator removes (format.md §12). Everything here blocks; errors are the disk's.
namespace weir::log {

/// The next step, for log lines about records that were set aside.
inline constexpr const char* kStrayAdvice =
    "`weir dump` reads the segments there. Remove the directory once nobody needs them (docs/operations.md)";

inline bool is_stray(std::string_view name) { return name.ends_with("-stray"); }
/// A path for what is set aside from the directory `dir`. Nothing exists there yet.
Result<std::string> stray_path(io::Disk& disk, const std::string& dir);
/// Renames the directory `dir`, and logs that with the reason. The caller syncs its parent.
Status set_directory_aside(io::Disk& disk, const std::string& dir, std::string_view why);
/// Copies the bytes [from, end) of `file` to a new file at `path`, and syncs that.
Status copy_aside(io::Disk& disk, io::FileId file, FilePos from, FilePos end, const std::string& path);

/// The topic that `partition.metadata` names in the directory of a log; none if the file cannot be read.
std::optional<Uuid> topic_of_directory(io::Disk& disk, const std::string& dir);
/// Whether `named` is another topic than `id`, and not just a damaged copy of it: that file has no checksum.
bool is_other_topic(const Uuid& named, const Uuid& id);

}  // namespace weir::log
