#include <algorithm>

#include "base/objects/s3/bucket.h"
#include "base/util/diag.h"
#include "processor/sinks/files/part_store.h"
#include "processor/sinks/files/spool.h"

namespace weir::processor {
namespace {

/// Drafts grow in a spool. A closed one becomes an upload that is not completed. What a checkpoint needs of an open one
/// goes into hidden objects, its pieces, each named after its position.
class S3Store final : public PartStore {
 public:
  S3Store(std::vector<s3::Bucket> buckets, const std::string& spool_dir)
      : buckets_(std::move(buckets)), spool_(spool_dir) {}

  size_t workers() const override { return buckets_.size(); }

  Status sync(size_t worker, PartDraft& draft) override {
    s3::Bucket& bucket = buckets_[worker];
    if (draft.state != PartDraft::State::open) return upload(bucket, draft);
    while (draft.durable_bytes < draft.bytes) {
      TRY_ASSIGN(const std::string bytes, spooled(draft, draft.durable_bytes));
      TRY(bucket.put(piece(draft, draft.durable_bytes), bytes));
      draft.durable_bytes += std::ssize(bytes);
    }
    return {};
  }

  Status publish(size_t worker, const PartDraft& draft) override {
    return buckets_[worker].complete({draft.name, draft.upload_id, draft.etags});
  }

  Result<bool> exists(size_t worker, const std::string& name) override {
    const auto first_byte = buckets_[worker].get_range({name}, 0, 1);
    if (first_byte || first_byte.code() == ErrorCode::not_found) return first_byte.ok();
    return first_byte.error();
  }

  Status touch(size_t worker, const std::string& name) override { return buckets_[worker].put(name, ""); }

  Status discard(size_t worker, const PartDraft& draft) override {
    s3::Bucket& bucket = buckets_[worker];
    if (draft.name.empty()) return bucket.remove(draft.path);
    if (!draft.upload_id.empty() && draft.state != PartDraft::State::published)
      TRY(bucket.abort({draft.name, draft.upload_id}));
    if (draft.durable_bytes == 0) return {};
    TRY_ASSIGN(const auto pieces, bucket.list(draft.path + "-"));
    for (const s3::Object& object : pieces) TRY(bucket.remove(object.name));
    return {};
  }

  Result<std::vector<PartDraft>> open(const std::string& tag, const std::string& /*folder*/) override {
    TRY_ASSIGN(const auto pieces, buckets_[0].list(kDraftFolderStart + tag, {.count_max = kLeftPiecesMax}));
    std::vector<PartDraft> left(pieces.size());
    for (size_t i = 0; i < pieces.size(); ++i) left[i].path = pieces[i].name;
    const auto uploads = buckets_[0].uploads("");
    if (!uploads && error_is_retriable(uploads.code())) return uploads.error();
    if (!uploads) {
      WEIR_WARN("a job cannot remove its unfinished uploads: {}", uploads.error().detail);
      return left;
    }
    for (const s3::Upload& upload : *uploads) {
      if (!upload.name.substr(upload.name.rfind('/') + 1).starts_with(kPartFileStart + tag)) continue;
      // A server that was interrupted may still list an upload whose parts belong to the object by now.
      TRY_ASSIGN(const bool completed, exists(0, upload.name));
      if (!completed) left.push_back({.path = "", .name = upload.name, .upload_id = upload.id});
    }
    return left;
  }

  Status append(const PartDraft& draft, std::string_view bytes) override {
    return spool_.write(draft.path, draft.bytes, bytes);
  }
  void release(const PartDraft& draft) override { spool_.remove(draft.path); }
  Result<std::string> read(const PartDraft& draft, int64_t position) override {
    return buckets_[0].get(piece(draft, position), kPartBytes);
  }

 private:
  static constexpr int64_t kPartBytes = 5 << 20;  // the least that S3 allows
  static constexpr size_t kLeftPiecesMax = 200'000;

  static std::string piece(const PartDraft& draft, int64_t position) {
    return draft.path + "-" + std::to_string(position);
  }
  Result<std::string> spooled(const PartDraft& draft, int64_t position) const {
    return spool_.read(draft.path, position, std::min(kPartBytes, draft.bytes - position));
  }

  Status upload(s3::Bucket& bucket, PartDraft& draft) const {
    s3::Upload upload{draft.name, draft.upload_id, draft.etags};
    if (upload.id.empty()) {
      TRY_ASSIGN(upload, bucket.begin_upload(draft.name));
      draft.upload_id = upload.id;
    }
    for (int64_t at = std::ssize(draft.etags) * kPartBytes; at < draft.bytes; at += kPartBytes) {
      TRY_ASSIGN(const std::string bytes, spooled(draft, at));
      const Status added = bucket.add_part(upload, bytes);
      if (added.code() == ErrorCode::not_found)
        return Error(ErrorCode::invalid_producer_epoch, "S3", added.error().detail);
      if (!added) return added.error();
      draft.etags.push_back(upload.etags.back());
    }
    return {};
  }

  std::vector<s3::Bucket> buckets_;
  Spool spool_;
};

}  // namespace

std::unique_ptr<PartStore> make_s3_store(std::vector<s3::Bucket> buckets, const std::string& spool_dir) {
  return std::make_unique<S3Store>(std::move(buckets), spool_dir);
}

}  // namespace weir::processor
