#include "base/objects/s3/host_role.h"

#include <fmt/format.h>
#include <re2/re2.h>

#include <chrono>
#include <utility>

#include "base/objects/s3/refusal.h"
#include "base/text/json_fields.h"
#include "base/text/time_text.h"

namespace weir::s3 {
namespace {

constexpr std::chrono::seconds kHostTimeout{5};

Error host_failure(const HostRole& role, ErrorCode code, const std::string& why) {
  const bool is_container = role.kind == HostRole::Kind::container;
  return Error::complete(
      code, "S3",
      fmt::format("{} gives no keys for the {}'s role: {}. {}", role.url.authority(),
                  is_container ? "container" : "instance", why,
                  is_container ? "Check that the container has a role, and the AWS_CONTAINER_* variables"
                               : "Check that the instance has a role, and AWS_EC2_METADATA_SERVICE_ENDPOINT. In a "
                                 "container, the instance's hop limit for metadata must be at least 2"));
}

Error bad_host_reply(const HostRole& role) {
  return host_failure(role, ErrorCode::malformed, "the reply is not what Amazon's service would send");
}

/// The body of the reply to `request`, whose address is that of the role with `path` appended.
Result<std::string> host_text(const HostRole& role, const std::string& path, HttpRequest request, const Send& send) {
  request.url = role.url;
  request.url.target += path;
  request.timeout = kHostTimeout;
  auto reply = send(std::move(request));
  if (!reply) return host_failure(role, reply.code(), reply.error().detail);
  if (reply->status != 200) {
    const bool may_pass = reply->status == 401 || Refusal{reply->status}.may_pass();
    return host_failure(role, may_pass ? ErrorCode::limit_reached : ErrorCode::io_error,
                        fmt::format("status {}", reply->status));
  }
  if (reply->cut) return bad_host_reply(role);
  return std::move(reply->body);
}

Result<std::string> container_document(const HostRole& role, const Send& send) {
  const auto token = read_authorization(role);
  if (!token) return Error::complete(ErrorCode::limit_reached, "S3", token.error().detail);  // it may be rewritten
  HttpRequest request;
  if (!token->empty()) request.headers = {{"authorization", *token}};
  return host_text(role, "", std::move(request), send);
}

Result<std::string> instance_document(const HostRole& role, const Send& send) {
  const HttpRequest for_token{
      .url = {}, .headers = {{"x-aws-ec2-metadata-token-ttl-seconds", "60"}}, .body = "", .method = "PUT"};
  TRY_ASSIGN(const std::string token, host_text(role, "latest/api/token", for_token, send));
  if (!fits_a_header(token)) return bad_host_reply(role);
  const HttpRequest with_token{.url = {}, .headers = {{"x-aws-ec2-metadata-token", token}}};
  const std::string roles = "latest/meta-data/iam/security-credentials/";
  TRY_ASSIGN(const std::string listed, host_text(role, roles, with_token, send));
  std::string name;
  if (!RE2::FullMatch(listed, R"(([\w+=,.@-]{1,128})\s*)", &name)) return bad_host_reply(role);
  return host_text(role, roles + name, with_token, send);
}

}  // namespace

Result<std::string> read_authorization(const HostRole& role) {
  if (role.token_file.empty()) return role.token;
  return read_token(role.token_file, "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE");
}

Result<Keys> ask_host(const HostRole& role, const Send& send) {
  TRY_ASSIGN(const std::string document,
             role.kind == HostRole::Kind::container ? container_document(role, send) : instance_document(role, send));
  Keys keys;
  std::string code = "Success", expiration;
  const Status parsed = JsonFields::parse(document, JsonFields::Check::types, [&](JsonFields& fields) {
    fields.field("Code", code).field("Expiration", expiration);
    fields.field("AccessKeyId", keys.id).field("SecretAccessKey", keys.secret).field("Token", keys.token);
  });
  if (parsed && code != "Success") return host_failure(role, ErrorCode::io_error, "it cannot assume the role");
  const auto expires_ms = parse_time(expiration);
  if (!parsed || !expires_ms || !fits_a_header(keys.id) || !fits_a_header(keys.secret) || !fits_a_header(keys.token))
    return bad_host_reply(role);
  keys.expires_ms = *expires_ms;
  return keys;
}

}  // namespace weir::s3
