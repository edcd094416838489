// loadgen: sends the request events of a small web shop to a topic, as its services would.
#include <csignal>
#include <cstdlib>

#include <fmt/format.h>

#include "tools/command/command.h"
#include "tools/loadgen/feed.h"

namespace weir::loadgen {
namespace {

/// The number in "TOPIC:PARTITIONS", or 1 for a topic alone.
std::optional<int> partitions_in(const std::string& text) {
  const size_t colon = text.find(':');
  const auto count = colon == std::string::npos ? 1 : typed::whole_number(text.substr(colon + 1));
  return count >= -1 && count <= INT32_MAX ? std::optional(static_cast<int>(*count)) : std::nullopt;
}

struct Options {
  FeedOptions feed;
  std::string brokers = "127.0.0.1:19092", command_config = client::command_config_variable();
  std::vector<std::string> create;  // NAME:PARTITIONS
  bool quiet = false, only_create = false, brokers_given = false;
};

std::atomic<bool> g_stop = false;

Result<Tally> run(Options& options) {
  client::CommandConfig config;
  if (!options.command_config.empty()) {
    TRY_ASSIGN(config, client::CommandConfig::read(options.command_config));
  }
  if (!options.brokers_given && !config.bootstrap.empty()) options.brokers = config.bootstrap;
  TRY_ASSIGN(client::Client client, make_client(options.brokers, g_stop, config));
  // The cluster may still be starting.
  for (client::Patience patience(client.options().retry_ms, 500, &g_stop);;) {
    const auto node = client.any();
    if (node) break;
    if (!error_is_retriable(node.code()) || !patience.pause()) return node.error();
  }
  for (const std::string& wanted : options.create) {
    TRY(create_topic(client, wanted.substr(0, wanted.find(':')), *partitions_in(wanted)));
  }
  if (options.only_create) return Tally{};
  if (!options.quiet) {
    options.feed.progress = [](const Tally& t) {
      fmt::print(stderr, "loadgen: {} sent, {} acknowledged, {} failed\n", t.acknowledged + t.failed, t.acknowledged,
                 t.failed);
    };
  }
  TRY_ASSIGN(const Tally t, feed(client, options.feed));
  fmt::print("{{\"sent\":{},\"acknowledged\":{},\"failed\":{},\"seconds\":{:.1f}}}\n", t.acknowledged + t.failed,
             t.acknowledged, t.failed, t.seconds);
  return t;
}

void add_options(command::Command& app, Options& options) {
  TrafficOptions& traffic = options.feed.traffic;
  app.add_option("-b,--brokers", &options.brokers, "HOST:PORT,… of any nodes")->show_default();
  app.add_option("--command-config", &options.command_config, client::kCommandConfigHelp)->value_name("FILE");
  app.add_option("-t,--topic", &options.feed.topic, "Topic to write to")->show_default();
  app.add_option("--rate", &traffic.rate, "Events per second, averaged over a day")
      ->show_default()
      ->real_range(0.001, 1e9);
  takes_time(
      app.add_option("--seconds", &options.feed.seconds, "How long to run: seconds, or 5m (default: until a signal)"))
      ->real_range(0.001, 1e9);
  app.add_option("--seed", &traffic.seed, "Seed of all random choices")->show_default();
  takes_time(app.add_option("--day", &traffic.day_s, "Seconds of one day, in which traffic rises and falls"))
      ->show_default()
      ->real_range(0.001, 1e9);
  app.add_option("--fail", &traffic.failing, "A service that fails for half a minute")
      ->choices(Traffic::service_names());
  takes_time(app.add_option("--fail-at", &traffic.fail_at_s, "Seconds until it fails"))
      ->real_range(0, 1e9)
      ->needs("--fail");
  app.add_flag("-q,--quiet", &options.quiet, "Print no progress on stderr");
  app.add_option("--create", &options.create, "TOPIC:PARTITIONS to create first; repeatable")
      ->one_value_each()
      ->check([](const std::string& text) { return partitions_in(text) ? "" : "expected TOPIC or TOPIC:PARTITIONS"; });
  app.add_flag("--only-create", &options.only_create, "Create topics and send nothing");
}

}  // namespace
}  // namespace weir::loadgen

int main(int argc, char** argv) {
  using namespace weir::loadgen;
  weir::command::Command app("loadgen",
                             "Sends the request events of a small web shop to a topic, as its services would.");
  Options options;
  add_options(app, options);
  app.on_run([&] {
    for (int number : {SIGINT, SIGTERM}) std::signal(number, [](int) { g_stop = true; });
    options.brokers_given = app.option("-b")->given();
    const auto tally = run(options);
    if (!tally) fmt::print(stderr, "loadgen: {}\n", tally.error().message());
    return tally && tally->failed == 0 ? 0 : 1;
  });
  return weir::command::run(app, argc, argv);
}
