// What the optional features of io_uring would save: each against the plain requests that base/io/uring makes.
//   weir_bench_uring DIR
// Prints the CPU time of the thread with the ring, as medians of seven runs in turn.
#include <liburing.h>
#include <sys/uio.h>

#include <algorithm>
#include <functional>
#include <thread>
#include <vector>

#include "bench/micro/bench_support.h"

namespace weir::bench {
namespace {

constexpr size_t kRuns = 7;

struct Features {
  bool registered_files = false;
  bool registered_buffers = false;
  bool multishot = false;  // with a ring of provided buffers
  bool zero_copy = false;
};

void require_ok(int result, const char* what) {
  errno = -result;
  require(result >= 0, what);
}

/// Set up like the ring of a shard.
class Ring {
 public:
  Ring(Features features, std::vector<int> files) : features_(features), files_(std::move(files)) {
    require_ok(io_uring_queue_init(256, &ring_, IORING_SETUP_SINGLE_ISSUER | IORING_SETUP_DEFER_TASKRUN), "io_uring");
    if (!features.registered_files) return;
    require_ok(io_uring_register_files(&ring_, files_.data(), static_cast<unsigned>(files_.size())), "register files");
  }
  ~Ring() {
    io_uring_queue_exit(&ring_);
    for (int file : files_) ::close(file);
  }

  io_uring* get() { return &ring_; }
  void register_buffer(Buffer& buffer) {
    const iovec memory{buffer.data(), buffer.size()};
    require_ok(io_uring_register_buffers(&ring_, &memory, 1), "register buffers");
  }
  /// `prepare` gets the entry, and what to call file number `file` in it.
  template <class Prepare>
  void push(size_t file, uint64_t user_data, Prepare prepare) {
    io_uring_sqe* entry = io_uring_get_sqe(&ring_);
    prepare(entry, features_.registered_files ? static_cast<int>(file) : files_[file]);
    if (features_.registered_files) entry->flags |= IOSQE_FIXED_FILE;
    entry->user_data = user_data;
  }
  /// One system call: submits, waits, and passes on each completion.
  template <class Completed>
  void turn(Completed completed) {
    require_ok(io_uring_submit_and_wait(&ring_, 1), "io_uring_enter");
    for (io_uring_cqe* completion; io_uring_cq_ready(&ring_) > 0; io_uring_cqe_seen(&ring_, completion)) {
      require_ok(io_uring_peek_cqe(&ring_, &completion), "completion");
      if (!(completion->flags & IORING_CQE_F_NOTIF)) require_ok(completion->res, "request");
      completed(*completion);
    }
  }

