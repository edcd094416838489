#include "base/objects/s3/refusal.h"

#include <fmt/format.h>

#include <algorithm>
#include <string_view>

#include "base/http/secret_parts.h"
#include "base/objects/s3/xml.h"
#include "base/text/shortened.h"

namespace weir::s3 {
namespace {

constexpr size_t kErrorBytesMax = 16 << 10, kErrorTextBytesMax = 600;

/// These come with a status that would otherwise be final, mostly 400.
constexpr std::string_view kPassingCodes[] = {
    // The request was disturbed.
    "BadDigest", "IDPCommunicationError", "InternalError", "OperationAborted", "PriorRequestNotComplete",
    "RequestTimeout", "RequestTimeoutException",
    // The clock may be set right at any moment.
    "RequestTimeTooSkewed",
    // The client is throttled.
    "BandwidthLimitExceeded", "LimitExceededException", "RequestLimitExceeded", "RequestThrottled",
    "RequestThrottledException", "SlowDown", "ThrottledException", "Throttling", "ThrottlingException",
    "TooManyRequestsException"};

}  // namespace

Refusal Refusal::of(const HttpReply& reply, const std::vector<std::string>& secrets) {
  const auto root = parse_xml(std::string_view(reply.body).substr(0, kErrorBytesMax));
  if (!root) return {reply.status};
  const auto inner = std::ranges::find(root->children, "Error", &XmlElement::name);
  const XmlElement& error = root->name == "ErrorResponse" && inner != root->children.end() ? *inner : *root;
  if (error.name != "Error") return {reply.status};
  const auto shown = [&](const char* name) {
    return shortened(hide_secrets(error.text_of(name), secrets), kErrorTextBytesMax);
  };
  return {reply.status, true, error.text_of("Code"), shown("Message"), shown("Region")};
}

bool Refusal::may_pass() const {
  if (status / 100 == 2) return is_stated;  // the work has failed after the status was sent
  if (status == 409) return code != "InvalidBucketState";
  return status == 408 || status == 429 || (status >= 500 && status != 501) ||
         std::ranges::count(kPassingCodes, code) > 0;
}

bool Refusal::says_keys_expired() const {
  return code == "ExpiredToken" || code == "ExpiredTokenException" || code == "TokenRefreshRequired";
}

bool Refusal::says_keys_are_wrong() const {
  return code == "InvalidAccessKeyId" || code == "SignatureDoesNotMatch" || code == "InvalidToken" ||
         code == "InvalidTokenId";
}

std::string Refusal::summary() const {
  return fmt::format("status {} ({})", status, message.empty() ? "no reason given" : message);
}

}  // namespace weir::s3
