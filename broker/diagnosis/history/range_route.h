#pragma once
#include <functional>
#include <string>
#include <vector>

#include "base/text/json_writer.h"
#include "broker/diagnosis/history/chronicle.h"

namespace weir::broker {

/// What `from_ms`, `to_ms` and `limit` in a query ask for: the newest entries of a time, both ends included.
struct TimeRange {
  WallMillis from_ms = 0, to_ms = INT64_MAX;
  size_t limit = 1000;
  auth::Rights rights{};  // The user who asks has these.
};

/// A GET route that brings the chronicle up to date, and then has `write` add the fields of the response. It needs
/// Describe on `resource`.
service::Route range_route(std::string path, io::Runtime& loop, Chronicle& chronicle,
                           std::function<void(const TimeRange&, JsonWriter&)> write,
                           service::Resource resource = service::cluster(auth::kAudit));

/// Writes the last `limit` items under `name`, and whether there are `more`.
template <class Item>
void write_newest(JsonWriter& out, std::string_view name, std::vector<Item> items, size_t limit) {
  const bool more = items.size() > limit;
  if (more) items.erase(items.begin(), items.end() - static_cast<ptrdiff_t>(limit));
  out.field(name, items).field("more", more);
}

}  // namespace weir::broker
