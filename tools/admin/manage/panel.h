#pragma once
#include <cstdint>
#include <optional>
#include <string>

namespace weir::manage {

/// A query that is pinned to the wall.
struct Panel {
  std::string id, title, language, query;
  std::string range;  // a duration, or "all" for a SELECT; empty: that of the wall
  int64_t created_ms = 0;
  std::string user{};  // against whose share it counts; stored, but not shown
  /// The query's author, as service::owner_field() writes it, is stored but not shown. Empty means `user`.
  std::string author{};

  template <class V>
  void fields(V& v) const {
    v.field("id", id).field("title", title).field("language", language).field("query", query);
    v.field("range", range).field("created_ms", created_ms);
  }
};

/// The body of a request that adds or edits a panel. What it leaves out stays as it is.
struct PanelChange {
  std::optional<std::string> id, title, language, query, range;

  template <class V>
  void fields(V& v) const {
    v.field("id", id).field("title", title).field("language", language).field("query", query).field("range", range);
  }
};

}  // namespace weir::manage
