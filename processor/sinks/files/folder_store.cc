#include <fcntl.h>
#include <sys/stat.h>

#include <cstdio>
#include <filesystem>

#include "processor/sinks/files/part_store.h"
#include "processor/sinks/open_file.h"

namespace weir::processor {
namespace {

/// Drafts are files that are renamed. No descriptor stays open between calls, and no symbolic link below the table's
/// folder is followed.
class FolderStore final : public PartStore {
 public:
  FolderStore(std::string path, FileAccess access) : path_(std::move(path)), access_(std::move(access)) {}

  size_t workers() const override { return 8; }  // file systems combine syncs that come together

  Status sync(size_t /*worker*/, PartDraft& draft) override {
    Entry at;
    OpenFile file;
    TRY(open_draft(draft, at, file));
    // After a failed sync, the bytes may be gone although the next one succeeds.
    if (::fdatasync(file.get()) != 0)
      return Error(ErrorCode::invalid_producer_epoch, "file", failure(draft.path).detail);
    return draft.durable_bytes > 0 ? Status() : sync_folder(at, draft.path);
  }

  Status publish(size_t /*worker*/, const PartDraft& draft) override {
    TRY(access_.check_written(path_ + "/" + draft.name));
    Entry from, to;
    TRY(find(draft.path, false, from));
    TRY(find(draft.name, true, to));
    const auto rename = [&](unsigned flags) {
      return ::renameat2(from.folder.get(), from.name.c_str(), to.folder.get(), to.name.c_str(), flags) == 0;
    };
    // NFS does not know the flag. Names are unique anyway.
    if (!rename(RENAME_NOREPLACE) && (errno != EINVAL || !rename(0))) return failure(draft.name);
    return sync_folder(to, draft.name);
  }

  Result<bool> exists(size_t /*worker*/, const std::string& name) override {
    Entry at;
    Status found = find(name, false, at);
    if (struct stat file{}; found && ::fstatat(at.folder.get(), at.name.c_str(), &file, AT_SYMLINK_NOFOLLOW) != 0)
      found = failure(name);
    if (found.code() == ErrorCode::not_found) return false;
    if (!found) return found.error();
    TRY(sync_folder(at, name));  // the host that published it may not have synced it
    return true;
  }

  Status touch(size_t /*worker*/, const std::string& name) override {
    TRY(access_.check_written(path_ + "/" + name));
    Entry at;
    OpenFile file;
    TRY(open_file(name, O_WRONLY | O_CREAT, at, file));
    return ::futimens(file.get(), nullptr) == 0 ? sync_folder(at, name) : failure(name);
  }

  Status discard(size_t /*worker*/, const PartDraft& draft) override {
    if (draft.state == PartDraft::State::published) return {};
    Entry at;
    TRY(find(draft.path, false, at));
    std::error_code failed;
    std::filesystem::remove_all(path_ + "/" + draft.path, failed);
    return failed ? failure(draft.path, failed.value()) : Status();
  }

  Result<std::vector<PartDraft>> open(const std::string& tag, const std::string& folder) override {
    Entry own;
    TRY(find(folder, true, own));
    std::vector<PartDraft> left;
    std::error_code failed;
    for (std::filesystem::directory_iterator it(path_, failed), end; !failed && it != end; it.increment(failed))
      if (const std::string name = it->path().filename();
          name.starts_with(kDraftFolderStart + tag) && !folder.starts_with(name))
        left.push_back({name, ""});
    if (failed) return failure("", failed.value());
    return left;
  }

  void tidy(const std::string& folder) override {
    for (size_t end = folder.rfind('/'); end != folder.npos; end = folder.rfind('/', end - 1))
      if (Entry at; find(folder.substr(0, end), false, at)) ::unlinkat(at.folder.get(), at.name.c_str(), AT_REMOVEDIR);
  }

  Result<bool> shares(const std::string& folder) override { return exists(0, folder.substr(0, folder.find('/'))); }

  Status append(const PartDraft& draft, std::string_view bytes) override {
    Entry at;
    OpenFile file;
    TRY(open_draft(draft, at, file));
    if (!file.write_at(draft.bytes, bytes)) return failure(draft.path);
    // NFS reports a failed write when a descriptor is closed.
    const int copy = ::fcntl(file.get(), F_DUPFD_CLOEXEC, 0);
    return copy >= 0 && ::close(copy) == 0 ? Status() : failure(draft.path);
  }

