"""The requests that both brokers get. Each script uses topics and groups of its own."""
import gzip
import struct

from recorder import error_codes
from wire import W, crc32c, varint

T0 = 4_000_000_000_000  # the timestamps of records; far ahead, so that retention leaves them alone
ANY_TIME = {"message.timestamp.after.max.ms": str(2**63 - 1)}
UNKNOWN_ID = bytes(range(1, 17))
TOPIC, BROKER, CLIENT_METRICS, GROUP = 2, 4, 16, 32
SCRIPTS = []


def script(function):
    SCRIPTS.append(function)


def fine(response):
    return error_codes(response) <= {0}


def batch(count=1, at=T0, key=b"k", size=1, producer=(-1, -1), sequence=-1, attributes=0):
    records = b""
    for i in range(count):
        record = b"\0" + varint(10 * i) + varint(i) + (varint(len(key)) + key if key else varint(-1)) + varint(size) + b"v" * size + b"\0"
        records += varint(len(record)) + record
    body = struct.pack(">hiqqqhii", attributes, count - 1, at, at + 10 * (count - 1), *producer, sequence, count)
    body += gzip.compress(records, mtime=0) if attributes & 7 == 1 else records
    return struct.pack(">qiibI", 0, 9 + len(body), -1, 2, crc32c(body)) + body


def new_topic(name, partitions=1, replicas=1, configs=None, **more):
    return {"Name": name, "NumPartitions": partitions, "ReplicationFactor": replicas,
            "Configs": [{"Name": k, "Value": v} for k, v in (configs or {}).items()], **more}


class Topic:
    def __init__(self, s, name, partitions=1, configs=ANY_TIME):
        self.s, self.name = s, name
        created = s.call("CreateTopics", Topics=[new_topic(name, partitions, 1, configs)], TimeoutMs=20000)
        self.id = s.alias(created["Topics"][0]["TopicId"], "id of " + name)
        s.call("ListOffsets", until=fine, ReplicaId=-1,
               Topics=[{"Name": name, "Partitions": [{"PartitionIndex": p, "Timestamp": -1} for p in range(partitions)]}])

    def produce(self, label, records, version=None, partition=0, **request):
        data = [{"Name": self.name, "TopicId": self.id, "PartitionData": [{"Index": partition, "Records": records}]}]
        self.s.ask(label, "Produce", version, **{"Acks": -1, "TimeoutMs": 20000, "TopicData": data, **request})

    def fetch(self, label, offset, version=None, partition=None, **request):
        partitions = [{"FetchOffset": offset, "PartitionMaxBytes": 1 << 20, **(partition or {})}]
        return self.s.ask(label, "Fetch", version, Topics=[{"Topic": self.name, "TopicId": self.id, "Partitions": partitions}], **request)

    def offsets(self, label, timestamp, version=None, until=None, partition=None, **request):
        self.s.ask(label, "ListOffsets", version, until, ReplicaId=-1, **request,
                   Topics=[{"Name": self.name, "Partitions": [{"Timestamp": timestamp, **(partition or {})}]}])

    def commit(self, label, group, version=None, partition=None, **request):
        partitions = [{"CommittedOffset": 1, "CommittedMetadata": "m", **(partition or {})}]
        self.s.ask(label, "OffsetCommit", version, GroupId=group, **request,
                   Topics=[{"Name": self.name, "TopicId": self.id, "Partitions": partitions}])

    def committed(self, label, group, version=None, member=None, **request):
        topics = [{"Name": self.name, "TopicId": self.id, "PartitionIndexes": [0, 7]}]
        self.s.ask(label, "OffsetFetch", version, GroupId=group, Topics=[{"Name": self.name, "PartitionIndexes": [0, 7]}],
                   Groups=[{"GroupId": group, "Topics": topics, **(member or {})}], **request)


def alter(s, label, kind, name, *changes, **request):
    configs = [{"Name": key, "ConfigOperation": operation, "Value": value} for key, operation, value in changes]
    s.ask(label, "IncrementalAlterConfigs", Resources=[{"ResourceType": kind, "ResourceName": name, "Configs": configs}], **request)


def await_config(s, kind, name, key, value):
    s.call("DescribeConfigs", until=lambda r: [c["Value"] for c in r["Results"][0]["Configs"]] == [value],
           Resources=[{"ResourceType": kind, "ResourceName": name, "ConfigurationKeys": [key]}])


