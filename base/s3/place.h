#pragma once
#include <functional>
#include <string>

#include "base/http/http_client.h"
#include "base/util/types.h"

namespace weir::s3 {

struct Place {
  std::string bucket, prefix;  // a prefix ends in a slash
  HttpUrl url;                 // of the bucket, ending in a slash
  std::string region, key_id, secret, token, ca_file;
};

/// Reads s3://BUCKET/PREFIX and the AWS_* variables; `variable` returns null for one that is not set.
Result<Place> place_of(const std::string& target, const std::function<const char*(const char*)>& variable);

/// Adds the headers of Signature Version 4. Precondition: the query is encoded and sorted, and the names of headers are
/// in lower case. libcurl could sign, but its versions disagree on paths and queries.
void sign(HttpRequest& request, const Place& place, WallMillis now);

}  // namespace weir::s3
