#include <algorithm>
#include <chrono>
#include <filesystem>
#include <thread>
#include <utility>

#include "base/objects/spool.h"
#include "base/objects/store.h"
#include "base/text/diag.h"
#include "base/util/check.h"
#include "base/util/clock.h"
#include "base/util/jitter.h"

namespace weir::objects {
namespace {

/// Drafts grow in a spool. A closed one becomes an upload that is not completed. What a checkpoint needs of an open one
/// goes into hidden objects, its pieces, each named after its position.
class S3Store final : public DraftStore {
 public:
  S3Store(std::vector<s3::Bucket> buckets, const S3Options& options)
      : buckets_(std::move(buckets)), retries_(options.retries), spool_(options.spool_dir) {}

  Status put(const std::string& name, std::string_view bytes) override {
    return retried([&] { return buckets_[0].put(name, bytes); });
  }
  Result<std::string> get(const std::string& name, size_t bytes_max) override {
    return retried([&] { return buckets_[0].get(name, bytes_max); });
  }
  Result<std::string> get_range(const Object& object, uint64_t from, size_t bytes) override {
    return retried([&] { return buckets_[0].get_range(object, from, bytes); });
  }
  Status remove(const std::string& name) override {
    return retried([&] { return buckets_[0].remove(name); });
  }

  Status walk(const std::string& name, const Walk& walk) override {
    const std::string folder = name.empty() || name.ends_with('/') ? name : name + "/";
    TRY_ASSIGN(std::vector<Object> found, retried([&] { return buckets_[0].list(folder, walk.limits); }));
    if (found.empty() && folder != name) {
      TRY_ASSIGN(found, retried([&] { return buckets_[0].list(name, {.count_max = 0}); }));
      std::erase_if(found, [&](const Object& object) { return object.name != name; });
    }
    for (Object& object : found) {
      const std::filesystem::path below = object.name.substr(std::min(folder.size(), object.name.size()));
      if (std::none_of(below.begin(), below.end(), walk.skips)) TRY(walk.found(std::move(object)));
      TRY(walk.on_entry());
    }
    return {};
  }

  size_t workers() const override { return buckets_.size(); }

  Status sync(size_t worker, Draft& draft) override {
    s3::Bucket& bucket = buckets_[worker];
    if (draft.state != Draft::State::open) return upload(bucket, draft);
    while (draft.durable_bytes < draft.bytes) {
      TRY_ASSIGN(const std::string bytes, spooled(draft, draft.durable_bytes));
      TRY(bucket.put(piece(draft, draft.durable_bytes), bytes));
      draft.durable_bytes += std::ssize(bytes);
    }
    return {};
  }

  Status publish(size_t worker, const Draft& draft) override {
    return buckets_[worker].complete({draft.name, draft.upload_id, draft.etags});
  }

  Result<bool> exists(size_t worker, const std::string& name) override {
    const auto first_byte = buckets_[worker].get_range({name}, 0, 1);
    if (first_byte || first_byte.code() == ErrorCode::not_found) return first_byte.ok();
    return first_byte.error();
  }

  Status touch(size_t worker, const std::string& name) override { return buckets_[worker].put(name, ""); }

  Status discard(size_t worker, const Draft& draft) override {
    s3::Bucket& bucket = buckets_[worker];
    if (draft.name.empty()) return bucket.remove(draft.path);
    if (!draft.upload_id.empty() && draft.state != Draft::State::published)
      TRY(bucket.abort({draft.name, draft.upload_id}));
    if (draft.durable_bytes == 0) return {};
    TRY_ASSIGN(const auto pieces, bucket.list(draft.path + "-"));
    for (const Object& object : pieces) TRY(bucket.remove(object.name));
    return {};
  }

  Result<std::vector<Draft>> open(const std::string& /*folder*/, const std::string& path_start,
                                  const std::string& name_start) override {
    TRY_ASSIGN(const auto pieces, buckets_[0].list(path_start, {.count_max = kLeftPiecesMax}));
    std::vector<Draft> left(pieces.size());
    for (size_t i = 0; i < pieces.size(); ++i) left[i].path = pieces[i].name;
    const auto uploads = buckets_[0].uploads("");
    if (!uploads && error_is_retriable(uploads.code())) return uploads.error();
    if (!uploads) {
      WEIR_WARN("a job cannot remove its unfinished uploads: {}", uploads.error().detail);
      return left;
    }
    for (const s3::Upload& upload : *uploads) {
      if (!upload.name.substr(upload.name.rfind('/') + 1).starts_with(name_start)) continue;
      // A server that was interrupted may still list an upload whose parts belong to the object by now.
      TRY_ASSIGN(const bool completed, exists(0, upload.name));
      if (!completed) left.push_back({.path = "", .name = upload.name, .upload_id = upload.id});
    }
    return left;
  }

  Status append(const Draft& draft, std::string_view bytes) override {
    CHECK(draft.state < Draft::State::sealed, "a sealed draft does not grow", draft.path);
    return spool_.write(draft.path, draft.bytes, bytes);
  }
  void release(const Draft& draft) override { spool_.remove(draft.path); }
  Result<std::string> read(const Draft& draft, int64_t position) override {
    CHECK(position >= 0 && position < draft.bytes, "a read stays within the draft", draft.path, position);
    return buckets_[0].get(piece(draft, position), kPartBytes);
  }

  Status put_chain(const std::string& name, const BufferChain& bytes) override {
    return retried([&] { return buckets_[0].put_chain(name, bytes); });
  }
  Result<std::string> get_up_to(const std::string& name, uint64_t from, size_t bytes_max) override {
    return retried([&] { return buckets_[0].get_up_to(name, from, bytes_max); });
  }
  Result<std::vector<std::string>> names_after(const std::string& folder, const std::string& after,
                                               size_t count_max) override {
    return retried([&] { return buckets_[0].names_after(folder.empty() ? "" : folder + "/", after, count_max); });
  }

 private:
  static constexpr int64_t kPartBytes = 5 << 20;  // the least that S3 allows
  static constexpr int64_t kPauseMsMax = 5'000;
  static constexpr size_t kLeftPiecesMax = 200'000;

  template <class Call>
  auto retried(const Call& call) -> decltype(call()) {
    auto result = call();
    // Until the server has answered, a wrong address or key is likelier than an outage.
    const int64_t deadline_ms = mono_clock_ms() + (buckets_[0].reached() ? 60'000 : 2'000);
    for (int64_t pause_ms = 10; retries_ && !result && error_is_retriable(result.code());
         pause_ms = std::min(2 * pause_ms, kPauseMsMax)) {
      const int64_t left_ms = deadline_ms - mono_clock_ms();
      if (left_ms <= 0) break;
      std::this_thread::sleep_for(jittered(std::chrono::milliseconds(std::min(pause_ms, left_ms))));
      result = call();
    }
    return result;
  }

  static std::string piece(const Draft& draft, int64_t position) { return draft.path + "-" + std::to_string(position); }
  Result<std::string> spooled(const Draft& draft, int64_t position) const {
    return spool_.read(draft.path, position, std::min(kPartBytes, draft.bytes - position));
  }

  Status upload(s3::Bucket& bucket, Draft& draft) const {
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
  const bool retries_;
  Spool spool_;
};

}  // namespace

std::unique_ptr<DraftStore> make_s3_store(std::vector<s3::Bucket> buckets, const S3Options& options) {
  return std::make_unique<S3Store>(std::move(buckets), options);
}

}  // namespace weir::objects
