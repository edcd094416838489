#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <sstream>

#include <fmt/format.h>

#include "processor/sinks/target.h"

namespace weir::processor {
namespace {

constexpr size_t kFileTableNameMax = 237;  // with ".jsonl.written.new", the longest name of a file
constexpr off_t kStateFileBytesMax = 64 << 20;

Error system_error(const std::string& what) {
  const int number = errno;
  return {number == ENOSPC || number == EDQUOT ? ErrorCode::no_space : ErrorCode::connection_failed, "file",
          what + ": " + std::strerror(number)};
}

/// Closes its file.
class OpenFile {
 public:
  OpenFile() = default;
  OpenFile(const OpenFile&) = delete;
  OpenFile& operator=(const OpenFile&) = delete;
  ~OpenFile() { reset(-1); }

  /// False if `descriptor` is that of a call that failed; errno stays.
  bool reset(int descriptor) {
    const int number = errno;
    if (descriptor_ >= 0) ::close(descriptor_);
    descriptor_ = descriptor;
    errno = number;
    return descriptor >= 0;
  }
  int get() const { return descriptor_; }

 private:
  int descriptor_ = -1;
};

/// A file with a row on each line. Another file beside it holds the numbers of the last rows and the length of the file
/// with them. What lies behind that was being written when a process ended, and comes again.
///
/// Both are opened relative to the folder that was checked, and never through a link.
class FileTarget final : public Target {
 public:
  FileTarget(const Table& table, FileAccess access)
      : access_(std::move(access)),
        folder_path_(table.outside->option("path")),
        name_(table.name + ".jsonl"),
        state_name_(name_ + ".written") {}

  Result<LastRows> take_over(const TargetWriter& writer) override {
    TRY_ASSIGN(const std::string folder, access_.sink_folder(folder_path_));
    if (!folder_.reset(::open(folder.c_str(), O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)))
      return system_error(folder_path_);
    TRY_ASSIGN(const std::string state, read_state());
    TRY_ASSIGN(const struct stat found, open_regular(name_, O_WRONLY | O_CREAT, file_));
    last_.clear();
    std::string output;
    if (std::istringstream in(state); in >> output >> size_ && output == writer.output) {
      int64_t lane = 0, sequence = 0;
      while (in >> lane >> sequence) last_[lane] = sequence;
    } else if (found.st_nlink > 1 && state.empty()) {
      return not_ours(name_);  // a backup may link to the rows of a job, but then their state is there, too
    } else {
      size_ = found.st_size;  // rows of another job stay
    }
    output_ = writer.output;
    if (::ftruncate(file_.get(), size_) != 0) return system_error(path_of(name_));
    TRY(save_state());  // otherwise the next host could not tell which rows of the first write count
    return last_;
  }

  Status write(std::span<const OutputRow> rows) override {
    std::string lines;
    for (const OutputRow& r : rows) {
      lines.append(r.value).push_back('\n');
      last_[r.lane] = r.sequence;
    }
    for (size_t done = 0; done < lines.size();) {
      const ssize_t n = ::pwrite(file_.get(), lines.data() + done, lines.size() - done,
                                 size_ + static_cast<int64_t>(done));
      if (n < 0 && errno != EINTR) return system_error(path_of(name_));
      if (n > 0) done += static_cast<size_t>(n);
    }
    if (::fdatasync(file_.get()) != 0) return system_error(path_of(name_));
    size_ += static_cast<int64_t>(lines.size());
    return save_state();
  }

 private:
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

  Status save_state() const {
    std::string text = fmt::format("{} {}\n", output_, size_);
    for (const auto& [lane, sequence] : last_) text += fmt::format("{} {}\n", lane, sequence);
    const std::string fresh = state_name_ + ".new";
    ::unlinkat(folder_.get(), fresh.c_str(), 0);  // a crash may have left it
    OpenFile file;
    TRY(open_regular(fresh, O_WRONLY | O_CREAT | O_EXCL, file));
    if (::write(file.get(), text.data(), text.size()) != std::ssize(text) || ::fdatasync(file.get()) != 0)
      return system_error(path_of(fresh));
    if (::renameat(folder_.get(), fresh.c_str(), folder_.get(), state_name_.c_str()) != 0)
      return system_error(path_of(state_name_));
    return {};
  }

  const FileAccess access_;
  const std::string folder_path_, name_, state_name_;
  std::string output_;
  OpenFile folder_, file_;
  int64_t size_ = 0;  // with all rows that are written for certain
  LastRows last_;
};

}  // namespace

MadeTarget make_file_target(const Table& table, const FileAccess& access) {
  if (table.name.find_first_of(std::string_view("/\0", 2)) != std::string::npos ||
      table.name.size() > kFileTableNameMax)
    return Error(ErrorCode::invalid_argument, "file",
                 fmt::format("the table's name is that of its file, so it can have up to {} bytes and no `/` or NUL; "
                             "name the folder in 'path'",
                             kFileTableNameMax));
  return std::unique_ptr<Target>(std::make_unique<FileTarget>(table, access));
}

}  // namespace weir::processor
