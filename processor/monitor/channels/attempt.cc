#include "processor/monitor/channels/attempt.h"

#include <re2/re2.h>
#include <simdjson.h>

#include <algorithm>
#include <vector>

#include <fmt/format.h>

namespace weir::processor::monitor {
namespace {

/// How a service says in the body of its reply whether it has taken the message.
struct ReplyForm {
  const char* kind;
  std::vector<const char*> verdicts;  // fields that are 0 or true if it has
  std::vector<const char*> reasons;
  std::vector<std::string> passing;  // codes and reasons for "too fast" and "busy"
};

const ReplyForm* reply_form(const std::string& kind) {
  static const std::vector<ReplyForm> kForms = {
      {"dingtalk", {"errcode"}, {"errmsg"}, {"-1", "130101", "410100", "660026"}},
      {"wecom", {"errcode"}, {"errmsg"}, {"-1", "45009"}},
      {"feishu", {"code", "StatusCode"}, {"msg", "StatusMessage"}, {"11232", "too many request"}},
      {"telegram", {"error_code", "ok"}, {"description"}, {"429", "500", "502", "503"}},
      {"slack", {"ok"}, {"error"}, {"ratelimited", "rate_limited"}},
      {"pagerduty", {}, {"errors", "message"}, {}},
      {"discord", {}, {"message"}, {}},
      {"mattermost", {}, {"message"}, {}},
      {"opsgenie", {}, {"message"}, {}},
      {"pushover", {}, {"errors"}, {}},
  };
  const auto form = std::ranges::find(kForms, kind, &ReplyForm::kind);
  return form == kForms.end() ? nullptr : &*form;
}

/// The first of these fields that the object has, as text.
std::string first_field(const simdjson::dom::object& object, const std::vector<const char*>& names) {
  for (const char* name : names) {
    simdjson::dom::element value;
    if (object[name].get(value) != simdjson::SUCCESS) continue;
    return value.is_string() ? std::string(value.get_string().value_unsafe()) : simdjson::minify(value);
  }
  return "";
}

/// The refusal in a reply's body; no problem if it has none. A relay in front of the service may send no body at all.
Attempt refusal_in(const HttpReply& reply, const ReplyForm& form) {
  if (reply.cut && reply.body.starts_with('{')) return {};  // refusals are short, but a message may be repeated
  simdjson::dom::parser parser;
  simdjson::dom::object object;
  if (parser.parse(reply.body).get(object) != simdjson::SUCCESS) {
    static const RE2 kFine(R"((?i)\s*(?:ok)?\s*)"), kWord(R"(\s*(\w{1,60})\s*)");
    if (RE2::FullMatch(reply.body, kFine)) return {};
    if (std::string word; RE2::FullMatch(reply.body, kWord, &word))  // Slack's webhooks name the error
      return {word, std::ranges::count(form.passing, word) > 0};
    return {reply.status / 100 == 2 ? "a reply that is not the service's; check the URL and the proxy" : ""};
  }
  const std::string verdict = first_field(object, form.verdicts), reason = first_field(object, form.reasons);
  if (verdict == "0" || verdict == "true") return {};
  if (verdict.empty()) return {form.verdicts.empty() ? reason : ""};
  int64_t seconds = 0;
  if (object["parameters"]["retry_after"].get(seconds) != simdjson::SUCCESS) seconds = 0;
  return {verdict == "false" && !reason.empty()
              ? reason
              : fmt::format("{} (code {})", reason.empty() ? "an error" : reason, verdict),
          std::ranges::count(form.passing, verdict) + std::ranges::count(form.passing, reason) > 0,
          std::chrono::seconds(seconds)};
}

/// These services have their token in the URL, and say so when it was deleted or revoked. Discord's "Rate Limits" tells
/// callers never to use such a webhook again, and restricts those that do.
std::chrono::seconds rest_after(const std::string& kind, unsigned status, const std::string& code) {
  using namespace std::chrono_literals;
  if (kind == "discord" && status == 404) return std::chrono::years(10);
  const bool has_token = kind == "discord" || kind == "slack" || kind == "telegram" || kind.starts_with("msteams");
  const bool is_unknown = status == 401 || status == 404 || status == 410;
  // With Slack, another message may name another channel.
  const bool is_about_channel = code == "channel_not_found" || code == "channel_is_archived";
  return has_token && is_unknown && !is_about_channel ? 15min : 0min;
}

}  // namespace

Attempt judge_reply(const std::string& kind, const Result<HttpReply>& reply) {
  if (!reply) return {reply.error().detail, reply.code() == ErrorCode::connection_failed};
  unsigned status = reply->status;
  // A connector of Teams responds with 200 and quotes the status that it has got.
  static const RE2 kQuotedStatus(R"(returned HTTP error ([45]\d\d))");
  if (kind == "msteams") RE2::PartialMatch(reply->body, kQuotedStatus, &status);
  if (kind == "msteams" && status / 100 == 2 && reply->body.contains("delivery failed"))
    return {fmt::format("it answered {}: {}", status, reply->body), true};
  if (status / 100 == 3)
    return {fmt::format("it answered {}, a redirect that is not followed; configure the URL that it leads to", status)};
  const ReplyForm* form = reply_form(kind);
  Attempt out = form ? refusal_in(*reply, *form) : Attempt();
  if (status / 100 == 2 && (!form || form->verdicts.empty() || out.problem.empty())) return {};
  out.rest = rest_after(kind, status, out.problem);
  out.problem = fmt::format("it answered {}{}{}", status, out.problem.empty() ? "" : ": ", out.problem);
  // Version 1 of PagerDuty's API says "too fast" with 403.
  out.temporary |= status == 408 || status == 429 || status / 100 == 5 || (status == 403 && kind == "pagerduty");
  out.wait = std::max(out.wait, reply->retry_after);
  return out;
}

}  // namespace weir::processor::monitor
