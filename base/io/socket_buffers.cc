#include "base/io/socket_buffers.h"

#include <linux/sock_diag.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

#include <algorithm>
#include <utility>

#include "base/util/check.h"
#include "base/util/clock.h"

namespace weir::io {
namespace {

constexpr int64_t kFloorBytes = SocketMemory::kFloorBytes;
constexpr size_t kFitEveryBytes = kFloorBytes / 4;       // small requests should not cost a system call each
constexpr int64_t kUnsentBytesMax = 4 << 20;             // the largest send buffer of Linux by default
constexpr Duration kRoundMax = std::chrono::seconds(1);  // longer than the round trips that a window takes
constexpr int kOriginShift = 32;
// SO_BUF_LOCK and SOCK_RCVBUF_LOCK, which older headers lack.
constexpr int kBufferLocks = 72, kReceiveLock = 2;

bool set_option(int fd, int level, int name, int64_t wide_value) {
  const auto value = static_cast<int>(std::min<int64_t>(wide_value, INT32_MAX));
  return ::setsockopt(fd, level, name, &value, sizeof value) == 0;
}

int socket_option(int fd, int name) {
  int value = 0;
  socklen_t size = sizeof value;
  return ::getsockopt(fd, SOL_SOCKET, name, &value, &size) == 0 ? value : 0;
}

/// The kernel does not resize a locked buffer. Before Linux 5.15 this fails, and SO_RCVBUF locks it for good.
bool lock_receive_buffer(int fd, bool locked) {
  const int others = socket_option(fd, kBufferLocks) & ~kReceiveLock;
  return set_option(fd, SOL_SOCKET, kBufferLocks, others | (locked ? kReceiveLock : 0));
}

/// The most that one step of the kernel makes of a buffer: it follows twice the rate, doubled again while that rises,
/// plus 16 packets, which are large on the loopback interface.
int64_t after_growth(int64_t bytes) { return 4 * bytes + (3 << 19); }

/// Shares move with each other connection, and a small difference is not worth a change.
bool is_much_more(int64_t bytes, int64_t than) { return bytes > than + than / 4; }

}  // namespace

SocketMemory& SocketMemory::of_process() {
  static auto* const memory = new SocketMemory;  // threads may still close sockets while the process exits
  return *memory;
}

void SocketMemory::prepare_listener(int fd) const {
  if (fixed_.receive_bytes > 0) set_option(fd, SOL_SOCKET, SO_RCVBUF, fixed_.receive_bytes);
  if (fixed_.send_bytes > 0) set_option(fd, SOL_SOCKET, SO_SNDBUF, fixed_.send_bytes);
}

void SocketMemory::look(MonoTime now) {
  const std::lock_guard lock(mutex_);
  int64_t bytes = 0;
  for (SocketBuffers* connection : connections_) bytes += connection->look(now);
  held_ = bytes;
}

void SocketBuffers::Grant::set(int64_t bytes) {
  const int64_t before = std::exchange(above_floor_, std::max<int64_t>(bytes - kFloorBytes, 0));
  const int64_t taken = taken_ += above_floor_ - before;
  CHECK(taken >= above_floor_, "a pool of socket memory got back more than it gave", taken);
}

int64_t SocketBuffers::Grant::share() const {
  const int64_t of_others = taken_ - above_floor_;
  return kFloorBytes + std::max<int64_t>(memory_.pool_bytes_ - of_others, 0) / 2;
}

SocketBuffers::SocketBuffers(int fd, Origin origin, SocketMemory& memory)
    : fd_(fd),
      origin_(origin),
      memory_(memory),
      fixed_receive_(origin == Origin::accepted && memory.fixed_.receive_bytes > 0),
      fixed_send_(origin == Origin::accepted && memory.fixed_.send_bytes > 0),
      receive_(memory, origin == Origin::accepted ? SocketMemory::Pool::accepted : SocketMemory::Pool::dialled),
      unsent_(memory, SocketMemory::Pool::unsent) {
  const std::lock_guard lock(memory_.mutex_);
  memory_.connections_.insert(this);
}

SocketBuffers::~SocketBuffers() {
  const std::lock_guard lock(memory_.mutex_);
  memory_.connections_.erase(this);
}

LooseSocket SocketBuffers::loose() const { return LooseSocket{static_cast<int64_t>(origin_) << kOriginShift | fd_}; }

int SocketBuffers::fd_of(LooseSocket socket) { return static_cast<int>(static_cast<int64_t>(socket) & INT32_MAX); }

SocketBuffers::Origin SocketBuffers::origin_of(LooseSocket socket) {
  return static_cast<Origin>(static_cast<int64_t>(socket) >> kOriginShift);
}

/// The kernel enlarges an unlocked buffer to hold the mark, which may take twice as much (tcp_set_rcvlowat).
void SocketBuffers::set_low_water_mark(size_t bytes) {
  const std::lock_guard lock(mutex_);
  const int64_t most = fixed_receive_ ? INT32_MAX : receive_.bytes() / 2;
  const auto mark = static_cast<int64_t>(std::min(bytes, static_cast<size_t>(most)));
  if (std::exchange(low_water_mark_, mark) != mark) set_option(fd_, SOL_SOCKET, SO_RCVLOWAT, mark);
}

/// TCP cannot take back a window that it has offered, and would drop what no longer fits. So a buffer that is too large
/// shrinks by the bytes that are about to be read from it.
void SocketBuffers::will_receive(size_t bytes_max) {
  if (fixed_receive_ || bytes_max < kFitEveryBytes) return;
  const std::lock_guard lock(mutex_);
  const int64_t share = receive_.share();
  if (!is_locked_ && (receive_.bytes() == kFloorBytes || receive_.bytes() > share)) reserve_or_lock();
  int queued = 0;
  if (!is_locked_ || !is_much_more(receive_.bytes(), share) || ::ioctl(fd_, FIONREAD, &queued) != 0) return;
  const int64_t freed = std::min<int64_t>(queued, static_cast<int64_t>(bytes_max));
  if (freed > 0) resize_receive_buffer(std::max(share, receive_.bytes() - freed));
}

void SocketBuffers::received(size_t bytes) {
  const std::lock_guard lock(mutex_);
  was_used_ = true;
  received_bytes_ += bytes;
  if (fixed_receive_ || received_bytes_ < kFitEveryBytes) return;
  round_bytes_ += static_cast<int64_t>(std::exchange(received_bytes_, 0));
  is_locked_ ? fit_locked_buffer() : reserve_or_lock();
}

/// The kernel enlarges a buffer while it is read (tcp_rcv_space_adjust), and offers the room at once. So it may size
/// the buffer only while the share also covers its next step.
void SocketBuffers::reserve_or_lock() {
  const int64_t size = socket_option(fd_, SO_RCVBUF);
  largest_bytes_ = std::max(largest_bytes_, size);
  if (after_growth(size) <= receive_.share()) return receive_.set(after_growth(size));
  is_locked_ = true;
  receive_.set(size);
  if (!lock_receive_buffer(fd_, true)) resize_receive_buffer(size);
}

/// A buffer that is never full shrinks by less than the packet by which the kernel lets it overflow. One whose size
/// passes through it within kRoundMax may be what limits its link, and doubles.
void SocketBuffers::fit_locked_buffer() {
  const int64_t size = receive_.bytes(), share = receive_.share();
  if (is_much_more(size, share)) return resize_receive_buffer(size - static_cast<int64_t>(kFitEveryBytes));
  if (round_bytes_ < size) return;
  round_bytes_ = 0;
  const MonoTime now = mono_clock();
  const bool is_fast = now - std::exchange(round_began_, now) < kRoundMax;
  // The kernel reacts only to a higher rate than the connection has ever had, so it would not restore a former size.
  if (size >= largest_bytes_ && after_growth(size) <= share && lock_receive_buffer(fd_, false)) {
    is_locked_ = false;
    receive_.set(after_growth(size));
  } else if (is_fast && is_much_more(share, size)) {
    resize_receive_buffer(std::min(2 * size, share));
  }
}

/// SO_RCVBUF sets twice its value and locks the buffer, but only up to net.core.rmem_max, which is often 208 KiB. A low
/// water mark enlarges it up to tcp_rmem, by a factor of one to four, which the first mark that has an effect shows.
void SocketBuffers::resize_receive_buffer(int64_t bytes) {
  const bool can_unlock = lock_receive_buffer(fd_, true);
  if (!can_unlock || bytes < socket_option(fd_, SO_RCVBUF)) set_option(fd_, SOL_SOCKET, SO_RCVBUF, bytes / 2);
  if (const int64_t before = socket_option(fd_, SO_RCVBUF); can_unlock && before / 2 < bytes / 2) {
    lock_receive_buffer(fd_, false);
    for (const int64_t mark : {bytes / 4, bytes / 2, bytes * 3 / 4, bytes * 7 / 8}) {
      set_option(fd_, SOL_SOCKET, SO_RCVLOWAT, mark);
      const int64_t size = socket_option(fd_, SO_RCVBUF);
      if (size <= before) continue;
      set_option(fd_, SOL_SOCKET, SO_RCVLOWAT, mark * bytes / size);
      break;
    }
    lock_receive_buffer(fd_, true);
  }
  is_locked_ = true;
  receive_.set(socket_option(fd_, SO_RCVBUF));
  low_water_mark_ = std::min(low_water_mark_, receive_.bytes() / 2);
  set_option(fd_, SOL_SOCKET, SO_RCVLOWAT, low_water_mark_);
}

void SocketBuffers::will_send(const std::vector<ConstBytes>& slices) {
  const std::lock_guard lock(mutex_);
  was_used_ = true;
  for (const ConstBytes slice : slices) sent_bytes_ += slice.size();
  if (fixed_send_ || sent_bytes_ < kFitEveryBytes) return;
  sent_bytes_ = 0;
  const int64_t share = std::min(unsent_.share(), kUnsentBytesMax);
  if (!limits_unsent_ || is_much_more(share, unsent_.bytes()) || is_much_more(unsent_.bytes(), share))
    limit_unsent(share);
}

void SocketBuffers::limit_unsent(int64_t bytes) {
  limits_unsent_ = true;
  unsent_.set(bytes);
  set_option(fd_, IPPROTO_TCP, TCP_NOTSENT_LOWAT, bytes);
}

int64_t SocketBuffers::look(MonoTime now) {
  const std::lock_guard lock(mutex_);
  if (std::exchange(was_used_, false) || held_ > 0) used_at_ = now;
  const bool is_quiet = now - used_at_ >= SocketMemory::kQuietAfter;
  const bool gives_up = is_quiet && (receive_.is_needed_by_others() || unsent_.is_needed_by_others());
  if (is_quiet && !gives_up) return 0;  // thousands of idle connections cost no system call
  std::array<uint32_t, SK_MEMINFO_VARS> info{};
  socklen_t size = sizeof info;
  ::getsockopt(fd_, SOL_SOCKET, SO_MEMINFO, info.data(), &size);
  held_ = int64_t{info[SK_MEMINFO_RMEM_ALLOC]} + info[SK_MEMINFO_WMEM_QUEUED];
  if (gives_up && held_ == 0) {
    // The room for growth goes first. A smaller buffer may drop a part of the next burst, which the peer then repeats.
    if (receive_.is_needed_by_others()) resize_receive_buffer(is_locked_ ? kFloorBytes : socket_option(fd_, SO_RCVBUF));
    if (unsent_.is_needed_by_others()) limit_unsent(kFloorBytes);
  }
  return held_;
}

}  // namespace weir::io
