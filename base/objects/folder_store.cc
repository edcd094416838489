#include <dirent.h>
#include <fcntl.h>
#include <sys/stat.h>

#include <algorithm>
#include <cstdio>
#include <filesystem>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "base/objects/store.h"
#include "base/util/check.h"
#include "base/util/rng.h"

namespace weir::objects {
namespace {

/// Drafts are files that are renamed. No descriptor stays open between calls. With a confinement, no write follows a
/// symbolic link below the folder.
class FolderStore final : public DraftStore {
 public:
  FolderStore(std::string path, std::optional<Confinement> confinement)
      : path_(std::move(path)), confinement_(std::move(confinement)) {}

  Status put(const std::string& name, std::string_view bytes) override {
    return replace(name, [&](const OpenFile& file) { return file.write_at(0, bytes) && ::fsync(file.get()) == 0; });
  }

  Result<std::string> get(const std::string& name, size_t bytes_max) override {
    const std::string path = path_of(name);
    OpenFile file;
    TRY_ASSIGN(const uint64_t size, open_regular(path, file));
    if (size > bytes_max)
      return Error::complete(ErrorCode::malformed, "file", fmt::format("{} has more than {} bytes", path, bytes_max));
    std::string out(size, '\0');
    if (!file.read_at(0, out)) return unreadable(path);
    return out;
  }

  Result<std::string> get_range(const Object& object, uint64_t from, size_t bytes) override {
    const std::string path = path_of(object.name);
    OpenFile file;
    TRY(open_to_read(path, file));
    std::string out(bytes, '\0');
    struct stat status {};
    if (!file.read_at(static_cast<int64_t>(from), out) || ::fstat(file.get(), &status) != 0) return unreadable(path);
    const Object present = object_of(object.name, status);
    const bool is_as_listed = object.etag.empty() || (present.etag == object.etag && present.bytes == object.bytes);
    if (out.size() == bytes && is_as_listed) return out;
    return Error::complete(ErrorCode::not_found, "file", path + " has changed since it was listed");
  }

  Status walk(const std::string& name, const Walk& walk) override { return walk_from(name, 0, walk); }

  Status remove(const std::string& name) override {
    Entry at;
    Status removed = find(name, false, at);
    if (removed) removed = ::unlinkat(at.folder.get(), at.name.c_str(), 0) == 0 ? sync_folder(at) : failure(at.path);
    return removed.code() == ErrorCode::not_found ? Status() : removed;
  }

  size_t workers() const override { return 8; }  // file systems combine syncs that come together

  Status sync(size_t /*worker*/, Draft& draft) override {
    Entry at;
    OpenFile file;
    TRY(open_draft(draft, at, file));
    // After a failed sync, the bytes may be gone although the next one succeeds.
    if (::fdatasync(file.get()) != 0) return Error(ErrorCode::invalid_producer_epoch, "file", failure(at.path).detail);
    return draft.durable_bytes > 0 ? Status() : sync_folder(at);
  }

  Status publish(size_t /*worker*/, const Draft& draft) override {
    TRY(check_written(draft.name));
    Entry from, to;
    TRY(find(draft.path, false, from));
    TRY(find(draft.name, true, to));
    const auto rename = [&](unsigned flags) {
      return ::renameat2(from.folder.get(), from.name.c_str(), to.folder.get(), to.name.c_str(), flags) == 0;
    };
    // NFS does not know the flag. Names are unique anyway.
    if (!rename(RENAME_NOREPLACE) && (errno != EINVAL || !rename(0))) return failure(to.path);
    return sync_folder(to);
  }

  Result<bool> exists(size_t /*worker*/, const std::string& name) override {
    Entry at;
    Status found = find(name, false, at);
    if (struct stat file{}; found && ::fstatat(at.folder.get(), at.name.c_str(), &file, AT_SYMLINK_NOFOLLOW) != 0)
      found = failure(at.path);
    if (found.code() == ErrorCode::not_found) return false;
    if (!found) return found.error();
    TRY(sync_folder(at));  // the writer that published it may not have synced it
    return true;
  }

  Status touch(size_t /*worker*/, const std::string& name) override {
    TRY(check_written(name));
    Entry at;
    OpenFile file;
    TRY(open_file(name, O_WRONLY | O_CREAT, at, file));
    return ::futimens(file.get(), nullptr) == 0 ? sync_folder(at) : failure(at.path);
  }

  Status discard(size_t /*worker*/, const Draft& draft) override {
    if (draft.state == Draft::State::published) return {};
    Entry at;
    TRY(find(draft.path, false, at));
    std::error_code failed;
    std::filesystem::remove_all(at.path, failed);
    return failed ? failure(at.path, failed.value()) : Status();
  }

