import java.time.Duration;
import java.util.*;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.*;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.GroupIdNotFoundException;
import org.apache.kafka.common.errors.InvalidProducerEpochException;
import org.apache.kafka.common.errors.ProducerFencedException;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Transactions, consumer groups, share groups and reassignment with the Java client. Each scenario checks its own
 * results and creates a topic with its name, which is also its transactional id and group id.
 *
 * <p>java -cp … Scenarios.java BOOTSTRAP [SCENARIO…]
 */
public class Scenarios {
  static final Duration POLL = Duration.ofMillis(50);
  static String bootstrap;
  static Admin admin;

  interface Scenario {
    void run(String name) throws Exception;
  }

  public static void main(String[] args) {
    bootstrap = args[0];
    admin = Admin.create(config());
    Map<String, Scenario> scenarios = new LinkedHashMap<>();
    for (int level : List.of(2, 1)) {
      scenarios.put("commit-abort-v" + level, name -> commitAndAbort(name, level));
      scenarios.put("fencing-v" + level, name -> fencing(name, level));
      scenarios.put("offsets-v" + level, name -> offsetsInTransaction(name, level));
    }
    scenarios.put("consumer-group", Scenarios::consumerGroup);
    scenarios.put("migration", Scenarios::migration);
    scenarios.put("cooperative", Scenarios::cooperative);
    scenarios.put("share-group", Scenarios::shareGroup);
    scenarios.put("reassignment", Scenarios::reassignment);
    List<String> chosen = Arrays.asList(args).subList(1, args.length);
    boolean failed = false;
    for (String name : chosen.isEmpty() ? scenarios.keySet() : chosen) {
      long start = System.nanoTime();
      try {
        scenarios.get(name).run(name);
        System.out.printf("%s: ok, %.1f s%n", name, (System.nanoTime() - start) / 1e9);
      } catch (Exception | AssertionError e) {
        System.out.println(name + ": FAILED");
        e.printStackTrace(System.out);
        failed = true;
      }
    }
    System.exit(failed ? 1 : 0);
  }

  // ---- transactions

  static void commitAndAbort(String name, int level) throws Exception {
    setTransactionVersion(level);
    List<TopicPartition> partitions = createTopic(name, 3);
    TopicPartition first = partitions.get(0);
    try (var producer = transactionalProducer(name)) {
      producer.beginTransaction();
      send(producer, partitions, "committed");
      producer.commitTransaction();
      producer.beginTransaction();
      send(producer, partitions, "aborted");
      producer.abortTransaction();
      producer.beginTransaction();
      send(producer, partitions, "last");

      TransactionDescription open = admin.describeTransactions(List.of(name)).description(name).get();
      expect(TransactionState.ONGOING, open.state());
      expect(Set.copyOf(partitions), open.topicPartitions());
      expect(level == 2 ? 2 : 0, open.producerEpoch());  // Version 2 bumps the epoch after each transaction.
      var ongoing = new ListTransactionsOptions().filterStates(List.of(TransactionState.ONGOING));
      expect(List.of(name),
          admin.listTransactions(ongoing).all().get().stream().map(t -> t.transactionalId()).toList());
      var active = admin.describeProducers(List.of(first)).partitionResult(first).get().activeProducers();
      expect(List.of(open.producerId()), active.stream().map(p -> p.producerId()).toList());
      expect(OptionalLong.of(4), active.get(0).currentTransactionStartOffset());
      var stable = new ListOffsetsOptions(IsolationLevel.READ_COMMITTED);
      expect(4L, admin.listOffsets(Map.of(first, OffsetSpec.latest()), stable).partitionResult(first).get().offset());
      expect(List.of("committed", "aborted", "last"), readUntilLast(first, "read_uncommitted"));
      producer.commitTransaction();
    }
    for (TopicPartition p : partitions) expect(List.of("committed", "last"), readUntilLast(p, "read_committed"));
    await(TransactionState.COMPLETE_COMMIT,
        () -> admin.describeTransactions(List.of(name)).description(name).get().state());
  }

