#pragma once
#include <algorithm>
#include <vector>

#include "base/io/net.h"
#include "base/util/types.h"
#include "base/util/uuid.h"

namespace weir::replication {

/// A zero directory id matches any.
inline bool other_directory(const Uuid& a, const Uuid& b) { return !a.is_zero() && !b.is_zero() && a != b; }

/// One member of the metadata quorum and where its peers reach it. The directory id is zero in a static voter set
/// (kraft.version 0), and for a voter that has been down since the set was recorded.
struct Voter {
  BrokerId id = kNoBroker;
  Uuid directory_id;
  io::Endpoint endpoint;
  /// KIP-853: a voter is a node with a certain log directory. With a new one, the node is an observer.
  bool is(BrokerId node, const Uuid& directory) const {
    return id == node && !other_directory(directory_id, directory);
  }
  bool operator==(const Voter&) const = default;
};

/// The voters of the metadata quorum at one point of its log, ordered by id.
class VoterSet {
 public:
  VoterSet() = default;
  explicit VoterSet(std::vector<Voter> voters) : voters_(std::move(voters)) {
    std::sort(voters_.begin(), voters_.end(), [](const Voter& a, const Voter& b) { return a.id < b.id; });
  }
  const std::vector<Voter>& all() const { return voters_; }
  size_t size() const { return voters_.size(); }
  size_t majority() const { return voters_.size() / 2 + 1; }
  const Voter* find(BrokerId id) const {
    for (const Voter& v : voters_)
      if (v.id == id) return &v;
    return nullptr;
  }
  bool contains(BrokerId id) const { return find(id) != nullptr; }
  bool contains(BrokerId id, const Uuid& directory) const { return contains(id) && find(id)->is(id, directory); }
  /// Position of `id` among the voters without `other` (the lost leader): the order of campaigns. 0 for a non-voter.
  size_t rank(BrokerId id, BrokerId other) const {
    size_t n = 0;
    for (const Voter& v : voters_) {
      if (v.id == id) return n;
      if (v.id != other) n++;
    }
    return 0;
  }
  VoterSet without(BrokerId id) const {
    VoterSet rest = *this;
    std::erase_if(rest.voters_, [&](const Voter& v) { return v.id == id; });
    return rest;
  }
  /// `voter` replaces one with the same id.
  VoterSet with(Voter voter) const {
    std::vector<Voter> all = without(voter.id).voters_;
    all.push_back(std::move(voter));
    return VoterSet(std::move(all));
  }
  bool operator==(const VoterSet&) const = default;

 private:
  std::vector<Voter> voters_;
};

}  // namespace weir::replication