@script
def cluster(s):
    s.ask_all("versions", "ApiVersions", ClientSoftwareName="test", ClientSoftwareVersion="1")
    s.ask("bad software name", "ApiVersions", ClientSoftwareName="a b", ClientSoftwareVersion="1")
    own = s.call("DescribeCluster")["ClusterId"]
    for label, (cluster_id, node) in {"this node": (own, 1), "other node": (own, 9), "other cluster": ("x", 1), "no node": (own, -1),
                                      "no cluster": (None, 1)}.items():
        s.ask(label, "ApiVersions", ClientSoftwareName="test", ClientSoftwareVersion="1", ClusterId=cluster_id, NodeId=node)
    s.ask_all("brokers", "DescribeCluster", IncludeClusterAuthorizedOperations=True)
    s.ask("controllers", "DescribeCluster", EndpointType=2)
    s.ask("other topic", "DescribeQuorum", Topics=[{"TopicName": "t", "Partitions": [{}]}])
    s.ask("unknown", "UnregisterBroker", BrokerId=9)
    for label, update in {"unknown": ("x.version", 1, 1), "too high": ("group.version", 9, 1), "no downgrade": ("group.version", 0, 1),
                          "downgrade": ("transaction.version", 1, 2)}.items():
        s.ask_all(label, "UpdateFeatures", 1, ValidateOnly=True,
                  FeatureUpdates=[dict(zip(("Feature", "MaxVersionLevel", "UpgradeType"), update))])
    for kind in 0, 1:
        s.ask_all(f"type {kind}", "FindCoordinator", 1, KeyType=kind, Key="k", CoordinatorKeys=["k", ""])
    for kind in 2, 9:
        s.ask(f"bad key of type {kind}", "FindCoordinator", KeyType=kind, CoordinatorKeys=["k"])


@script
def topics(s):
    t = Topic(s, "topics.a", 2)
    both = [{"PartitionIndex": 0, "BrokerIds": [1]}]
    for label, topic in {
            "exists": new_topic(t.name), "collides": new_topic("topics_a"), "bad name": new_topic("a b"), "dots": new_topic(".."),
            "long name": new_topic("n" * 250), "no partitions": new_topic("x", 0), "no replicas": new_topic("x", 1, 0),
            "many replicas": new_topic("x", 1, 3), "unknown config": new_topic("x", configs={"no": "1"}),
            "bad config": new_topic("x", configs={"retention.ms": "soon"}), "null config": new_topic("x", configs={"retention.ms": None}),
            "counts and assignments": new_topic("x", Assignments=both), "metadata": new_topic("__cluster_metadata"),
            "unknown broker": new_topic("x", -1, -1, Assignments=[{"PartitionIndex": 0, "BrokerIds": [5]}]),
            "gap": new_topic("x", -1, -1, Assignments=[{"PartitionIndex": 1, "BrokerIds": [1]}])}.items():
        s.ask(label, "CreateTopics", Topics=[topic], TimeoutMs=20000)
    s.ask("twice", "CreateTopics", Topics=[new_topic("x"), new_topic("x")], TimeoutMs=20000)
    s.ask("validate", "CreateTopics", 4, Topics=[new_topic("x", -1, -1)], TimeoutMs=20000, ValidateOnly=True)
    for version in s.versions("Metadata"):
        s.ask("known", "Metadata", version, Topics=[{"Name": t.name}], IncludeTopicAuthorizedOperations=True,
              IncludeClusterAuthorizedOperations=True)
    s.ask_all("unknown", "Metadata", 4, Topics=[{"Name": "x"}, {"Name": "a b"}], AllowAutoTopicCreation=False)
    s.ask_all("by id", "Metadata", 10, Topics=[{"Name": None, "TopicId": t.id}, {"Name": None, "TopicId": UNKNOWN_ID}])
    s.ask("all", "DescribeTopicPartitions", Topics=[{"Name": t.name}, {"Name": "x"}, {"Name": "a b"}])
    s.ask("first page", "DescribeTopicPartitions", Topics=[{"Name": t.name}], ResponsePartitionLimit=1)
    for name, partition in (t.name, 1), (t.name, -1), ("other", 0):
        s.ask(f"cursor {name} {partition}", "DescribeTopicPartitions", Topics=[{"Name": t.name}],
              Cursor={"TopicName": name, "PartitionIndex": partition})
    for label, name, count, brokers in ("fewer", t.name, 1, None), ("same", t.name, 2, None), ("unknown", "x", 2, None), \
            ("short", t.name, 4, [[1]]), ("bad broker", t.name, 3, [[5]]), ("more", t.name, 3, [[1]]):
        s.ask(label, "CreatePartitions", TimeoutMs=20000,
              Topics=[{"Name": name, "Count": count, "Assignments": brokers and [{"BrokerIds": b} for b in brokers]}])
    for kind in 0, 1:
        s.ask_all(f"type {kind}", "ElectLeaders", kind, ElectionType=kind,
                  TopicPartitions=[{"Topic": t.name, "Partitions": [0, 9]}, {"Topic": "x", "Partitions": [0]}])
    for label, partition, replicas in ("same", 0, [1]), ("cancel", 0, None), ("empty", 0, []), ("twice", 0, [1, 1]), ("no broker", 0, [5]), \
            ("no partition", 9, [1]):
        s.ask(label, "AlterPartitionReassignments", Topics=[{"Name": t.name, "Partitions": [{"PartitionIndex": partition, "Replicas": replicas}]}])
    s.ask("none", "ListPartitionReassignments")
    s.ask_all("empty", "DescribeLogDirs", Topics=[{"Topic": t.name, "Partitions": [0, 9]}])
    s.ask_all("no such directory", "AlterReplicaLogDirs", Dirs=[{"Path": "/none", "Topics": [{"Name": t.name, "Partitions": [0, 9]}]}])
    s.ask_all("unknown", "DeleteTopics", TopicNames=["x"], Topics=[{"Name": "x"}, {"TopicId": UNKNOWN_ID}], TimeoutMs=20000)
    for label, names in {"name and id": [{"Name": t.name, "TopicId": t.id}], "neither": [{}], "twice": [{"Name": t.name}] * 2,
                         "by id": [{"TopicId": t.id}]}.items():
        s.ask(label, "DeleteTopics", Topics=names, TimeoutMs=20000)