  /** A second producer with the same transactional id aborts the first one's transaction and locks it out. */
  static void fencing(String name, int level) throws Exception {
    setTransactionVersion(level);
    List<TopicPartition> partitions = createTopic(name, 1);
    try (var zombie = transactionalProducer(name)) {
      zombie.beginTransaction();
      send(zombie, partitions, "zombie");
      try (var successor = transactionalProducer(name)) {
        try {
          zombie.commitTransaction();
          throw new AssertionError("a fenced producer committed");
        } catch (ProducerFencedException | InvalidProducerEpochException expected) {
          // Kafka's documentation allows either.
        }
        successor.beginTransaction();
        send(successor, partitions, "last");
        successor.commitTransaction();
      }
    }
    expect(List.of("last"), readUntilLast(partitions.get(0), "read_committed"));
  }

  /** Offsets that a member of either group protocol sends to a transaction count only if it commits. */
  static void offsetsInTransaction(String name, int level) throws Exception {
    setTransactionVersion(level);
    List<TopicPartition> partitions = createTopic(name, 1);
    TopicPartition partition = partitions.get(0);
    try (var producer = transactionalProducer(name)) {
      for (String protocol : List.of("classic", "consumer")) {
        try (var member = member(name + "-" + protocol, name, protocol)) {
          await(1, () -> {
            member.poll(POLL);
            return member.assignment().size();
          });
          // This completes the poll's OffsetFetch, whose old response committed() would otherwise reuse.
          member.position(partition);
          for (long offset : List.of(1L, 2L)) {
            producer.beginTransaction();
            send(producer, partitions, "output");
            var offsets = Map.of(partition, new OffsetAndMetadata(offset));
            producer.sendOffsetsToTransaction(offsets, member.groupMetadata());
            if (offset == 1) producer.commitTransaction();
            else producer.abortTransaction();
            expect(1L, member.committed(Set.of(partition)).get(partition).offset());
          }
        }
      }
    }
  }

  static void setTransactionVersion(int level) throws Exception {
    var type = level == 2 ? FeatureUpdate.UpgradeType.UPGRADE : FeatureUpdate.UpgradeType.SAFE_DOWNGRADE;
    var update = Map.of("transaction.version", new FeatureUpdate((short) level, type));
    admin.updateFeatures(update, new UpdateFeaturesOptions()).all().get();
    for (Node node : admin.describeCluster().nodes().get()) {
      await((short) level, () -> admin.describeFeatures(new DescribeFeaturesOptions().nodeId(node.id()))
          .featureMetadata().get().finalizedFeatures().get("transaction.version").maxVersionLevel());
    }
  }

  static List<String> readUntilLast(TopicPartition partition, String isolation) throws Exception {
    List<String> values = new ArrayList<>();
    try (var consumer = new KafkaConsumer<String, String>(config("isolation.level", isolation))) {
      consumer.assign(List.of(partition));
      consumer.seek(partition, 0);
      await(true, () -> {
        consumer.poll(POLL).forEach(r -> values.add(r.value()));
        return values.contains("last");
      });
    }
    return values;
  }

  // ---- consumer groups

  /** The members of one group, all polled by one thread. They commit what they read before they poll again. */
  static class Group implements AutoCloseable {
    final String name;
    final List<TopicPartition> partitions;
    final List<KafkaConsumer<String, String>> members = new ArrayList<>();
    final KafkaProducer<String, String> producer = new KafkaProducer<>(config());
    long rounds;

    Group(String name) throws Exception {
      this.name = name;
      partitions = createTopic(name, 6);
    }

    void join(String protocol) {
      members.add(member(name, name, protocol));
    }

    void oldestLeaves() {
      members.remove(0).close();
    }

    /** Waits until the members have equal shares, then checks that a new record in each partition is read once. */
    void settle(GroupType type) throws Exception {
      int share = partitions.size() / members.size();
      await(List.of(type, GroupState.STABLE, Collections.nCopies(members.size(), share), true), () -> {
        for (var member : members) expect(0, member.poll(POLL).count());
        ConsumerGroupDescription group = admin.describeConsumerGroups(List.of(name)).all().get().get(name);
        var described = group.members().stream().map(m -> m.assignment().topicPartitions()).toList();
        var owned = members.stream().map(KafkaConsumer::assignment).toList();
        return List.of(group.type(), group.groupState(), described.stream().map(Set::size).toList(),
            Set.copyOf(described).equals(Set.copyOf(owned)));
      });
      send(producer, partitions, "round " + ++rounds);
      List<String> read = new ArrayList<>();
      await(Collections.nCopies(partitions.size(), "round " + rounds), () -> {
        for (var member : members) member.poll(POLL).forEach(r -> read.add(r.value()));
        return read;
      });
      for (var member : members) member.commitSync();
      var offsets = admin.listConsumerGroupOffsets(name).partitionsToOffsetAndMetadata().get();
      for (TopicPartition p : partitions) expect(rounds, offsets.get(p).offset());
    }

