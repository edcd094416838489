// The least that three nodes can do with a produced batch: each receives it over loopback, computes its CRC, writes it
// durably to a ring file and acknowledges it; the leader also sends it to the other two. No protocol, no segments.
//   weir_bench_floor DIR [BATCH_KIB [TOTAL_MIB]]
// Prints the CPU time of the three nodes, without the producer's, for one run; take the median of five.
#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <ctime>
#include <future>
#include <string>
#include <vector>

#include "base/util/buffer.h"
#include "base/util/crc32c.h"

namespace weir {
namespace {

constexpr size_t kBlock = 4096, kRingBytes = 32 << 20;

void require(bool ok, const std::string& what) {
  if (ok) return;
  std::fprintf(stderr, "weir_bench_floor: %s: %s\n", what.c_str(), std::strerror(errno));
  std::_Exit(1);
}

double seconds(clockid_t clock) {
  timespec t;
  ::clock_gettime(clock, &t);
  return static_cast<double>(t.tv_sec) + static_cast<double>(t.tv_nsec) / 1e9;
}

/// The two ends of a TCP connection over loopback.
struct Link {
  int sender, receiver;
};

Link connect_link() {
  sockaddr_in address{.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
  auto* generic = reinterpret_cast<sockaddr*>(&address);
  socklen_t size = sizeof address;
  const int listener = ::socket(AF_INET, SOCK_STREAM, 0), sender = ::socket(AF_INET, SOCK_STREAM, 0);
  require(::bind(listener, generic, size) == 0 && ::listen(listener, 1) == 0, "listen");
  require(::getsockname(listener, generic, &size) == 0 && ::connect(sender, generic, size) == 0, "connect");
  const int receiver = ::accept(listener, nullptr, nullptr), on = 1;
  require(receiver >= 0, "accept");
  ::close(listener);
  for (int end : {sender, receiver}) ::setsockopt(end, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  return {sender, receiver};
}

void send_all(int socket, const void* data, size_t size) {
  require(::send(socket, data, size, 0) == static_cast<ssize_t>(size), "send");
}

void receive_all(int socket, void* data, size_t size) {
  require(::recv(socket, data, size, MSG_WAITALL) == static_cast<ssize_t>(size), "receive");
}

void expect_acknowledgement(int socket, uint32_t crc) {
  uint32_t answer;
  receive_all(socket, &answer, sizeof answer);
  errno = EBADMSG;
  require(answer == crc, "acknowledgement");
}

Buffer filled(size_t size) {
  Buffer buffer = Buffer::allocate(size, kBlock);
  std::memset(buffer.data(), 'x', size);
  return buffer;
}

/// A file without a name, written once already: a write into an unwritten extent costs more.
int open_ring(const std::string& dir) {
  const int ring = ::open(dir.c_str(), O_TMPFILE | O_WRONLY | O_DIRECT | O_DSYNC, 0600);
  require(ring >= 0, "cannot open a file for direct I/O in " + dir);
  require(::pwrite(ring, filled(kRingBytes).data(), kRingBytes, 0) == kRingBytes, "write");
  return ring;
}

/// Returns the CPU seconds that it took.
double run_node(int source, const std::vector<int>& followers, int ring, size_t batch_bytes, size_t batches) {
  Buffer batch = filled(batch_bytes);
  const double before = seconds(CLOCK_THREAD_CPUTIME_ID);
  for (size_t i = 0; i < batches; ++i) {
    receive_all(source, batch.data(), batch_bytes);
    const uint32_t crc = crc32c(batch);
    for (int follower : followers) send_all(follower, batch.data(), batch_bytes);
    const auto at = static_cast<off_t>(i % (kRingBytes / batch_bytes) * batch_bytes);
    require(::pwrite(ring, batch.data(), batch_bytes, at) == static_cast<ssize_t>(batch_bytes), "write");
    for (int follower : followers) expect_acknowledgement(follower, crc);
    send_all(source, &crc, sizeof crc);
  }
  return seconds(CLOCK_THREAD_CPUTIME_ID) - before;
}

void measure(const std::string& dir, size_t batch_bytes, size_t batches) {
  const Link producer = connect_link(), second = connect_link(), third = connect_link();
  auto start = [&](int source, std::vector<int> followers) {
    return std::async(std::launch::async, run_node, source, std::move(followers), open_ring(dir), batch_bytes, batches);
  };
  std::future<double> nodes[] = {start(producer.receiver, {second.sender, third.sender}), start(second.receiver, {}),
                                 start(third.receiver, {})};
  const Buffer batch = filled(batch_bytes);
  const uint32_t crc = crc32c(batch);
  const double began = seconds(CLOCK_MONOTONIC);
  for (size_t i = 0; i < batches; ++i) {
    send_all(producer.sender, batch.data(), batch_bytes);
    expect_acknowledgement(producer.sender, crc);
  }
  const double elapsed = seconds(CLOCK_MONOTONIC) - began, gigabytes = static_cast<double>(batches * batch_bytes) / 1e9;
  double cpu = 0;
  for (auto& node : nodes) cpu += node.get();
  std::printf("batches of %zu KiB: %.0f MB/s, %.2f CPU s/GB\n", batch_bytes >> 10, gigabytes * 1e3 / elapsed,
              cpu / gigabytes);
}

}  // namespace
}  // namespace weir

int main(int argc, char** argv) {
  const long batch_kib = argc > 2 ? std::atol(argv[2]) : 1024, total_mib = argc > 3 ? std::atol(argv[3]) : 512;
  if (argc < 2 || argc > 4 || argv[1][0] == '-' || batch_kib < 4 || batch_kib > 16384 || batch_kib % 4 != 0 ||
      total_mib < 16) {
    std::fputs(
        "usage: weir_bench_floor DIR [BATCH_KIB [TOTAL_MIB]]\n"
        "BATCH_KIB: a multiple of 4 up to 16384 (default 1024). TOTAL_MIB: at least 16 (default 512).\n",
        stderr);
    return 2;
  }
  weir::measure(argv[1], static_cast<size_t>(batch_kib) << 10, static_cast<size_t>((total_mib << 10) / batch_kib));
}