@script
def configs(s):
    t = Topic(s, "configs", configs={"retention.ms": "1000000"})
    for label, changes in {"unknown": [("no", 0, "1")], "bad": [("segment.bytes", 0, "1")], "null": [("retention.ms", 0, None)],
                           "twice": [("retention.ms", 0, "1")] * 2, "append to a number": [("retention.ms", 2, "1")],
                           "bad operation": [("retention.ms", 7, "1")], "delete unknown": [("no", 1, None)],
                           "bad throttle": [("leader.replication.throttled.replicas", 0, "1")],
                           "bad level": [("compression.gzip.level", 0, "0")], "flush": [("flush.ms", 0, "1000")],
                           "preallocate": [("preallocate", 0, "true")],
                           "lags": [("min.compaction.lag.ms", 0, "9"), ("max.compaction.lag.ms", 0, "8")]}.items():
        alter(s, label, TOPIC, t.name, *changes, ValidateOnly=True)
    alter(s, "append", TOPIC, t.name, ("cleanup.policy", 2, "compact"))
    await_config(s, TOPIC, t.name, "cleanup.policy", "delete,compact")
    for label, kind, name, key, value in [
            ("no topic", TOPIC, "x", "retention.ms", "1"), ("static", BROKER, "1", "node.id", "2"), ("no broker", BROKER, "x", "a", "1"),
            ("rate", BROKER, "1", "leader.replication.throttled.rate", "1000"), ("default", BROKER, "", "log.retention.ms", "5"),
            ("group", GROUP, "g", "consumer.session.timeout.ms", "50000"), ("below", GROUP, "g", "consumer.session.timeout.ms", "1"),
            ("unknown for a group", GROUP, "g", "no", "1"), ("no group", GROUP, "", "consumer.session.timeout.ms", "50000"),
            ("bad type", 99, "x", "a", "1")]:
        alter(s, label, kind, name, (key, 0, value), ValidateOnly=True)
    s.ask("topic", "DescribeConfigs", IncludeSynonyms=True, Resources=[{"ResourceType": TOPIC, "ResourceName": t.name, "ConfigurationKeys": None}])
    s.ask("group", "DescribeConfigs", Resources=[{"ResourceType": GROUP, "ResourceName": "g", "ConfigurationKeys": None}])
    for kind, name in (TOPIC, t.name), (TOPIC, "x"), (TOPIC, "a b"), (BROKER, "1"), (BROKER, "2"), (BROKER, "x"), (BROKER, ""), (GROUP, ""):
        s.ask_all(f"{kind} '{name}'", "DescribeConfigs", IncludeDocumentation=True,
                  Resources=[{"ResourceType": kind, "ResourceName": name, "ConfigurationKeys": ["retention.ms", "num.partitions", "no"]}])
    s.ask_all("replace", "AlterConfigs", Resources=[{"ResourceType": TOPIC, "ResourceName": t.name, "Configs": [{"Name": "segment.ms", "Value": "9000"}]}])
    s.ask("brokers", "ListConfigResources", ResourceTypes=[BROKER])
    s.ask("bad type", "ListConfigResources", ResourceTypes=[99])


@script
def client_metrics(s):
    for label, name, key, value in [("no name", "", "metrics", "*"), ("unknown", "m", "no", "1"), ("too often", "m", "interval.ms", "99"),
                                    ("unknown property", "m", "match", "a=b"), ("bad pattern", "m", "match", "client_id=(")]:
        alter(s, label, CLIENT_METRICS, name, (key, 0, value))
    alter(s, "new", CLIENT_METRICS, "m", ("metrics", 0, "org.apache."), ("match", 0, "client_id=a.*"))
    await_config(s, CLIENT_METRICS, "m", "match", "client_id=a.*")
    s.ask("new", "DescribeConfigs", IncludeSynonyms=True,
          Resources=[{"ResourceType": CLIENT_METRICS, "ResourceName": name, "ConfigurationKeys": None} for name in ("m", "none", "")])
    s.ask_all("new", "ListConfigResources", ResourceTypes=[CLIENT_METRICS])
    alter(s, "delete", CLIENT_METRICS, "m", ("metrics", 1, None), ("match", 1, None))
    s.ask("deleted", "ListConfigResources", until=lambda r: not r["ConfigResources"], ResourceTypes=[CLIENT_METRICS])


