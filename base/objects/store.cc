#include "base/objects/store.h"

#include <algorithm>
#include <filesystem>
#include <utility>

namespace weir::objects {

Result<std::vector<Object>> Store::list(const std::string& name) {
  constexpr size_t kListingBytesMax = 1 << 30;  // about five million packs of a backup, or 40 TB
  std::vector<Object> all;
  const auto add = [&](Object object) {
    all.push_back(std::move(object));
    return Status();
  };
  const auto skips = [](const std::string& entry) { return entry == "lost+found"; };
  TRY(walk(name, {.found = add, .skips = skips, .limits = {.bytes_max = kListingBytesMax}}));
  std::ranges::sort(all, {}, &Object::name);
  return all;
}

Result<std::unique_ptr<DraftStore>> open_store(const std::string& place, const S3Options& options) {
  if (place.starts_with("s3://")) {
    std::vector<s3::Bucket> buckets;
    while (buckets.size() < options.workers) {
      TRY_ASSIGN(s3::Bucket bucket, s3::Bucket::open(place));
      buckets.push_back(std::move(bucket));
    }
    return make_s3_store(std::move(buckets), options);
  }
  std::error_code error;
  const std::string path = std::filesystem::absolute(place, error);
  if (error || place.find(":/") != std::string::npos || place.starts_with("s3:"))
    return Error::complete(ErrorCode::invalid_argument, "store",
                           "the target must be a directory or s3://BUCKET/PREFIX. For a server other than Amazon's, "
                           "also set AWS_ENDPOINT_URL");
  return make_folder_store(path, std::nullopt);
}

}  // namespace weir::objects
