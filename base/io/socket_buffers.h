#pragma once
#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <mutex>
#include <unordered_set>
#include <vector>

#include "base/io/net.h"
#include "base/util/types.h"

namespace weir::io {

class SocketBuffers;

/// The kernel's memory for the connections of a process, which a cgroup of version 2 charges to it.
///
/// Each connection may hold kFloorBytes in either direction. Beyond that it draws on a pool, of which it may take half
/// of what the others leave. So one connection on a long link gets a large buffer, many get equal shares, and the sum
/// has a limit. Any thread may use it.
class SocketMemory {
 public:
  /// Linux gives a new connection as much to receive, and has offered it to the peer before accept() returns.
  static constexpr int64_t kFloorBytes = 128 << 10;
  /// After so long without traffic, a connection gives up its part of a pool of which less than a quarter is left.
  static constexpr Duration kQuietAfter = std::chrono::seconds(5);

  /// As socket.receive.buffer.bytes and socket.send.buffer.bytes, for accepted connections. Positive sizes go to the
  /// kernel as they are, and take the place of the pool.
  struct FixedSizes {
    int32_t receive_bytes = -1, send_bytes = -1;
  };

  /// The one that the real runtimes use. Its pools are unlimited until set_pool_bytes().
  static SocketMemory& of_process();

  /// Call it before the first listener opens.
  void set_fixed_sizes(FixedSizes sizes) { fixed_ = sizes; }
  /// Call it before listen(2). Connections inherit the sizes, and their window scale depends on them.
  void prepare_listener(int fd) const;
  /// The size of each of the three pools.
  void set_pool_bytes(int64_t bytes) { pool_bytes_ = bytes; }

  /// Measures held(), and takes back what quiet connections have. One thread calls it.
  void look(MonoTime now);
  /// What all buffers held at the last look(), including bytes that were sent and are not acknowledged.
  int64_t held() const { return held_; }

 private:
  friend SocketBuffers;
  /// A follower receives on connections that it has dialled, so producers cannot take their room.
  enum class Pool : uint8_t { accepted, dialled, unsent };
  std::atomic<int64_t>& taken(Pool pool) { return taken_[static_cast<size_t>(pool)]; }

  FixedSizes fixed_;
  std::atomic<int64_t> pool_bytes_ = INT64_MAX / 2, held_ = 0;
  std::array<std::atomic<int64_t>, 3> taken_{};
  std::mutex mutex_;  // for connections_; it is taken before that of a connection
  std::unordered_set<SocketBuffers*> connections_;
};

/// Keeps the buffers of one TCP connection within its share of a SocketMemory. The thread that uses the socket reports
/// each operation, and destroys this before it closes the descriptor.
///
/// The kernel sizes the receive buffer as usual while the share is ample. On the sending side only the bytes that
/// are not sent yet are limited (TCP_NOTSENT_LOWAT), so a long link still gets its whole window.
class SocketBuffers {
 public:
  enum class Origin : uint8_t { accepted, dialled };
  SocketBuffers(int fd, Origin origin, SocketMemory& memory = SocketMemory::of_process());
  ~SocketBuffers();
  SocketBuffers(const SocketBuffers&) = delete;
  SocketBuffers& operator=(const SocketBuffers&) = delete;

  /// See Net::set_low_water_mark().
  void set_low_water_mark(size_t bytes);
  void will_receive(size_t bytes_max);
  void received(size_t bytes);
  void will_send(const std::vector<ConstBytes>& slices);

  /// For Net::detach() and Net::attach(). A bare descriptor stands for an accepted connection.
  LooseSocket loose() const;
  static int fd_of(LooseSocket socket);
  static Origin origin_of(LooseSocket socket);

 private:
  friend SocketMemory;
  /// The most that one direction may hold at present. What exceeds the floor is taken from its pool.
  class Grant {
   public:
    Grant(SocketMemory& memory, SocketMemory::Pool pool) : memory_(memory), taken_(memory.taken(pool)) {}
    ~Grant() { set(0); }
    Grant(const Grant&) = delete;
    Grant& operator=(const Grant&) = delete;
    int64_t bytes() const { return SocketMemory::kFloorBytes + above_floor_; }
    void set(int64_t bytes);
    /// What it may be now.
    int64_t share() const;
    bool is_needed_by_others() const { return above_floor_ > 0 && taken_ > memory_.pool_bytes_ / 4 * 3; }

   private:
    SocketMemory& memory_;
    std::atomic<int64_t>& taken_;
    int64_t above_floor_ = 0;
  };

  void reserve_or_lock();
  void fit_locked_buffer();
  void resize_receive_buffer(int64_t bytes);
  void limit_unsent(int64_t bytes);
  /// Returns what the buffers hold.
  int64_t look(MonoTime now);

  const int fd_;
  const Origin origin_;
  SocketMemory& memory_;
  const bool fixed_receive_, fixed_send_;

  std::mutex mutex_;  // for all below, which look() shares
  Grant receive_, unsent_;
  bool is_locked_ = false;     // the kernel no longer sizes the receive buffer
  int64_t largest_bytes_ = 0;  // that the kernel has made it
  int64_t round_bytes_ = 0;    // received since round_began_
  MonoTime round_began_{};
  int64_t low_water_mark_ = 1;
  size_t received_bytes_ = 0, sent_bytes_ = 0;  // since that direction was last fitted to its share
  bool limits_unsent_ = false;
  bool was_used_ = true;  // since the last look()
  MonoTime used_at_{};
  int64_t held_ = 0;
};

}  // namespace weir::io
