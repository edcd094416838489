#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <filesystem>
#include <fstream>

#include <fmt/format.h>

#include "processor/sinks/target.h"

namespace weir::processor {
namespace {

Error system_error(const std::string& what) {
  const int number = errno;
  return {number == ENOSPC || number == EDQUOT ? ErrorCode::no_space : ErrorCode::connection_failed, "file",
          what + ": " + std::strerror(number)};
}

/// A file with a row on each line. Another file beside it holds the numbers of the last rows and the length of the file
/// with them. What lies behind that was being written when a process ended, and comes again.
class FileTarget final : public Target {
 public:
  explicit FileTarget(const Table& table) : path_(table.outside->option("path") + "/" + table.name + ".jsonl") {}
  ~FileTarget() override { close_file(); }

  Result<LastRows> take_over(const TargetWriter& writer) override {
    close_file();
    file_ = ::open(path_.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0644);
    if (file_ < 0) return system_error(path_);
    last_.clear();
    size_ = 0;
    std::string output;
    if (std::ifstream in(state_path()); in >> output >> size_ && output == writer.output) {
      int64_t lane = 0, sequence = 0;
      while (in >> lane >> sequence) last_[lane] = sequence;
    } else {
      // Rows of another job stay.
      struct stat found {};
      if (::fstat(file_, &found) != 0) return system_error(path_);
      size_ = found.st_size;
    }
    output_ = writer.output;
    if (::ftruncate(file_, size_) != 0) return system_error(path_);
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
      const ssize_t n = ::pwrite(file_, lines.data() + done, lines.size() - done, size_ + static_cast<int64_t>(done));
      if (n < 0 && errno != EINTR) return system_error(path_);
      if (n > 0) done += static_cast<size_t>(n);
    }
    if (::fdatasync(file_) != 0) return system_error(path_);
    size_ += static_cast<int64_t>(lines.size());
    return save_state();
  }

 private:
  std::string state_path() const { return path_ + ".written"; }

  Status save_state() const {
    std::string text = fmt::format("{} {}\n", output_, size_);
    for (const auto& [lane, sequence] : last_) text += fmt::format("{} {}\n", lane, sequence);
    const std::string fresh = state_path() + ".new";
    const int file = ::open(fresh.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0644);
    if (file < 0) return system_error(fresh);
    const bool written = ::write(file, text.data(), text.size()) == static_cast<ssize_t>(text.size()) &&
                         ::fdatasync(file) == 0;
    const Error error = system_error(fresh);
    ::close(file);
    if (!written) return error;
    if (::rename(fresh.c_str(), state_path().c_str()) != 0) return system_error(state_path());
    return {};
  }
  void close_file() {
    if (file_ >= 0) ::close(file_);
    file_ = -1;
  }

  const std::string path_;
  std::string output_;
  int file_ = -1;
  int64_t size_ = 0;  // with all rows that are written for certain
  LastRows last_;
};

}  // namespace

MadeTarget make_file_target(const Table& table, const std::string& /*secret*/) {
  return std::unique_ptr<Target>(std::make_unique<FileTarget>(table));
}

}  // namespace weir::processor
