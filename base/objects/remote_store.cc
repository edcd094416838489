#include "base/objects/remote_store.h"

#include <fmt/format.h>

#include <chrono>
#include <filesystem>
#include <optional>
#include <utility>

#include "base/objects/pooled_store.h"
#include "base/text/printable.h"

namespace weir::objects {
namespace {

constexpr const char* kPlaceSetting = "weir.remote.storage";
constexpr std::chrono::seconds kFolderCallTimeMax{30};

Error unusable_place(const std::string& why) {
  return Error::complete(ErrorCode::invalid_argument, "store",
                         printable(fmt::format("{} cannot be used: {}", kPlaceSetting, why)));
}

Result<std::optional<s3::HostRole::Kind>> host_role_named(const std::string& role) {
  if (role == "container") return std::optional(s3::HostRole::Kind::container);
  if (role == "instance") return std::optional(s3::HostRole::Kind::instance);
  if (role.empty() || role == "none") return std::optional<s3::HostRole::Kind>();
  return unusable_place(fmt::format("set {}.role to container or instance, or remove it", kPlaceSetting));
}

Result<PoolOptions> bucket_pool(const std::string& place, std::optional<s3::HostRole::Kind> role) {
  auto bucket = s3::Bucket::open(place, kPlaceSetting, role);
  if (!bucket) {
    const std::string hint = role ? "" : fmt::format(". A container's or instance's role needs {}.role", kPlaceSetting);
    return unusable_place(bucket.error().detail + hint);
  }
  return PoolOptions{
      place, [first = std::move(*bucket)] { return make_s3_store({first.with_new_connection()}, {.retries = false}); }};
}

Result<PoolOptions> folder_pool(const std::string& place) {
  // The text is not quoted here, because it may be a URL with a password.
  if (!place.starts_with('/'))
    return unusable_place(
        "write it as s3://BUCKET/PREFIX or as the absolute path of a folder. For a server other than Amazon's, also "
        "set AWS_ENDPOINT_URL");
  const std::filesystem::path path = place.substr(0, place.find_last_not_of('/') + 1);
  std::error_code failed;
  if (!std::filesystem::is_directory(path.parent_path(), failed))
    return unusable_place(
        fmt::format("{} does not lie in a folder that this node can open. Mount the volume, or "
                    "correct the path",
                    place));
  if (std::filesystem::exists(path, failed) && !std::filesystem::is_directory(path, failed))
    return unusable_place(place + " is not a folder. Correct the path");
  return PoolOptions{place, [place] { return make_folder_store(place, std::nullopt); }, kFolderCallTimeMax};
}

}  // namespace

Result<std::shared_ptr<RemoteStore>> open_remote_store(io::Runtime& runtime, const std::string& place,
                                                       const std::string& role) {
  TRY_ASSIGN(const auto host_role, host_role_named(role));
  TRY_ASSIGN(PoolOptions options, place.starts_with("s3://") ? bucket_pool(place, host_role) : folder_pool(place));
  return make_pooled_store(runtime, std::move(options));
}

}  // namespace weir::objects
