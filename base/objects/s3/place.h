#pragma once
#include <functional>
#include <string>
#include <vector>

#include "base/http/http_client.h"
#include "base/objects/s3/key_source.h"
#include "base/util/types.h"

namespace weir::s3 {

struct Place {
  std::string bucket, prefix;  // a prefix ends in a slash
  HttpUrl url;                 // The bucket's address ends in a slash.
  std::string region, ca_file;
  KeyOrigin keys;
};

/// Gives the value of a variable of the environment, or null if it is not set.
using Variables = std::function<const char*(const char*)>;

/// Reads s3://BUCKET/PREFIX and the AWS_* variables, but no file. Only the variables choose servers and keys. If they
/// name no region, it is that of their profile, as in botocore.
Result<Place> place_of(const std::string& target, const Variables& variables,
                       const std::function<std::string(const Profile&)>& region_of = nullptr);
/// The files in which Weir or Amazon's tools would look for keys, whether or not they exist.
std::vector<std::string> key_files(const Variables& variables);

/// Adds the headers of Signature Version 4. Precondition: the query is encoded and sorted, and the names of headers are
/// in lower case. libcurl could sign, but its versions disagree on paths and queries.
void sign(HttpRequest& request, const Keys& keys, const std::string& region, WallMillis now);

}  // namespace weir::s3
