// The directories of a set's logs: making and deleting them, and setting aside what is no log.
#include <algorithm>

#include "base/text/diag.h"
#include "log/faults.h"
#include "log/returned.h"
#include "log/set/log_set_impl.h"
#include "log/strays.h"

namespace weir::log {

namespace {

constexpr Duration kCountStraysEvery = std::chrono::minutes(1);

}  // namespace

Result<bool> LogSetImpl::holds_log(const std::string& dir) {
  TRY_ASSIGN(auto entries, runtime_.disk().list(dir));
  if (entries.empty()) return true;  // as a log's directory is just before its first segment
  for (const io::DirEntry& e : entries) {
    if (e.is_directory) continue;
    if (e.name == "partition.metadata" || e.name == "leader-epoch-checkpoint") return true;
    if (e.name.find_first_not_of("0123456789") == 20 && e.name[20] == '.') return true;
  }
  return false;
}

struct LogSetImpl::Cleared {
  bool is_gone = false, is_stray = false;
  std::string doomed;  // its new name, if it is to be deleted

  Status set_aside(io::FileSystem& fs, const std::string& dir, const char* why) {
    TRY_ASSIGN(const bool there, fs.exists(dir));
    if (!there) return {};
    is_gone = true;
    if (const auto entries = fs.list(dir); entries && entries->empty()) return fs.remove(dir);
    TRY(set_directory_aside(fs, dir, why));
    is_stray = true;
    return {};
  }
};

FileStep LogSetImpl::clearing(std::function<Status(io::FileSystem&, Cleared&)> clear) {
  const auto cleared = std::make_shared<Cleared>();
  return {[cleared, clear = std::move(clear)](io::FileSystem& fs) { return clear(fs, *cleared); },
          [this, cleared] {
            if (cleared->is_gone) state_.note_directory_removed();
            if (cleared->is_stray) count_strays();
            if (!cleared->doomed.empty()) remover_.remove_directory(cleared->doomed);
          }};
}

FileStep LogSetImpl::setting_aside(const std::string& name, const char* why) {
  return clearing(
      [dir = path(name), why](io::FileSystem& fs, Cleared& cleared) { return cleared.set_aside(fs, dir, why); });
}

void LogSetImpl::count_strays() {
  ++strays_;
  next_stray_count_ = runtime_.now();
  if (started_ && logs_.size() <= options_.logs_at_once) listing_strays().begin(file_work_, options_.dir);
}

FileStep LogSetImpl::listing_strays() {
  next_stray_count_ = runtime_.now() + kCountStraysEvery;
  const auto names = std::make_shared<std::vector<std::string>>(listed_strays_);
  const bool are_known = strays_ > 0 && strays_ == listed_strays_.size();  // a listing looks at every log
  const auto work = [names, are_known, dir = options_.dir](io::FileSystem& fs) -> Status {
    if (are_known) {
      std::erase_if(*names, [&](const std::string& name) {
        const auto there = fs.exists(dir + "/" + name);
        return there && !*there;
      });
      return {};
    }
    TRY_ASSIGN(const auto entries, fs.list(dir));
    names->clear();
    for (const io::DirEntry& entry : entries)
      if (is_stray(entry.name)) names->push_back(entry.name);
    return {};
  };
  const auto then = [this, names, counted = strays_] {
    if (strays_ > counted) return;  // the listing may lack one, and another follows
    listed_strays_ = std::move(*names);
    strays_ = listed_strays_.size();
  };
  return {work, then};
}

FileStep LogSetImpl::delete_log_files(const TopicPartition& tp, const Uuid& topic_id) {
  // As in Kafka: renamed at once, so that the name is free, and deleted later.
  char unique[24];
  std::snprintf(unique, sizeof unique, ".%016llx", static_cast<unsigned long long>(runtime_.random().next()));
  // Cut the name: with the longest topic name it would be too long for a file system.
  const std::string dir = path(tp.to_string()), doomed = path(tp.to_string().substr(0, 200) + unique + "-delete");
  return clearing([dir, doomed, topic_id](io::FileSystem& fs, Cleared& cleared) -> Status {
    TRY_ASSIGN(bool there, fs.exists(dir));
    if (!there) return {};
    if (const auto named = topic_of_directory(fs, dir); named && is_other_topic(*named, topic_id))
      return cleared.set_aside(fs, dir, "it belongs to another topic");
    const Status renamed = fs.rename(dir, doomed);
    if (renamed) cleared.doomed = doomed;
    cleared.is_gone = true;
    // Even a new name may need room.
    return renamed.code() == ErrorCode::no_space ? fs.remove_tree(dir) : renamed;
  });
}

FileStep LogSetImpl::make_directory(const TopicPartition& tp) {
  const std::string dir = path(tp.to_string());
  FileStep cleared = clearing([dir, parent = options_.dir](io::FileSystem& fs, Cleared& done) -> Status {
    const auto has_records = [](const io::DirEntry& e) { return e.name.ends_with(".log") && e.size > 0; };
    if (const auto found = fs.list(dir); !found || std::ranges::none_of(*found, has_records)) return {};
    TRY(done.set_aside(fs, dir, "a new log has its name"));
    return fs.sync_dir_now(parent);
  });
  FileStep made{[dir](io::FileSystem& fs) { return fs.make_dirs(dir); }, [this] { state_.note_directory_made(); }};
  return both(std::move(cleared), both(state_.syncing_removals(), std::move(made)));
}

}  // namespace weir::log
