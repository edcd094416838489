// The least that three nodes can do with a produced batch: each receives it over loopback, computes its CRC, writes it
// durably to a ring file and acknowledges it; the leader also sends it to the other two. No protocol, no segments.
//   weir_bench_floor DIR [BATCH_KIB [TOTAL_MIB [TARGET]]]
// TARGET `both` also copies the batch and appends it to a growing file, as Weir does with small batches; `segment` only
// does that, durably, as Weir does with large ones.
// Prints the CPU time of the three nodes, without the producer's, for one run; take the median of five.
#include <poll.h>

#include <future>
#include <string_view>
#include <vector>

#include "base/util/crc32c.h"
#include "bench/micro/bench_support.h"
#include "log/journal/staging_copy.h"

namespace weir::bench {
namespace {

constexpr size_t kInFlight = 4;  // batches that are not acknowledged yet

struct Load {
  std::string dir;
  size_t batch_bytes, batches;
  bool journal, segment;
};

void expect_acknowledgement(int socket, uint32_t crc) {
  uint32_t answer;
  receive_all(socket, &answer, sizeof answer);
  errno = EBADMSG;
  require(answer == crc, "acknowledgement");
}

/// With as few wake-ups as possible.
void receive_batch(int socket, Bytes into) {
  while (!into.empty()) {
    const int low_water_mark = static_cast<int>(into.size());
    ::setsockopt(socket, SOL_SOCKET, SO_RCVLOWAT, &low_water_mark, sizeof low_water_mark);
    pollfd readable{.fd = socket, .events = POLLIN};
    require(::poll(&readable, 1, -1) == 1, "poll");
    const ssize_t got = ::recv(socket, into.data(), into.size(), MSG_DONTWAIT);
    require(got > 0, "receive");
    into = into.subspan(static_cast<size_t>(got));
  }
}

void write_all(int file, const Buffer& bytes, size_t at) {
  require(::pwrite(file, bytes.data(), bytes.size(), static_cast<off_t>(at)) == static_cast<ssize_t>(bytes.size()),
          "write");
}

/// Returns the CPU seconds that it took.
double run_node(const Load& load, int source, const std::vector<int>& followers, int ring) {
  Buffer batch = filled(load.batch_bytes), copy = filled(load.batch_bytes);
  const int segment = ::open(load.dir.c_str(), O_TMPFILE | O_WRONLY | O_DIRECT | (load.journal ? 0 : O_DSYNC), 0600);
  require(segment >= 0, "cannot open a file for direct I/O in " + load.dir);
  uint32_t crc = 0;
  const double before = seconds(CLOCK_THREAD_CPUTIME_ID);
  const size_t lag = followers.empty() ? 0 : 1;  // the leader takes the next batch while the followers write
  for (size_t i = 0; i < load.batches + lag; ++i) {
    if (i < load.batches) {
      receive_batch(source, batch.mutable_bytes());
      crc = crc32c(batch);
      for (int follower : followers) send_all(follower, batch.data(), load.batch_bytes);
      if (load.journal) write_all(ring, batch, i % (kRingBytes / load.batch_bytes) * load.batch_bytes);
      if (load.segment) log::staging_copy(batch, copy.data()), write_all(segment, copy, i * load.batch_bytes);
    }
    if (i < lag) continue;
    for (int follower : followers) expect_acknowledgement(follower, crc);
    send_all(source, &crc, sizeof crc);
  }
  return seconds(CLOCK_THREAD_CPUTIME_ID) - before;
}

void measure(const Load& load) {
  const Link producer = connect_link(), second = connect_link(), third = connect_link();
  auto start = [&](int source, std::vector<int> followers) {
    return std::async(std::launch::async, run_node, load, source, std::move(followers), open_ring(load.dir));
  };
  std::future<double> nodes[] = {start(producer.receiver, {second.sender, third.sender}), start(second.receiver, {}),
                                 start(third.receiver, {})};
  const Buffer batch = filled(load.batch_bytes);
  const uint32_t crc = crc32c(batch);
  const double began = seconds(CLOCK_MONOTONIC);
  for (size_t i = 0; i < load.batches + kInFlight; ++i) {
    if (i >= kInFlight) expect_acknowledgement(producer.sender, crc);
    if (i < load.batches) send_all(producer.sender, batch.data(), load.batch_bytes);
  }
  const double elapsed = seconds(CLOCK_MONOTONIC) - began;
  const double gigabytes = static_cast<double>(load.batches * load.batch_bytes) / 1e9;
  double cpu = 0;
  for (auto& node : nodes) cpu += node.get();
  std::printf("batches of %zu KiB: %.0f MB/s, %.2f CPU s/GB\n", load.batch_bytes >> 10, gigabytes * 1e3 / elapsed,
              cpu / gigabytes);
}

}  // namespace
}  // namespace weir::bench

int main(int argc, char** argv) {
  const long batch_kib = argc > 2 ? std::atol(argv[2]) : 1024, total_mib = argc > 3 ? std::atol(argv[3]) : 512;
  const std::string_view target = argc > 4 ? argv[4] : "journal";
  if (argc < 2 || argc > 5 || argv[1][0] == '-' || batch_kib < 4 || batch_kib > 16384 || batch_kib % 4 != 0 ||
      total_mib < 16 || (target != "journal" && target != "segment" && target != "both")) {
    std::fputs(
        "usage: weir_bench_floor DIR [BATCH_KIB [TOTAL_MIB [TARGET]]]\n"
        "BATCH_KIB: a multiple of 4 up to 16384 (default 1024). TOTAL_MIB: at least 16 (default 512).\n"
        "TARGET: journal (default), segment or both.\n",
        stderr);
    return 2;
  }
  weir::bench::measure({.dir = argv[1],
                        .batch_bytes = static_cast<size_t>(batch_kib) << 10,
                        .batches = static_cast<size_t>((total_mib << 10) / batch_kib),
                        .journal = target != "segment",
                        .segment = target != "journal"});
}
