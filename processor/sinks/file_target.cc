#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <sstream>
#include <thread>

#include <fmt/format.h>

#include "base/util/open_file.h"
#include "processor/expr/text.h"
#include "processor/sinks/target.h"

namespace weir::processor {
namespace {

constexpr size_t kFileTableNameMax = 237;  // with ".jsonl.written.new", the longest name of a file
constexpr off_t kStateFileBytesMax = 64 << 20;
constexpr size_t kFileOutputsMax = 100;  // whose progress is kept
constexpr int kFileLockTries = 5000;     // a millisecond apart

/// The text of TABLE.jsonl.written. Each line has two words: "OUTPUT SIZE" begins the part of an output, "LANE
/// SEQUENCE" is its last row of a lane, and "inode NUMBER" names the file.
struct FileProgress {
  std::vector<std::pair<std::string, LastRows>> outputs;  // the last writer is the first
  int64_t size = 0;                                       // of the file with all rows that are written for certain
  uint64_t inode = 0;                                     // 0: unknown

  static FileProgress parse(const std::string& text) {
    FileProgress out;
    std::istringstream in(text);
    for (std::string word, number; in >> word >> number;) {
      if (word == "inode") {
        std::istringstream(number) >> out.inode;
      } else if (const auto lane = parse_int(word); lane && !out.outputs.empty()) {
        out.outputs.back().second[*lane] = parse_int(number).value_or(0);
      } else {
        if (out.outputs.empty()) out.size = std::max<int64_t>(parse_int(number).value_or(INT64_MAX), 0);
        out.outputs.emplace_back(word, LastRows());
      }
    }
    return out;
  }

  std::string text() const {
    std::string out;
    for (const auto& [output, last] : outputs) {
      out += fmt::format("{} {}\n", output, size);
      for (const auto& [lane, sequence] : last) out += fmt::format("{} {}\n", lane, sequence);
      if (output == outputs.front().first) out += fmt::format("inode {}\n", inode);
    }
    return out;
  }

  const LastRows* find(const std::string& output) const {
    const auto found = std::ranges::find_if(outputs, [&](const auto& one) { return one.first == output; });
    return found == outputs.end() ? nullptr : &found->second;
  }

  void set(const std::string& output, const LastRows& last) {
    std::erase_if(outputs, [&](const auto& one) { return one.first == output; });
    outputs.emplace(outputs.begin(), output, last);
    outputs.resize(std::min(outputs.size(), kFileOutputsMax));
  }
};

/// A file with a row on each line, and another beside it with the FileProgress. The next progress is written as
/// ".new" before its rows, and renamed after them. So while that file exists, what lies beyond the size was being
/// written when a process ended, and comes again.
///
/// The file may be emptied, moved or removed at any time, and other jobs may write to it. So each write opens it
/// again, and locks it. All files are opened relative to the folder that was checked, and never through a link.
class FileTarget final : public Target {
 public:
  FileTarget(const Table& table, FileAccess access)
      : access_(std::move(access)),
        folder_path_(table.outside->option("path")),
        name_(table.name + ".jsonl"),
        state_name_(name_ + ".written"),
        next_name_(state_name_ + ".new") {}

  Result<LastRows> take_over(const TargetWriter& writer) override {
    const bool starts = output_.empty();
    OpenFile file;
    TRY_ASSIGN(FileProgress progress, open_locked(file, starts ? writer.output : ""));
    output_ = writer.output;
    if (const LastRows* known = progress.find(output_)) last_ = *known;
    progress.set(output_, last_);
    TRY(announce(progress));
    TRY(commit());
    return last_;
  }

  Status write(std::span<const OutputRow> rows) override {
    OpenFile file;
    TRY_ASSIGN(FileProgress progress, open_locked(file, ""));
    if (const LastRows* known = progress.find(output_); known && *known != last_)
      return Error(ErrorCode::connection_failed, "file",
                   "another node has written rows of this job to " + path_of(name_));
    char end = '\n';
    if (progress.size > 0 && ::pread(file.get(), &end, 1, progress.size - 1) < 0) return system_error(path_of(name_));
    std::string lines = end == '\n' ? "" : "\n";
    LastRows last = last_;
    for (const OutputRow& r : rows) {
      lines.append(r.value).push_back('\n');
      last[r.lane] = r.sequence;
    }
    progress.size += std::ssize(lines);
    progress.set(output_, last);
    TRY(announce(progress));
    TRY(write_durably(file, name_, lines));
    TRY(commit());
    last_ = std::move(last);
    return {};
  }

