#include "processor/monitor/alerting/desk/editable_file.h"

#include <re2/re2.h>

#include <algorithm>
#include <map>

#include <fmt/format.h>

#include "base/http/secret_parts.h"
#include "processor/monitor/alert/alert_labels.h"

namespace weir::processor::alert {
namespace {

constexpr std::string_view kHiddenSecret = "***";

/// The text with `replace(url, position)` in place of each URL.
template <class Replace>
std::string with_urls_replaced(const std::string& text, const Replace& replace) {
  // Where a URL ends in a comma or a bracket, that is YAML's.
  static const RE2 kUrl(R"(([a-zA-Z][a-zA-Z0-9]*://[^\s"']*[^\s"',\]}]))", RE2::Latin1);
  std::string out;
  size_t copied = 0;
  re2::StringPiece rest(text);
  for (re2::StringPiece url; RE2::FindAndConsume(&rest, kUrl, &url);) {
    const auto at = static_cast<size_t>(url.data() - text.data());
    out.append(text, copied, at - copied).append(replace(std::string(url.data(), url.size()), at));
    copied = at + url.size();
  }
  return out.append(text, copied);
}

/// `originals` gets the URLs with secrets, by their hidden form.
std::string hide_and_remember(const std::string& config, std::map<std::string, std::string>& originals) {
  return with_urls_replaced(config, [&](const std::string& url, size_t) {
    const std::string hidden = hide_url_passwords(url);
    if (hidden == url) return url;
    std::string shown = hidden;
    for (int n = 2; originals.try_emplace(shown, url).first->second != url; ++n)
      shown = std::string(hidden).insert(hidden.rfind(kHiddenSecret) + kHiddenSecret.size(), std::to_string(n));
    return shown;
  });
}

}  // namespace

std::string version_of(const std::string& shown_text) {
  return shown_text.empty() ? kNoVersion : fingerprint_text(fingerprint({{"text", shown_text}}));
}

Status check_version(const std::string& version, const std::string& now, const std::string& wanted) {
  if (version.empty() || version == version_of(now) || now == wanted) return {};
  return Error(ErrorCode::already_exists, "alerts",
               version == kNoVersion ? "a file of this name exists already; choose another name, or edit that one"
               : now.empty()         ? "somebody else has deleted the file since you opened it; nothing was saved"
                                     : "somebody else has changed the file since you opened it; nothing was saved");
}

std::string hide_url_secrets(const std::string& config) {
  std::map<std::string, std::string> originals;
  return hide_and_remember(config, originals);
}

Result<std::string> restore_url_secrets(const std::string& edited, const std::string& stored) {
  std::map<std::string, std::string> originals;
  hide_and_remember(stored, originals);
  size_t unknown_at = std::string::npos;
  std::string out = with_urls_replaced(edited, [&](const std::string& url, size_t at) {
    if (const auto original = originals.find(url); original != originals.end()) return original->second;
    if (url.find(kHiddenSecret) != std::string::npos) unknown_at = std::min(unknown_at, at);
    return url;
  });
  if (unknown_at == std::string::npos) return out;
  const std::string_view before(edited.data(), unknown_at);
  return Error(ErrorCode::invalid_argument, "notifications",
               fmt::format("{}:{}: `***` stands for a secret only in a URL that is unchanged; write the whole URL, or "
                           "give it to the nodes as `url_env` or `url_file`",
                           std::ranges::count(before, '\n') + 1, unknown_at - before.rfind('\n')));
}

}  // namespace weir::processor::alert
