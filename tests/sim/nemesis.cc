#include "tests/sim/nemesis.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/text/diag.h"
#include "base/util/check.h"
#include "broker/context/services.h"
#include "log/journal/journal_group.h"
#include "log/losses.h"
#include "log/segment/segment_files.h"
#include "tests/sim/sim_net.h"
#include "tests/sim/wrong_clocks.h"

namespace weir::sim {

const std::vector<FaultKind>& fault_kinds() {
  static const std::vector<FaultKind> kinds{
      {"kill", "kill -9 of a node, started again later"},
      {"stop", "clean shutdown of a node (SIGTERM), started again later"},
      {"power", "power cut of a node's machine: unsynced writes are lost or torn"},
      {"power-all", "power cut of all machines at once"},
      {"torn", "power cut in the middle of a turn, after so many changes of the disk; also soon after a start"},
      {"pause", "SIGSTOP and SIGCONT"},
      {"cut", "links cut, one way or both, or a node cut off from everyone"},
      {"delay", "links with tens or hundreds of milliseconds more"},
      {"reset", "an open connection breaks"},
      {"slow", "a disk 10 to 300 times slower"},
      {"full", "a disk without space"},
      {"sync", "a sync that fails: the log directory goes offline; the machine is started anew later"},
      {"clock", "clocks that run fast or slow, and wall clocks that are off"},
      {"rot",
       "a flipped bit in a sealed segment or its indexes while all replicas are in sync; at times on two of them"},
      {"remove", "a replica's directory or newest segment is deleted under the running node while all are in sync"},
      {"leaders", "who is elected leader of the quorum is cut off soon after, several times in a row", true},
      {"lost", "a node is killed and comes back without a file of its metadata log, one node at a time", true},
      {"again", "a power cut, and more of them at the first writes of the starts that follow", true},
      {"dwindle", "two nodes are killed in turn, and a third when the second returns: with 5 nodes, some ISRs run out",
       true},
      {"away", "a broker is down for 8 to 20 s, longer than the delete.retention.ms of --compaction", true},
      {"flip",
       "one node or all crash, and one returns first, with a flipped bit in a state file or the last journal group",
       true},
      {"step", "wall clocks step forward and back, by seconds or years, for moments or for good", true},
  };
  return kinds;
}

Result<uint32_t> parse_faults(const std::string& text) {
  const auto& kinds = fault_kinds();
  uint32_t bits = 0;
  if (text == "none" || text.empty()) return bits;
  for (size_t from = 0; from <= text.size();) {
    const size_t comma = std::min(text.find(',', from), text.size());
    const std::string name = text.substr(from, comma - from);
    for (const FaultKind& kind : kinds) bits |= name == "all" && !kind.by_name_only ? fault_bit(kind.name) : 0;
    if (name != "all" && fault_bit(name) == 0)
      return Error(ErrorCode::invalid_argument, "faults", fmt::format("there is no fault '{}'", name));
    bits |= fault_bit(name);
    from = comma + 1;
  }
  return bits;
}

Nemesis::Nemesis(SimWorld& world, SimCluster& cluster, uint32_t kinds)
    : world_(world), cluster_(cluster), kinds_(kinds) {
  g_clocks_were_wrong = false;
}

uint32_t fault_bit(std::string_view name) {
  const auto& kinds = fault_kinds();
  for (size_t k = 0; k < kinds.size(); ++k) {
    if (name == kinds[k].name) return 1u << k;
  }
  return 0;
}

void Nemesis::later(Duration in, std::function<void()> task) {
  world_.schedule_in(in, Trace::fault, 0, [this, task = std::move(task)] {
    if (!healed_) task();
  });
}

Duration Nemesis::some(Duration from, Duration to) {
  return from + Duration{static_cast<int64_t>(world_.random().below(static_cast<uint64_t>((to - from).count()) + 1))};
}

int Nemesis::any_node() { return static_cast<int>(world_.random().below(static_cast<uint64_t>(cluster_.size()))); }

void Nemesis::start() {
  if (kinds_) later(some(2s, 6s), [this] { next(); });
}

void Nemesis::next() {
  strike();
  if (world_.random().chance(1, 4)) strike();  // two at once
  later(some(300ms, 9s), [this] { next(); });
}

void Nemesis::start_node(int i) {
  cluster_.reap();
  if (cluster_.up(i) || cluster_.machine(i).running()) return;
  // Sometimes another power cut ends the start, during recovery or soon after, so that the next process meets what
  // several earlier ones left on the disk.
  if (on("torn") && world_.random().chance(1, 5))
    doom(i, 1 + world_.random().below(world_.random().chance(1, 2) ? 40 : 400), some(100ms, 3s));
  if (!cluster_.start(i)) later(some(500ms, 2s), [this, i] { start_node(i); });
}

void Nemesis::crash(int i, bool power, Duration down) {
  if (power)
    cluster_.power_off(i);
  else
    cluster_.kill(i);
  later(down, [this, i] { start_node(i); });
}

void Nemesis::doom(int i, uint64_t change, Duration limit) {
  cluster_.machine(i).power_off_at_disk_change(change);
  later(limit, [this, i] {
    cluster_.reap();
    if (cluster_.up(i)) cluster_.power_off(i);
    start_node(i);
  });
}

void Nemesis::power_again(int i, int times) {
  cluster_.reap();
  if (cluster_.up(i)) cluster_.power_off(i);
  later(some(50ms, 500ms), [this, i, times] {
    cluster_.reap();
    if (cluster_.up(i) || cluster_.machine(i).running()) return;
    if (!cluster_.start(i) || times == 0) return start_node(i);
    cluster_.machine(i).power_off_at_disk_change(1 + world_.random().below(8));
    later(some(200ms, 2s), [this, i, times] { power_again(i, times - 1); });
  });
}

void Nemesis::lose_metadata(int i) {
  const std::string dir = std::string(SimCluster::kLogDir) + "/__cluster_metadata-0";
  for (int n = 0; n < cluster_.size(); ++n) {
    // If two nodes lost the same record, there may be no copy of it left.
    if (!cluster_.up(n) || cluster_.node(n)->services().logs.lost_end({"__cluster_metadata", 0})) return;
  }
  SimFs& fs = cluster_.machine(i).fs();
  crash(i, world_.random().chance(1, 2), some(100ms, 8s));
  auto entries = fs.list(dir);
  if (!entries) return;
  std::erase_if(*entries, [](const io::DirEntry& e) { return !e.name.ends_with(".log"); });
  if (entries->empty()) return;
  const std::string& victim = (*entries)[world_.random().below(entries->size())].name;
  WEIR_INFO("sim: {} of node {} is gone", victim, i + 1);
  CHECK(fs.remove(dir + "/" + victim).ok() && fs.sync_dir(dir).ok(), "a file that is there goes", victim);
}

bool Nemesis::repaired(std::string& why) {
  for (int i = 0; i < cluster_.size(); ++i) {
    if (world_.now() >= cluster_.machine(i).fs().slowed_until) continue;
    why = fmt::format("the disk of node {} is still at work on a slowed operation", i + 1);
    return false;
  }
  std::erase_if(rotten_, [&](const Rotten& r) {
    // Written again: the file is another one now, or the byte has its old value.
    const auto file = cluster_.machine(r.node).fs().open(r.path, false);
    if (!file || r.at >= (*file)->data().size() || (*file)->data()[r.at] != r.value) return true;
    // A new index has other entries, and may have that byte by chance.
    if (!std::equal(r.before.begin(), r.before.end(), (*file)->data().data())) return true;
    return !holds(r.node, r.tp, r.segment);  // deleted, or about to be
  });
  if (!rotten_.empty()) why = fmt::format("{} of node {} is still damaged", rotten_[0].path, rotten_[0].node + 1);
  if (files_removed_) why = "a replica whose files were removed has not been copied again";
  return rotten_.empty() && !files_removed_;
}

bool Nemesis::holds(int i, const TopicPartition& tp, Offset segment) {
  if (!cluster_.up(i)) return true;
  replication::Partition* partition = cluster_.node(i)->services().replicas.find(tp);
  if (!partition) return true;
  const auto segments = partition->log().segments();
  return std::any_of(segments.begin(), segments.end(), [&](const auto& s) { return s.base_offset == segment; });
}

bool Nemesis::may_damage() {
  std::string why;
  for (int n = 0; n < cluster_.size(); ++n)
    if (!cluster_.up(n) || !cluster_.machine(n).running()) return false;
  return repaired(why);
}

void Nemesis::remove_files(int i) {
  if (!may_damage()) return;
  const std::vector<Sealed> sealed = sealed_segments(i);
  if (sealed.empty()) return;
  const TopicPartition tp = sealed[world_.random().below(sealed.size())].tp;
  const Offset newest = cluster_.node(i)->services().replicas.find(tp)->log().segments().back().base_offset;
  const std::string dir = fmt::format("{}/{}", SimCluster::kLogDir, tp.to_string());
  const bool whole = world_.random().chance(2, 3);
  SimFs& fs = cluster_.machine(i).fs();
  const std::string path = whole ? dir : dir + "/" + log::segment_file_name(newest, ".log");
  if (!fs.exists(path) || !(whole ? fs.remove_tree(path) : fs.remove(path))) return;
  WEIR_INFO("sim: {} of node {} is gone", path, i + 1);
  files_removed_ = true;
  damaged_.insert(tp);
  world_.schedule_in(2s, Trace::fault, 0, [=, this] { watch_loss(i, tp, 0); });
}

void Nemesis::watch_loss(int i, TopicPartition tp, int seconds_alone) {
  constexpr int kOperatorWaitsSeconds = 15;
  cluster_.reap();
  if (cluster_.up(i) && !cluster_.machine(i).paused()) {
    broker::Services& node = cluster_.node(i)->services();
    const replication::PartitionImage* image = node.image().partition(tp);
    replication::Partition* replica = node.replicas.find(tp);
    const bool lost = replica && replica->log().files_removed();
    const bool whole = replica && !replica->log().damaged() && !node.logs.lost_end(tp) && image &&
                       image->isr.size() == image->replicas.size();
    if (whole || (!replica && image && !std::ranges::count(image->replicas, i + 1)))
      return void(files_removed_ = false);
    seconds_alone = lost && image && image->isr == std::vector<BrokerId>{i + 1} ? seconds_alone + 1 : 0;
    if (seconds_alone == kOperatorWaitsSeconds || node.logs.offline()) {
      cluster_.kill(i);
      start_node(i);
    }
  }
  world_.schedule_in(1s, Trace::fault, 0, [=, this] { watch_loss(i, tp, seconds_alone); });
}

void Nemesis::rot(int i) {
  if (!may_damage()) return;
  const std::vector<Sealed> sealed = sealed_segments(i);
  if (sealed.empty()) return;
  const Sealed& first = sealed[world_.random().below(sealed.size())];
  rot(i, first);
  // Without room for a new segment, the node must copy the whole partition.
  const bool no_room = world_.random().chance(1, 2);
  for (int n = 0; n < cluster_.size(); ++n)
    cluster_.machine(n).fs().refused_suffix = no_room ? log::kRepairedSuffix : "";
  // Other records of the same partition on a second node. Compacted replicas cannot always complete each other.
  const int second = any_node();
  if (no_room || second == i || first.compacted) return;
  std::vector<Sealed> others = sealed_segments(second);
  std::erase_if(others,
                [&](const Sealed& s) { return s.tp != first.tp || (s.base < first.end && first.base < s.end); });
  if (!others.empty()) rot(second, others[world_.random().below(others.size())]);
}

std::vector<Nemesis::Sealed> Nemesis::sealed_segments(int i) {
  std::vector<Sealed> sealed;
  broker::Services& node = cluster_.node(i)->services();
  for (replication::Partition* p : node.replicas.all()) {
    const replication::PartitionImage* image = node.image().partition(p->tp());
    if (!image || image->replicas.size() < 2 || image->isr.size() != image->replicas.size()) continue;
    const auto segments = p->log().segments();
    for (size_t s = 0; s + 1 < segments.size(); ++s)
      sealed.push_back(
          {p->tp(), segments[s].base_offset, segments[s + 1].base_offset, p->log().config().cleanup_compact});
  }
  return sealed;
}

void Nemesis::rot(int i, const Sealed& segment) {
  const char* suffixes[] = {".log", ".log", ".log", ".index", ".timeindex"};
  const std::string path = fmt::format("{}/{}/{:020}{}", SimCluster::kLogDir, segment.tp.to_string(), segment.base,
                                       suffixes[world_.random().below(5)]);
  SimFs& fs = cluster_.machine(i).fs();
  const auto file = fs.open(path, false);
  if (!file || (*file)->data().empty()) return;
  const FilePos at = world_.random().below((*file)->data().size());
  if (!fs.rot(path, at, static_cast<uint8_t>(1 << world_.random().below(8)))) return;
  WEIR_INFO("sim: {} of node {} has rotted at byte {}", path, i + 1, at);
  Rotten& rotten = rotten_.emplace_back(Rotten{i, segment.tp, segment.base, path, at, (*file)->data()[at]});
  if (!path.ends_with(".log")) rotten.before.assign((*file)->data().data(), (*file)->data().data() + at);
  damaged_.insert(segment.tp);
}

bool Nemesis::fully_replicated() {
  for (int n = 0; n < cluster_.size(); ++n) {
    broker::Services& node = cluster_.node(n)->services();
    if (!cluster_.node(n)->ready() || !node.logs.read_cell(log::kMetadataDoubtCell).empty()) return false;
    for (const auto& [name, topic] : node.image().topics)
      for (const replication::PartitionImage& p : topic->partitions)
        if (p.isr.size() < std::max<size_t>(2, p.replicas.size()) || !p.last_known_elr.empty()) return false;
  }
  return true;
}

void Nemesis::flip(int i) {
  if (!may_damage() || !fully_replicated()) return;
  Random& random = world_.random();
  const replication::VoterSet voters = cluster_.node(i)->services().quorum.voters();
  const bool all = random.chance(3, 4), power = random.chance(1, 2);
  for (int n = 0; n < cluster_.size(); ++n)
    if (all || n == i) crash(n, power, n == i ? 50ms : some(100ms, 6s));
  // Nobody else need have the last metadata of an only voter.
  if (random.chance(2, 3) && !(voters.size() == 1 && voters.contains(i + 1)))
    flip_last_group(cluster_.machine(i).fs(), random);
  else
    flip_state(cluster_.machine(i).fs(), random);
  ++counts_["flipped"];
}

void flip_state(SimFs& fs, Random& random) {
  const std::string path = fmt::format("{}/weir-state.{}", SimCluster::kLogDir, random.below(2));
  const std::vector<uint8_t>& slot = fs.open(path, false).value()->data();
  if (slot.empty()) return;
  const FilePos at = random.below(random.chance(3, 4) ? std::min<size_t>(slot.size(), 500) : slot.size());
  WEIR_INFO("sim: {} has rotted at byte {}", path, at);
  CHECK(fs.rot(path, at, static_cast<uint8_t>(1 << random.below(8))).ok(), "the byte exists", at);
}

void flip_last_group(SimFs& fs, Random& random) {
  using log::GroupHeader;
  const std::string path = fmt::format("{}/commit.journal", SimCluster::kLogDir);
  const std::vector<uint8_t>& ring = fs.open(path, false).value()->data();
  GroupHeader last;
  FilePos at = 0;
  for (FilePos block = GroupHeader::kBlock; block + GroupHeader::kBlock <= ring.size(); block += GroupHeader::kBlock) {
    const auto group = GroupHeader::decode(&ring[block]);
    // The first block has the incarnation of the last start.
    if (!group || group->incarnation != load_le<uint64_t>(&ring[16]) || group->sequence < last.sequence) continue;
    last = *group;
    at = block;
  }
  if (at == 0) return;
  at += random.below(GroupHeader::kSize + last.content_bytes);
  WEIR_INFO("sim: {} has rotted at byte {}", path, at);
  CHECK(fs.rot(path, at, static_cast<uint8_t>(1 << random.below(8))).ok(), "the byte exists", at);
}

void Nemesis::hunt(MonoTime until) {
  if (world_.now() >= until) return;
  cluster_.reap();
  for (int i = 0; i < cluster_.size(); ++i) {
    if (!cluster_.up(i) || !cluster_.machine(i).running()) continue;
    const replication::QuorumView view = cluster_.node(i)->services().quorum.view();
    if (std::string_view(view.role) != "leader" || view.epoch <= hunted_) continue;
    hunted_ = view.epoch;
    later(some(0ms, 60ms), [this, i] {
      for (int other = 0; other < cluster_.size(); ++other) world_.network().cut_both(address(i), address(other));
      later(some(1s, 8s), [this, i] {
        for (int other = 0; other < cluster_.size(); ++other) {
          world_.network().heal(address(i), address(other));
          world_.network().heal(address(other), address(i));
        }
      });
    });
  }
  later(2ms, [this, until] { hunt(until); });
}

void Nemesis::cut_links() {
  SimNetwork& net = world_.network();
  const auto victim = address(any_node());
  const auto other = static_cast<uint32_t>(world_.random().below(world_.node_count()));
  switch (world_.random().below(4)) {
    case 0:
      net.isolate({victim});
      break;
    case 1:
      net.cut(victim, other);
      break;
    case 2:
      net.cut_both(victim, other);
      break;
    default:  // a node without its peers, but clients still reach it
      for (int i = 0; i < cluster_.size(); ++i) {
        if (address(i) != victim) net.cut_both(victim, address(i));
      }
  }
  later(some(200ms, 15s), [&net] { net.heal_all(); });
}

void Nemesis::strike() {
  const auto& kinds = fault_kinds();
  std::vector<size_t> enabled;
  for (size_t k = 0; k < kinds.size(); ++k) {
    if (kinds_ >> k & 1) enabled.push_back(k);
  }
  const std::string kind = kinds[enabled[world_.random().below(enabled.size())]].name;
  const int i = any_node();
  SimFs& fs = cluster_.machine(i).fs();
  cluster_.reap();
  ++counts_[kind];
  WEIR_INFO("sim: {:.3f} s: {} (node {})", static_cast<double>(world_.now().ns) / 1e9, kind, address(i) + 1);
  if (kind == "kill") {
    if (cluster_.up(i)) crash(i, false, some(20ms, 8s));
  } else if (kind == "stop") {
    if (!cluster_.up(i)) return;
    cluster_.stop(i);
    later(some(1s, 9s), [this, i, life = cluster_.life(i)] {
      cluster_.reap();
      if (cluster_.up(i) && cluster_.life(i) == life) cluster_.kill(i);  // like an impatient supervisor
      start_node(i);
    });
  } else if (kind == "power") {
    if (cluster_.up(i)) crash(i, true, some(100ms, 10s));
  } else if (kind == "power-all") {
    for (int n = 0; n < cluster_.size(); ++n) {
      if (cluster_.up(n)) crash(n, true, some(100ms, 6s));
    }
  } else if (kind == "torn") {
    if (!cluster_.up(i)) return;
    doom(i, 1 + world_.random().below(400), some(3s, 10s));
  } else if (kind == "pause") {
    if (!cluster_.up(i) || cluster_.machine(i).paused()) return;
    cluster_.machine(i).pause();
    later(some(50ms, 14s), [this, i] { cluster_.machine(i).resume(); });
  } else if (kind == "cut") {
    cut_links();
  } else if (kind == "delay") {
    const auto to = static_cast<uint32_t>(world_.random().below(world_.node_count()));
    world_.network().delay(address(i), to, some(5ms, 400ms));
    later(some(1s, 10s), [this, i, to] { world_.network().delay(address(i), to, Duration{0}); });
  } else if (kind == "reset") {
    world_.network().reset_one();
  } else if (kind == "slow") {
    fs.slow_factor = static_cast<uint32_t>(10 + world_.random().below(290));
    fs.slowed_max = 60s;  // an operation outlasts the fault, and must end while the cluster has time to converge
    later(some(500ms, 10s), [&fs] { fs.slow_factor = 1; });
  } else if (kind == "full") {
    fs.quota_bytes = fs.used_bytes() + world_.random().below(100'000);
    later(some(500ms, 8s), [&fs] { fs.quota_bytes = UINT64_MAX; });
  } else if (kind == "sync") {
    if (!cluster_.up(i)) return;
    fs.fail_syncs = 1;
    later(some(1s, 8s), [this, i, &fs] {
      fs.fail_syncs = 0;
      cluster_.reap();
      if (cluster_.up(i)) cluster_.power_off(i);
      start_node(i);
    });
  } else if (kind == "rot") {
    rot(i);
  } else if (kind == "remove") {
    remove_files(i);
  } else if (kind == "flip") {
    flip(i);
  } else if (kind == "leaders") {
    hunt(world_.now() + some(5s, 30s));
  } else if (kind == "lost") {
    lose_metadata(i);
  } else if (kind == "again") {
    power_again(i, static_cast<int>(1 + world_.random().below(4)));
  } else if (kind == "dwindle") {
    const auto kill = [this, i](int next, Duration down) {
      if (const int n = (i + next) % cluster_.size(); cluster_.up(n)) crash(n, false, down);
    };
    kill(0, some(6s, 12s));
    later(2s, [kill] { kill(1, 2s); });
    later(some(3500ms, 4100ms), [this, kill] { kill(2, some(2s, 6s)); });
  } else if (kind == "away") {
    // One at a time, so that the others go on writing and compacting.
    bool all_up = true;
    for (int n = 0; n < cluster_.brokers(); ++n) all_up = all_up && cluster_.up(n);
    if (all_up) crash(i % cluster_.brokers(), false, some(8s, 20s));
  } else if (kind == "step") {
    clock_steps_.strike(i);
  } else if (kind == "clock") {
    const auto ppm = static_cast<int64_t>(world_.random().below(2001)) - 1000;
    const auto skew = static_cast<int64_t>(world_.random().below(20'000)) - 10'000;
    cluster_.machine(i).set_clock(ppm, std::chrono::milliseconds(skew));
  }
}

void Nemesis::heal() {
  healed_ = true;
  world_.network().heal_all();
  cluster_.reap();
  for (int i = 0; i < cluster_.size(); ++i) {
    SimNode& machine = cluster_.machine(i);
    machine.fs().quota_bytes = UINT64_MAX;
    machine.fs().slow_factor = 1;
    machine.fs().fail_syncs = 0;
    machine.cancel_power_off();
    machine.resume();
    if (cluster_.stopping(i)) cluster_.kill(i);
    if (on("sync") && cluster_.up(i))
      cluster_.kill(i);  // a directory that went offline stays offline until the process restarts
    if (!cluster_.up(i)) cluster_.start(i);
  }
}

}  // namespace weir::sim
