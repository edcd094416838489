#include "tools/backup/store.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <utility>

#include "base/text/saved_text.h"
#include "tools/client/client.h"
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

  Result<std::string> get(const std::string& name) override {
    const Path path = root_ / name;
    auto bytes = read_saved_bytes(path, kObjectBytesMax);
    if (bytes) return bytes;
    return Error::complete(absent(path) ? ErrorCode::not_found : ErrorCode::io_error, "backup", bytes.error().detail);
  }

  Result<std::vector<StoredObject>> list(const std::string& folder) override {
    std::vector<StoredObject> objects;
    const Path top = root_ / folder;
    if (absent(top)) return objects;
    std::error_code error;
    for (std::filesystem::recursive_directory_iterator at(top, error), end; !error && at != end; at.increment(error)) {
      if (at->path().filename() == "lost+found") at.disable_recursion_pending();
      struct stat file {};
      if (::stat(at->path().c_str(), &file) != 0 && errno != ENOENT) return failure(at->path(), "read");
      if (!S_ISREG(file.st_mode)) continue;
      objects.push_back({at->path().lexically_relative(root_), static_cast<uint64_t>(file.st_size),
                         file.st_mtim.tv_sec * 1000 + file.st_mtim.tv_nsec / 1'000'000});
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
  Result<std::string> get(const std::string& name) override {
    return retried([&] { return bucket_.get(name, kObjectBytesMax); });
  }
  Status remove(const std::string& name) override {
    return retried([&] { return bucket_.remove(name); });
  }
  Result<std::vector<StoredObject>> list(const std::string& folder) override {
    return retried([&] { return bucket_.list(folder); });
  }

 private:
  template <class Call>
  auto retried(const Call& call) -> decltype(call()) {
    auto result = call();
    // Until the server has answered, a wrong address is likelier than an outage.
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
