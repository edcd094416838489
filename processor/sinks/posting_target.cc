#include "processor/sinks/posting_target.h"

#include <utility>

#include <fmt/format.h>
#include <re2/re2.h>

#include "processor/expr/text.h"
#include "processor/sql/syntax/passwords.h"

namespace weir::processor {
namespace {

ErrorCode error_of_status(unsigned status) {
  if (status == 408 || status == 425 || status == 429 || status / 100 == 5) return ErrorCode::connection_failed;
  if (status == 413) return ErrorCode::message_too_large;
  return status == 400 || status == 409 || status == 422 ? ErrorCode::invalid_record : ErrorCode::invalid_config;
}

/// libcurl has the same codes for a connection that breaks and for a server that speaks no TLS or refuses the client.
Error error_of_transfer(const Error& error) {
  static const RE2 kRefusedTls("wrong version number|alert (certificate required|bad certificate|unknown ca)");
  if (!RE2::PartialMatch(error.detail, kRefusedTls)) return error;
  return {ErrorCode::invalid_config, "HTTP", error.detail + "; check the scheme of 'url', and 'cert-file'"};
}

/// Replies may have the id or the time of their request.
std::string without_numbers(std::string reply) {
  static const RE2 kWordWithDigit(R"([\w-]*\d[\w-]*)");
  RE2::GlobalReplace(&reply, kWordWithDigit, "");
  return reply;
}

}  // namespace

Result<HttpRequest> request_for(const TargetSetup& setup, const std::string& scheme) {
  HttpRequest out{.url = {}, .timeout = setup.timeout};
  TRY_ASSIGN(out.url, Url::parse(setup.option("url")));
  HttpConfig& config = out.config;
  config.proxy_url = setup.option("proxy-url");
  config.server_name = setup.option("server-name");
  config.insecure_skip_verify = setup.option("insecure-skip-verify") == "true";
  for (const auto& [option, path] :
       {std::pair{"ca-file", &config.ca_file}, {"cert-file", &config.cert_file}, {"key-file", &config.key_file}}) {
    if (setup.option(option).empty()) continue;
    TRY_ASSIGN(*path, setup.access.secret_path(option, setup.option(option)));
  }
  config.username = setup.option("username");
  if (!config.username.empty())
    config.password = setup.secret;
  else if (!setup.secret.empty())
    out.headers.emplace_back("Authorization", scheme + " " + setup.secret);
  return out;
}

PostingTarget::PostingTarget(const TargetSetup& setup, HttpRequest request)
    : request_(std::move(request)),
      rows_max_(static_cast<size_t>(parse_int(setup.option("sink.buffer-flush.max-rows")).value_or(kTargetRowsMax))) {}

Result<LastRows> PostingTarget::take_over(const TargetWriter& writer) {
  writer_ = writer;
  return LastRows();
}

bool PostingTarget::refuses_all(const Error& refusal) {
  if (refusal.form != Error::Form::relayed) return false;  // the row was never sent
  const HttpReply with_rows = reply_;
  return !post_no_rows() && reply_.status == with_rows.status &&
         without_numbers(reply_.body) == without_numbers(with_rows.body);
}

Status PostingTarget::post(std::string body, const HttpHeaders& headers, const std::string& more_query) {
  HttpRequest request = request_;
  request.body = std::move(body);
  request.headers.insert(request.headers.end(), headers.begin(), headers.end());
  request.url.target += more_query;
  reply_ = {};
  Result<HttpReply> reply = client_.send(std::move(request));
  if (!reply) return error_of_transfer(reply.error());
  reply_ = std::move(*reply);
  if (reply_.status / 100 == 2) return {};
  std::string said(trim_blanks(reply_.body));
  if (reply_.status / 100 == 3 && reply_.location.empty()) {
    said = "it is a redirect without an address; check 'url'";
  } else if (reply_.status / 100 == 3) {
    said = "it redirects to `" + hide_url_passwords(reply_.location) +
           "`, and a POST follows only 307 and 308; if rows belong there, put that address into 'url'";
  }
  said = hide_secrets(std::move(said), secrets);  // before it is cut, which may be in the middle of one
  return Error(error_of_status(reply_.status), "HTTP",
               fmt::format("{} answered {}{}{}", request_.url.authority(), reply_.status, said.empty() ? "" : ": ",
                           said.substr(0, 400)),
               Error::Form::relayed);
}

}  // namespace weir::processor
