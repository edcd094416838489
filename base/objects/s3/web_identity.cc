#include "base/objects/s3/web_identity.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "base/objects/s3/refusal.h"
#include "base/objects/s3/xml.h"
#include "base/text/printable.h"
#include "base/text/saved_text.h"
#include "base/text/split.h"
#include "base/text/time_text.h"
#include "base/text/url_text.h"

namespace weir::s3 {
namespace {

constexpr size_t kTokenFileBytesMax = 64 << 10, kStsReplyBytesMax = 64 << 10;

std::optional<Keys> keys_in_reply(const HttpReply& reply) {
  const auto root = parse_xml(reply.body);
  if (reply.cut || !root) return std::nullopt;
  const XmlElement* at = &*root;
  for (const char* name : {"AssumeRoleWithWebIdentityResult", "Credentials"}) {
    const auto child = std::ranges::find(at->children, name, &XmlElement::name);
    if (child == at->children.end()) return std::nullopt;
    at = &*child;
  }
  const auto text = [at](const char* name) { return std::string(trim_blanks(at->text_of(name))); };
  const auto expires_ms = parse_time(text("Expiration"));
  Keys keys{text("AccessKeyId"), text("SecretAccessKey"), text("SessionToken"), expires_ms.value_or(0)};
  if (!expires_ms || !fits_a_header(keys.id) || !fits_a_header(keys.secret) || !fits_a_header(keys.token))
    return std::nullopt;
  return keys;
}

}  // namespace

Result<std::string> read_token(const std::string& file, std::string_view variable) {
  const auto text = read_saved_text(file, kTokenFileBytesMax);
  std::string token = text ? std::string(trim_blanks(*text)) : "";
  if (!token.empty()) return token;
  return Error::complete(
      ErrorCode::invalid_argument, "S3",
      printable(fmt::format("{}. Check {}", text ? file + " is empty" : text.error().detail, variable)));
}

Result<std::string> read_token(const WebIdentity& identity) {
  return read_token(identity.token_file, "AWS_WEB_IDENTITY_TOKEN_FILE");
}

Result<Keys> assume_role(const WebIdentity& identity, const Send& send) {
  const auto failure = [&](ErrorCode code, const std::string& why) {
    return Error::complete(
        code, "S3", fmt::format("STS at {} gives no keys for {}: {}", identity.sts.authority(), identity.role, why));
  };
  const auto token = read_token(identity);
  if (!token) return Error::complete(ErrorCode::limit_reached, "S3", token.error().detail);  // it may be rewritten
  HttpRequest request{.url = identity.sts, .reply_bytes_max = kStsReplyBytesMax, .method = "POST"};
  request.headers = {{"content-type", "application/x-www-form-urlencoded"}};
  request.body = fmt::format(
      "Action=AssumeRoleWithWebIdentity&Version=2011-06-15&RoleArn={}&RoleSessionName={}&WebIdentityToken={}",
      url_encoded(identity.role), url_encoded(identity.session), url_encoded(*token));
  const auto reply = send(std::move(request));
  if (!reply) return failure(reply.code(), reply.error().detail + ". Check AWS_ENDPOINT_URL_STS and AWS_CA_BUNDLE");
  const Refusal refusal = Refusal::of(*reply, {*token, url_encoded(*token)});
  if (reply->status == 200 && !refusal.is_stated) {
    if (auto keys = keys_in_reply(*reply)) return std::move(*keys);
    return failure(ErrorCode::malformed, "the reply is not what STS would send. Check AWS_ENDPOINT_URL_STS");
  }
  if (refusal.says_keys_expired() || refusal.code == "InvalidIdentityToken")
    return failure(ErrorCode::limit_reached,
                   fmt::format("{}. Put a valid token into {}", refusal.summary(), identity.token_file));
  if (refusal.may_pass()) return failure(ErrorCode::limit_reached, refusal.summary() + ". Check the server");
  return failure(ErrorCode::io_error,
                 refusal.summary() + ". Check AWS_ROLE_ARN, the role's trust policy and AWS_ENDPOINT_URL_STS");
}

}  // namespace weir::s3
