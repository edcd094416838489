#pragma once
#include <cstdint>
#include <memory>
#include <string_view>

namespace weir {

/// A time zone of the system's tz database, or a fixed offset from UTC. Local times are held like times in UTC:
/// milliseconds since 1970-01-01 00:00:00 on the clock of the zone.
class TimeZone {
 public:
  /// Names are Java's: "Europe/Berlin", "UTC", "Z", "+02:00", "GMT-8", "PST". Null if there is no such zone.
  static std::unique_ptr<TimeZone> compile(std::string_view name);
  ~TimeZone();

  bool is_utc() const;
  int64_t to_local(int64_t utc_ms) const;
  /// Which instant is meant by a local time that occurs twice: java.time takes the first, java.util.Calendar the last.
  enum class Repeated : uint8_t { first, last };
  /// A local time that the clock skips is moved forward by the length of the gap.
  int64_t to_utc(int64_t local_ms, Repeated repeated = Repeated::first) const;

  /// The latest local time that is over for good at an instant: while the clock runs through an hour that it will
  /// repeat, the time before that hour.
  int64_t passed(int64_t utc_ms) const;
  /// The first instant at which passed() reaches a local time.
  int64_t passes_at(int64_t local_ms) const;

 private:
  struct Rules;
  explicit TimeZone(std::unique_ptr<Rules> rules);
  std::unique_ptr<Rules> rules_;
};

}  // namespace weir
