#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text/duration.h"
#include "base/text/printable.h"
#include "base/util/clock.h"
#include "tools/admin/manage/transaction_abort.h"
#include "tools/cli/commands.h"
#include "tools/cli/next_command.h"
#include "tools/cli/preview.h"
#include "tools/cli/table.h"

/// `weir transaction`: who holds a transaction open, and how to end it.
namespace weir::cli {
namespace {

struct TransactionArgs {
  ClusterOptions cluster;
  Consent consent;
  TransactionChoice choice;
};

/// In whole seconds.
std::string open_for(const Transaction& txn) {
  return txn.started_ms ? duration_text(std::max<int64_t>(0, wall_clock_ms() - *txn.started_ms) / 1000 * 1000) : "-";
}

std::string partition_names(const Transaction& txn) {
  constexpr size_t kShown = 4;
  std::vector<std::string> names;
  for (const TransactionPartition& part : txn.partitions)
    if (names.size() < kShown) names.push_back(part.tp.to_string());
  if (txn.partitions.size() > kShown) names.push_back(fmt::format("{} more", txn.partitions.size() - kShown));
  return fmt::format("{}", fmt::join(names, ", "));
}

Status run_transaction_list(const TransactionArgs& args) {
  TRY_ASSIGN(client::Client client, connect(args.cluster));
  Survey survey(client);
  TRY_ASSIGN(const auto open, list_transactions(survey, args.choice.topic));
  print_gaps(survey);
  if (args.cluster.json) return print_json(open);
  Table table({"TRANSACTIONAL ID", ">PRODUCER", "STATE", ">OPEN FOR", ">HELD BACK", "PARTITIONS"});
  for (const Transaction& txn : open) {
    int64_t held = 0;
    for (const TransactionPartition& part : txn.partitions) held += part.held_back().value_or(0);
    table.add({txn.transactional_id.value_or("-"), std::to_string(txn.producer_id), txn.state, open_for(txn),
               std::to_string(held), partition_names(txn)});
  }
  if (table.empty())
    fmt::print("No transaction is open{}.\n", survey.gaps().empty() ? "" : ", as far as the nodes respond");
  else
    table.print();
  for (const Transaction& txn : open) {
    if (txn.state != kHanging) continue;
    fmt::print(
        "\n{}\n",
        printable(runnable(fmt::format("No coordinator will end {}; `{}` does.", txn.title(), txn.abort_command()))));
  }
  return {};
}

void print_transaction(const Transaction& txn) {
  fmt::print("{}  {}, producer {} with epoch {}\n", printable(txn.transactional_id.value_or("(no transactional id)")),
             txn.state, txn.producer_id, txn.producer_epoch);
  if (txn.coordinator) fmt::print("  coordinator  node {}\n", *txn.coordinator);
  if (txn.started_ms) fmt::print("  started      {} UTC, {} ago\n", format_time(*txn.started_ms), open_for(txn));
  if (txn.timeout_ms) fmt::print("  timeout      {}\n", duration_text(std::max(0, *txn.timeout_ms)));
  Table table({"TOPIC", ">PARTITION", ">FIRST OFFSET", ">HELD BACK", "LAST WRITE (UTC)"});
  for (const TransactionPartition& part : txn.partitions) {
    table.add({part.tp.topic, std::to_string(part.tp.partition), number_cell(part.first_offset),
               number_cell(part.held_back()), part.last_write_ms ? format_time(*part.last_write_ms) : "-"});
  }
  if (!table.empty()) table.print();
}

Status run_transaction_describe(const TransactionArgs& args) {
  TRY_ASSIGN(client::Client client, connect(args.cluster));
  Survey survey(client);
  TRY_ASSIGN(const Transaction txn, find_transaction(survey, args.choice));
  print_gaps(survey);
  if (args.cluster.json) return print_json(txn);
  print_transaction(txn);
  return {};
}

Status run_transaction_abort(const TransactionArgs& args) {
  TRY_ASSIGN(client::Client client, connect(args.cluster));
  Survey survey(client);
  TRY_ASSIGN(const Transaction txn, find_transaction(survey, args.choice));
  TRY(check_abortable(txn));
  if (!args.cluster.json) print_transaction(txn);
  print_gaps(survey);
  const std::string what = fmt::format("abort {} and discard its records in {}{}", txn.title(), partition_names(txn),
                                       txn.coordinator ? "; its producer gets an error" : "");
  if (!args.consent.dry_run) {
    TRY(confirm(what, args.consent.yes));
    TRY(abort_transaction(client, txn));
  }
  if (args.cluster.json) {
    JsonWriter w;
    w.begin_object().field("aborted", !args.consent.dry_run).field("transaction", txn);
    fmt::print("{}\n", w.end_object().text());
  } else {
    fmt::print("{}.\n", printable(args.consent.dry_run ? "This would " + what : "Aborted " + txn.title()));
  }
  return {};
}

}  // namespace

void add_transaction(Command& app) {
  auto* cmd = app.add_subcommand("transaction", "List, describe and abort open transactions");
  cmd->alias("txn");
  auto args = std::make_shared<TransactionArgs>();
  auto add = [&](const char* name, const char* help, Status (*run)(const TransactionArgs&)) {
    auto* sub = cmd->add_subcommand(name, help);
    add_cluster_options(*sub, args->cluster);
    set_action(*sub, [args, run] { return run(*args); });
    return sub;
  };
  auto* ls = add("ls", "List the open transactions, also hanging ones that no coordinator knows", run_transaction_list);
  ls->add_option("-t,--topic", &args->choice.topic, "Only transactions that write to this topic");
  auto* describe = add("describe", "Show a transaction with its partitions", run_transaction_describe);
  auto* abort = add("abort", "Abort a transaction, so that readers with read_committed can continue",
                    run_transaction_abort);
  for (Command* sub : {describe, abort}) {
    TransactionChoice& choice = args->choice;
    sub->add_option("ID", &choice.transactional_id, "Transactional id");
    sub->add_option("-t,--topic", &choice.topic, "Instead of the id: a topic that the transaction has written to");
    sub->add_option("-p,--partition", &choice.partition, "The partition of --topic");
    sub->add_option("--producer,--producer-id", &choice.producer_id, "The producer id");
    sub->add_option("--start-offset", &choice.first_offset, "The transaction's first offset in that partition");
  }
  abort->add_option("--started", &args->choice.started_ms,
                    "Abort only if the transaction has this `started_ms` in `weir transaction ls --json`");
  add_consent_options(*abort, args->consent);
}

}  // namespace weir::cli