  Result<std::vector<Draft>> open(const std::string& folder, const std::string& path_start,
                                  const std::string& /*name_start*/) override {
    Entry own;
    TRY(find(folder, true, own));
    std::vector<Draft> left;
    std::error_code failed;
    for (std::filesystem::directory_iterator it(path_, failed), end; !failed && it != end; it.increment(failed))
      if (const std::string name = it->path().filename(); name.starts_with(path_start) && !folder.starts_with(name))
        left.push_back({name});
    if (failed) return failure(path_of(""), failed.value());
    return left;
  }

  void tidy(const std::string& folder) override {
    for (size_t end = folder.rfind('/'); end != folder.npos; end = folder.rfind('/', end - 1))
      if (Entry at; find(folder.substr(0, end), false, at)) ::unlinkat(at.folder.get(), at.name.c_str(), AT_REMOVEDIR);
  }

  Result<bool> shares(const std::string& folder) override { return exists(0, folder.substr(0, folder.find('/'))); }

  Status append(const Draft& draft, std::string_view bytes) override {
    CHECK(draft.state < Draft::State::sealed, "a sealed draft does not grow", draft.path);
    Entry at;
    OpenFile file;
    TRY(open_draft(draft, at, file));
    if (!file.write_at(draft.bytes, bytes)) return failure(at.path);
    // NFS reports a failed write when a descriptor is closed.
    const int copy = ::fcntl(file.get(), F_DUPFD_CLOEXEC, 0);
    return copy >= 0 && ::close(copy) == 0 ? Status() : failure(at.path);
  }

  Result<std::string> read(const Draft& draft, int64_t position) override {
    CHECK(position >= 0 && position < draft.bytes, "a read stays within the draft", draft.path, position);
    Entry at;
    OpenFile file;
    TRY(open_file(draft.path, O_RDONLY, at, file));
    std::string bytes(static_cast<size_t>(std::min<int64_t>(draft.bytes - position, 1 << 20)), '\0');
    if (!file.read_at(position, bytes)) return failure(at.path);
    return bytes;
  }

  Status put_chain(const std::string& name, const BufferChain& bytes) override {
    return replace(name, [&](const OpenFile& file) {
      int64_t position = 0;
      for (const Buffer& buffer : bytes) {
        if (!file.write_at(position, {reinterpret_cast<const char*>(buffer.data()), buffer.size()})) return false;
        position += static_cast<int64_t>(buffer.size());
      }
      if (::fsync(file.get()) != 0) return false;
      drop_from_cache(file);
      return true;
    });
  }

  Result<std::string> get_up_to(const std::string& name, uint64_t from, size_t bytes_max) override {
    const std::string path = path_of(name);
    OpenFile file;
    TRY_ASSIGN(const uint64_t size, open_regular(path, file, ". Move it away"));
    std::string out(std::min<uint64_t>(bytes_max, size - std::min(from, size)), '\0');
    ::posix_fadvise(file.get(), 0, 0, POSIX_FADV_RANDOM);  // what the kernel read ahead would be dropped unused
    if (!file.read_at(static_cast<int64_t>(from), out)) return unreadable(path);
    drop_from_cache(file);
    return out;
  }

  Result<std::vector<std::string>> names_after(const std::string& folder, const std::string& after,
                                               size_t count_max) override {
    CHECK(!confinement_, "a confined folder is listed by walk()", path_);
    const std::string path = path_of(folder);
    const std::unique_ptr<DIR, int (*)(DIR*)> entries(::opendir(path.c_str()), ::closedir);
    if (!entries && errno == ENOENT) return std::vector<std::string>();
    if (!entries) return unreadable(path);
    std::set<std::string> first;
    for (;;) {
      errno = 0;
      const dirent* entry = ::readdir(entries.get());
      if (entry == nullptr && errno != 0) return unreadable(path);
      if (entry == nullptr) return std::vector<std::string>(first.begin(), first.end());
      const std::string_view name = entry->d_name;
      if (entry->d_type == DT_DIR || name == "." || name == ".." || name <= after) continue;
      first.emplace(name);
      if (first.size() > count_max) first.erase(std::prev(first.end()));
    }
  }

 private:
  static constexpr int kDepthMax = 32;

  struct Entry {
    OpenFile folder;
    std::string name;  // in that folder
    std::string path;
  };

  static std::string below(const std::string& folder, const std::string& name) {
    return folder.empty() || folder.ends_with('/') ? folder + name : folder + "/" + name;
  }
  std::string path_of(const std::string& name) const { return below(path_, name); }