 private:
  io_uring ring_;
  const Features features_;
  const std::vector<int> files_;
};

double cpu_micros() { return seconds(CLOCK_THREAD_CPUTIME_ID) * 1e6; }

/// Microseconds per request of 1 KiB with a short response, on several connections with one request each in flight.
double serve_requests(Features features) {
  constexpr size_t kConnections = 8, kRounds = 4000, kRequest = 1024, kResponse = 64, kBuffers = 32, kSent = ~0ul;
  std::vector<int> clients, servers;
  for (size_t i = 0; i < kConnections; ++i) {
    const Link link = connect_link();
    clients.push_back(link.sender), servers.push_back(link.receiver);
  }
  Buffer memory = filled(kBuffers * kRequest), table = filled(kBlock), response = filled(kBlock);
  Ring ring(features, servers);
  auto* provided = reinterpret_cast<io_uring_buf_ring*>(table.data());
  const auto provide = [&](size_t id) {
    // By hand: in C++, the flexible array in liburing 2.3's io_uring_buf_ring is at the wrong offset.
    io_uring_buf& slot = reinterpret_cast<io_uring_buf*>(provided)[provided->tail % kBuffers];
    slot.addr = reinterpret_cast<uintptr_t>(memory.data() + id * kRequest);
    slot.len = kRequest;
    slot.bid = static_cast<uint16_t>(id);
    io_uring_buf_ring_advance(provided, 1);
  };
  if (features.multishot) {
    io_uring_buf_ring_init(provided);
    io_uring_buf_reg registration{.ring_addr = reinterpret_cast<uintptr_t>(provided), .ring_entries = kBuffers};
    require_ok(io_uring_register_buf_ring(ring.get(), &registration, 0), "register a buffer ring");
    for (size_t id = 0; id < kBuffers; ++id) provide(id);
  }
  const auto receive = [&](size_t connection) {
    ring.push(connection, connection, [&](io_uring_sqe* entry, int socket) {
      if (features.multishot) {
        io_uring_prep_recv_multishot(entry, socket, nullptr, 0, 0);
        entry->flags |= IOSQE_BUFFER_SELECT;
        entry->buf_group = 0;
      } else {
        io_uring_prep_recv(entry, socket, memory.data() + connection * kRequest, kRequest, 0);
      }
      entry->ioprio |= IORING_RECVSEND_POLL_FIRST;
    });
  };
  std::jthread client([&] {
    uint8_t bytes[kRequest] = {};
    for (size_t round = 0; round < kRounds; ++round) {
      for (int socket : clients) send_all(socket, bytes, kRequest);
      for (int socket : clients) receive_all(socket, bytes, kResponse);
    }
  });
  const double before = cpu_micros();
  for (size_t connection = 0; connection < kConnections; ++connection) receive(connection);
  for (size_t sent = 0; sent < kConnections * kRounds;) {
    ring.turn([&](const io_uring_cqe& done) {
      if (done.user_data == kSent) return void(++sent);
      errno = EMSGSIZE;
      require(done.res == kRequest, "a request arrived in parts");
      if (features.multishot) provide(done.flags >> IORING_CQE_BUFFER_SHIFT);
      if (!(done.flags & IORING_CQE_F_MORE)) receive(done.user_data);
      ring.push(done.user_data, kSent, [&](io_uring_sqe* entry, int socket) {
        io_uring_prep_send(entry, socket, response.data(), kResponse, 0);
      });
    });
  }
  const double cpu = cpu_micros() - before;
  client.join();
  for (int socket : clients) ::close(socket);
  return cpu / (kConnections * kRounds);
}

/// Microseconds per MiB.
double send_bulk(Features features) {
  constexpr size_t kBytes = 1 << 20, kSends = 1000;
  const Link link = connect_link();
  const Buffer bytes = filled(kBytes);
  Ring ring(features, {link.sender});
  std::jthread receiver([&] {
    Buffer into = filled(kBytes);
    for (size_t i = 0; i < kSends; ++i) receive_all(link.receiver, into.data(), kBytes);
    ::close(link.receiver);
  });
  const double before = cpu_micros();
  for (size_t i = 0; i < kSends; ++i) {
    ring.push(0, 0, [&](io_uring_sqe* entry, int socket) {
      if (features.zero_copy) return io_uring_prep_send_zc(entry, socket, bytes.data(), kBytes, MSG_WAITALL, 0);
      io_uring_prep_send(entry, socket, bytes.data(), kBytes, MSG_WAITALL);
    });
    for (bool sent = false; !sent;)
      ring.turn([&](const io_uring_cqe& done) { sent = sent || !(done.flags & IORING_CQE_F_NOTIF); });
  }
  return (cpu_micros() - before) / kSends;
}

/// Microseconds per durable direct write, as the journal makes them.
double write_groups(const std::string& dir, size_t group_bytes, Features features) {
  constexpr size_t kWrites = 300;
  Buffer group = filled(group_bytes);
  Ring ring(features, {open_ring(dir)});
  if (features.registered_buffers) ring.register_buffer(group);
  const double before = cpu_micros();
  for (size_t i = 0; i < kWrites; ++i) {
    ring.push(0, 0, [&, size = static_cast<unsigned>(group_bytes)](io_uring_sqe* entry, int file) {
      const size_t at = i * group_bytes % kRingBytes;
      if (features.registered_buffers) return io_uring_prep_write_fixed(entry, file, group.data(), size, at, 0);
      io_uring_prep_write(entry, file, group.data(), size, at);
    });
    ring.turn([](const io_uring_cqe&) {});
  }
  return (cpu_micros() - before) / kWrites;
}

void compare(const char* what, const std::function<double(Features)>& measure, Features features) {
  std::vector<double> plain, with;
  for (size_t run = 0; run < kRuns; ++run) plain.push_back(measure({})), with.push_back(measure(features));
  std::ranges::sort(plain);
  std::ranges::sort(with);
  std::printf("%-62s %6.1f µs (%.1f–%.1f), plain %6.1f µs (%.1f–%.1f)\n", what, with[kRuns / 2], with.front(),
              with.back(), plain[kRuns / 2], plain.front(), plain.back());
}

}  // namespace
}  // namespace weir::bench

int main(int argc, char** argv) {
  using namespace weir::bench;
  if (argc != 2 || argv[1][0] == '-') return std::fputs("usage: weir_bench_uring DIR\n", stderr), 2;
  const Features registered{.registered_files = true, .registered_buffers = true};
  compare("request of 1 KiB, registered files", serve_requests, {.registered_files = true});
  compare("request of 1 KiB, multishot receive into provided buffers", serve_requests, {.multishot = true});
  compare("send of 1 MiB, zero-copy", send_bulk, {.zero_copy = true});
  compare("write of 4 KiB, registered file and buffer", std::bind_front(write_groups, argv[1], 4 << 10), registered);
  compare("write of 1 MiB, registered file and buffer", std::bind_front(write_groups, argv[1], 1 << 20), registered);
}
