#pragma once
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/http/http_client.h"
#include "base/objects/s3/key_source.h"
#include "base/util/types.h"

namespace weir::s3 {

struct Place {
  std::string bucket, prefix;  // a prefix ends in a slash
  Url url;                     // The bucket's address ends in a slash.
  std::string region, ca_file;
  KeyOrigin keys;
  std::string setting{};  // the node's setting that names the place, if any, for messages
};

/// Gives the value of a variable of the environment, or null if it is not set.
using Variables = std::function<const char*(const char*)>;

/// Reads s3://BUCKET/PREFIX and the AWS_* variables, but no file. Only the variables choose servers and keys. If they
/// name no region, it is that of their profile, as in botocore. With a `role`, the keys are that role's alone.
Result<Place> place_of(const std::string& target, const Variables& variables,
                       const std::function<std::string(const Profile&)>& region_of = nullptr,
                       std::optional<HostRole::Kind> role = std::nullopt);
/// The files in which Weir or Amazon's tools would look for keys, whether or not they exist.
std::vector<std::string> key_files(const Variables& variables);

/// Adds the headers of Signature Version 4. Precondition: the query is encoded and sorted, and the names of headers are
/// in lower case. libcurl could sign, but its versions disagree on paths and queries.
///
/// As in botocore, a body is not hashed if it goes over TLS with a CRC.
void sign(HttpRequest& request, const Keys& keys, const std::string& region, WallMillis now);
/// The digest of a request's body in OpenSSL's `algorithm`. Empty if that is not available.
std::string body_digest(const HttpRequest& request, const char* algorithm);

inline constexpr const char* kCrcHeader = "x-amz-checksum-crc32c";

}  // namespace weir::s3
