#include "processor/sinks/files/file_list.h"

#include <algorithm>
#include <cstring>
#include <filesystem>

#include <re2/re2.h>

#include "base/service/fault_scope.h"
#include "base/text/url_text.h"
#include "processor/table/file_options.h"

namespace weir::processor {
namespace {

constexpr size_t kListedFilesMax = 100'000, kListedEntriesMax = 500'000, kListedPathBytesMax = 32 << 20;
constexpr std::string_view kS3Scheme = "s3://";

Error unreadable_path(const std::string& path, const std::string& why) {
  return {ErrorCode::invalid_config, "file", path + " cannot be read: " + why};
}

/// Drafts, checksums and success files; also the progress of a TABLE.jsonl. `_day=1` is a partition, and so is
/// whatever begins with a column of PARTITIONED BY and `=`.
bool holds_no_rows(const Table& table, const std::string& name) {
  const auto is_of = [&](const std::string& column) { return path_decode(name).starts_with(column + "="); };
  if (std::ranges::any_of(table.partition_columns, is_of)) return false;
  return name.starts_with('.') || (name.starts_with('_') && name.find('=') == std::string::npos) ||
         name.ends_with(".jsonl.written") || name == "lost+found";
}

/// What precedes the name of an object in a path: "/" or "s3://BUCKET/".
std::string root_of_path(const std::string& path) {
  return path.starts_with(kS3Scheme) ? path.substr(0, path.find('/', kS3Scheme.size())) + "/" : "/";
}
std::string object_name_in(const std::string& path) {
  return path.substr(std::min(root_of_path(path).size(), path.size()));
}

}  // namespace

std::string ListedFile::plain_path() const { return "/" + object_name_in(path); }

Error file_has_changed(const ListedFile& file) {
  return {ErrorCode::invalid_config, "file",
          file.path + " has changed since the reading began; put the old file back, or start over once it is complete"};
}

/// Collects the files that 'source.path.regex-pattern' matches, within the limits.
class TableFiles::Choice {
 public:
  explicit Choice(const OutsideTable& table)
      : table_(table), pattern_(table.option("source.path.regex-pattern"), RE2::Quiet) {}

  Status count_entry() {
    if (++entries_ <= kListedEntriesMax && files.size() <= kListedFilesMax && path_bytes_ <= kListedPathBytesMax)
      return {};
    return unreadable_path(
        table_.option("path"),
        "it has more than 100,000 files, 500,000 entries or 32 MiB of paths; read one of its folders at a time");
  }
  /// A folder that matches brings all its files. Returns whether the file is chosen.
  bool offer(const ListedFile& file) {
    std::string path = file.plain_path();
    while (!path.empty() && !pattern_.pattern().empty() && !RE2::FullMatch(path, pattern_))
      path.resize(path.rfind('/'));
    if (path.empty()) {
      has_unmatched = true;
      return false;
    }
    path_bytes_ += file.path.size();
    files.push_back(file);
    return true;
  }

  bool has_entries() const { return entries_ > 0; }

  std::vector<ListedFile> files;
  bool has_unmatched = false;
  std::string example;  // an unmatched file that may be read

 private:
  const OutsideTable& table_;
  const RE2 pattern_;
  size_t entries_ = 0, path_bytes_ = 0;
};

Status TableFiles::check_stop() {
  // A new piece of work, or a large file would look like a step that never ends.
  if (const auto scope = ++checks_ % 256 == 0 ? service::FaultScope::current() : nullptr) (void)scope->attempt([] {});
  return stop_.stop_requested() ? Status(ErrorCode::cancelled) : Status();
}

Result<std::vector<ListedFile>> TableFiles::list() {
  const std::string& given = table_.outside->option("path");
  Choice out(*table_.outside);
  std::error_code ignored;
  std::string path = s3_url(given);
  const bool is_local = path.empty();
  if (is_local) path = std::filesystem::absolute(local_path(given), ignored);
  while (path.size() > 1 && path.ends_with('/')) path.pop_back();
  TRY(open_store_of(path));
  const auto check_readable = [this](const ListedFile& f) { return store_->get_range({object_name_in(f.path)}, 0, 0); };
  const auto offer = [&](const objects::Object& object) {
    const ListedFile file{root_of_path(path) + object.name, object.bytes, object.modified, object.etag};
    if (!out.offer(file) && out.example.empty() && check_readable(file)) out.example = file.plain_path();
    return Status();
  };
  const auto skips = [this](const std::string& name) { return holds_no_rows(table_, name); };
  const auto on_entry = [&]() -> Status {
    TRY(check_stop());
    return out.count_entry();
  };
  TRY(store_->walk(object_name_in(path), {offer, skips, on_entry, {.count_max = kListedEntriesMax}}));
  if (!is_local && !out.has_entries())
    return unreadable_path(path, "there is no such object, and none below it; check 'path'");
  if (out.files.empty() && out.has_unmatched)
    return unreadable_path(given, "'source.path.regex-pattern' matches no file; it has to match a whole path" +
                                      (out.example.empty() ? "" : ", such as " + out.example));
  // Tables that write TABLE.jsonl may share a folder.
  const auto is_of_other_table = [&](const ListedFile& f) {
    return f.path.ends_with(".jsonl") && !f.path.ends_with("/" + table_.name + ".jsonl") &&
           std::filesystem::exists(f.path + ".written", ignored);
  };
  if (std::filesystem::exists(path + "/" + table_.name + ".jsonl.written", ignored))
    std::erase_if(out.files, is_of_other_table);
  // An empty file is never read, but its name and time would be known.
  for (const ListedFile& file : out.files)
    if (file.bytes == 0) TRY(check_readable(file));
  std::ranges::sort(out.files, [](const ListedFile& a, const ListedFile& b) {
    return ::strverscmp(a.path.c_str(), b.path.c_str()) < 0;
  });
  return std::move(out.files);
}

Status TableFiles::open_store_of(const std::string& path) {
  const std::string root = root_of_path(path);
  if (root != "/") TRY(access_.check_s3(path));
  if (root == store_root_) return {};
  if (root == "/") {
    store_ = objects::make_folder_store(root, access_.confinement());
  } else {
    TRY_ASSIGN(store_, objects::open_store(root, {.retries = false}));
  }
  store_root_ = root;
  return {};
}

Result<std::string> TableFiles::read(const ListedFile& file, uint64_t from, size_t bytes) {
  TRY(open_store_of(file.path));
  const std::string name = object_name_in(file.path);
  Result<std::string> range = store_->get_range({name, file.bytes, file.modified, file.etag}, from, bytes);
  // Later readings compare hashes instead, so that a copy on another node will do. A job may append to its TABLE.jsonl.
  const auto may_differ = [&] {
    std::error_code ignored;
    return file.end >= 0 ||
           std::filesystem::exists(std::filesystem::canonical(file.path, ignored).concat(".written"), ignored);
  };
  if (range.code() == ErrorCode::not_found && store_root_ == "/" && may_differ())
    range = store_->get_range({name}, from, bytes);
  if (range.code() == ErrorCode::not_found) return file_has_changed(file);
  return range;
}

}  // namespace weir::processor
