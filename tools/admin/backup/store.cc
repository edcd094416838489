#include "tools/admin/backup/store.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <utility>

#include "base/text/saved_text.h"
#include "tools/admin/client/client.h"
#include "tools/cluster/client_files.h"

namespace weir::backup {
namespace {

class DirectoryStore final : public Store {
 public:
  using Path = std::filesystem::path;
  explicit DirectoryStore(Path root) : root_(std::move(root)) {}

  Status put(const std::string& name, std::string_view bytes) override {
    const Path path = root_ / name;
    TRY(make(path.parent_path()));
    TRY(cluster::write_private_file(path, bytes));
    return sync(path.parent_path());
  }

  Result<std::string> get(const std::string& name, size_t bytes_max) override {
    const Path path = root_ / name;
    auto bytes = read_saved_bytes(path, bytes_max);
    if (bytes) return bytes;
    if (bytes.code() == ErrorCode::invalid_argument)
      return Error::complete(ErrorCode::malformed, "backup", bytes.error().detail);
    return Error::complete(absent(path) ? ErrorCode::not_found : ErrorCode::io_error, "backup", bytes.error().detail);
  }

  Result<std::string> get_range(const StoredObject& object, uint64_t from, size_t bytes) override {
    const Path path = root_ / object.name;
    const int fd = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
    if (fd < 0) return failure(path, "opened");
    std::string out(bytes, '\0');
    const ssize_t got = ::pread(fd, out.data(), bytes, static_cast<off_t>(from));
    const int code = got < 0 ? errno : ENODATA;
    ::close(fd);
    if (got != std::ssize(out)) return failure(path, "read", code);
    return out;
  }

  Result<std::vector<StoredObject>> list(const std::string& folder) override {
    std::vector<StoredObject> objects;
    const Path top = root_ / folder;
    if (absent(top)) return objects;
    TRY(add_if_file(top, objects));
    if (!objects.empty()) return objects;
    std::error_code error;
    for (std::filesystem::recursive_directory_iterator at(top, error), end; !error && at != end; at.increment(error)) {
      if (at->path().filename() == "lost+found") at.disable_recursion_pending();
      TRY(add_if_file(at->path(), objects));
    }
    if (error) return failure(top, "listed", error.value());
    std::ranges::sort(objects, {}, &StoredObject::name);
    return objects;
  }

  Status remove(const std::string& name) override {
    const Path path = root_ / name;
    if (::unlink(path.c_str()) == 0) return sync(path.parent_path());
    return errno == ENOENT ? Status() : failure(path, "removed");
  }

 private:
  Status add_if_file(const Path& path, std::vector<StoredObject>& objects) const {
    struct stat file {};
    if (::stat(path.c_str(), &file) != 0 && errno != ENOENT) return failure(path, "read");
    if (!S_ISREG(file.st_mode)) return {};
    objects.push_back({path.lexically_relative(root_), static_cast<uint64_t>(file.st_size),
                       file.st_mtim.tv_sec * 1000 + file.st_mtim.tv_nsec / 1'000'000});
    return {};
  }

  static bool absent(const Path& path) { return ::access(path.c_str(), F_OK) != 0 && errno == ENOENT; }

  static Error failure(const Path& path, std::string_view verb, int code = errno) {
    return Error::complete(ErrorCode::io_error, "backup",
                           fmt::format("{} cannot be {}: {}. Check the path and its permissions", path.string(), verb,
                                       std::generic_category().message(code)));
  }

  static Status make(const Path& directory) {
    if (!absent(directory)) return {};
    TRY(make(directory.parent_path()));
    if (::mkdir(directory.c_str(), 0700) != 0 && errno != EEXIST) return failure(directory, "created");
    return sync(directory.parent_path());
  }

  static Status sync(const Path& directory) {
    const int fd = ::open(directory.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0) return failure(directory, "opened");
    // Some network file systems cannot sync a directory, and need not.
    Status synced = ::fsync(fd) == 0 || errno == EINVAL ? Status() : failure(directory, "synced");
    ::close(fd);
    return synced;
  }

  const Path root_;
};

class S3Store final : public Store {
 public:
  explicit S3Store(s3::Bucket bucket) : bucket_(std::move(bucket)) {}

  Status put(const std::string& name, std::string_view bytes) override {
    return retried([&] { return bucket_.put(name, bytes); });
  }
  Result<std::string> get(const std::string& name, size_t bytes_max) override {
    return retried([&] { return bucket_.get(name, bytes_max); });
  }
  Result<std::string> get_range(const StoredObject& object, uint64_t from, size_t bytes) override {
    return retried([&] { return bucket_.get_range(object, from, bytes); });
  }
  Status remove(const std::string& name) override {
    return retried([&] { return bucket_.remove(name); });
  }
  Result<std::vector<StoredObject>> list(const std::string& folder) override {
    return retried([&] { return bucket_.list(folder, {.bytes_max = kListingBytesMax}); });
  }

 private:
  static constexpr size_t kListingBytesMax = 1 << 30;  // about five million packs, or 40 TB

  template <class Call>
  auto retried(const Call& call) -> decltype(call()) {
    auto result = call();
    // Until the server has answered, a wrong address or key is likelier than an outage.
    client::Patience patience(bucket_.reached() ? 60'000 : 2'000, 5'000);
    while (!result && error_is_retriable(result.error().code) && patience.pause()) result = call();
    return result;
  }

  s3::Bucket bucket_;
};

}  // namespace

std::unique_ptr<Store> s3_store(s3::Bucket bucket) { return std::make_unique<S3Store>(std::move(bucket)); }

Result<std::unique_ptr<Store>> open_store(const std::string& target) {
  if (target.starts_with("s3://")) {
    TRY_ASSIGN(s3::Bucket bucket, s3::Bucket::open(target));
    return s3_store(std::move(bucket));
  }
  std::error_code error;
  auto root = std::filesystem::absolute(target, error);
  if (error || target.find(":/") != std::string::npos || target.starts_with("s3:"))
    return Error::complete(ErrorCode::invalid_argument, "backup",
                           "the target must be a directory or s3://BUCKET/PREFIX. For a server other than Amazon's, "
                           "also set AWS_ENDPOINT_URL");
  return std::unique_ptr<Store>(std::make_unique<DirectoryStore>(std::move(root)));
}

}  // namespace weir::backup