@script
def records(s):
    t = Topic(s, "records", configs={**ANY_TIME, "max.message.bytes": "1000"})
    for timestamp in -1, -2, -3, -4, -5, -6, T0:
        t.offsets(f"empty at {timestamp}", timestamp)
    for version in s.versions("Produce"):
        t.produce("plain", batch(2, T0 + 100 * version), version)
    t.produce("gzip", batch(3, T0 + 5000, attributes=1))
    good = batch()
    for label, bad in {"too large": batch(size=2000), "bad checksum": good[:-2] + b"x\0", "cut off": good[:-1], "empty": b"",
                       "two batches": good * 2, "magic 1": good[:16] + b"\1" + good[17:], "control": batch(attributes=32),
                       "unknown codec": batch(attributes=7),
                       "no sequence": batch(producer=(5, 0))}.items():
        t.produce(label, bad)
    t.produce("bad acks", good, Acks=2)
    t.produce("no partition", good, partition=9)
    for version in s.versions("Fetch"):
        for label, offset in {"middle": 21, "end": 25, "beyond": 26, "negative": -1}.items():
            t.fetch(label, offset, version)
    t.fetch("one byte", 0, partition={"PartitionMaxBytes": 1})
    t.fetch("no partition", 0, partition={"Partition": 9})
    t.fetch("later epoch", 0, partition={"CurrentLeaderEpoch": 9})
    t.fetch("diverged", 30, partition={"LastFetchedEpoch": 0})
    session = t.fetch("new session", 25, SessionEpoch=0)["SessionId"]
    t.fetch("nothing new", 25, SessionId=session, SessionEpoch=1)
    t.fetch("wrong epoch", 25, SessionId=session, SessionEpoch=7)
    t.fetch("no session", 25, SessionId=session ^ 1, SessionEpoch=1)
    for version in s.versions("ListOffsets"):
        for timestamp in -1, -2, -3, -4, -5, -6, -7, 0, T0 + 5005, T0 + 9000:
            t.offsets(f"at {timestamp}", timestamp, version)
    t.offsets("later epoch", -1, partition={"CurrentLeaderEpoch": 9})
    t.offsets("no partition", -1, partition={"PartitionIndex": 9})
    s.ask("twice", "ListOffsets", ReplicaId=-1, Topics=[{"Name": t.name, "Partitions": [{"Timestamp": -1}] * 2}])
    for epoch in -1, 0, 1:
        s.ask_all(f"epoch {epoch}", "OffsetForLeaderEpoch", ReplicaId=-1,
                  Topics=[{"Topic": t.name, "Partitions": [{"LeaderEpoch": epoch}, {"Partition": 9}]}])
    for offset in 26, -2, 3, 1:
        s.ask(f"below {offset}", "DeleteRecords", TimeoutMs=20000,
              Topics=[{"Name": t.name, "Partitions": [{"Offset": offset}, {"PartitionIndex": 9}]}])
    t.fetch("deleted", 2)
    t.offsets("after deletion", -2)
    t.offsets("by time after deletion", 0)
    t.name, t.id = "x", UNKNOWN_ID
    for version in 12, 13:
        t.produce("no topic", good, version)
        t.fetch("no topic", 0, version)


@script
def topic_rules(s):
    Topic(s, "compacted", configs={**ANY_TIME, "cleanup.policy": "compact"}).produce("no key", batch(2, key=None))
    Topic(s, "created").produce("append time", batch(attributes=8))
    Topic(s, "punctual", configs={}).produce("from the future", batch(2))
    for name, config in {"stamped": {"message.timestamp.type": "LogAppendTime"}, "zstd": {"compression.type": "zstd"},
                         "uncompressed": {"compression.type": "uncompressed"}}.items():
        t = Topic(s, name, configs={**ANY_TIME, **config})
        t.produce(name, batch(2, attributes=1))
        for version in 9, 10:
            t.fetch(name, 0, version)
    t = Topic(s, "idempotent")
    producer = s.ask("idempotent", "InitProducerId", TransactionalId=None)["ProducerId"]
    for label, epoch, sequence in [("first", 0, 5), ("next", 0, 6), ("duplicate", 0, 5), ("gap", 0, 9), ("new epoch, not at 0", 1, 7),
                                   ("new epoch", 1, 0), ("old epoch", 0, 7)]:
        t.produce(label, batch(producer=(producer, epoch), sequence=sequence))
    s.ask("idempotent", "DescribeProducers", Topics=[{"Name": t.name, "PartitionIndexes": [0, 9]}, {"Name": "x", "PartitionIndexes": [0]}])


