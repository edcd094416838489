#include "base/config/environment.h"
#include "tools/cli/session.h"
#include "tools/cluster/secrets_folder.h"
#include "tools/weir/program.h"
#include "tools/weir/serve.h"
#include "tools/weir/service_manager.h"
#include "tools/weir/startup_error.h"

namespace weir::cli {

void add_server(Command& app, const Lab& lab) {
  auto* cmd = app.add_subcommand("server", "Run a node from a server.properties file");
  struct Args {
    std::string file, cluster_id, mutation;
    std::vector<std::string> overrides;
    bool auto_format = false, container = false, safe_mode = false;
  };
  auto args = std::make_shared<Args>();
  cmd->add_option("FILE", &args->file, "An Apache Kafka 4.x server.properties")->required();
  cmd->add_option("--override,--set", &args->overrides, "KEY=VALUE that overrides the file; repeatable");
  cmd->add_flag("--auto-format", &args->auto_format, "Format the log directory if it is not formatted yet");
  cmd->add_option("-t,--cluster-id", &args->cluster_id, "Cluster id for --auto-format");
  cmd->add_flag("--container", &args->container, "Take settings from KAFKA_* variables, as the container image does");
  cmd->add_flag("--safe-mode", &args->safe_mode,
                "Serve Kafka clients, but run no jobs, rules, scrapes, mirrors or queries");
  cmd->add_option("--mutate", &args->mutation, "Run with a deliberate bug from `weir sim --list`; needs weir-lab")
      ->heading("Tests only");
  cmd->on_run([args, lab] {
    if (Status s = args->mutation.empty() ? Status{} : lab.mutate(args->mutation); !s) return report_status(s);
    if (args->container) config::prepend_environment(environ, args->overrides);
    main::ServeOptions options;
    auto config = main::load_config(args->file, args->overrides, &options.zookeeper);
    if (!config) {
      main::ServiceManager().end("Failed: " + main::startup_text(config.error()));
      return main::report_startup(config.error());
    }
    cluster::use_secrets_of_local_cluster(args->file);
    options.config = std::move(*config);
    options.auto_format = args->auto_format;
    options.container = args->container;
    options.safe_mode = args->safe_mode;
    options.cluster_id = args->cluster_id;
    return main::report_startup(main::serve(options));
  });
}

}  // namespace weir::cli
