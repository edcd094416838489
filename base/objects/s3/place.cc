#include "base/objects/s3/place.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <openssl/evp.h>
#include <re2/re2.h>

#include <algorithm>
#include <memory>

#include "base/auth/scram.h"
#include "base/text/hex.h"
#include "base/text/ip_address.h"
#include "base/text/time_text.h"
#include "base/util/bytes.h"

namespace weir::s3 {
namespace {

Error bad_place(const std::string& why) { return Error::complete(ErrorCode::invalid_argument, "S3", why); }

/// Reads variables as Amazon's tools do. An empty one counts as not set.
class AwsVariables {
 public:
  explicit AwsVariables(const Variables& variables) : variables_(variables) {}

  std::string value(const char* name, const std::string& otherwise = "") const {
    std::string text = variables_(name) != nullptr ? variables_(name) : "";
    text.erase(text.find_last_not_of(" \t\r\n") + 1);
    return text.empty() ? otherwise : text;
  }
  /// Empty if there is no home folder.
  std::string at_home(const std::string& name) const { return value("HOME").empty() ? "" : value("HOME") + name; }
  /// A file of settings for systemd or Docker leaves `~` as it is. To read_saved_bytes(), "-" would be standard input.
  std::string path(const char* name, const std::string& otherwise = "") const {
    const std::string text = value(name, otherwise);
    if (text == "-") return "./-";
    return text.starts_with("~/") ? value("HOME", "~") + text.substr(1) : text;
  }
  /// `name` is the variable of one service, which goes before that of all services.
  std::string endpoint(const char* name) const { return value(name, value("AWS_ENDPOINT_URL")); }
  Profile profile() const {
    return {path("AWS_SHARED_CREDENTIALS_FILE", at_home("/.aws/credentials")),
            value("AWS_PROFILE", value("AWS_DEFAULT_PROFILE", "default"))};
  }

