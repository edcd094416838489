#include "broker/diagnosis/mutes/mute_record.h"

#include <algorithm>
#include <string>

#include <fmt/format.h>

#include "base/cluster/time_marks.h"
#include "base/text/json_fields.h"
#include "base/text/json_writer.h"

namespace weir::broker {
namespace {

struct StoredMute {
  service::MuteView mute;

  template <class V>
  void fields(V& v) const {
    mute.fields(v);
    v.field("n", mute.n);
  }
};

}  // namespace

LossBook::Key key_of_mute(std::string_view kind, std::string_view subject) {
  return {LossAccount::kMuteKind, fmt::format("{}/{}", kind, subject)};
}

LossAccount account_of_mute(const LossBook& book, const service::MuteView& mute, WallMillis now) {
  const LossBook::Key key = key_of_mute(mute.kind, mute.subject);
  const LossAccount* before = book.find(key);
  LossAccount out{key.first, key.second};
  out.detail = JsonWriter().value(StoredMute{mute}).take();
  out.detail_ms = std::max(now, before ? before->detail_ms + 1 : 0);
  return out;
}

LossAccount end_of_mute(const LossAccount& account) {
  return {.kind = account.kind, .subject = account.subject, .detail_ms = account.detail_ms + 1};
}

std::optional<service::MuteView> mute_in(const LossAccount& account) {
  if (!account.holds_mute()) return std::nullopt;
  auto stored = JsonFields::parse<StoredMute>(account.detail, JsonFields::Check::types);
  if (!stored || key_of_mute(stored->mute.kind, stored->mute.subject).second != account.subject) return std::nullopt;
  return stored->mute;
}

bool is_over(const service::MuteView& mute, WallMillis now) {
  return mute.until_ms && (now >= *mute.until_ms || lies_ahead(mute.since_ms, now));
}

}  // namespace weir::broker