    @Override
    public void close() {
      members.forEach(KafkaConsumer::close);
      producer.close();
    }
  }

  static void consumerGroup(String name) throws Exception {
    try (var group = new Group(name)) {
      group.join("consumer");
      group.settle(GroupType.CONSUMER);
      group.join("consumer");
      group.settle(GroupType.CONSUMER);
      expect(Optional.of(GroupType.CONSUMER), listedType(name));
      group.oldestLeaves();
      group.settle(GroupType.CONSUMER);
    }
  }

  /** A rolling upgrade to the consumer protocol and a rolling downgrade. The group is never empty. */
  static void migration(String name) throws Exception {
    try (var group = new Group(name)) {
      group.join("classic");
      group.settle(GroupType.CLASSIC);
      group.join("consumer");
      group.settle(GroupType.CONSUMER);
      group.oldestLeaves();
      group.settle(GroupType.CONSUMER);
      group.join("classic");
      group.settle(GroupType.CONSUMER);
      group.oldestLeaves();
      group.settle(GroupType.CLASSIC);
    }
  }

  /** Incremental rebalances (KIP-429) take two rounds. */
  static void cooperative(String name) throws Exception {
    try (var group = new Group(name)) {
      for (int i = 0; i < 2; i++) {
        group.join("cooperative");
        group.settle(GroupType.CLASSIC);
      }
      group.oldestLeaves();
      group.settle(GroupType.CLASSIC);
    }
  }

  /** The protocol is "consumer", "classic", or "cooperative": classic with an incremental assignor. */
  static KafkaConsumer<String, String> member(String group, String topic, String protocol) {
    boolean classic = !protocol.equals("consumer");
    var config = config("group.id", group, "group.protocol", classic ? "classic" : "consumer",
        "enable.auto.commit", "false", "auto.offset.reset", "earliest");
    if (classic) config.put("heartbeat.interval.ms", "300");
    if (protocol.equals("cooperative")) {
      config.put("partition.assignment.strategy", CooperativeStickyAssignor.class.getName());
    }
    var consumer = new KafkaConsumer<String, String>(config);
    consumer.subscribe(List.of(topic));
    return consumer;
  }

  // ---- share groups

  /** An accepted or rejected record is delivered once, and a released one until the group's delivery limit. */
  static void shareGroup(String name) throws Exception {
    List<TopicPartition> partitions = createTopic(name, 3);
    var settings = Map.of("share.auto.offset.reset", "earliest", "share.delivery.count.limit", "3");
    var resource = new ConfigResource(ConfigResource.Type.GROUP, name);
    admin.incrementalAlterConfigs(Map.of(resource, settings.entrySet().stream()
        .map(e -> new AlterConfigOp(new ConfigEntry(e.getKey(), e.getValue()), AlterConfigOp.OpType.SET)).toList()))
        .all().get();
    await("3", () -> admin.describeConfigs(List.of(resource)).all().get().get(resource)
        .get("share.delivery.count.limit").value());
    Map<String, List<Integer>> expected = new TreeMap<>(), deliveries = new TreeMap<>();
    try (var producer = new KafkaProducer<String, String>(config())) {
      for (String action : List.of("ACCEPT", "RELEASE", "REJECT")) {
        send(producer, partitions, action);
        for (var p : partitions) {
          expected.put(p.partition() + action, action.equals("RELEASE") ? List.of(1, 2, 3) : List.of(1));
        }
      }
    }
    var config = config("group.id", name, "share.acknowledgement.mode", "explicit");
    try (var consumer = new KafkaShareConsumer<String, String>(config)) {
      consumer.subscribe(List.of(name));
      await(expected, () -> {
        for (var r : consumer.poll(POLL)) {
          deliveries.computeIfAbsent(r.partition() + r.value(), k -> new ArrayList<>())
              .add((int) r.deliveryCount().orElseThrow());
          consumer.acknowledge(r, AcknowledgeType.valueOf(r.value()));
        }
        consumer.commitSync().values().forEach(error -> expect(Optional.empty(), error));
        return deliveries;
      });
      ShareGroupDescription group = admin.describeShareGroups(List.of(name)).all().get().get(name);
      expect(GroupState.STABLE, group.groupState());
      expect(List.of(Set.copyOf(partitions)),
          group.members().stream().map(m -> m.assignment().topicPartitions()).toList());
      expect(Optional.of(GroupType.SHARE), listedType(name));
      await(List.of(3L, 3L, 3L), () -> admin.listShareGroupOffsets(Map.of(name, new ListShareGroupOffsetsSpec()))
          .partitionsToOffsetInfo(name).get().values().stream().map(o -> o == null ? null : o.startOffset()).toList());
    }
  }

