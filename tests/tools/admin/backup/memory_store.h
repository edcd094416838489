#pragma once
#include <algorithm>
#include <map>

#include "base/objects/store.h"

namespace weir::backup {

struct MemoryStore final : objects::Store {
  std::map<std::string, std::string> objects;
  std::map<std::string, WallMillis> modified;
  WallMillis now = 0;
  size_t largest_read = 0;
  bool denies_removal = false;
  int changes_left = INT32_MAX;  // then every change fails, as if the command had been killed

  Status put(const std::string& name, std::string_view bytes) override {
    if (changes_left-- <= 0) return ErrorCode::io_error;
    objects[name] = bytes;
    modified[name] = now;
    return {};
  }
  Result<std::string> get(const std::string& name, size_t bytes_max) override {
    if (!objects.contains(name)) return ErrorCode::not_found;
    if (objects[name].size() > bytes_max) return ErrorCode::malformed;
    return get_range({name}, 0, objects[name].size());
  }
  Result<std::string> get_range(const objects::Object& object, uint64_t from, size_t bytes) override {
    largest_read = std::max(largest_read, bytes);
    return objects.at(object.name).substr(from, bytes);
  }
  Status walk(const std::string& start, const objects::Walk& walk) override {
    for (const auto& [name, bytes] : objects)
      if (name.starts_with(start)) TRY(walk.found({name, bytes.size(), modified[name]}));
    return {};
  }
  Status remove(const std::string& name) override {
    if (denies_removal || changes_left-- <= 0) return ErrorCode::io_error;
    objects.erase(name);
    return {};
  }
};

}  // namespace weir::backup
