#pragma once
#include <string>

#include "base/views/views.h"

namespace weir::service {

/// A line of the history names at most so many topics.
inline constexpr size_t kEventTopicsMax = 20;

bool is_about_partitions(EventKind kind);
bool is_about_topics(EventKind kind);
/// The `text` of an event, made from its other fields.
std::string sentence_of(const EventView& event);

}  // namespace weir::service
