// The limits of flow control, each with its reason. docs/architecture.md explains how they act together.
// None says how fast a disk or a link is: that is measured (resource_model.h).
#pragma once
#include <array>
#include <cstdint>

#include "base/cluster/service_class.h"
#include "base/util/types.h"

namespace weir::flow {

// --- Sizes

/// A log that has no more waiting is light: it is served before others. It is one block, which any write takes.
inline constexpr uint64_t kLightLogBytes = 4 << 10;
/// A request or a write of this size takes little more than the latency. It is the default batch of most clients.
inline constexpr uint64_t kLightBytes = 16 << 10;
/// What a sync or a smaller operation counts for. Less does not pay for a write of its own. Light work always has this
/// much room in a lane or a response.
inline constexpr uint64_t kOperationBytes = 64 << 10;
/// A cloud volume counts a larger operation as several, so gathering more saves nothing.
inline constexpr uint64_t kOperationBytesMax = 256 << 10;
/// Work that can be done in steps gets steps of at least this size.
inline constexpr uint64_t kStepBytesMin = 128 << 10;
/// Every window has room for two steps, so that the hardware never waits for the next one.
inline constexpr uint64_t kWindowMin = 2 * kStepBytesMin;

// --- The model of a resource

struct Resource {
  Duration queue_time;  // for which work may wait in it
  int trips;            // how many latencies in a row a piece of work may take without waiting
  int headroom;         // one that is seldom busy seems very fast, so its rate counts as at most so many times the load
  uint64_t first_bytes;  // the least window while the resource has room, and so has not shown its rate
  uint64_t most_bytes;
};
/// A disk serves its queue in order, so all that it has been given delays the most urgent write. Writing through takes
/// kWritesInARow, and waits for up to two more while the file system commits something else.
inline constexpr Resource kDisk{
    .queue_time = 30ms, .trips = 6, .headroom = 4, .first_bytes = 2 << 20, .most_bytes = 32 << 20};
/// The responses from one node. Heartbeats share the link's queue, also if its rate suddenly falls to a third.
inline constexpr Resource kLink{
    .queue_time = 150ms, .trips = 1, .headroom = 4, .first_bytes = kWindowMin, .most_bytes = 256 << 20};
/// The produce requests that wait for the same nodes. On each node they may wait for the write before
/// their own, and a queue in the disk may add as much again. What a lane has accepted cannot be taken back, so
/// it has no headroom.
inline constexpr Resource kLane{
    .queue_time = 250ms, .trips = 3, .headroom = 1, .first_bytes = 1 << 20, .most_bytes = 256 << 20};

/// What a model has learned expires after this time.
inline constexpr Duration kKeptFor = 2s;
/// Measuring a latency under load empties the queue, so it is repeated only after so many times the queue's length.
inline constexpr int kQueuesPerProbe = 16;
/// A longer latency is a stall, which no window can make up for.
inline constexpr Duration kLatencyMax = 400ms;

// --- The disk

/// By ServiceClass.
/// - A node with three replicas writes two bytes as a follower for each that it leads. A third lets followers catch up,
///   and still leaves the node with the slowest disk three quarters of a leader's share.
/// - Flushing finishes what both have begun, and compaction reads each of their bytes twice.
/// - Catching up keeps a fiftieth of the disk, also if the journal's own writes take a quarter of it.
inline constexpr std::array<uint64_t, kServiceClasses> kWeights = {1024, 512, 96, 320, 32, 13, 2};
constexpr uint64_t weight_of(ServiceClass service) { return kWeights[static_cast<size_t>(service)]; }
/// For so long after a new record, work that nobody waits for may not queue. Producers seldom pause for longer.
inline constexpr Duration kProducersLast = 1s;
/// For so long after a light append, other records may queue only up to the disk's first window.
inline constexpr Duration kLightLasts = 100ms;
/// With more waiting, write-behind is not keeping up, and may queue like the producers.
inline constexpr uint64_t kBehindBytesMax = 4 << 20;
/// An operation that takes longer for each byte is stalled, and its disk is not just busy.
inline constexpr Duration kSlowestByte = 1us;
/// A small group of the journal waits at most so long for the write before it. That saves operations, which some
/// volumes ration, and a client that waits for each acknowledgement never notices it.
inline constexpr Duration kGroupWaitMax = 2ms;

// --- The path of a write

/// Writing through takes the records, the file system's journal and its commit, and the synced entry.
inline constexpr int kWritesInARow = 4;
/// While the disk has room, each millisecond that writing through adds to an acknowledgement must save this much.
inline constexpr uint64_t kBytesWorthAMillisecond = 100'000;
/// Below this delay, busy cores change a measured time more than the disk does.
inline constexpr Duration kNoise = 1ms;
/// A shortage begins after two such intervals in which operations were late for most of the time.
inline constexpr Duration kShortageInterval = 125ms;
/// Gathering relieves the disk, so only writing twice again can show that it has room.
inline constexpr Duration kShortageLasts = 10s;
/// Only more operations can show that a disk has more, so small logs are granted writes of this share of the usual
/// size.
inline constexpr double kSmallerWrites = 0.85;
/// A round waits at most so long for the producers that it has acknowledged to send again.
inline constexpr Duration kRoundPauseMax = 12ms;

// --- Followers

/// A follower holds what its disk writes in this time for each leader. That is less than half of a lane, so no leader
/// can take the disk from the others.
inline constexpr Duration kUnwrittenTime = 100ms;
/// A follower asks a link that is the limit for this share of its rate. The rest carries requests and heartbeats, and
/// empties its queue.
inline constexpr double kPace = 0.9;
/// On a fast disk, the fetch that acknowledges records is due within this time, and saves a poll.
inline constexpr Duration kFetchGrace = 1ms;
/// From this round trip on, a follower does not wait for a response before it sends the next fetch.
inline constexpr Duration kLongRoundTrip = 8ms;
/// So records wait for a fetch for at most an eighth of a round trip. Acknowledgments leave twice as often.
inline constexpr int kPollsPerRoundTrip = 8;
/// On a short link, further fetches would only cost work. Records keep coming if no more round trips pass between them.
inline constexpr int kOpenFetchesMax = 4;

static_assert(kLightLogBytes < kLightBytes && 4 * kLightBytes <= kOperationBytes, "light work leaves room for more");
static_assert(kOperationBytes < kStepBytesMin && kStepBytesMin < kOperationBytesMax, "a step is one operation");
static_assert(kDisk.trips > kWritesInARow, "a window that only fills the pipe could not grow");
static_assert(kLane.trips * kWritesInARow > kDisk.trips, "a lane would leave a slow disk idle");
static_assert(kLane.queue_time > kLink.queue_time + kDisk.queue_time, "a lane would leave a link or a disk idle");
static_assert(kUnwrittenTime > 2 * kDisk.queue_time && 2 * kUnwrittenTime < kLane.queue_time,
              "one leader fills a disk, but not the lanes of all");
static_assert(kKeptFor > 3 * kLane.queue_time && kKeptFor < kShortageLasts, "a figure outlasts its measurement");
static_assert(kRoundPauseMax < kDisk.queue_time && kGroupWaitMax < kRoundPauseMax, "gathering is quicker than a queue");
static_assert(weight_of(ServiceClass::in_sync) > 2 * weight_of(ServiceClass::bulk), "followers would fall behind");
static_assert(weight_of(ServiceClass::flushing) >
                  2 * (weight_of(ServiceClass::in_sync) + weight_of(ServiceClass::bulk)),
              "compaction would fall behind");

}  // namespace weir::flow