  // ---- reassignment

  /** A partition moves to two other nodes, and then back to the node that gave up its replica. */
  static void reassignment(String name) throws Exception {
    var partition = new TopicPartition(name, 0);
    admin.createTopics(List.of(new NewTopic(name, Map.of(0, List.of(1))).configs(Map.of("min.insync.replicas", "1"))))
        .all().get();
    try (var producer = new KafkaProducer<String, String>(config())) {
      for (List<Integer> target : List.of(List.of(2, 3), List.of(1))) {
        send(producer, List.of(partition), "before " + target);
        admin.alterPartitionReassignments(Map.of(partition, Optional.of(new NewPartitionReassignment(target))))
            .all().get();
        await(target, () -> admin.describeTopics(List.of(name)).allTopicNames().get().get(name).partitions().get(0)
            .replicas().stream().map(Node::id).toList());
        expect(Map.of(), admin.listPartitionReassignments().reassignments().get());
      }
      send(producer, List.of(partition), "last");
    }
    expect(List.of("before [2, 3]", "before [1]", "last"), readUntilLast(partition, "read_uncommitted"));
  }

  // ---- shared

  static Map<String, Object> config(String... pairs) {
    Map<String, Object> config = new HashMap<>(Map.of("bootstrap.servers", bootstrap, "fetch.max.wait.ms", "50",
        "key.serializer", StringSerializer.class, "value.serializer", StringSerializer.class,
        "key.deserializer", StringDeserializer.class, "value.deserializer", StringDeserializer.class));
    for (int i = 0; i < pairs.length; i += 2) config.put(pairs[i], pairs[i + 1]);
    return config;
  }

  static List<TopicPartition> createTopic(String name, int partitions) throws Exception {
    admin.createTopics(List.of(new NewTopic(name, partitions, (short) bootstrap.split(",").length))).all().get();
    return IntStream.range(0, partitions).mapToObj(p -> new TopicPartition(name, p)).toList();
  }

  static KafkaProducer<String, String> transactionalProducer(String id) {
    var producer = new KafkaProducer<String, String>(config("transactional.id", id));
    producer.initTransactions();
    return producer;
  }

  static void send(KafkaProducer<String, String> producer, List<TopicPartition> to, String value) throws Exception {
    var sent = to.stream().map(p -> producer.send(new ProducerRecord<>(p.topic(), p.partition(), null, value)));
    for (var result : sent.toList()) result.get();
  }

  static Optional<GroupType> listedType(String group) throws Exception {
    return admin.listGroups().all().get().stream().filter(g -> g.groupId().equals(group)).findAny()
        .flatMap(GroupListing::type);
  }

  static void expect(Object expected, Object actual) {
    if (!expected.equals(actual)) throw new AssertionError("expected " + expected + ", got " + actual);
  }

  /** Polls until the value is the expected one. A topic or group that a node does not know yet is not an error. */
  static void await(Object expected, Callable<Object> poll) throws Exception {
    long deadline = System.nanoTime() + Duration.ofSeconds(60).toNanos();
    Object actual;
    do {
      try {
        actual = poll.call();
      } catch (ExecutionException e) {
        actual = e.getCause();
        if (!(actual instanceof RetriableException || actual instanceof GroupIdNotFoundException)) throw e;
      }
      if (expected.equals(actual)) return;
      Thread.sleep(20);
    } while (System.nanoTime() < deadline);
    expect(expected, actual);
  }
}
