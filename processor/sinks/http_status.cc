#include "processor/sinks/http_status.h"

#include <fmt/format.h>

namespace weir::processor {

Status judge_reply(const Result<HttpReply>& reply, const HttpUrl& server) {
  if (!reply) return reply.error();
  const unsigned status = reply->status;
  if (status / 100 == 2) return {};
  const bool passes = status == 408 || status == 425 || status == 429 || status / 100 == 5;
  const bool about_rows = status == 400 || status == 409 || status == 413 || status == 422;
  return Error(passes       ? ErrorCode::connection_failed
               : about_rows ? ErrorCode::invalid_record
                            : ErrorCode::invalid_config,
               "HTTP", fmt::format("{} answered {}: {}", server.authority(), status, reply->body.substr(0, 200)));
}

HttpHeaders post_headers(const char* content_type, const std::string& authorization) {
  HttpHeaders out{{"Content-Type", content_type}};
  if (!authorization.empty()) out.emplace_back("Authorization", authorization);
  return out;
}

}  // namespace weir::processor
