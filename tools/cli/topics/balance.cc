#include "tools/cli/topics/balance.h"

#include <algorithm>
#include <chrono>
#include <thread>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/cluster/own_topics.h"
#include "base/text/duration.h"
#include "base/text/json_writer.h"
#include "base/text/printable.h"
#include "tools/admin/manage/moves/moves.h"
#include "tools/cli/commands.h"
#include "tools/cli/next_command.h"
#include "tools/cli/preview.h"
#include "tools/cli/table.h"

/// `weir balance`, and the course that other moves share with it: plan, ask, start, watch.
namespace weir::cli {
namespace {

constexpr size_t kMovesShown = 20;  // before the question; --dry-run shows all

std::string partitions_text(size_t n) { return count_text(static_cast<int64_t>(n), "partition"); }
std::string throttle_text(int64_t rate) {
  return rate == moves::kNoThrottle ? "no throttle" : fmt::format("up to {}/s for each node", size_text(rate));
}
void print_hint(const std::string& text) { fmt::print("{}\n", printable(runnable(text))); }

void print_moves(const std::vector<moves::Move>& all, size_t limit, bool with_progress) {
  std::vector<std::string> titles = {"PARTITION", "FROM", "TO", ">SIZE"};
  if (with_progress) titles.insert(titles.end(), {">COPIED", "WAITS FOR"});
  Table table(std::move(titles));
  std::vector<moves::Move> shown = all;
  std::ranges::stable_partition(shown, [](const auto& move) { return !is_unlisted_topic(move.id.topic); });
  shown.resize(std::min(limit, shown.size()));
  for (const moves::Move& move : shown) {
    table.add({move.id.to_string(), fmt::format("{}", fmt::join(move.from, ",")),
               fmt::format("{}", fmt::join(move.to, ",")), size_text(move.bytes),
               fmt::format("{} %", move.bytes == 0 ? 100 : 100 * (move.bytes - move.bytes_left) / move.bytes),
               move.waits_for.empty() ? "-" : move.waits_for});
  }
  table.print();
  if (shown.size() < all.size()) fmt::print("… and {} more; --dry-run lists all\n", all.size() - shown.size());
}

/// How long the node that gets the most needs at this rate.
std::string time_to_copy(const std::vector<moves::Move>& all, int64_t rate) {
  std::map<BrokerId, int64_t> incoming;
  int64_t most = 0;
  for (const moves::Move& move : all) {
    const moves::NodeIds added = moves::except(move.to, move.from);
    for (const BrokerId id : added) most = std::max(most, incoming[id] += move.bytes_left / std::ssize(added));
  }
  return most / rate == 0 ? "" : fmt::format(", at least {}", duration_text(most / rate * 1000));
}

/// "a, b, c and 2 more topics"
std::string topics_text(const std::vector<std::string>& topics) {
  const auto end = topics.begin() + std::min<ptrdiff_t>(5, std::ssize(topics));
  return fmt::format("{}{}", fmt::join(topics.begin(), end, ", "),
                     end == topics.end() ? "" : " and " + count_text(topics.end() - end, "more topic"));
}

/// Says what the new number of replicas means.
void print_resize_notes(const MoveArgs& args, const moves::Plan& plan) {
  if (!plan.below_min_isr.empty())
    print_hint(fmt::format("Writes with acks=all will have fewer copies than min.insync.replicas asks for: {}.",
                           topics_text(plan.below_min_isr)));
  if (!plan.no_spare.empty())
    print_hint(
        fmt::format("Writes with acks=all will fail while any replica is down, unless you lower "
                    "min.insync.replicas: {}.",
                    topics_text(plan.no_spare)));
  if (plan.fewer_racks > 0)
    print_hint(fmt::format("{} will be in fewer racks than possible, because some replicas are not in service.",
                           count_text(plan.fewer_racks, "partition")));
  if (std::ranges::any_of(plan.moves, [&](const moves::Move& move) {
        return is_internal_topic(move.id.topic) && std::ssize(move.from) > args.replicas;
      }))
    print_hint("Internal topics may grow again when a node starts, unless the spare nodes are drained by then.");
}

/// Says why the numbers are not even, or what the plan leaves alone.
void print_plan_notes(const MoveArgs& args, const moves::Plan& plan) {
  int64_t least = INT64_MAX, most = 0;
  for (const auto& [node, replicas, leaders, bytes] : plan.after) {
    if (node.drained && node.id != args.node)
      print_hint(fmt::format("Node {0} is drained and gets nothing; `weir node undrain {0}` puts it back in service.",
                             node.id));
    if (!node.drained && !node.up)
      print_hint(fmt::format(
          "Node {0} is down, so it keeps its replicas and gets none; if it is lost, run `weir node drain {0}`.",
          node.id));
    if (node.up && !node.drained) {
      least = std::min(least, replicas);
      most = std::max(most, replicas);
    }
  }
  if (most - least > 1)
    print_hint(args.node ? "The other nodes remain uneven; `weir balance` evens them out as far as racks allow."
                         : "The nodes cannot be more even: racks come first, and partitions without a leader stay.");
  if (plan.fewer_racks > 0)
    print_hint(fmt::format("{} will be in fewer racks. To avoid that, first add a node in the rack that is drained.",
                           count_text(plan.fewer_racks, "partition")));
  if (plan.resized() > 0)
    print_hint(
        fmt::format("{} of internal topics will lose a replica, because no other node can take it. They grow "
                    "again when a node that is not drained starts.",
                    count_text(plan.resized(), "partition")));
  if (!plan.stuck.empty())
    print_hint(fmt::format("{} cannot leave a drained node, for want of a leader or of another node. The first is {}.",
                           partitions_text(plan.stuck.size()), plan.stuck[0]));
  if (!plan.few_replicas.empty())
    print_hint(fmt::format("These topics have fewer replicas than the cluster's default: {}. To add them, run {}.",
                           topics_text(plan.few_replicas),
                           moves::alter_command(plan.few_replicas, plan.default_replicas)));
}

void print_plan(const MoveArgs& args, const moves::Plan& plan, int64_t rate) {
  if (!plan.moves.empty()) {
    print_moves(plan.moves, args.dry_run ? SIZE_MAX : kMovesShown, false);
    fmt::print("\n");
  }
  print_shares(plan.before, plan.after);
  fmt::print("\n");
  if (!plan.moves.empty())
    fmt::print("To move: {} with {}, {}{}.\n", partitions_text(plan.moves.size()), size_text(plan.bytes()),
               throttle_text(rate), time_to_copy(plan.moves, rate));
  if (const size_t n = plan.reorders.size() + static_cast<size_t>(plan.elections); n > 0)
    fmt::print("To get another leader, without copying: {}.\n", partitions_text(n));
  if (plan.under_way > 0) fmt::print("Moving already: {}.\n", partitions_text(static_cast<size_t>(plan.under_way)));
  if (plan.changes_nothing() && plan.under_way == 0) fmt::print("Nothing has to move.\n");
  args.topics.empty() ? print_plan_notes(args, plan) : print_resize_notes(args, plan);
  (void)std::fflush(stdout);
}

std::string progress_text(const std::vector<moves::Move>& under_way, std::optional<int64_t> throttle) {
  if (under_way.empty()) return "electing the preferred leaders";
  int64_t left = 0;
  for (const moves::Move& move : under_way) left += move.bytes_left;
  return fmt::format(
      "{} moving, {} left{}", partitions_text(under_way.size()), size_text(left),
      throttle ? fmt::format(", {}{}", throttle_text(*throttle), time_to_copy(under_way, *throttle)) : "");
}

/// Shows the progress until nothing moves and the controller has finished. Fails if every move has been waiting for a
/// node or a leader for --timeout.
Result<moves::Layout> watch_moves(client::Client& client, const MoveArgs& args) {
  using std::chrono::seconds, std::chrono::steady_clock;
  auto able_at = steady_clock::now(), shrunk_at = able_at, logged_at = able_at - seconds(60);
  int64_t least_left = INT64_MAX;
  for (int pause_ms = 200;; pause_ms = std::min(pause_ms + 100, 1000)) {
    TRY_ASSIGN(moves::Layout layout, moves::read_layout(client));
    const std::vector<moves::Move> under_way = moves::moves_under_way(layout);
    if (under_way.empty() && !layout.throttle) return layout;
    const auto now = steady_clock::now();
    int64_t left = 0;
    for (const moves::Move& move : under_way) left += move.bytes_left;
    if (left < least_left) {
      least_left = left;
      shrunk_at = now;
    }
    std::string text = progress_text(under_way, layout.throttle);
    if (under_way.empty() || std::ranges::any_of(under_way, &std::string::empty, &moves::Move::waits_for)) {
      able_at = now;
      if (left > 0 && now - shrunk_at > seconds(15)) text += "; producers may be faster, so try a higher --throttle";
    } else if (now - able_at > seconds(args.cluster.timeout_s)) {
      return failed(
          fmt::format("{} waits for {}; the moves continue when it is back, and `weir balance --cancel` ends them",
                      under_way[0].id.to_string(), under_way[0].waits_for));
    } else {
      text += "; waiting for " + under_way[0].waits_for;
    }
    show_progress(text);
    if (!shows_progress() && now - logged_at >= seconds(5)) {
      fmt::print(stderr, "weir: {}\n", text);
      logged_at = now;
    }
    std::this_thread::sleep_for(std::chrono::milliseconds(pause_ms));
  }
}

/// Somebody else may have cancelled the moves that this command has watched.
Status check_outcome(const MoveArgs& args, const moves::Plan& plan, const std::vector<moves::Move>& adopted,
                     const moves::Layout& layout) {
  std::map<TopicPartition, moves::NodeIds> wanted;
  for (const auto* list : {&adopted, &plan.moves})
    for (const moves::Move& move : *list) wanted[move.id] = move.to;
  for (const moves::Partition& p : layout.partitions) {
    const auto to = wanted.find(p.id);
    if ((to != wanted.end() && !moves::except(to->second, p.replicas).empty()) ||
        (args.topics.contains(p.id.topic) && std::ssize(p.replicas) != args.replicas))
      return failed(fmt::format("the move of {} was cancelled or redirected; `weir node ls` shows what the nodes have",
                                p.id.to_string()));
  }
  if (!args.node) return {};
  if (!plan.stuck.empty())
    return failed(fmt::format("node {} keeps {} without a leader, first {}; start a node that has it, and drain again",
                              *args.node, partitions_text(plan.stuck.size()), plan.stuck[0]));
  return moves::check_empty(layout, *args.node);
}

void print_plan_json(const moves::Plan& plan, const char* state) {
  JsonWriter w;
  plan.fields(w.begin_object().field("state", state));
  fmt::print("{}\n", w.end_object().text());
}

Status confirm_moves(const MoveArgs& args, const moves::Plan& plan) {
  const std::string work = fmt::format("move {} with {}", partitions_text(plan.moves.size()), size_text(plan.bytes()));
  if (args.node) return confirm(fmt::format("drain node {} and {}", *args.node, work), args.yes);
  if (args.topics.empty()) return confirm("balance the cluster and " + work, args.yes);
  const std::string change = fmt::format("give {} {} each", partitions_text(plan.moves.size()),
                                         count_text(args.replicas, "replica"));
  if (plan.below_min_isr.empty()) return confirm_if_typed(change, args.yes);
  return confirm(
      fmt::format("{}, which is below the min.insync.replicas of {}", change, topics_text(plan.below_min_isr)),
      args.yes);
}

Status print_move_status(const MoveArgs& args) {
  TRY_ASSIGN(client::Client client, connect(args.cluster));
  TRY_ASSIGN(const moves::Layout layout, moves::read_layout(client));
  const std::vector<moves::Move> under_way = moves::moves_under_way(layout);
  if (args.cluster.json) {
    fmt::print("{}\n", moves::status_json(layout));
  } else if (under_way.empty()) {
    fmt::print("No partition is moving.\n");
  } else {
    print_moves(under_way, SIZE_MAX, true);
    fmt::print("\n{}.\n", progress_text(under_way, layout.throttle));
  }
  return {};
}

}  // namespace

Status run_moves(const MoveArgs& args, std::optional<int64_t> throttle) {
  TRY_ASSIGN(client::Client client, connect(args.cluster));
  TRY_ASSIGN(moves::Layout layout, moves::read_layout(client, args.goal()));
  TRY_ASSIGN(moves::Plan plan, moves::plan_moves(layout, args.goal()));
  const bool json = args.cluster.json;
  if (!json) print_plan(args, plan, throttle.value_or(layout.throttle.value_or(moves::kDefaultThrottle)));
  if (args.dry_run) {
    if (json) print_plan_json(plan, "planned");
    return {};
  }
  const bool changes = !plan.changes_nothing() || (args.node && !layout.node(*args.node)->drained);
  if (changes) TRY(confirm_moves(args, plan));
  if (changes || throttle) {
    TRY_ASSIGN(plan, moves::start(client, args.goal(), throttle));
  }
  const bool busy = !plan.changes_nothing() || plan.under_way > 0;
  if (busy) {
    fmt::print(
        stderr, "weir: {}\n",
        runnable(fmt::format("the cluster finishes the moves by itself{}; `weir balance --status` shows them, and "
                             "`weir balance --cancel` cancels them",
                             args.no_wait ? "" : ", also after Ctrl-C")));
  }
  if (busy && args.no_wait) {
    if (json) print_plan_json(plan, "started");
    return {};
  }
  const std::vector<moves::Move> adopted = moves::moves_under_way(layout);
  TRY_ASSIGN(layout, watch_moves(client, args));
  // The controller grows internal topics shortly after a node has started or one of them was created, also these.
  const auto has_grown_again = [&](const moves::Partition& p) {
    return args.topics.contains(p.id.topic) && is_internal_topic(p.id.topic) && std::ssize(p.replicas) > args.replicas;
  };
  if (std::ranges::any_of(layout.partitions, has_grown_again)) {
    TRY_ASSIGN(plan, moves::start(client, args.goal(), throttle));
    TRY_ASSIGN(layout, watch_moves(client, args));
  }
  show_progress("");
  TRY(check_outcome(args, plan, adopted, layout));
  if (json) {
    print_plan_json(plan, "done");
  } else if (args.node) {
    print_hint(fmt::format("Node {0} is drained: it has no replicas, and gets none until `weir node undrain {0}`.",
                           *args.node));
    print_hint(fmt::format(
        "To remove it, stop it and run `weir node remove {0}`; in a local cluster, run `weir cluster remove {0}`.",
        *args.node));
  } else if (!args.topics.empty()) {
    for (const std::string& topic : args.topics)
      fmt::print("Topic {} has {}.\n", topic, count_text(args.replicas, "replica"));
  } else if (busy) {
    fmt::print("The moves are done.\n");
  }
  return {};
}

void print_shares(const std::vector<moves::Share>& before, const std::vector<moves::Share>& after,
                  const std::vector<std::string>& headroom) {
  const auto change = [](const std::string& from, const std::string& to) {
    return from == to ? to : from + " → " + to;
  };
  std::vector<std::string> titles{">NODE", "RACK", "STATE", ">REPLICAS", ">LEADERS", ">SIZE"};
  if (!headroom.empty()) titles.emplace_back("HEADROOM");
  Table table(std::move(titles));
  for (size_t n = 0; n < before.size(); ++n) {
    const moves::Share &was = before[n], &will = after[n];
    const moves::Node& node = was.node;
    std::vector<std::string> row{std::to_string(node.id),
                                 node.rack.empty() ? "-" : node.rack,
                                 fmt::format("{}{}", node.up ? "up" : "down",
                                             !node.drained      ? ""
                                             : was.replicas > 0 ? ", draining"
                                                                : ", drained"),
                                 change(grouped(was.replicas), grouped(will.replicas)),
                                 change(grouped(was.leaders), grouped(will.leaders)),
                                 change(size_text(was.bytes), size_text(will.bytes))};
    if (!headroom.empty()) row.push_back(headroom[n]);
    table.add(std::move(row));
  }
  table.print();
}

Status cancel_moves(const MoveArgs& args) {
  TRY_ASSIGN(client::Client client, connect(args.cluster));
  TRY_ASSIGN(const moves::Cancelled done, moves::cancel(client, args.node));
  if (args.cluster.json) {
    fmt::print("{}\n", JsonWriter().value(done).text());
    return {};
  }
  if (done.moves > 0)
    fmt::print("Cancelled the moves of {}; those that had ended are not undone.\n",
               partitions_text(static_cast<size_t>(done.moves)));
  for (const BrokerId id : done.back_in_service)
    print_hint(fmt::format("Node {} is back in service; `weir balance` gives it its share.", id));
  if (done.moves == 0 && done.back_in_service.empty())
    fmt::print("{}\n", args.node ? fmt::format("Node {} is not drained.", *args.node) : "No partition is moving.");
  return {};
}

void add_move_options(Command& command, const std::shared_ptr<MoveArgs>& args) {
  command.add_flag("--dry-run", &args->dry_run, "Only show the plan");
  command
      .add_option("--throttle", &args->throttle,
                  "Bytes per second that each node may copy, such as 200MiB, or `off`; also applies to moves under way")
      ->value_name("RATE")
      ->not_empty()
      ->show_default("50MiB");
  command.add_flag("--no-wait", &args->no_wait, "Return once the moves have started")->excludes("--dry-run");
  command.add_flag("-y,--yes", &args->yes, "Do not ask for confirmation");
  command.add_flag("--status", &args->status, "Show the moves that are under way")
      ->excludes("--dry-run")
      ->excludes("--throttle")
      ->excludes("--no-wait");
  command.add_flag("--cancel", &args->cancel, "Cancel the moves that are under way")
      ->excludes("--dry-run")
      ->excludes("--throttle")
      ->excludes("--no-wait")
      ->excludes("--status");
  add_cluster_options(command, args->cluster);
  set_action(command, [args, throttle = command.option("--throttle")]() -> Status {
    if (args->status) return print_move_status(*args);
    if (args->cancel) return cancel_moves(*args);
    if (!throttle->given()) return run_moves(*args, std::nullopt);
    TRY_ASSIGN(const int64_t rate, moves::parse_throttle(args->throttle));
    return run_moves(*args, rate);
  });
}

void add_balance(Command& app) {
  auto* cmd = app.add_subcommand("balance", "Spread replicas and leaders evenly over racks and nodes");
  cmd->details(
      "Shows its plan and asks first. The cluster finishes the moves by itself; run the command again to watch them.");
  add_move_options(*cmd, std::make_shared<MoveArgs>());
}

}  // namespace weir::cli