  Result<std::string> read(const PartDraft& draft, int64_t position) override {
    Entry at;
    OpenFile file;
    TRY(open_file(draft.path, O_RDONLY, at, file));
    std::string bytes(static_cast<size_t>(std::min<int64_t>(draft.bytes - position, 1 << 20)), '\0');
    const ssize_t n = ::pread(file.get(), bytes.data(), bytes.size(), position);
    if (n < 0) return failure(draft.path);
    bytes.resize(static_cast<size_t>(n));
    return bytes;
  }

 private:
  struct Entry {
    OpenFile folder;
    std::string name;
  };

  Error failure(const std::string& name, int number = errno) const {
    const std::string path = path_ + (path_.ends_with('/') ? "" : "/") + name;
    if (number == ELOOP || number == ENOTDIR || number == EISDIR || number == ENXIO)
      return {ErrorCode::invalid_config, "file",
              path + (name.empty() ? ": it is a file; to write, 'path' has to name a folder"
                                   : ": a symbolic link or another file is in the way; move it, then resume the job")};
    errno = number;
    Error error = system_error(path);
    if (number == ENOENT || number == ESTALE) error.code = ErrorCode::not_found;
    if (number == ENAMETOOLONG || number == EXDEV || number == EFBIG) error.code = ErrorCode::invalid_config;
    return error;
  }

  Status sync_folder(const Entry& at, const std::string& name) const {
    return ::fsync(at.folder.get()) == 0 || errno == EINVAL ? Status() : failure(name);
  }

  /// The table's folder, without symbolic links.
  Result<std::string> root(bool create) const {
    if (auto found = access_.part_folder(path_); found.code() != ErrorCode::connection_failed) return found;
    std::error_code failed;
    const std::string real = std::filesystem::weakly_canonical(path_, failed);
    if (failed || !create) return failure("", failed ? failed.value() : ENOENT);
    // With `..`, this may be a different folder from the one that was checked.
    if (auto found = access_.part_folder(real); found.code() == ErrorCode::invalid_config) return found;
    std::filesystem::create_directories(real, failed);
    if (failed) return failure("", failed.value());
    return access_.part_folder(path_);
  }

  /// Opens the folder that `path` lies in.
  Status find(const std::string& path, bool create, Entry& out) const {
    constexpr int kFlags = O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC;
    TRY_ASSIGN(const std::string top, root(create));
    if (!out.folder.reset(::open(top.c_str(), kFlags))) return failure("");
    for (size_t from = 0;;) {
      const size_t end = path.find('/', from);
      out.name = path.substr(from, end - from);
      if (out.name == "..") return failure(path, EACCES);
      if (end == path.npos) return {};
      const std::string folder = path.substr(0, end);
      if (create && ::mkdirat(out.folder.get(), out.name.c_str(), 0777) == 0)
        TRY(sync_folder(out, folder));
      else if (create && errno != EEXIST)
        return failure(folder);
      if (!out.folder.reset(::openat(out.folder.get(), out.name.c_str(), kFlags))) return failure(folder);
      from = end + 1;
    }
  }

  /// Gives the file's size.
  Result<int64_t> open_file(const std::string& path, int flags, Entry& at, OpenFile& file) const {
    TRY(find(path, (flags & O_CREAT) != 0, at));
    struct stat found {};
    if (!file.reset(::openat(at.folder.get(), at.name.c_str(), flags | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC, 0644)) ||
        ::fstat(file.get(), &found) != 0)
      return failure(path);
    if (!S_ISREG(found.st_mode)) return failure(path, ENXIO);
    return int64_t{found.st_size};
  }

  Status open_draft(const PartDraft& draft, Entry& at, OpenFile& file) const {
    // An attempt that failed may have left bytes.
    if (draft.bytes == 0 && find(draft.path, false, at)) ::unlinkat(at.folder.get(), at.name.c_str(), 0);
    const auto size = open_file(draft.path, O_WRONLY | (draft.bytes == 0 ? O_CREAT | O_EXCL : 0), at, file);
    if (size ? *size < draft.bytes : size.code() == ErrorCode::not_found)
      return Error(ErrorCode::invalid_producer_epoch, "file", path_ + "/" + draft.path + " was removed or cut short");
    return size ? Status() : size.error();
  }

  const std::string path_;
  const FileAccess access_;
};

}  // namespace

std::unique_ptr<PartStore> make_folder_store(const std::string& path, const FileAccess& access) {
  return std::make_unique<FolderStore>(path, access);
}

}  // namespace weir::processor
