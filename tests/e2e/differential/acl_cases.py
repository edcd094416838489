"""For each API, requests and the ACLs that they need. Most also name a topic, group or transactional id `secret`, which exists, and a topic
`missing`, which does not; no ACL is about either."""
import dataclasses

from recorder import TRANSIENT, error_codes
from scripts import BROKER, CLIENT_METRICS, GROUP, TOPIC, UNKNOWN_ID, batch, fine, new_topic

EVERY_VERSION = range(100)
MEMBER = "bWVtYmVyLW9mLWEtZ3JvdQ"
METADATA_LOG, METADATA_ID = "__cluster_metadata", bytes(15) + b"\1"
TOPOLOGY = {"Subtopologies": [{"SubtopologyId": "0", "SourceTopics": ["t"]}]}
STREAMS_JOIN = {"MemberId": "a", "RebalanceTimeoutMs": 300000, "Topology": TOPOLOGY, "ProcessId": "p", "ClientTags": [], "ActiveTasks": [],
                "StandbyTasks": [], "WarmupTasks": [], "EndpointInformationEpoch": -1}
CONSUMER_JOIN = {"MemberId": "a", "RebalanceTimeoutMs": 300000, "TopicPartitions": []}


@dataclasses.dataclass
class Case:
    api: str
    needs: list  # Each item is (operation, resource type, name).
    request: dict
    label: str = ""
    versions: range = EVERY_VERSION
    controller: bool = False  # goes to the controller's listener
    until: object = None  # with all that it needs, the request is repeated until this accepts the response
    opaque: bool = False  # with all that it needs, only denials are compared: the rest is the broker's own


def cases(ids):
    """`ids`: those of the topics t, secret and doomed."""
    found = []

    def case(api, needs, label="", versions=EVERY_VERSION, controller=False, until=None, opaque=False, **request):
        """`needs` is for example "read group g, read topic t"; the cluster has no name."""
        parsed = [tuple([*need.split(), "kafka-cluster"][:3]) for need in needs.split(", ") if need]
        found.append(Case(api, parsed, request, label, versions, controller, until, opaque))

    def topics(name=None, id=None, **more):
        return [{**({name: t} if name else {}), **({id: ids.get(t, UNKNOWN_ID)} if id else {}), **more} for t in ("secret", "t", "missing")]

    for family in records, topics_and_configs, groups, share_groups, transactions, administration, between_nodes:
        family(case, topics, ids)
    return found


def records(case, topics, _):
    case("Produce", "write topic t", Acks=-1, TimeoutMs=20000, TopicData=topics("Name", "TopicId", PartitionData=[{"Records": batch()}]))
    case("Produce", "write transactional-id x, write topic t", "in a transaction", opaque=True, Acks=-1, TimeoutMs=20000, TransactionalId="x",
         TopicData=topics("Name", "TopicId", PartitionData=[{"Records": batch(producer=(999999, 0), sequence=0, attributes=16)}]))
    case("Produce", "write topic t", "unused transactional id", range(13, 14), Acks=-1, TimeoutMs=20000, TransactionalId="secret",
         TopicData=topics("Name", "TopicId", PartitionData=[{"Records": batch()}]))
    fetched = topics("Topic", "TopicId", Partitions=[{"PartitionMaxBytes": 1 << 20}])
    case("Fetch", "read topic t", Topics=fetched)
    case("Fetch", "cluster-action cluster", "follower", range(15), until=bool, opaque=True, ReplicaId=7, Topics=fetched)
    case("Fetch", "cluster-action cluster", "metadata log", range(12, 100), controller=True, opaque=True,
         Topics=[{"Topic": METADATA_LOG, "TopicId": METADATA_ID, "Partitions": [{"PartitionMaxBytes": 1}]}])
    case("ListOffsets", "describe topic t", ReplicaId=-1, Topics=topics("Name", Partitions=[{"Timestamp": -1}]))
    for label, needs in ("consumer", "describe topic t"), ("follower", "cluster-action cluster"):
        case("OffsetForLeaderEpoch", needs, label, Topics=topics("Topic", Partitions=[{}]))
    case("DeleteRecords", "delete topic t", Topics=topics("Name", Partitions=[{}]), TimeoutMs=20000)
    case("DescribeProducers", "read topic t", Topics=topics("Name", PartitionIndexes=[0, 7]))