def transaction(s, second_version):
    """Clients of KIP-890 use later versions of Produce, TxnOffsetCommit and EndTxn, and add nothing themselves."""
    name = f"txn-{int(second_version) + 1}"
    t = Topic(s, name)
    produce, commit, end = (13, 6, 5) if second_version else (11, 4, 4)
    who = {"TransactionalId": name}

    def adopt(response):
        who.update({k: response[k] for k in ("ProducerId", "ProducerEpoch") if k in response})

    def write(label, sequence):
        t.produce(label, batch(2, producer=(who["ProducerId"], who["ProducerEpoch"]), sequence=sequence, attributes=16), produce,
                  TransactionalId=name)

    def add(label, partitions=(0,)):
        s.ask(label, "AddPartitionsToTxn", 3, V3AndBelowTopics=[{"Name": name, "Partitions": list(partitions)}],
              **{"V3AndBelow" + k: v for k, v in who.items()})

    def finish(label, committed):
        response = s.ask(label, "EndTxn", end, Committed=committed, **who)
        s.call("DescribeTransactions", until=lambda r: "Prepare" not in r["TransactionStates"][0]["TransactionState"], TransactionalIds=[name])
        return response

    s.ask("bad timeout", "InitProducerId", TransactionTimeoutMs=1 << 30, **who)
    finish("unknown id", True)
    adopt(s.ask("first", "InitProducerId", TransactionTimeoutMs=60000, **who))
    finish("not begun", True)
    if not second_version:
        write("not added", 0)
        add("unknown partition", (0, 9))
        add("first")
        s.ask("offsets", "AddOffsetsToTxn", GroupId=name, **who)
    write("first", 0)
    s.ask("offsets", "TxnOffsetCommit", commit, GroupId=name, Topics=[{"Name": name, "TopicId": t.id, "Partitions": [{"CommittedOffset": 5}]}], **who)
    s.ask("open", "DescribeTransactions", TransactionalIds=[name, "unknown"])
    s.ask("open", "ListTransactions", StateFilters=["Ongoing", "Unheard"], TransactionalIdPattern=name)
    s.ask("bad pattern", "ListTransactions", TransactionalIdPattern="(")
    for label, filters in {"this producer": {"ProducerIdFilters": [who["ProducerId"]]}, "another producer": {"ProducerIdFilters": [1 << 40]},
                           "older than an hour": {"DurationFilter": 3_600_000}}.items():
        s.ask(label, "ListTransactions", TransactionalIdPattern=name, **filters)
    s.ask("open", "DescribeProducers", Topics=[{"Name": name, "PartitionIndexes": [0]}])
    t.fetch("open", 0, IsolationLevel=1)
    t.offsets("open", -1, IsolationLevel=1)
    for stable in False, True:
        t.committed(f"open, stable {stable}", name, RequireStable=stable)
    finish("commit", True)
    finish("reversed", False)
    adopt(finish("repeated", True))
    t.committed("committed", name, RequireStable=True)
    if not second_version:
        add("second")
    write("second", 0 if second_version else 2)
    s.ask("successor", "InitProducerId", TransactionalId=name, TransactionTimeoutMs=60000)
    write("fenced", 2 if second_version else 4)
    finish("fenced", True)
    for version in 3, 4:
        s.ask("fenced", "InitProducerId", version, TransactionTimeoutMs=60000, **who)
    for level in 0, 1:
        t.fetch(f"aborted, level {level}", 0, IsolationLevel=level)
    s.ask("fenced", "DescribeTransactions", TransactionalIds=[name])


@script
def transactions_v1(s):
    transaction(s, False)


@script
def transactions_v2(s):
    transaction(s, True)


def open_transaction(s, t):
    """Writes two records with the topic's name as the transactional id, and returns the fields that identify the producer."""
    producer = s.call("InitProducerId", TransactionalId=t.name, TransactionTimeoutMs=60000)
    t.produce("open", batch(2, producer=(producer["ProducerId"], producer["ProducerEpoch"]), sequence=0, attributes=16), TransactionalId=t.name)
    return {k: producer[k] for k in ("ProducerId", "ProducerEpoch")}


def abort(s, label, t, producer):
    """What `kafka-transactions abort` sends."""
    s.ask(label, "WriteTxnMarkers", Markers=[{**producer, "TransactionResult": False, "Topics": [{"Name": t.name, "PartitionIndexes": [0]}]}])


@script
def hanging_transaction(s):
    t = Topic(s, "hanging")
    producer = open_transaction(s, t)
    abort(s, "abort", t, producer)
    t.fetch("aborted", 0, IsolationLevel=1)
    s.ask("aborted", "DescribeProducers", Topics=[{"Name": t.name, "PartitionIndexes": [0]}])


def commit_as_zombie(s, t, member, generation):
    """KIP-447: a transaction commits offsets only for a current member of the group that has the topic's name."""
    producer = open_transaction(s, t)
    epoch, topic = "GenerationIdOrMemberEpoch", {"Name": t.name, "TopicId": t.id, "Partitions": [{"CommittedOffset": 1}]}
    request = {"TransactionalId": t.name, "GroupId": t.name, "MemberId": member, epoch: generation, "Topics": [topic], **producer}
    for label, changes in {"member": {}, "later generation": {epoch: generation + 1}, "old generation": {epoch: 0}, "unknown group": {"GroupId": "none"},
                           "unknown member": {"MemberId": "x"}, "replaced instance": {"MemberId": "x", "GroupInstanceId": "i"},
                           "unknown topic": {"Topics": [topic, {**topic, "Name": "x", "TopicId": UNKNOWN_ID}]},
                           "unknown partition": {"Topics": [{**topic, "Partitions": [{"PartitionIndex": 9}]}]}}.items():
        s.ask_all(label, "TxnOffsetCommit", 5, **{**request, **changes})
    s.call("EndTxn", TransactionalId=t.name, **producer)


