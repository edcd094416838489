#pragma once
#include <string>

#include "base/http/http_client.h"

namespace weir::processor {

/// Whether a server has taken what it was sent. Errors: connection_failed if another attempt may help; invalid_record
/// if it refuses the contents; invalid_config for other answers, such as 401 and 404, which every request would get.
Status judge_reply(const Result<HttpReply>& reply, const HttpUrl& server);
/// `authorization` may be empty.
HttpHeaders post_headers(const char* content_type, const std::string& authorization);

}  // namespace weir::processor
