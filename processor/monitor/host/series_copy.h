#pragma once
#include <cstdint>
#include <filesystem>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/util/types.h"
#include "processor/monitor/series/series_archive.h"

/// Both ends of a copy of the folder `series` to another node (series/format.md). They live on the monitor thread, and
/// block it for one part at a time.
namespace weir::processor::monitor {

/// The files of an archive at one moment.
struct SeriesOffer {
  static constexpr size_t kPartBytes = 1 << 20;
  struct File {
    std::string name;
    uint64_t bytes = 0;
  };
  /// What the receiver asks for.
  struct Part {
    uint64_t offer = 0, file = 0, position = 0;
    uint64_t hash = 0;  // Covers the bytes that the receiver has there from an earlier attempt.
  };
  uint64_t id = 0;
  std::string note{};
  std::vector<File> files{};

  std::string encode() const;
  /// Errors: corrupt_message, truncated.
  static Result<SeriesOffer> decode(std::string_view bytes);
};

/// Holds one offer for each node that asks.
class SeriesOffers {
 public:
  explicit SeriesOffers(std::filesystem::path directory) : directory_(std::move(directory)) {}
  Result<SeriesOffer> make(BrokerId node, SeriesArchive& archive, WallMillis now);
  /// The response. Errors: not_found if the offer has ended or has no such part; io_error.
  Result<std::string> read(const SeriesOffer::Part& part) const;
  /// Ends all offers, including those that an earlier process has left.
  void end_all();

 private:
  const std::filesystem::path directory_;
  std::map<BrokerId, SeriesOffer> offers_;
  uint64_t last_id_ = 0;
};

/// Where files go that are found damaged now. They stay until a copy has been installed, or there are two larger such
/// folders at this call.
std::filesystem::path damaged_folder(const std::filesystem::path& directory, WallMillis now);
/// Moves all files of a closed archive there.
Status set_aside_archive(const std::filesystem::path& directory, WallMillis now);

/// Receives one offer beside the archive in `directory`. Errors: corrupt_message, io_error, no_space.
class IncomingSeries {
 public:
  IncomingSeries(std::filesystem::path directory, SeriesOffer offer)
      : directory_(std::move(directory)), offer_(std::move(offer)) {}
  /// Both return the part to ask for next; none once the copy is whole, checked, durable, and ready for install().
  using Next = Result<std::optional<SeriesOffer::Part>>;
  Next begin(uint64_t free_bytes_floor);
  Next take(std::string_view response);
  uint64_t bytes_left() const;

  /// If a copy is ready, it replaces the archive, which must be closed. Continues after a crash.
  static Status install(const std::filesystem::path& directory);
  /// Removes a copy that is not whole.
  static void discard(const std::filesystem::path& directory);

 private:
  Next next();
  Status finish() const;

  const std::filesystem::path directory_;
  const SeriesOffer offer_;
  SeriesOffer::Part part_{offer_.id};
};

}  // namespace weir::processor::monitor