def topics_and_configs(case, topics, ids):
    operations = {"IncludeClusterAuthorizedOperations": True, "IncludeTopicAuthorizedOperations": True}
    case("Metadata", "read topic t, describe cluster", "by name", Topics=topics("Name"), **operations)
    case("Metadata", "alter-configs topic t, write topic t", "by id", range(12, 100), Topics=topics(id="TopicId", Name=None), **operations)
    case("Metadata", "describe topic t", "all", range(1, 100), Topics=None, **operations)
    case("Metadata", "describe topic t", "all", range(1), Topics=[])
    for name, need in ("auto-1", "create topic auto-1"), ("auto-2", "create cluster"):
        case("Metadata", f"describe topic {name}, {need}", name, range(8, 10), until=fine, Topics=[{"Name": name}], **operations)
    case("DescribeTopicPartitions", "delete topic t", "by name", Topics=topics("Name"))
    case("DescribeTopicPartitions", "describe topic doomed, describe topic t", "all", ResponsePartitionLimit=1)
    for label, asked in ("all", []), ("named", topics("Name")), ("wrong", [{"Name": "t"}]):
        case("DescribeTopicPartitions", "describe topic t", f"{label} from a cursor", Topics=asked, Cursor={"TopicName": "secret"})

    created = [new_topic(name) for name in ("new", "secret", "missing")]
    case("CreateTopics", "create topic new", Topics=created, TimeoutMs=20000, ValidateOnly=True)
    case("CreateTopics", "create cluster", "anything", Topics=created, TimeoutMs=20000, ValidateOnly=True)
    case("CreateTopics", "create topic new, describe-configs topic new", "with configs", range(7, 8), Topics=created[:1], TimeoutMs=20000, ValidateOnly=True)
    case("CreatePartitions", "alter topic t", Topics=topics("Name", Count=2, Assignments=None), TimeoutMs=20000, ValidateOnly=True)
    names = ["secret", "gone", "missing"]
    case("DeleteTopics", "delete topic gone", TopicNames=names, Topics=[{"Name": name} for name in names], TimeoutMs=20000)
    case("DeleteTopics", "delete cluster", "anything", TopicNames=["gone"], Topics=[{"Name": "gone"}], TimeoutMs=20000)
    case("DeleteTopics", "describe topic gone, describe topic t", "visible", TimeoutMs=20000,
         TopicNames=["gone", "t"], Topics=[{"Name": "gone"}, {"Name": "t"}])
    case("DeleteTopics", "delete topic doomed, describe topic doomed", "by id", range(6, 7), TimeoutMs=20000,
         Topics=[{"TopicId": id} for id in (ids["secret"], ids["doomed"], UNKNOWN_ID)])

    resources = [(TOPIC, "t"), (TOPIC, "secret"), (TOPIC, "missing"), (GROUP, "g"), (GROUP, "secret"), (BROKER, ""), (CLIENT_METRICS, "m")]
    for api, operation, more, options in (("DescribeConfigs", "describe-configs", {"ConfigurationKeys": ["retention.ms"]}, {}),
                                          ("AlterConfigs", "alter-configs", {}, {"ValidateOnly": True}),
                                          ("IncrementalAlterConfigs", "alter-configs", {}, {"ValidateOnly": True})):
        case(api, f"{operation} topic t, {operation} group g, {operation} cluster", **options,
             Resources=[{"ResourceType": kind, "ResourceName": name, **more} for kind, name in resources])
    case("DescribeConfigs", "describe-configs cluster", "secret", range(4, 5), IncludeSynonyms=True,
         Resources=[{"ResourceType": BROKER, "ResourceName": "1", "ConfigurationKeys": ["ssl.key.password"]}])
    case("ListConfigResources", "describe-configs cluster", ResourceTypes=[BROKER, TOPIC])


