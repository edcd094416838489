#pragma once
#include <cstdint>

#include "base/wire/field.h"

namespace weir::wire {

/// The bytes that it takes to give each array element of a request a copy of the strings around it, such as its topic
/// name and group id. Handlers make such copies for keys, records and error messages, so a small request with a long
/// name and many partitions could take gigabytes.
uint64_t repeated_bytes(const Layout& layout, const void* request);

template <class Request>
uint64_t repeated_bytes(const Request& request) {
  return repeated_bytes(Request::kLayout, &request);
}

}  // namespace weir::wire
