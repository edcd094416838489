#include "tools/cluster/local_store.h"

#include <algorithm>
#include <filesystem>

#include <fmt/format.h>

namespace weir::cluster {
namespace {

constexpr const char* kHiddenSuffix = ".away";

Status outcome_of_move(const std::error_code& code, const std::string& from, const std::string& to) {
  if (!code) return {};
  return Error::complete(ErrorCode::io_error, "local cluster",
                         fmt::format("{} cannot be moved to {}: {}", from, to, code.message()));
}

}  // namespace

std::string store_folder(const std::string& dir) {
  std::error_code code;
  const std::filesystem::path whole = std::filesystem::absolute(dir, code);
  const std::filesystem::path plain = std::filesystem::weakly_canonical(whole, code);
  return ((code ? whole : plain) / "store").string();
}

bool uses_store_folder(const LocalCluster& cluster) {
  const std::string folder = store_folder(cluster.dir());
  return std::ranges::all_of(cluster.nodes(), [&](int node) { return cluster.properties(node)[kStoreKey] == folder; });
}

Status hide_store(const std::string& dir) {
  const std::string folder = store_folder(dir), hidden = folder + kHiddenSuffix;
  std::error_code code;
  std::filesystem::rename(folder, hidden, code);
  return outcome_of_move(code, folder, hidden);
}

Status put_store_back(const std::string& dir) {
  using std::filesystem::copy_options;
  const std::string folder = store_folder(dir), hidden = folder + kHiddenSuffix;
  std::error_code code;
  if (!std::filesystem::exists(hidden, code)) return {};
  // An upload that was under way may have made the folder again, and its node may count on that object.
  if (std::filesystem::exists(folder, code)) {
    std::filesystem::copy(folder, hidden, copy_options::recursive | copy_options::skip_existing, code);
    TRY(outcome_of_move(code, folder, hidden));
    std::filesystem::remove_all(folder, code);
  }
  std::filesystem::rename(hidden, folder, code);
  return outcome_of_move(code, hidden, folder);
}

}  // namespace weir::cluster
