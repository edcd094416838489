#include "base/io/stream.h"

namespace weir::io {
namespace {

class PlainStream final : public Stream {
 public:
  PlainStream(Net& net, SocketId socket) : net_(net), socket_(socket) {}

  void recv(Bytes into, size_t low_water_mark, Completion& completion) override {
    net_.set_low_water_mark(socket_, low_water_mark);
    net_.recv(socket_, into, completion);
  }
  void send(const std::vector<ConstBytes>& slices, Completion& completion) override {
    net_.send(socket_, slices, completion);
  }
  void close() override { net_.close(socket_); }

 private:
  Net& net_;
  const SocketId socket_;
};

}  // namespace

std::unique_ptr<Stream> plain_stream(Net& net, SocketId socket) { return std::make_unique<PlainStream>(net, socket); }

}  // namespace weir::io
