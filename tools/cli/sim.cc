#include <memory>

#include "tools/cli/commands.h"

namespace weir::cli {

void add_sim(Command& app, const Lab& lab) {
  auto* cmd = app.add_subcommand(
      "sim", "Simulate a cluster with clients and faults, reproducibly from a seed; needs weir-lab");
  auto args = std::make_shared<SimArgs>();
  cmd->add_option("--seed", &args->seed, "First seed; `now` derives a new one from the clock")
      ->show_default()
      ->check([](const std::string& text) {
        return text == "now" ||
                       (!text.empty() && text.size() < 20 && text.find_first_not_of("0123456789") == std::string::npos)
                   ? ""
                   : "a number, or 'now'";
      });
  cmd->add_option("--runs", &args->runs, "Number of consecutive seeds")->show_default();
  cmd->add_option("--jobs", &args->jobs, "Number of runs in parallel")->show_default("one per core")->range(1, 1024);
  cmd->add_option("--nodes", &args->nodes, "Number of nodes")->show_default();
  cmd->add_option("--controllers", &args->controllers,
                  "Number of separate controllers; with any, the nodes of --nodes are only brokers")
      ->show_default();
  cmd->add_option("--network-threads", &args->network_threads, "Number of network threads of each node")
      ->show_default("the seed decides")
      ->range(0, 64);
  takes_time(cmd->add_option("--minutes", &args->minutes,
                             "Virtual minutes with faults, or 30s or 1h; then everything heals and must converge"),
             60'000)
      ->show_default();
  cmd->add_option("--faults", &args->faults, "Faults to inject: all, none, or names separated by commas (see --list)")
      ->show_default();
  cmd->add_flag("--job", &args->job, "Also run a SQL job and check its rows against its input");
  cmd->add_flag("--alerts", &args->alerts, "Also evaluate rules, and check that every alert and its end is notified");
  cmd->add_flag("--events", &args->events, "Also append events to entities, and check that none is lost or forked");
  cmd->add_flag("--security", &args->security,
                "Also change ACLs, users and quotas, and check that every node has them");
  cmd->add_flag("--voters", &args->voters, "Also add and remove voters of the metadata quorum");
  cmd->add_flag("--coordinators", &args->coordinators,
                "Clients also use transactions, and consumer, share and streams groups; with more than 3 nodes, "
                "partitions are reassigned");
  cmd->add_flag("--compaction", &args->compaction,
                "Also write a compacted topic in transactions, while brokers are away for longer than "
                "delete.retention.ms");
  cmd->add_flag("--mirror", &args->mirror,
                "Also mirror the topics into a second cluster with faults, and compare the logs; implies --compaction");
  cmd->add_flag("--mix", &args->mix, "Let each seed choose the workloads, faults and roles that no option sets");
  auto* flow = cmd->add_flag("--flow", &args->flow,
                             "Instead of faults, run a burst, a backlog or a move on limited disks and links; check "
                             "that all bytes arrive in time, are not read again and again, and take turns");
  auto* overload = cmd->add_flag("--overload", &args->overload,
                                 "Offer up to ten times what the disks take, then add one fault; check goodput, "
                                 "memory and the order of service");
  auto* hardware = cmd->add_flag(
      "--hardware", &args->hardware,
      "Draw disks and links from the whole range, and let one of their figures jump; check "
      "that goodput recovers, that nothing waits for idle hardware, and the leaders' shares");
  auto* disasters = cmd->add_flag("--disasters", &args->disasters,
                                  "Lose machines, set disks back, and change voters and addresses, with the mistakes "
                                  "that operators make; check that no empty node wins and that the cluster recovers");
  overload->excludes("--flow");
  hardware->excludes("--flow")->excludes("--overload");
  disasters->excludes("--flow")->excludes("--overload")->excludes("--hardware");
  for (const char* other : {"--nodes", "--controllers", "--minutes", "--faults", "--job", "--alerts", "--events",
                            "--security", "--voters", "--coordinators", "--compaction", "--mirror", "--mix"}) {
    for (auto* scenario : {flow, overload, hardware, disasters}) scenario->excludes(other);
  }
  cmd->add_flag("--tier", &args->tier,
                "Also tier the topics, in a store that is slow, refuses and loses objects, and read old records again")
      ->excludes("--flow")
      ->excludes("--hardware");
  cmd->add_option("--mutate", &args->mutation, "Turn a deliberate bug on (see --list)");
  cmd->add_flag("--list", &args->list, "List faults and mutations");
  cmd->add_flag("--in-process", &args->in_process, "Run in this process (for a debugger)");
  cmd->add_flag("-q,--quiet", &args->quiet, "Print only failing seeds, and totals after every 50 runs");
  cmd->add_flag("-v,--verbose", &args->verbose, "Print the nodes' log lines");
  cmd->on_run([args, lab] { return lab.simulate(*args); });
}

}  // namespace weir::cli
