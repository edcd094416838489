#include "processor/sinks/files/file_list.h"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cstring>
#include <filesystem>

#include <re2/re2.h>

#include "base/service/fault_scope.h"
#include "base/text/url_text.h"
#include "processor/plan/file_options.h"

namespace weir::processor {
namespace {

constexpr size_t kListedFilesMax = 100'000, kListedEntriesMax = 500'000, kListedPathBytesMax = 32 << 20;
constexpr int kListedDepthMax = 32;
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

WallMillis modified_ms_of(const struct stat& status) {
  return status.st_mtim.tv_sec * 1000 + status.st_mtim.tv_nsec / 1'000'000;
}

size_t bucket_end_in(const std::string& url) { return std::min(url.find('/', kS3Scheme.size()), url.size()); }

}  // namespace

std::string ListedFile::plain_path() const {
  return path.starts_with(kS3Scheme) ? path.substr(bucket_end_in(path)) : path;
}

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
  TRY(is_local ? list_path(path, 0, out) : list_objects(path, out));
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
    if (OpenFile opened; is_local && file.bytes == 0) TRY(open_file(file.path, opened));
  std::ranges::sort(out.files, [](const ListedFile& a, const ListedFile& b) {
    return ::strverscmp(a.path.c_str(), b.path.c_str()) < 0;
  });
  return std::move(out.files);
}

Status TableFiles::open_file(const std::string& path, OpenFile& out) {
  if (!closed_) closed_ = access_.closed_files();
  return access_.open_source(path, *closed_, out);
}

Status TableFiles::list_path(const std::string& path, int depth, Choice& out) {
  struct stat status {};
  const bool is_file = ::stat(path.c_str(), &status) == 0 && S_ISREG(status.st_mode);
  OpenFile opened;
  if (!is_file || depth == 0) TRY(open_file(path, opened));  // read() checks the files that are chosen
  if (is_file) {
    const bool chosen = out.offer({path, static_cast<uint64_t>(status.st_size), modified_ms_of(status)});
    if (!chosen && out.example.empty() && open_file(path, opened)) out.example = path;
    return {};
  }
  if (depth > kListedDepthMax)
    return unreadable_path(path, "it is more than 32 folders deep; look for a symbolic link that forms a loop");
  std::error_code failed;
  // By now, `path` may lead to another folder than the one that was checked.
  std::filesystem::directory_iterator entry("/proc/self/fd/" + std::to_string(opened.get()), failed);
  for (; !failed && entry != std::filesystem::directory_iterator(); entry.increment(failed)) {
    TRY(check_stop());
    const std::filesystem::path name = entry->path().filename();
    if (!holds_no_rows(table_, name)) TRY(list_path(path / name, depth + 1, out));
    TRY(out.count_entry());
  }
  return failed ? unreadable_path(path, failed.message()) : Status();
}

Status TableFiles::open_bucket(const std::string& url) {
  TRY(access_.check_s3(url));
  if (bucket_) return {};
  TRY_ASSIGN(bucket_, s3::Bucket::open(url.substr(0, bucket_end_in(url))));
  return {};
}

Status TableFiles::list_objects(const std::string& url, Choice& out) {
  TRY(open_bucket(url));
  const std::string root = url.substr(0, bucket_end_in(url)) + "/", folder = (url + "/").substr(root.size());
  TRY_ASSIGN(std::vector<s3::Object> objects, bucket_->list(folder, {.count_max = kListedEntriesMax}));
  if (objects.empty() && !folder.empty()) {
    TRY_ASSIGN(objects, bucket_->list(url.substr(root.size()), {.count_max = 0}));
    std::erase_if(objects, [&](const s3::Object& o) { return root + o.name != url; });
  }
  if (objects.empty()) return unreadable_path(url, "there is no such object, and none below it; check 'path'");
  for (const s3::Object& o : objects) {
    const std::filesystem::path below = o.name.substr(std::min(folder.size(), o.name.size()));
    const ListedFile file{root + o.name, o.bytes, o.modified, o.etag};
    if (std::none_of(below.begin(), below.end(), [this](const auto& part) { return holds_no_rows(table_, part); }) &&
        !out.offer(file))
      out.example = file.plain_path();
    TRY(out.count_entry());
  }
  return {};
}

Result<std::string> TableFiles::read(const ListedFile& file, uint64_t from, size_t bytes) {
  if (file.path.starts_with(kS3Scheme)) {
    TRY(open_bucket(file.path));
    Result<std::string> range = bucket_->get_range({file.plain_path().substr(1), file.bytes, file.modified, file.etag},
                                                   from, bytes);
    if (range.code() == ErrorCode::not_found) return file_has_changed(file);
    return range;
  }
  OpenFile opened;
  TRY(open_file(file.path, opened));
  std::string out(bytes, '\0');
  struct stat status {};
  const ssize_t got = ::pread(opened.get(), out.data(), bytes, static_cast<off_t>(from));
  if (got < 0 || ::fstat(opened.get(), &status) != 0)
    return unreadable_path(file.path, std::generic_category().message(errno));
  // Later readings compare hashes instead, so that a copy on another node will do. A job may append to its TABLE.jsonl.
  const bool is_as_listed = static_cast<uint64_t>(status.st_size) == file.bytes &&
                            modified_ms_of(status) == file.modified;
  const auto may_grow = [&] {
    std::error_code ignored;
    return std::filesystem::exists(std::filesystem::canonical(file.path, ignored).concat(".written"), ignored);
  };
  if (got != std::ssize(out) || (file.end < 0 && !is_as_listed && !may_grow())) return file_has_changed(file);
  return out;
}

}  // namespace weir::processor
