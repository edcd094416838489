#include "tools/cli/spellings.h"

#include <string>

namespace weir::cli {
namespace {

/// Adds spellings to one command. The first that fits is taken; command::Spelling explains `value`.
class SpellingsOf {
 public:
  explicit SpellingsOf(command::Command& command) : command_(command) {}
  void means(const std::string& names, const char* value, const char* words) {
    command_.add_spelling({names, value, command::Spelling::Kind::means, words});
  }
  void ignores(const std::string& names, const char* value, const char* why) {
    command_.add_spelling({names, value, command::Spelling::Kind::ignored, why});
  }
  void refuses(const std::string& names, const char* value, const char* advice) {
    command_.add_spelling({names, value, command::Spelling::Kind::refused, advice});
  }

 private:
  command::Command& command_;
};

constexpr const char* kClientProperty = "--consumer-property,--producer-property,--command-property,-X";
constexpr const char* kOwnTuning = "this command tunes its client by itself";

void spell_for_all(SpellingsOf all) {
  all.means("--brokers,--broker-list,--bootstrap-servers", "*", "--bootstrap {}");
  all.means("--consumer.config,--producer.config,-F", "*", "--command-config {}");
  all.means("--timeout-ms", "*", "--timeout {}ms");
  all.refuses("--zookeeper", "*", "Weir has no ZooKeeper; -b HOST:PORT names a node");

  all.means("-o,--output,--format", "json", "--json");
  all.means("-J", "", "--json");
  for (const char* usual : {"text", "table", "wide"}) all.ignores("--output,-o", usual, "there is one form of text");
  all.refuses("-o,--output", "*", "the output is text, or JSON where a command takes --json");

  for (const char* key : {"bootstrap.servers=", "brokers="}) all.means(kClientProperty, key, "--bootstrap {}");
  all.ignores(kClientProperty, "client.id=", "the file of --command-config sets the client id");
  all.refuses(
      kClientProperty, "*",
      "settings for TLS and the login go into the file of --command-config, and the others have options of their own");
}

void spell_consume(SpellingsOf consume) {
  constexpr const char* kNoGroup =
      "this command joins no group and commits nothing, so -o says where to begin. kafka-console-consumer and `kcat "
      "-G` "
      "read as a group, and `weir group describe` shows a group's offsets";
  consume.means("--from-beginning", "", "--offset start");
  consume.means("--max-messages,--num,-c", "*", "--count {}");
  consume.means("--partitions", "*", "--partition {}");
  consume.means("--formatter-property", "*", "--property {}");
  consume.means("--key-deserializer", "*", "--property key.deserializer={}");
  consume.means("--value-deserializer", "*", "--property value.deserializer={}");
  consume.means("--read-committed", "", "--isolation-level read_committed");
  consume.means(kClientProperty, "isolation.level=", "--isolation-level {}");
  consume.means(kClientProperty, "auto.offset.reset=", "--offset {}");
  consume.refuses(kClientProperty, "group.id=", kNoGroup);
  consume.refuses("--group,-g,-G", "*", kNoGroup);
  consume.refuses("--include,--whitelist", "*", "this command reads one topic; `weir topic ls` lists them");
  for (const char* usual :
       {"kafka.tools.DefaultMessageFormatter", "org.apache.kafka.tools.consumer.DefaultMessageFormatter"})
    consume.ignores("--formatter", usual, "--property works without it");
  consume.refuses("--formatter,--formatter-config", "*", "-f, --property and --json choose what is printed");
  consume.refuses("-K,-D", "*", "-f chooses what is printed, as in -f '%k:%s\\n'");
  consume.ignores("--skip-message-on-error", "", "a record that cannot be decoded is printed as it is");
  consume.ignores("-C,-q,-u", "", "this command reads, and prints only records, without delay");
  for (const char* key : {"max.poll.records=", "fetch.max.bytes=", "max.partition.fetch.bytes=", "enable.auto.commit="})
    consume.ignores(kClientProperty, key, kOwnTuning);
}

void spell_produce(SpellingsOf produce) {
  produce.means("--reader-property", "*", "--property {}");
  produce.means("--request-required-acks", "*", "--acks {}");
  produce.means("--compression-codec", "*", "--compression {}");
  produce.means("-K", "*", "--key-separator {}");
  produce.means(kClientProperty, "acks=", "--acks {}");
  produce.means(kClientProperty, "compression.type=", "--compression {}");
  produce.refuses("--line-reader,--reader-config,-D", "*", "--input, -k and --property say how the input is read");
  produce.ignores("--sync,-P", "", "this command writes the lines in their order, and waits as --acks says");
  produce.ignores(
      "--batch-size,--max-partition-memory-bytes,--max-memory-bytes,--socket-buffer-size,--metadata-expiry-ms", "*",
      kOwnTuning);
  produce.ignores("--message-send-max-retries,--retry-backoff-ms,--request-timeout-ms,--max-block-ms", "*",
                  "--timeout says how long to keep trying");
  for (const char* key : {"linger.ms=", "batch.size=", "buffer.memory=", "retries=", "enable.idempotence="})
    produce.ignores(kClientProperty, key, kOwnTuning);
}

void spell_topic(command::Command& topic) {
  SpellingsOf create(topic.at("create")), alter(topic.at("alter")), list(topic.at("ls"));
  create.means("--replicas", "*", "--replication-factor {}");
  create.means("--topic-config", "*", "--config {}");
  create.refuses("--replica-assignment", "*", "the cluster places the replicas; -p and -r give their numbers");
  alter.means("--replication-factor,-r", "*", "--replicas {}");
  alter.means("--add-config", "*", "--set {}");
  alter.means("--delete-config", "*", "--unset {}");
  alter.refuses("--partitions,-p", "*", "`weir topic add-partitions NAME --to TOTAL` adds partitions");
  list.means("--internal", "", "--all");
  list.ignores("--exclude-internal", "", "only --all lists internal topics");
  list.refuses("--topic", "*", "`weir topic describe NAME` shows one topic");
  SpellingsOf(topic.at("add-partitions")).means("--partitions", "*", "--to {}");
  SpellingsOf(topic.at("add-partitions")).means("--num", "*", "--add {}");
  SpellingsOf(topic).refuses(
      "--under-replicated-partitions,--unavailable-partitions,--under-min-isr-partitions,--at-min-isr-partitions", "",
      "`weir health` names the partitions that lack replicas or a leader");
}

void spell_group(command::Command& group) {
  SpellingsOf seek(group.at("seek"));
  seek.means("--execute", "", "--yes");
  seek.ignores("--all-topics", "", "without --topic, all partitions with a committed offset are moved");
  seek.refuses("--by-duration", "*", "--to-time takes an age, such as 5m");
  SpellingsOf(group.at("describe"))
      .ignores("--members,--offsets,--state,--verbose", "", "the state, the members and the offsets are always shown");
  SpellingsOf(group).refuses("--all-groups", "", "`weir group ls` lists all groups with their lag");
}

}  // namespace

void declare_spellings(command::Command& program) {
  spell_for_all(SpellingsOf(program));
  spell_consume(SpellingsOf(program.at("consume")));
  spell_produce(SpellingsOf(program.at("produce")));
  spell_topic(program.at("topic"));
  spell_group(program.at("group"));
  SpellingsOf(program.at("config"))
      .refuses("--entity-type,--entity-name,--topic,--group,--broker", "*",
               "the type and the name are arguments, as in `weir config describe topic orders`");
}

}  // namespace weir::cli
