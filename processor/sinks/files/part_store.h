#pragma once
#include <memory>
#include <string>
#include <vector>

#include "processor/sinks/file_access.h"
#include "processor/sinks/files/part_note.h"

namespace weir::s3 {
class Bucket;
}

namespace weir::processor {

/// The names of one output's folders of drafts, and of its part files, begin with these and the output's tag.
inline constexpr const char *kDraftFolderStart = ".weir-", *kPartFileStart = "part-";

/// Where part files go: a folder or S3. Calls block, and may be repeated after an error.
///
/// Errors: as those of a Target. invalid_producer_epoch: a draft has lost bytes, so the job has to return to its last
/// checkpoint.
class PartStore {
 public:
  virtual ~PartStore() = default;

  /// Calls with different `worker`s, counted from 0, may run at the same time.
  virtual size_t workers() const = 0;
  /// Makes the draft's bytes durable, and a closed draft ready to be published.
  virtual Status sync(size_t worker, PartDraft& draft) = 0;
  /// Shows the whole file at once. Errors: not_found, perhaps because it is published already.
  virtual Status publish(size_t worker, const PartDraft& draft) = 0;
  virtual Result<bool> exists(size_t worker, const std::string& name) = 0;
  /// Creates an empty file, or gives it the present time.
  virtual Status touch(size_t worker, const std::string& name) = 0;
  /// Removes what is left of a draft, which may be published.
  virtual Status discard(size_t worker, const PartDraft& draft) = 0;

  /// Creates the `folder` for this host's drafts, and lists what other hosts of the output `tag` have left.
  virtual Result<std::vector<PartDraft>> open(const std::string& tag, const std::string& folder) = 0;
  /// Removes that folder if it is empty. append() creates it again.
  virtual void tidy(const std::string& /*folder*/) {}
  /// Whether this host sees the files of the one that had this folder of drafts.
  virtual Result<bool> shares(const std::string& /*folder*/) { return true; }
  /// Writes behind the first `draft.bytes`.
  virtual Status append(const PartDraft& draft, std::string_view bytes) = 0;
  /// Frees what the store holds for a draft that is sealed.
  virtual void release(const PartDraft& /*draft*/) {}
  /// Some more of another host's open draft; `position` is the sum of the earlier results. Errors: not_found.
  virtual Result<std::string> read(const PartDraft& draft, int64_t position) = 0;
};

std::unique_ptr<PartStore> make_folder_store(const std::string& path, const FileAccess& access);
/// With a bucket for each worker.
std::unique_ptr<PartStore> make_s3_store(std::vector<s3::Bucket> buckets, const std::string& spool_dir);

}  // namespace weir::processor