@script
def offsets(s):
    t = Topic(s, "offsets")
    for version in s.versions("OffsetFetch"):
        t.committed("no group", "offsets", version)
    for version in s.versions("OffsetCommit"):
        t.commit("without a member", "offsets", version, {"CommittedLeaderEpoch": 0})
        t.commit("a member of no group", "none", version, MemberId="m", GenerationIdOrMemberEpoch=1)
    t.commit("long metadata", "offsets", partition={"CommittedMetadata": "m" * 5000})
    t.commit("no partition", "offsets", partition={"PartitionIndex": 9})
    t.commit("empty group id", "")
    for version in s.versions("OffsetFetch"):
        t.committed("committed", "offsets", version)
    s.ask_all("all", "OffsetFetch", 2, GroupId="offsets", Topics=None, Groups=[{"GroupId": "offsets", "Topics": None}])
    s.ask_all("only offsets", "DescribeGroups", Groups=["offsets", "none"], IncludeAuthorizedOperations=True)
    for group in "offsets", "none":
        s.ask(group, "OffsetDelete", GroupId=group, Topics=[{"Name": t.name, "Partitions": [{}, {"PartitionIndex": 9}]}])
    s.ask("delete", "DeleteGroups", GroupsNames=["offsets", "none", ""])
    t.name, t.id = "x", UNKNOWN_ID
    for version in 9, 10:
        t.commit("no topic", "offsets", version)
        t.committed("no topic", "offsets", version)


@script
def classic_groups(s):
    t = Topic(s, "classic")
    subscription = W().i16(0).i32(1).str(t.name).bytes(None).done()

    def join(label, version, **changes):
        request = {"GroupId": "classic", "SessionTimeoutMs": 30000, "RebalanceTimeoutMs": 30000, "ProtocolType": "consumer",
                   "Protocols": [{"Name": "range", "Metadata": subscription}], **changes}
        response = s.call("JoinGroup", version, **request)
        if response["MemberId"]:
            s.alias(response["MemberId"], f"member of {label} v{version}")
        return s.note(label, "JoinGroup", version, response)

    for version in s.versions("JoinGroup"):
        join("first", version, GroupId=f"classic-{version}")
        for label, changes in {"short session": {"SessionTimeoutMs": 1}, "no group id": {"GroupId": ""}, "unknown member": {"MemberId": "m"},
                               "no protocols": {"Protocols": []}, "no type": {"ProtocolType": ""}}.items():
            join(label, version, **{"GroupId": "refused", **changes})
    joined = join("with its id", 9, MemberId=join("for an id", 9)["MemberId"])
    me = {"GroupId": "classic", "MemberId": joined["MemberId"], "GenerationId": joined["GenerationId"]}
    as_member = {"MemberId": me["MemberId"], "GenerationIdOrMemberEpoch": me["GenerationId"]}
    s.ask("before sync", "Heartbeat", **me)
    s.ask("before sync", "DescribeGroups", Groups=["classic"])
    t.commit("before sync", "classic", **as_member)
    protocol = {"ProtocolType": "consumer", "ProtocolName": "range"}
    s.ask("other protocol", "SyncGroup", **me, ProtocolType="consumer", ProtocolName="sticky")
    s.ask_all("leader", "SyncGroup", **me, **protocol, Assignments=[{"MemberId": me["MemberId"], "Assignment": b"mine"}])
    for label, changes in {"stable": {}, "old generation": {"GenerationId": 0}, "unknown member": {"MemberId": "m"},
                           "unknown group": {"GroupId": "none"}, "unknown instance": {"GroupInstanceId": "i"}}.items():
        s.ask(label, "Heartbeat", **{**me, **changes})
        s.ask(label, "SyncGroup", **{**me, **changes}, **protocol)
    join("other type", 9, ProtocolType="connect")
    t.commit("member", "classic", **as_member)
    t.commit("outsider", "classic")
    s.ask_all("stable", "DescribeGroups", Groups=["classic"])
    s.ask("stable", "ListGroups", StatesFilter=["stable"], TypesFilter=["Classic"])
    s.ask("classic", "ConsumerGroupDescribe", GroupIds=["classic", "none", ""])
    s.ask("in use", "DeleteGroups", GroupsNames=["classic"])
    s.ask("in use", "OffsetDelete", GroupId="classic", Topics=[{"Name": t.name, "Partitions": [{}]}])
    for group in "classic", "none":
        s.ask_all(f"stranger in {group}", "LeaveGroup", GroupId=group, MemberId="m", Members=[{"MemberId": "m"}])
    s.ask("member", "LeaveGroup", GroupId="classic", Members=[{"MemberId": me["MemberId"]}])
    s.ask("empty", "DescribeGroups", Groups=["classic"])
    old = join("static", 9, GroupInstanceId="i")
    me.update(MemberId=old["MemberId"], GenerationId=old["GenerationId"], GroupInstanceId="i")
    s.ask("static", "SyncGroup", **me, **protocol)
    commit_as_zombie(s, t, me["MemberId"], me["GenerationId"])
    join("replaced", 9, GroupInstanceId="i")
    s.ask("replaced", "Heartbeat", **me)
    s.ask("by instance", "LeaveGroup", GroupId="classic", Members=[{"GroupInstanceId": "i"}])