 private:
  const Variables& variables_;
};

std::string amazon_host(const std::string& service, const std::string& region) {
  return service + "." + region + ".amazonaws.com" + (region.starts_with("cn-") ? ".cn" : "");
}

Result<Url> endpoint_url(const std::string& text, const char* variable) {
  auto url = Url::parse(text);
  if (url && url->user_info.empty() && url->target.find('?') == std::string::npos) return url;
  return bad_place(fmt::format("write AWS_ENDPOINT_URL and {} as https://HOST:PORT or http://HOST:PORT", variable));
}

/// Takes the first origin that is set, in the order of Amazon's command line. Half an origin is an error, because the
/// next one may be somebody else's.
Result<KeyOrigin> key_origin_of(const AwsVariables& aws, const std::string& region) {
  const Keys given{aws.value("AWS_ACCESS_KEY_ID"), aws.value("AWS_SECRET_ACCESS_KEY"), aws.value("AWS_SESSION_TOKEN")};
  if (given.id.empty() != given.secret.empty())
    return bad_place("set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY together, or neither of them");
  if (!given.id.empty()) return KeyOrigin(given);

  if (const std::string token_file = aws.path("AWS_WEB_IDENTITY_TOKEN_FILE"); !token_file.empty()) {
    const std::string role = aws.value("AWS_ROLE_ARN"), endpoint = aws.endpoint("AWS_ENDPOINT_URL_STS");
    if (role.empty()) return bad_place("set AWS_ROLE_ARN to the role that AWS_WEB_IDENTITY_TOKEN_FILE is for");
    TRY_ASSIGN(const Url sts, endpoint_url(endpoint.empty() ? "https://" + amazon_host("sts", region) : endpoint,
                                           "AWS_ENDPOINT_URL_STS"));
    return KeyOrigin(WebIdentity{token_file, role, aws.value("AWS_ROLE_SESSION_NAME", "weir"), sts});
  }

  if (aws.profile().file.empty()) return bad_place(fmt::format("there are no keys for S3: {}", kWaysToGiveKeys));
  return KeyOrigin(aws.profile());
}

/// Without TLS, Amazon's tools send a container's token only to this machine and to the agents of ECS and EKS.
bool may_get_container_token(const Url& url) {
  const std::string ip = canonical_ip(url.host);
  return url.has_tls() || url.host == "localhost" || ip.starts_with("127.") || ip == "::1" || ip == "169.254.170.2" ||
         ip == "169.254.170.23" || ip == "fd00:ec2::23";
}

Result<KeyOrigin> container_role_of(const AwsVariables& aws) {
  const std::string path = aws.value("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI");
  if (!path.empty() && !path.starts_with('/'))
    return bad_place("write AWS_CONTAINER_CREDENTIALS_RELATIVE_URI as a path that begins with /");
  const auto url = Url::parse(path.empty() ? aws.value("AWS_CONTAINER_CREDENTIALS_FULL_URI")
                                           : "http://169.254.170.2" + path);
  if (!url || !url->user_info.empty() || !may_get_container_token(*url))
    return bad_place(
        "a container's role needs AWS_CONTAINER_CREDENTIALS_RELATIVE_URI or AWS_CONTAINER_CREDENTIALS_FULL_URI. Give "
        "the container a role, or set the latter to https://HOST/PATH or to a local http:// address");
  return KeyOrigin(HostRole{HostRole::Kind::container, *url, aws.value("AWS_CONTAINER_AUTHORIZATION_TOKEN"),
                            aws.path("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE")});
}

Result<KeyOrigin> instance_role_of(const AwsVariables& aws) {
  if (RE2::FullMatch(aws.value("AWS_EC2_METADATA_DISABLED"), "(?i)true"))
    return bad_place("AWS_EC2_METADATA_DISABLED forbids the instance's role. Unset it, or give keys in another way");
  const bool is_ipv6 = RE2::FullMatch(aws.value("AWS_EC2_METADATA_SERVICE_ENDPOINT_MODE"), "(?i)ipv6");
  auto url = Url::parse(
      aws.value("AWS_EC2_METADATA_SERVICE_ENDPOINT", is_ipv6 ? "http://[fd00:ec2::254]" : "http://169.254.169.254"));
  if (!url || !url->user_info.empty() || url->target.find('?') != std::string::npos)
    return bad_place("write AWS_EC2_METADATA_SERVICE_ENDPOINT as http://HOST:PORT");
  if (!url->target.ends_with('/')) url->target += '/';
  return KeyOrigin(HostRole{HostRole::Kind::instance, *url});
}

}  // namespace

Result<Place> place_of(const std::string& target, const Variables& variables,
                       const std::function<std::string(const Profile&)>& region_of,
                       std::optional<HostRole::Kind> role) {
  const AwsVariables aws(variables);
  Place place;
  if (RE2::PartialMatch(target, "^s3://[^/]*:.*@"))
    return bad_place("write s3://BUCKET/PREFIX without a login, and set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY");
  if (!RE2::FullMatch(target, R"(s3://([\w.-]+)(?:/+(\PC*?))?/*)", &place.bucket, &place.prefix) ||
      RE2::PartialMatch(place.prefix, R"(//|(^|/)\.\.?(/|$))") || place.prefix.size() > 512)
    return bad_place("write the target as s3://BUCKET/PREFIX, with a prefix of at most 512 bytes and without // or ..");
  if (!place.prefix.empty()) place.prefix += '/';
  place.ca_file = aws.value("AWS_CA_BUNDLE");
  place.region = aws.value("AWS_REGION", aws.value("AWS_DEFAULT_REGION"));
  if (place.region.empty() && region_of && !aws.profile().file.empty()) place.region = region_of(aws.profile());
  if (place.region.empty()) place.region = "us-east-1";
  if (!RE2::FullMatch(place.region, R"([\w-]+)"))
    return bad_place("set AWS_REGION, or `region` in the credentials file, to a name such as eu-west-1");
  TRY_ASSIGN(place.keys, !role                               ? key_origin_of(aws, place.region)
                         : role == HostRole::Kind::container ? container_role_of(aws)
                                                             : instance_role_of(aws));
  const std::string endpoint = aws.endpoint("AWS_ENDPOINT_URL_S3");
  // Amazon's certificate does not cover a bucket with dots.
  const bool in_host = endpoint.empty() && RE2::FullMatch(place.bucket, "[a-z0-9-]+");
  const std::string amazon = "https://" + (in_host ? place.bucket + "." : "") + amazon_host("s3", place.region);
  TRY_ASSIGN(place.url, endpoint_url(endpoint.empty() ? amazon : endpoint, "AWS_ENDPOINT_URL_S3"));
  if (!in_host) place.url.target += (place.url.target.ends_with('/') ? "" : "/") + place.bucket + "/";
  return place;
}

std::vector<std::string> key_files(const Variables& variables) {
  const AwsVariables aws(variables);
  std::vector<std::string> files{aws.at_home("/.aws/credentials"), aws.at_home("/.aws/config")};
  for (const char* name : {"AWS_SHARED_CREDENTIALS_FILE", "AWS_CONFIG_FILE", "AWS_WEB_IDENTITY_TOKEN_FILE",
                           "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE"})
    files.push_back(aws.path(name));
  std::erase(files, "");
  return files;
}

std::string body_digest(const HttpRequest& request, const char* algorithm) {
  const std::unique_ptr<EVP_MD_CTX, void (*)(EVP_MD_CTX*)> state(EVP_MD_CTX_new(), EVP_MD_CTX_free);
  if (!state || EVP_DigestInit(state.get(), EVP_get_digestbyname(algorithm)) != 1) return {};
  if (request.body) EVP_DigestUpdate(state.get(), request.body->data(), request.body->size());
  for (const Buffer& buffer : request.body_chain) EVP_DigestUpdate(state.get(), buffer.data(), buffer.size());
  std::string digest(EVP_MAX_MD_SIZE, '\0');
  unsigned size = 0;
  EVP_DigestFinal(state.get(), reinterpret_cast<unsigned char*>(digest.data()), &size);
  digest.resize(size);
  return digest;
}

void sign(HttpRequest& request, const Keys& keys, const std::string& region, WallMillis now) {
  const auto hash = [](std::string_view bytes) { return hex_text(auth::scram_hash(auth::Scram::sha256, bytes)); };
  std::string time = rfc3339(now / 1000 * 1000);
  std::erase_if(time, [](char c) { return c == '-' || c == ':'; });
  const std::string day = time.substr(0, 8), scope = day + "/" + region + "/s3/aws4_request";
  HttpHeaders& headers = request.headers;
  const bool has_crc = std::ranges::count(headers, kCrcHeader, &HttpHeaders::value_type::first) > 0;
  const std::string payload = request.url.has_tls() && has_crc ? "UNSIGNED-PAYLOAD"
                                                               : hex_text(body_digest(request, "SHA256"));
  headers.insert(headers.end(),
                 {{"host", request.url.authority()}, {"x-amz-content-sha256", payload}, {"x-amz-date", time}});
  if (!keys.token.empty()) headers.emplace_back("x-amz-security-token", keys.token);
  std::ranges::sort(headers);
  std::string names, lines;
  for (const auto& [name, value] : headers) {
    names += (names.empty() ? "" : ";") + name;
    lines += name + ":" + value + "\n";
  }
  const std::string& target = request.url.target;
  const size_t mark = target.find('?');
  const std::string canonical = fmt::format("{}\n{}\n{}\n{}\n{}\n{}", request.method, target.substr(0, mark),
                                            mark == std::string::npos ? "" : target.substr(mark + 1), lines, names,
                                            payload);
  const std::string statement = fmt::format("AWS4-HMAC-SHA256\n{}\n{}\n{}", time, scope, hash(canonical));
  std::string signature = "AWS4" + keys.secret;
  for (const auto step : std::initializer_list<std::string_view>{day, region, "s3", "aws4_request", statement})
    signature = auth::scram_hmac(auth::Scram::sha256, signature, step);
  headers.emplace_back("authorization", fmt::format("AWS4-HMAC-SHA256 Credential={}/{}, SignedHeaders={}, Signature={}",
                                                    keys.id, scope, names, hex_text(signature)));
}

}  // namespace weir::s3