def groups(case, topics, _):
    for kind, resource in enumerate(("group g", "transactional-id g")):
        case("FindCoordinator", f"describe {resource}", resource, range(kind, 100), KeyType=kind, Key="g", CoordinatorKeys=["secret", "g"])
    case("FindCoordinator", "cluster-action cluster", "share", range(6, 100), KeyType=2, CoordinatorKeys=[f"g:{MEMBER}:0"])
    stranger = {"GroupId": "g", "MemberId": "nobody"}
    case("JoinGroup", "read group g", **stranger, SessionTimeoutMs=30000, RebalanceTimeoutMs=30000, ProtocolType="consumer", Protocols=[{"Name": "range"}])
    case("SyncGroup", "read group g", **stranger, ProtocolType="consumer", ProtocolName="range")
    case("Heartbeat", "read group g", **stranger)
    case("LeaveGroup", "read group g", **stranger, Members=[{"MemberId": "nobody"}])
    case("ConsumerGroupHeartbeat", "read group consumer, describe topic t", GroupId="consumer", **CONSUMER_JOIN, SubscribedTopicNames=["t"])
    for names in ["secret", "t"], ["t", "secret"]:
        needs, label = "read group mixed, describe topic t", " and ".join(names)
        case("ConsumerGroupHeartbeat", needs, label, GroupId="mixed", **CONSUMER_JOIN, SubscribedTopicNames=names)
        case("ShareGroupHeartbeat", needs, label, GroupId="mixed", MemberId=MEMBER, SubscribedTopicNames=names)
        case("StreamsGroupHeartbeat", needs, label, GroupId="mixed",
             **{**STREAMS_JOIN, "Topology": {"Subtopologies": [{"SubtopologyId": "0", "SourceTopics": names}]}})
    case("ConsumerGroupHeartbeat", "read group regex", "no topic of an expression", GroupId="regex", **CONSUMER_JOIN, SubscribedTopicRegex="secret|t")
    case("StreamsGroupHeartbeat", "read group streams, describe topic t", GroupId="streams", **STREAMS_JOIN)
    with_state = {"Subtopologies": [{**TOPOLOGY["Subtopologies"][0], "StateChangelogTopics": [{"Name": "state"}]}]}
    case("StreamsGroupHeartbeat", "read group stateful, describe topic t, describe topic state", "may not create", GroupId="stateful",
         **{**STREAMS_JOIN, "Topology": with_state})
    case("Metadata", "describe topic state", "not created", range(12, 13), Topics=[{"Name": "state"}], AllowAutoTopicCreation=False)

    case("OffsetCommit", "read group g, read topic t", GroupId="g", Topics=topics("Name", "TopicId", Partitions=[{"CommittedOffset": 1}]))
    for label, by_name, by_both in ("named", topics("Name", PartitionIndexes=[0]), topics("Name", "TopicId", PartitionIndexes=[0])), ("all", None, None):
        case("OffsetFetch", "describe group g, describe topic t", label, range(1 if by_name else 2, 100), GroupId="g", Topics=by_name,
             Groups=[{"GroupId": group, "Topics": by_both} for group in ("secret", "g")])
    case("OffsetDelete", "delete group g, read topic t", GroupId="g", Topics=topics("Name", Partitions=[{}]))
    case("OffsetDelete", "delete group none", "no group", GroupId="none", Topics=topics("Name", Partitions=[{}]))
    case("ListGroups", "describe group g", "some")
    case("ListGroups", "describe cluster", "all", range(5, 6), TypesFilter=["classic"])
    case("DescribeGroups", "read group g", Groups=["g", "secret", "none"], IncludeAuthorizedOperations=True)
    for api, group in ("ConsumerGroupDescribe", "consumer"), ("ShareGroupDescribe", "share"), ("StreamsGroupDescribe", "streams"):
        case(api, f"describe group {group}, describe topic t", GroupIds=[group, "secret", "none"], IncludeAuthorizedOperations=True)
    case("DeleteGroups", "delete group none", GroupsNames=["secret", "none"])


def share_groups(case, topics, _):
    me = {"GroupId": "share", "MemberId": MEMBER}
    case("ShareGroupHeartbeat", "read group share, describe topic t", **me, SubscribedTopicNames=["t"])
    # A session of its own for each user. With an authorizer, Kafka fails the whole request for an unknown topic id.
    # Kafka's first response can leave out a partition.
    case("ShareFetch", "read group share, read topic t", **{**me, "MemberId": "$user"}, MaxRecords=10, BatchSize=10,
         until=lambda r: len(r["Responses"]) == 2 and not error_codes(r) & TRANSIENT, Topics=topics(id="TopicId", Partitions=[{}])[:2])
    case("ShareAcknowledge", "read group share", **{**me, "MemberId": "nobody"}, ShareSessionEpoch=1)
    offsets = topics("TopicName", Partitions=[{"StartOffset": 1}])
    case("AlterShareGroupOffsets", "read group idle, read topic t", GroupId="idle", Topics=offsets)
    for label, asked in ("named", topics("TopicName", Partitions=[0])), ("all", None):
        case("DescribeShareGroupOffsets", "describe group idle, describe topic t", label, Groups=[{"GroupId": g, "Topics": asked} for g in ("secret", "idle")])
    case("DeleteShareGroupOffsets", "delete group idle, read topic t", GroupId="idle", Topics=topics("TopicName"))


def transactions(case, topics, _):
    for label, needs in ("idempotent", "idempotent-write cluster"), ("writes somewhere", "write topic t"):
        case("InitProducerId", needs, label, TransactionalId=None)
    case("InitProducerId", "write transactional-id new", "transactional", TransactionalId="new", TransactionTimeoutMs=60000)
    producer = {"TransactionalId": "x", "ProducerId": 999999}
    added = topics("Name", Partitions=[0, 7])
    for label, asked in ("with others", added), ("alone", [{"Name": "t", "Partitions": [0]}]):
        case("AddPartitionsToTxn", "write transactional-id x, write topic t", label, range(4), V3AndBelowTransactionalId="x", V3AndBelowTopics=asked)
    case("AddPartitionsToTxn", "cluster-action cluster", "leader", range(4, 100), Transactions=[{**producer, "Topics": added}])
    case("AddOffsetsToTxn", "write transactional-id x, read group g", **producer, GroupId="g")
    case("TxnOffsetCommit", "write transactional-id x, read group g, read topic t", **producer, GroupId="g", Topics=topics("Name", "TopicId", Partitions=[{}]))
    case("EndTxn", "write transactional-id x", **producer)
    case("DescribeTransactions", "describe transactional-id open, describe topic t", TransactionalIds=["secret", "open", "none"])
    case("ListTransactions", "describe transactional-id open")


