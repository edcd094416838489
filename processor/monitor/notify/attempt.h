#pragma once
#include <string>

namespace weir::processor::monitor {

/// What came of an attempt to deliver a notification.
struct Attempt {
  std::string problem;     // empty: it was delivered. Names no secret.
  bool temporary = false;  // another attempt may succeed
};

}  // namespace weir::processor::monitor