@script
def consumer_groups(s):
    t = Topic(s, "consumer", 2)
    join = {"GroupId": "consumer", "MemberId": "a", "RebalanceTimeoutMs": 30000, "SubscribedTopicNames": [t.name], "TopicPartitions": []}
    for label, changes in {"no member id": {"MemberId": ""}, "no timeout": {"RebalanceTimeoutMs": -1}, "no topics": {"SubscribedTopicNames": None},
                           "no partitions": {"TopicPartitions": None}, "bad assignor": {"ServerAssignor": "x"}, "bad regex": {"SubscribedTopicRegex": "("},
                           "no group": {"MemberEpoch": 3}, "bad epoch": {"MemberEpoch": -3}, "not static": {"MemberEpoch": -2}}.items():
        s.ask(label, "ConsumerGroupHeartbeat", **{**join, **changes})
    epoch = s.ask("join", "ConsumerGroupHeartbeat", **join, InstanceId="i")["MemberEpoch"]
    me = {"GroupId": "consumer", "MemberId": "a", "MemberEpoch": epoch}
    for label, changes in {"steady": {}, "later epoch": {"MemberEpoch": epoch + 1}, "unknown member": {"MemberId": "x"},
                           "other instance": {"InstanceId": "j"}}.items():
        s.ask(label, "ConsumerGroupHeartbeat", **{**me, **changes})
    s.ask("instance in use", "ConsumerGroupHeartbeat", **{**join, "MemberId": "b"}, InstanceId="i")
    s.ask_all("stable", "ConsumerGroupDescribe", GroupIds=["consumer"], IncludeAuthorizedOperations=True)
    s.ask_all("consumer", "DescribeGroups", 5, Groups=["consumer"])
    s.ask("consumer", "ListGroups", TypesFilter=["consumer"])
    for step in -1, 0, 1:
        for version in 8, 9:
            t.commit(f"epoch {step:+}", "consumer", version, MemberId="a", GenerationIdOrMemberEpoch=epoch + step)
        t.committed(f"epoch {step:+}", "consumer", member={"MemberId": "a", "MemberEpoch": epoch + step})
    t.commit("outsider", "consumer")
    commit_as_zombie(s, t, "a", epoch)
    s.ask("in use", "OffsetDelete", GroupId="consumer", Topics=[{"Name": t.name, "Partitions": [{}]}])
    s.ask("pause", "ConsumerGroupHeartbeat", **{**me, "MemberEpoch": -2}, InstanceId="i")
    s.ask("resume", "ConsumerGroupHeartbeat", **{**join, "MemberId": "b"}, InstanceId="i")
    s.ask("leave", "ConsumerGroupHeartbeat", GroupId="consumer", MemberId="b", MemberEpoch=-1)
    s.ask("empty", "DeleteGroups", GroupsNames=["consumer"])


@script
def share_groups(s):
    t = Topic(s, "share")
    t.produce("records", batch(5))
    alter(s, "earliest", GROUP, "share", ("share.auto.offset.reset", 0, "earliest"))
    await_config(s, GROUP, "share", "share.auto.offset.reset", "earliest")
    me = {"GroupId": "share", "MemberId": "bWVtYmVyLW9mLWEtZ3JvdQ"}
    s.ask("no topics", "ShareGroupHeartbeat", **me)
    s.ask("no group", "ShareGroupHeartbeat", **me, MemberEpoch=1)
    s.call("ShareGroupHeartbeat", until=lambda r: r["Assignment"] and r["Assignment"]["TopicPartitions"], **me, SubscribedTopicNames=[t.name])
    s.ask("stable", "ShareGroupDescribe", GroupIds=["share", "none"], IncludeAuthorizedOperations=True)

    def topics(*acknowledged):
        batches = [{"FirstOffset": first, "LastOffset": last, "AcknowledgeTypes": [kind]} for first, last, kind in acknowledged]
        return [{"TopicId": t.id, "Partitions": [{"AcknowledgementBatches": batches}]}]

    limits = {"MaxWaitMs": 5000, "MinBytes": 1, "MaxRecords": 100, "BatchSize": 100}
    s.ask("no session", "ShareFetch", **me, **limits, ShareSessionEpoch=1, Topics=topics())
    s.ask("first", "ShareFetch", until=lambda r: fine(r) and r["Responses"][0]["Partitions"][0]["AcquiredRecords"], **me, **limits, Topics=topics())
    s.ask("wrong epoch", "ShareAcknowledge", **me, ShareSessionEpoch=9, Topics=topics((0, 0, 1)))
    for epoch, (label, acknowledged) in enumerate({"accept": (0, 1, 1), "again": (4, 9, 1), "release": (2, 3, 2), "bad type": (4, 4, 9)}.items(), 1):
        s.ask(label, "ShareAcknowledge", **me, ShareSessionEpoch=epoch, Topics=topics(acknowledged))
    s.ask("released", "ShareFetch", **me, **limits, ShareSessionEpoch=5, Topics=topics())
    s.ask("close", "ShareAcknowledge", **me, ShareSessionEpoch=-1, Topics=topics((2, 4, 1)))
    reset = {"GroupId": "share", "Topics": [{"TopicName": t.name, "Partitions": [{"StartOffset": 3}]}, {"TopicName": "x", "Partitions": [{}]}]}
    s.ask("in use", "AlterShareGroupOffsets", **reset)
    s.ask("leave", "ShareGroupHeartbeat", **me, MemberEpoch=-1)
    s.ask("empty", "AlterShareGroupOffsets", **reset)
    s.ask_all("reset", "DescribeShareGroupOffsets", Groups=[{"GroupId": "share", "Topics": None}, {"GroupId": "none", "Topics": None}])
    t.commit("share group", "share")
    s.ask("empty", "DeleteShareGroupOffsets", GroupId="share", Topics=[{"TopicName": t.name}, {"TopicName": "x"}])
    s.ask("empty", "DeleteGroups", GroupsNames=["share"])


