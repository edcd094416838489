#include "tools/admin/backup/verify.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace weir::backup {
namespace {

std::string topics_in_pack(const PackContents& contents) {
  std::set<std::string> topics;
  for (const auto& [tp, extent] : contents) topics.insert(tp->topic);
  const size_t shown = std::min<size_t>(topics.size(), 5);
  return fmt::format("records of {}{}", fmt::join(topics.begin(), std::next(topics.begin(), shown), ", "),
                     shown < topics.size() ? fmt::format(" and {} more", topics.size() - shown) : "");
}

class BackupChecker {
 public:
  BackupChecker(Repository& repository, Depth depth) : repository_(repository), depth_(depth) {
    for (const auto& [name, object] : repository.objects()) total_ += object.bytes;
  }

  Result<BackupSummary> check(int64_t number) {
    TRY(repository_.advance("Checking", done_, depth_ == Depth::contents ? total_ : 0, 0));
    const auto manifest = repository_.manifest(number);
    if (!manifest && !concerns_object(manifest.code())) return manifest.error();
    if (!manifest) return BackupSummary{.number = number, .problems = {manifest.error().detail}};
    BackupSummary summary = BackupSummary::of(*manifest);
    auto catalog = catalog_of(*manifest);
    if (catalog && catalog->breaks) summary.breaks = std::move(*catalog->breaks);
    if (!catalog && depth_ == Depth::contents) summary.problems.push_back(catalog.error().detail);
    for (const Blob& piece : manifest->own_state) TRY(check(piece, {}, summary));
    const auto contents = contents_of_packs(*manifest);
    for (size_t i = 0; i < contents.size(); ++i) TRY(check(manifest->packs[i], contents[i], summary));
    return summary;
  }

 private:
  /// One file that the disk cannot read must not hide the others.
  static bool concerns_object(ErrorCode code) { return is_damage(code) || code == ErrorCode::io_error; }

  Status check(const Blob& blob, const PackContents& contents, BackupSummary& summary) {
    const auto [known, is_new] = verdicts_.try_emplace(blob.sha256);
    Status& verdict = known->second;
    if (is_new) verdict = read(blob, contents);
    if (!concerns_object(verdict.code())) return verdict;
    summary.damaged.push_back(blob);
    summary.problems.push_back(fmt::format("{} ({})", verdict.error().detail,
                                           contents.empty() ? "users, jobs and rules" : topics_in_pack(contents)));
    return {};
  }

  Status read(const Blob& blob, const PackContents& contents) {
    TRY(repository_.find(blob));
    if (depth_ == Depth::listing) return {};
    TRY_ASSIGN(const std::string pack, repository_.get(blob));
    for (const auto& [tp, extent] : contents)
      if (!batches_of(pack, *extent, 0)) return fault_of_object(blob.name(), ErrorCode::malformed);
    return repository_.advance("Checking", done_ += blob.bytes, total_, blob.bytes);
  }

  Repository& repository_;
  const Depth depth_;
  std::map<std::string, Status> verdicts_;  // by hash
  int64_t done_ = 0, total_ = 0;
};

}  // namespace

Result<std::vector<BackupSummary>> verify_backups(Repository& repository, const std::vector<int64_t>& numbers,
                                                  Depth depth) {
  BackupChecker checker(repository, depth);
  std::vector<BackupSummary> summaries;
  for (const int64_t number : numbers) {
    TRY_ASSIGN(summaries.emplace_back(), checker.check(number));
  }
  return summaries;
}

}  // namespace weir::backup