  static Object object_of(const std::string& name, const struct stat& status) {
    const WallMillis modified = status.st_mtim.tv_sec * 1000 + status.st_mtim.tv_nsec / 1'000'000;
    return {name, static_cast<uint64_t>(status.st_size), modified, std::to_string(modified)};
  }

  static Error command_failure(const std::string& path, const char* verb, int number) {
    const char* advice = number == ENOSPC || number == EDQUOT ? "Free some space"
                                                              : "Check the path and its permissions";
    return Error::complete(
        number == ENOENT ? ErrorCode::not_found : ErrorCode::io_error, "file",
        fmt::format("{} cannot be {}: {}. {}", path, verb, std::generic_category().message(number), advice));
  }

  /// The error of a call that changes the folder. With a confinement, it is retriable if it may pass.
  Error failure(const std::string& path, int number = errno) const {
    if (!confinement_) return command_failure(path, "written", number);
    if (number == ELOOP || number == ENOTDIR || number == EISDIR || number == ENXIO)
      return {ErrorCode::invalid_config, "file",
              path + (path == path_of("")
                          ? ": it is a file; to write, 'path' has to name a folder"
                          : ": a symbolic link or another file is in the way; move it, then resume the job")};
    errno = number;
    Error error = system_error(path);
    if (number == ENOENT || number == ESTALE) error.code = ErrorCode::not_found;
    if (number == ENAMETOOLONG || number == EXDEV || number == EFBIG) error.code = ErrorCode::invalid_config;
    return error;
  }

  /// The error of a read, which is never retriable.
  Error unreadable(const std::string& path, const std::string& why) const {
    if (confinement_) return {ErrorCode::invalid_config, "file", path + " cannot be read: " + why};
    return Error::complete(ErrorCode::io_error, "file", path + " cannot be read: " + why);
  }
  Error unreadable(const std::string& path, int number = errno) const {
    return confinement_ ? unreadable(path, std::generic_category().message(number))
                        : command_failure(path, "read", number);
  }

  static void drop_from_cache(const OpenFile& file) { ::posix_fadvise(file.get(), 0, 0, POSIX_FADV_DONTNEED); }

  /// `fill` writes and syncs a draft, which then gets the name. If it returns false, errno says why.
  Status replace(const std::string& name, const std::function<bool(const OpenFile&)>& fill) const {
    TRY(check_written(name));
    const std::string draft = fmt::format("{}.{:06x}", name, system_random_seed() >> 40);
    Entry at;
    OpenFile file;
    TRY(open_file(draft, O_WRONLY | O_CREAT | O_EXCL, at, file));
    const std::string file_name = at.name.substr(0, at.name.rfind('.'));
    if (fill(file) && ::renameat(at.folder.get(), at.name.c_str(), at.folder.get(), file_name.c_str()) == 0)
      return sync_folder(at);
    const int number = errno;
    ::unlinkat(at.folder.get(), at.name.c_str(), 0);
    return failure(path_of(name), number);
  }

  Status check_written(const std::string& name) const {
    return confinement_ ? confinement_->check_written(path_of(name)) : Status();
  }

  Status open_to_read(const std::string& path, OpenFile& out) const {
    if (confinement_) return confinement_->open_to_read(path, out);
    return out.reset(::open(path.c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC)) ? Status() : unreadable(path);
  }

  /// Returns the file's size. `advice` ends the error for anything but a regular file.
  Result<uint64_t> open_regular(const std::string& path, OpenFile& out, const std::string& advice = "") const {
    TRY(open_to_read(path, out));
    struct stat status {};
    if (::fstat(out.get(), &status) != 0) return unreadable(path);
    if (!S_ISREG(status.st_mode)) return unreadable(path, "it is not a regular file" + advice);
    return static_cast<uint64_t>(status.st_size);
  }

  Status walk_from(const std::string& name, int depth, const Walk& walk) const {
    const std::string path = path_of(name);
    std::error_code failed;
    struct stat status {};
    if (::stat(path.c_str(), &status) != 0 && !confinement_) return errno == ENOENT ? Status() : unreadable(path);
    const bool is_file = S_ISREG(status.st_mode);
    // A confinement judges everything that is not a file. A command passes over all but real folders.
    if (!confinement_ && !is_file &&
        (!S_ISDIR(status.st_mode) || (depth > 0 && std::filesystem::is_symlink(path, failed))))
      return {};
    OpenFile opened;
    if (!is_file || depth == 0) TRY(open_to_read(path, opened));  // other files are checked when they are read
    if (is_file) return walk.found(object_of(name, status));
    if (depth > kDepthMax)
      return unreadable(path, "it is more than 32 folders deep; look for a symbolic link that forms a loop");
    // By now, `path` may lead to another folder than the one that was checked.
    const std::string checked = confinement_ ? "/proc/self/fd/" + std::to_string(opened.get()) : path;
    for (std::filesystem::directory_iterator it(checked, failed), end; !failed && it != end; it.increment(failed)) {
      const std::string entry = it->path().filename();
      if (!walk.skips(entry)) TRY(walk_from(below(name, entry), depth + 1, walk));
      TRY(walk.on_entry());
    }
    return failed ? unreadable(path, failed.value()) : Status();
  }

