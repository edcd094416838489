#include "broker/diagnosis/losses/loss_book.h"

#include <algorithm>

#include "base/text/printable.h"
#include "base/text/utf8.h"
#include "base/util/check.h"

namespace weir::broker {
namespace {

constexpr size_t kLossTextBytesMax = 500, kLossAccountsMax = 4000;

/// Makes it a text that JSON gives back unchanged. Returns whether it was one.
bool fit_loss_text(std::string& text) {
  if (text.size() <= kLossTextBytesMax && find_invalid_utf8(text) == std::string::npos) return true;
  text = printable(text).substr(0, kLossTextBytesMax);
  text.resize(std::min(text.size(), find_invalid_utf8(text)));
  return false;
}

}  // namespace

LossBook::Entry* LossBook::open(const Key& key, size_t limit, WallMillis now) {
  if (const auto known = entries.find(key); known != entries.end()) return &known->second;
  size_t count = 0;
  auto oldest = entries.end();
  WallMillis oldest_ms = now - LossAccount::kFadeMs;
  for (auto it = entries.lower_bound({key.first, ""}); it != entries.end() && it->first.first == key.first;
       ++it, ++count) {
    const LossAccount& account = it->second.account;
    const WallMillis changed_ms = std::max(account.detail_ms, account.acknowledged_ms);
    if (changed_ms >= oldest_ms || account.finding(now) || account.holds_mute()) continue;
    oldest = it;
    oldest_ms = changed_ms;
  }
  if (count >= kSubjectsMax && oldest != entries.end())
    entries.erase(oldest);
  else if ((count >= limit && key.second != kOthers) || entries.size() >= kLossAccountsMax)
    return nullptr;
  return &(entries[key] = {{key.first, key.second}});
}

void LossBook::add(service::Loss loss, WallMillis now) {
  for (std::string* text : {&loss.subject, &loss.source, &loss.detail}) fit_loss_text(*text);
  // Rights cannot be checked for a name that was changed.
  for (std::string* name : {&loss.about.topic, &loss.about.group, &loss.about.job})
    if (!fit_loss_text(*name)) loss.about = {};
  Entry* entry = open({loss.kind, loss.subject}, kSubjectsMax, now);
  if (!entry) {
    loss.source = loss.subject + "/" + loss.source;
    loss.detail = "There are too many losses of this kind to list them one by one.";
    loss.about = {};
    entry = open({loss.kind, kOthers}, kSubjectsMax, now);
    if (!entry) return;
  }
  const auto before = entry->account.finding(now);
  if (!entry->account.add(loss, now)) return;
  entry->unsent = true;
  entry->urgent |= !before || before->severity < loss.severity;
}

void LossBook::merge(const LossAccount& account, bool logged, WallMillis now) {
  // Several nodes may have taken the last places at once.
  Entry* entry = open({account.kind, account.subject}, 2 * kSubjectsMax, now);
  if (!entry) return;
  const LossAccount before = entry->account;
  entry->account.merge(account);
  entry->unsent = logged ? entry->account != account : entry->unsent || entry->account != before;
}

std::vector<service::Finding> LossBook::findings(WallMillis now, const LossTopicName& topic_name) const {
  std::vector<service::Finding> out;
  for (const auto& [key, entry] : entries) {
    if (auto finding = entry.account.finding(now))
      out.emplace_back(std::move(*finding)).detail.insert(0, extent_of_loss(entry.account, now, topic_name));
  }
  return out;
}

const LossAccount* LossBook::find(const Key& key) const {
  const auto found = entries.find(key);
  return found == entries.end() ? nullptr : &found->second.account;
}

void LossBook::check_invariants() const {
  CHECK(entries.size() <= kLossAccountsMax, "the book keeps its limit", entries.size());
  for (const auto& [key, entry] : entries) {
    CHECK(key == Key(entry.account.kind, entry.account.subject), "an account lies under its own name", key.first);
    entry.account.check_invariants();
  }
}

}  // namespace weir::broker
