#pragma once
#include <exception>
#include <new>
#include <string>

#include "base/util/result.h"

namespace weir {

/// Calls `work`, which returns a Result or Status, and turns an exception into an error about `what`.
///
/// Our code throws nothing, but libraries do when we misuse them. Work on a script or request that the cluster has
/// stored runs through this: otherwise such a bug would end every node that reads it, and again at every start.
template <class Work>
auto contain(const char* what, const Work& work) -> decltype(work()) {
  try {
    return work();
  } catch (const std::bad_alloc&) {
    return Error(ErrorCode::unknown_server_error, what,
                 "the node ran out of memory for this; make it smaller, or give the node more memory");
  } catch (const std::exception& e) {
    return Error(ErrorCode::unknown_server_error, what,
                 std::string("Weir cannot process this because of an internal error (") + e.what() +
                     "); write it differently, and report the bug");
  }
}

}  // namespace weir
