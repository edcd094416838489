#pragma once
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/objects/s3/place.h"
#include "base/objects/s3/xml.h"

namespace weir::s3 {

struct Object {
  std::string name;
  uint64_t bytes = 0;
  WallMillis modified = 0;  // by the store's clock
  std::string etag{};
};

/// An object that nobody sees until it is completed.
struct Upload {
  std::string name, id;
  std::vector<std::string> etags{};  // Each uploaded part has one.
};

struct ListLimits {
  size_t count_max = SIZE_MAX;   // the listing ends early once it has more objects
  size_t bytes_max = 256 << 20;  // it fails once its entries take more, at 100 bytes each besides their texts
};

/// The objects below a prefix, with names relative to it. Calls block, and make one attempt. Not thread-safe.
///
/// Every error names the object and the next step. It is retriable if it may pass, and not_found only if the server
/// says that there is no such object or upload.
class Bucket {
 public:
  Bucket(Place place, Send send)
      : place_(std::move(place)), send_(std::move(send)), keys_(std::make_shared<KeySource>(place_.keys)) {}
  /// s3://BUCKET/PREFIX, with the AWS_* variables of this process. Asks no server. Errors: invalid_argument.
  static Result<Bucket> open(const std::string& target, const std::string& setting = "",
                             std::optional<HostRole::Kind> role = std::nullopt);
  /// A bucket for another thread. It has its own connection, and shares the keys.
  Bucket with_new_connection() const;

  Status put(const std::string& name, std::string_view bytes);
  /// Does not copy the bytes, and protects them with a CRC, which is much cheaper than MD5. If the server rejects that
  /// request as bad, the call sends one with MD5, and so do later calls.
  Status put_chain(const std::string& name, const BufferChain& bytes);
  /// Errors: also malformed if the object is larger than both `bytes_max` and 64 KiB.
  Result<std::string> get(const std::string& name, size_t bytes_max);
  /// Exactly `bytes` bytes, which the object must have. Errors: also not_found if it no longer has its `etag`.
  Result<std::string> get_range(const Object& object, uint64_t from, size_t bytes);
  /// Gives fewer bytes, or none, only if the object ends before.
  Result<std::string> get_up_to(const std::string& name, uint64_t from, size_t bytes_max);
  /// Succeeds if there is no such object.
  Status remove(const std::string& name);
  /// The objects whose names begin with `start`, sorted.
  Result<std::vector<Object>> list(const std::string& start, ListLimits limits = {});
  /// The first objects directly in `folder` that sort behind `after`, by their names in that folder. `folder` is empty
  /// or ends in a slash.
  Result<std::vector<std::string>> names_after(const std::string& folder, const std::string& after, size_t count_max);

  Result<Upload> begin_upload(const std::string& name);
  /// An upload has up to 10,000 parts, and all but the last have at least 5 MiB. A failed call may be repeated.
  Status add_part(Upload& upload, std::string_view bytes);
  /// For an upload that is complete already, some servers answer not_found, as for one that was aborted.
  Status complete(const Upload& upload);
  /// Succeeds if there is no such upload.
  Status abort(const Upload& upload);
  /// The open uploads whose names begin with `start`, without their parts. MinIO finds them only by a whole name.
  Result<std::vector<Upload>> uploads(const std::string& start);

  /// Whether a server has ever answered, other than by refusing the keys.
  bool reached() const { return reached_; }

 private:
  /// How far the pages of a listing have come.
  struct Listing {
    std::string start;
    std::string_view root;  // the element of each page
    size_t bytes_max;
    size_t pages = 0, entries = 0, bytes = 0;
  };

  HttpRequest request_for(std::string_view method, const std::string& name, const std::string& query = "") const;
  Error failure(ErrorCode code, const std::string& name, std::string_view verb, const std::string& why) const;
  Error bad_reply(const std::string& name, std::string_view verb, const std::string& why = "") const;
  /// What a refusal means for the caller.
  Error refused(const Refusal& refusal, const std::string& name, std::string_view verb);
  Result<HttpReply> send(HttpRequest request, bool may_use_proxy = true) const;
  Result<HttpReply> call(HttpRequest request, const std::string& name, std::string_view verb);
  Result<HttpReply> write(const std::string& name, const std::string& query, std::string_view bytes);
  Result<HttpReply> write_with_md5(HttpRequest request, const std::string& name);
  Status erase(const std::string& name, const std::string& query);
  Result<XmlElement> next_page(Listing& listing, const std::string& query);

  Place place_;
  Send send_;
  std::shared_ptr<KeySource> keys_;
  bool reached_ = false;
  bool needs_md5_ = false;
  unsigned refused_status_ = 0;  // 0 unless S3 has refused the last call
};

}  // namespace weir::s3