@script
def share_isolation(s):
    t = Topic(s, "isolated")
    abort(s, "abort", t, open_transaction(s, t))
    t.produce("plain", batch(2))
    alter(s, "committed", GROUP, t.name, ("share.auto.offset.reset", 0, "earliest"), ("share.isolation.level", 0, "read_committed"))
    await_config(s, GROUP, t.name, "share.isolation.level", "read_committed")
    me = {"GroupId": t.name, "MemberId": "bWVtYmVyLW9mLWEtZ3JvdQ"}
    s.call("ShareGroupHeartbeat", until=lambda r: r["Assignment"] and r["Assignment"]["TopicPartitions"], **me, SubscribedTopicNames=[t.name])
    s.ask("after an abort", "ShareFetch", until=lambda r: fine(r) and r["Responses"][0]["Partitions"][0]["AcquiredRecords"], **me,
          MaxWaitMs=5000, MinBytes=1, MaxRecords=100, BatchSize=100, Topics=[{"TopicId": t.id, "Partitions": [{}]}])


@script
def streams_groups(s):
    alter(s, "no delay", GROUP, "streams", ("streams.initial.rebalance.delay.ms", 0, "0"))
    await_config(s, GROUP, "streams", "streams.initial.rebalance.delay.ms", "0")
    topology = {"Subtopologies": [{"SubtopologyId": "0", "SourceTopics": ["streams"], "RepartitionSinkTopics": ["streams-by-key"]},
                                  {"SubtopologyId": "1", "RepartitionSourceTopics": [{"Name": "streams-by-key"}],
                                   "StateChangelogTopics": [{"Name": "streams-counts"}]}]}
    join = {"GroupId": "streams", "MemberId": "a", "RebalanceTimeoutMs": 30000, "Topology": topology, "ProcessId": "p", "ClientTags": [],
            "UserEndpoint": {"Host": "h", "Port": 80}, "ActiveTasks": [], "StandbyTasks": [], "WarmupTasks": [], "EndpointInformationEpoch": -1}
    for label, changes in {"no topology": {"Topology": None}, "no tasks": {"ActiveTasks": None},
                           "regex": {"Topology": {"Subtopologies": [{"SourceTopicRegex": ["a"]}]}},
                           "internal topic": {"Topology": {"Subtopologies": [{"SourceTopics": ["__consumer_offsets"]}]}}}.items():
        s.ask(label, "StreamsGroupHeartbeat", **{**join, **changes})
    s.ask("no source topic", "StreamsGroupHeartbeat", **{**join, "UserEndpoint": None})
    s.ask("no source topic", "StreamsGroupDescribe", GroupIds=["streams", "none"])
    t = Topic(s, "streams", 2)
    ready = s.ask("ready", "StreamsGroupHeartbeat", until=lambda r: r["ActiveTasks"], **join)
    s.ask_all("ready", "StreamsGroupDescribe", GroupIds=["streams", "none"], IncludeAuthorizedOperations=True, IncludeTopologyDescription=True)
    s.ask("streams", "ListGroups", TypesFilter=["streams"])
    s.ask_all("not empty", "DeleteGroups", GroupsNames=["streams"])
    s.ask("other topology", "StreamsGroupHeartbeat", **{**join, "MemberId": "b", "Topology": {"Subtopologies": topology["Subtopologies"][:1]}})
    commit_as_zombie(s, t, "a", ready["MemberEpoch"])
    t.commit("outsider", "streams")
    t.committed("unknown member", "streams", member={"MemberId": "x", "MemberEpoch": 1})
    s.ask("leave", "StreamsGroupHeartbeat", GroupId="streams", MemberId="a", MemberEpoch=-1)
    s.ask("empty", "DeleteGroups", GroupsNames=["streams"])
    s.ask("static", "StreamsGroupHeartbeat", **{**join, "InstanceId": "i"})