  Status sync_folder(const Entry& at) const {
    OpenFile folder;
    if (!folder.reset(::openat(at.folder.get(), ".", O_RDONLY | O_CLOEXEC))) return failure(at.path);
    // Some network file systems cannot sync a folder, and need not.
    return ::fsync(folder.get()) == 0 || errno == EINVAL ? Status() : failure(at.path);
  }

  /// The confined folder, without symbolic links.
  Result<std::string> real_root(bool create) const {
    if (auto found = confinement_->real_folder(path_); found.code() != ErrorCode::connection_failed) return found;
    std::error_code failed;
    const std::string real = std::filesystem::weakly_canonical(path_, failed);
    if (failed || !create) return failure(path_of(""), failed ? failed.value() : ENOENT);
    // With `..`, this may be a different folder from the one that was checked.
    if (auto found = confinement_->real_folder(real); found.code() == ErrorCode::invalid_config) return found;
    std::filesystem::create_directories(real, failed);
    if (failed) return failure(path_of(""), failed.value());
    return confinement_->real_folder(path_);
  }

  /// Opens the folder that `name` lies in, one step at a time: from the confined folder, or else from `/`.
  Status find(const std::string& name, bool create, Entry& out) const {
    const int flags = O_PATH | O_DIRECTORY | O_CLOEXEC | (confinement_ ? O_NOFOLLOW : 0);
    const std::string path = path_of(name);
    TRY_ASSIGN(const std::string top, confinement_ ? real_root(create) : Result<std::string>(std::string("/")));
    if (!out.folder.reset(::open(top.c_str(), flags))) return failure(path_of(""));
    for (size_t from = confinement_ ? path.size() - name.size() : path.find_first_not_of('/');;) {
      const size_t end = path.find('/', from);
      out.name = path.substr(from, end - from);
      out.path = path.substr(0, end);
      if (confinement_ && out.name == "..") return failure(path, EACCES);
      if (end == path.npos) return {};
      if (create && ::faccessat(out.folder.get(), out.name.c_str(), F_OK, 0) != 0) {
        if (::mkdirat(out.folder.get(), out.name.c_str(), confinement_ ? 0777 : 0700) != 0 && errno != EEXIST)
          return failure(out.path);
        TRY(sync_folder(out));
      }
      if (!out.folder.reset(::openat(out.folder.get(), out.name.c_str(), flags))) return failure(out.path);
      from = std::min(path.find_first_not_of('/', end), path.size());
    }
  }

  /// Gives the file's size.
  Result<int64_t> open_file(const std::string& name, int flags, Entry& at, OpenFile& file) const {
    TRY(find(name, (flags & O_CREAT) != 0, at));
    flags |= O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC;
    struct stat found {};
    if (!file.reset(::openat(at.folder.get(), at.name.c_str(), flags, confinement_ ? 0644 : 0600)) ||
        ::fstat(file.get(), &found) != 0)
      return failure(at.path);
    if (!S_ISREG(found.st_mode)) return failure(at.path, ENXIO);
    return int64_t{found.st_size};
  }

  Status open_draft(const Draft& draft, Entry& at, OpenFile& file) const {
    // An attempt that failed may have left bytes.
    if (draft.bytes == 0 && find(draft.path, false, at)) ::unlinkat(at.folder.get(), at.name.c_str(), 0);
    const auto size = open_file(draft.path, O_WRONLY | (draft.bytes == 0 ? O_CREAT | O_EXCL : 0), at, file);
    if (size ? *size < draft.bytes : size.code() == ErrorCode::not_found)
      return Error(ErrorCode::invalid_producer_epoch, "file", path_of(draft.path) + " was removed or cut short");
    return size ? Status() : size.error();
  }

  const std::string path_;
  const std::optional<Confinement> confinement_;
};

}  // namespace

std::unique_ptr<DraftStore> make_folder_store(std::string path, std::optional<Confinement> confinement) {
  return std::make_unique<FolderStore>(std::move(path), std::move(confinement));
}

}  // namespace weir::objects
