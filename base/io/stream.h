#pragma once
#include <memory>
#include <string>
#include <vector>

#include "base/io/net.h"

namespace weir::io {

/// The bytes of one connection, plain or encrypted. recv(), send() and close() work as those of Net. It may be
/// destroyed once it is closed and its completions have been called, also from within the last of them.
class Stream {
 public:
  virtual ~Stream() = default;
  /// `low_water_mark`: see Net::set_low_water_mark().
  virtual void recv(Bytes into, size_t low_water_mark, Completion& completion) = 0;
  virtual void send(const std::vector<ConstBytes>& slices, Completion& completion) = 0;
  virtual void close() = 0;
  /// Why an operation failed, if there is more to say than its errno.
  virtual std::string failure() const { return {}; }
};

std::unique_ptr<Stream> plain_stream(Net& net, SocketId socket);

}  // namespace weir::io