 private:
  /// Opens the rows for appending, cuts off a write that did not end, and makes the progress agree with the file.
  /// `starting` is the output whose job starts, if any: a crash of the machine may have lost the mark of its write.
  Result<FileProgress> open_locked(OpenFile& file, const std::string& starting) {
    TRY_ASSIGN(const std::string folder, access_.sink_folder(folder_path_));
    if (!folder_.reset(::open(folder.c_str(), O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)))
      return system_error(folder_path_);
    for (const std::string& name : {name_, state_name_, next_name_}) TRY(access_.check_written(path_of(name)));
    TRY_ASSIGN(struct stat found, open_regular(name_, O_RDWR | O_APPEND | O_CREAT, file));
    // A file system without locks gives another error.
    for (int tries = 0; ::flock(file.get(), LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK; ++tries) {
      if (tries == kFileLockTries)
        return Error(ErrorCode::request_timed_out, "file", "another process holds a lock on " + path_of(name_));
      std::this_thread::sleep_for(std::chrono::milliseconds(1));
    }
    if (::fstat(file.get(), &found) != 0) return system_error(path_of(name_));
    TRY_ASSIGN(const std::string state, read_state());
    // A backup may link to the rows of a job, but then their state is there, too.
    if (found.st_nlink > 1 && state.empty()) return not_ours(name_);
    FileProgress progress = FileProgress::parse(state);
    const bool same_file = !progress.outputs.empty() && (progress.inode == 0 || progress.inode == found.st_ino);
    if (struct stat mark{}; same_file && found.st_size > progress.size &&
                            (progress.outputs.front().first == starting ||
                             ::fstatat(folder_.get(), next_name_.c_str(), &mark, AT_SYMLINK_NOFOLLOW) == 0)) {
      if (::ftruncate(file.get(), progress.size) != 0) return system_error(path_of(name_));
      found.st_size = progress.size;
    }
    const bool agrees = same_file && found.st_size == progress.size;
    progress.size = found.st_size;
    progress.inode = found.st_ino;
    if (agrees || output_.empty()) return progress;
    if (!progress.find(output_)) progress.set(output_, last_);
    TRY(announce(progress));  // otherwise the next host could not tell where the next write began
    TRY(commit());
    return progress;
  }

  std::string path_of(const std::string& name) const { return folder_path_ + "/" + name; }
  Error not_ours(const std::string& name) const {
    return {ErrorCode::invalid_config, "file",
            path_of(name) + " is a link or not a regular file; remove it, or give the table another name"};
  }

  /// Errors: not_found, without O_CREAT.
  Result<struct stat> open_regular(const std::string& name, int flags, OpenFile& file) const {
    // Without O_NONBLOCK, opening a FIFO would wait for its other end.
    if (!file.reset(::openat(folder_.get(), name.c_str(), flags | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC, 0644))) {
      if (errno == ENOENT && (flags & O_CREAT) == 0) return ErrorCode::not_found;
      return errno == ELOOP || errno == ENXIO || errno == EISDIR ? not_ours(name) : system_error(path_of(name));
    }
    struct stat found {};
    if (::fstat(file.get(), &found) != 0) return system_error(path_of(name));
    if (!S_ISREG(found.st_mode)) return not_ours(name);
    return found;
  }

  /// "" if there is none.
  Result<std::string> read_state() const {
    OpenFile file;
    const auto found = open_regular(state_name_, O_RDONLY, file);
    if (found.code() == ErrorCode::not_found) return std::string();
    if (!found) return found.error();
    std::string text(static_cast<size_t>(std::min(found->st_size, kStateFileBytesMax)), '\0');
    if (::read(file.get(), text.data(), text.size()) != std::ssize(text)) return system_error(path_of(state_name_));
    return text;
  }

  Status write_durably(const OpenFile& file, const std::string& name, std::string_view bytes) const {
    while (!bytes.empty()) {
      const ssize_t n = ::write(file.get(), bytes.data(), bytes.size());
      if (n < 0 && errno != EINTR) return system_error(path_of(name));
      if (n > 0) bytes.remove_prefix(static_cast<size_t>(n));
    }
    return ::fdatasync(file.get()) == 0 ? Status() : system_error(path_of(name));
  }

  Status announce(const FileProgress& progress) const {
    ::unlinkat(folder_.get(), next_name_.c_str(), 0);  // a crash may have left it
    OpenFile file;
    TRY(open_regular(next_name_, O_WRONLY | O_CREAT | O_EXCL, file));
    return write_durably(file, next_name_, progress.text());
  }

  Status commit() const {
    if (::renameat(folder_.get(), next_name_.c_str(), folder_.get(), state_name_.c_str()) != 0)
      return system_error(path_of(state_name_));
    // A folder that may only be written to cannot be synced, nor can those of some file systems.
    OpenFile folder;
    const bool synced = folder.reset(::openat(folder_.get(), ".", O_RDONLY | O_CLOEXEC)) && ::fsync(folder.get()) == 0;
    return synced || errno == EACCES || errno == EINVAL ? Status() : system_error(folder_path_);
  }

  const FileAccess access_;
  const std::string folder_path_, name_, state_name_, next_name_;
  std::string output_;  // "" before the first take_over()
  OpenFile folder_;
  LastRows last_;
};

}  // namespace

MadeTarget make_file_target(const TargetSetup& setup) {
  const Table& table = setup.table;
  if (table.name.find_first_of(std::string_view("/\0", 2)) != std::string::npos ||
      table.name.size() > kFileTableNameMax)
    return Error(ErrorCode::invalid_argument, "file",
                 fmt::format("the table's name is that of its file, so it can have up to {} bytes and no `/` or NUL; "
                             "name the folder in 'path'",
                             kFileTableNameMax));
  return std::unique_ptr<Target>(std::make_unique<FileTarget>(table, setup.access));
}

}  // namespace weir::processor
