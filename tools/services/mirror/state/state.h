#pragma once
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/util/result.h"
#include "base/util/types.h"
#include "base/util/uuid.h"

/// What a cluster stores about its mirrors; format.md specifies the records.
namespace weir::mirror {

inline constexpr size_t kMirrorsMax = 16;
inline constexpr size_t kMirrorTopicsMax = 20'000, kMirrorNotesMax = 100'000;  // These limit one mirror.
inline constexpr size_t kStateRecordBytesMax = 4 << 20;

/// Texts by their keys, as a JSON object.
struct Properties {
  std::map<std::string, std::string> all{};

  bool operator==(const Properties&) const = default;
  template <class V>
  void fields(V& v) const {
    for (const auto& [key, value] : all) v.field(key, value);
  }
};

struct Definition {
  std::string name;
  std::string from{};      // HOST:PORT,…
  std::string topics{};    // a pattern; empty: all
  int64_t rate = 0;        // bytes per second, of the whole mirror; 0: no limit
  std::string registry{};  // a URL without credentials; empty: none was named
  Properties secrets{};    // a client's settings without any file, and those of the registry (source.h)
  std::string owner{};     // service::owner_field()
  std::string source_cluster_id{};
  WallMillis created_ms = 0;
  std::vector<std::string> brokers{};  // that the source has advertised, for when those of `from` are down
  /// Whether protected topics may be copied without their protection. Unset for a mirror of release 0.3.0, which keeps
  /// copying the topics that it has.
  std::optional<bool> allow_public{};

  bool operator==(const Definition&) const = default;
};

enum class Phase : uint8_t {
  copying,    // marked mirror:NAME, or about to be created so
  cutting,    // a cutover has begun, and the copiers leave the topic alone; it may still have its mark
  cut,        // writable here
  returning,  // marked back:NAME, or about to be; its records are on their way to the source
  returned,   // the source has them all; it keeps the mark until the mirror is stopped
};

/// Where a partition's two logs part.
struct ForkPoint {
  Offset source_end = 0;  // both sides are equal below it

  bool operator==(const ForkPoint&) const = default;
  template <class V>
  void fields(V& v) const {
    v.field("source_end", source_end);
  }
};

struct TopicState {
  Phase phase = Phase::copying;
  Uuid source_id{};                // zero: the source has no topic ids
  std::vector<ForkPoint> forks{};  // by partition, from Phase::cutting on
  WallMillis cut_ms = 0;
  WallMillis since_ms = 0;       // when the mirror took the topic
  std::vector<Offset> starts{};  // the source's log starts at that time, by partition
  bool held = false;  // the source has begun to protect it and this cluster cannot, so no more records are copied
  bool gone = false;  // the source has deleted it, and the copy stays as it is

  /// Whether the source's topic of this name and id is the one that was copied.
  bool is_copy_of(const Uuid& id) const { return source_id.is_zero() ? !gone : source_id == id; }
  bool operator==(const TopicState&) const = default;
};

struct State {
  Definition definition;
  std::map<std::string, TopicState> topics{};
  /// Whatever else a task must remember, under keys that begin with its name: "sync/access", "back/orders".
  std::map<std::string, std::string> notes{};
};

/// nullopt removes an entry.
struct Change {
  std::map<std::string, std::optional<TopicState>> topics{};
  std::map<std::string, std::optional<std::string>> notes{};

  void apply_to(State& state) const {
    const auto merge = [](const auto& changes, auto& into) {
      for (const auto& [key, value] : changes) {
        if (value)
          into[key] = *value;
        else
          into.erase(key);
      }
    };
    merge(topics, state.topics);
    merge(notes, state.notes);
  }
};

/// The values of the setting weir.copy.
inline std::string mirror_mark(const std::string& name) { return "mirror:" + name; }
inline std::string way_back_mark(const std::string& name) { return "back:" + name; }

}  // namespace weir::mirror