def administration(case, topics, _):
    case("ApiVersions", "", versions=range(1), opaque=True)
    case("DescribeCluster", "describe cluster, alter-configs cluster", IncludeClusterAuthorizedOperations=True)
    case("DescribeCluster", "alter cluster", "controllers", range(1, 100), controller=True, EndpointType=2)
    case("DescribeLogDirs", "describe cluster", opaque=True, Topics=topics("Topic", Partitions=[0]))
    case("AlterReplicaLogDirs", "alter cluster", Dirs=[{"Path": "/none", "Topics": topics("Name", Partitions=[0])[:2]}])
    case("ElectLeaders", "alter cluster", TopicPartitions=topics("Topic", Partitions=[0]))
    case("AlterPartitionReassignments", "alter cluster", Topics=topics("Name", Partitions=[{}]))
    case("ListPartitionReassignments", "describe cluster", Topics=topics("Name", PartitionIndexes=[0]))
    case("UpdateFeatures", "alter cluster", FeatureUpdates=[{"Feature": "x.version", "MaxVersionLevel": 1}])
    case("UnregisterBroker", "alter cluster", BrokerId=9)
    case("DescribeQuorum", "describe cluster", opaque=True, Topics=[{"TopicName": METADATA_LOG, "Partitions": [{}]}])
    case("AddRaftVoter", "alter cluster", ClusterId="other", TimeoutMs=1000, VoterId=9)
    case("RemoveRaftVoter", "alter cluster", ClusterId="other", VoterId=9)
    acl = {"ResourceType": 2, "ResourceName": "a", "ResourcePatternType": 3, "Principal": "User:a", "Host": "*", "Operation": 3, "PermissionType": 3}
    only_b = {"ResourceTypeFilter": 2, "ResourceNameFilter": "b", "PatternTypeFilter": 1, "PrincipalFilter": None, "HostFilter": None, "Operation": 1,
              "PermissionType": 1}
    case("DescribeAcls", "describe cluster", **only_b)
    case("CreateAcls", "alter cluster", Creations=[acl])
    case("DeleteAcls", "alter cluster", Filters=[only_b])
    case("DescribeClientQuotas", "describe-configs cluster")
    case("AlterClientQuotas", "alter-configs cluster", ValidateOnly=True,
         Entries=[{"Entity": [{"EntityType": "user", "EntityName": "a"}], "Ops": [{"Key": "producer_byte_rate", "Value": 1e6}]}])
    case("DescribeUserScramCredentials", "describe cluster", Users=[{"Name": "a"}])
    case("AlterUserScramCredentials", "alter cluster", Deletions=[{"Name": "a", "Mechanism": 1}])


def between_nodes(case, _, ids):
    for label, needs in ("coordinator", "cluster-action cluster"), ("administrator", "alter cluster"):
        case("WriteTxnMarkers", needs, label, Markers=[{"ProducerId": 999999, "Topics": [{"Name": "missing", "PartitionIndexes": [0]}]}])
    log = [{"TopicName": METADATA_LOG, "Partitions": [{}]}]
    for api in "Vote", "BeginQuorumEpoch", "EndQuorumEpoch":
        case(api, "cluster-action cluster", controller=True, ClusterId="other", Topics=log)
    case("BrokerRegistration", "cluster-action cluster", controller=True, ClusterId="other", BrokerId=9)
    case("UpdateRaftVoter", "cluster-action cluster", controller=True, opaque=True, ClusterId="other")
    case("FetchSnapshot", "cluster-action cluster", controller=True, opaque=True, Topics=[{"Name": METADATA_LOG, "Partitions": [{}]}])
    for api in "AlterPartition", "AssignReplicasToDirs", "BrokerHeartbeat", "AllocateProducerIds":
        case(api, "cluster-action cluster", controller=True, opaque=api in ("AlterPartition", "AllocateProducerIds"), BrokerId=9)
    for api in "InitializeShareGroupState", "ReadShareGroupState", "WriteShareGroupState", "DeleteShareGroupState", "ReadShareGroupStateSummary":
        case(api, "cluster-action cluster", GroupId="state", Topics=[{"TopicId": ids["t"], "Partitions": [{"Partition": 7}]}], opaque=True)
