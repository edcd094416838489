"""Sends every API of broker/api/handlers.def, in every version, to Apache Kafka and to Weir: as a user with no rights, with all but one of those
that it needs, with one of them denied, and with exactly these. The responses must be equal, but for differential/intended.py.

    differential_acls_test.py               compares with a running Kafka
    differential_acls_test.py --recorded    compares with Kafka's responses in tests/golden, and needs no Java
    differential_acls_test.py --record      also writes that file; run it after a change of the cases"""
import os
import re
import sys

from differential_test import SETTINGS, compare
from harness import HERE, main
from real_kafka import RealKafka
from secured import OPERATIONS, RESOURCES, SecuredCluster, jaas, password_of

sys.path.insert(0, os.path.join(HERE, "differential"))
from acl_cases import CONSUMER_JOIN, MEMBER, STREAMS_JOIN, cases  # noqa: E402
from intended import INTENDED_WITH_ACLS  # noqa: E402
from recorder import Recorder, error_codes  # noqa: E402
from recording import load, save  # noqa: E402
from schemas import NO_ID  # noqa: E402
from scripts import GROUP, Topic, alter, await_config, fine  # noqa: E402
from security_scripts import SECURITY_SCRIPTS  # noqa: E402

RECORDING = os.path.join(HERE, "../golden/acl_responses.txt.xz")
DENIALS = {29, 30, 31, 53}
ALLOW, DENY = 3, 2
USERS = ["admin", *(f"user-{i}" for i in range(600))]
LOGINS = jaas("PLAIN", username="admin", password=password_of("admin"), **{f"user_{user}": password_of(user) for user in USERS})
COMMON = {**SETTINGS, "auto.create.topics.enable": "true", "sasl.enabled.mechanisms": "PLAIN", "sasl.mechanism.controller.protocol": "PLAIN",
          "listener.name.controller.plain.sasl.jaas.config": LOGINS, "ssl.key.password": "hidden", "super.users": "User:admin;User:node",
          "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
          **{f"group.{kind}.{key}": 600000 for kind in ("consumer", "share", "streams") for key in ("session.timeout.ms", "max.session.timeout.ms")}}
KAFKA = {**COMMON, "listener.security.protocol.map": "PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT", "inter.broker.listener.name": "PLAINTEXT",
         "sasl.mechanism.inter.broker.protocol": "PLAIN", "listener.name.plaintext.plain.sasl.jaas.config": LOGINS}
WEIR = {**COMMON, "listener.security.protocol.map": "CLIENT:SASL_PLAINTEXT,CERTIFIED:SSL,PEER:SASL_SSL,CONTROLLER:SASL_PLAINTEXT",
        "listener.name.client.plain.sasl.jaas.config": LOGINS}


def prepare(s):
    """Creates what the cases are about, and returns the topics' ids."""
    made = {name: Topic(s, name) for name in ("t", "secret", "doomed")}
    for kind in 0, 1, 2:  # creates the coordinators' topics
        s.call("FindCoordinator", KeyType=kind, CoordinatorKeys=[f"k:{MEMBER}:0"])
    both = [made["t"], made["secret"]]
    for group in "g", "secret":
        s.call("OffsetCommit", until=fine, GroupId=group, Topics=[{"TopicId": t.id, "Partitions": [{"CommittedOffset": 1}]} for t in both])
    for name in "open", "secret":
        producer = s.call("InitProducerId", TransactionalId=name, TransactionTimeoutMs=600000)
        s.call("AddPartitionsToTxn", 3, until=fine, V3AndBelowTransactionalId=name, V3AndBelowProducerId=producer["ProducerId"],
               V3AndBelowProducerEpoch=producer["ProducerEpoch"], V3AndBelowTopics=[{"Name": t.name, "Partitions": [0]} for t in both])
    for group in "streams", "stateful":
        alter(s, "no delay", GROUP, group, ("streams.initial.rebalance.delay.ms", 0, "0"))
        await_config(s, GROUP, group, "streams.initial.rebalance.delay.ms", "0")

    def assigned(response):
        return response["Assignment"] and response["Assignment"]["TopicPartitions"]
    s.call("ConsumerGroupHeartbeat", until=assigned, GroupId="consumer", **CONSUMER_JOIN, SubscribedTopicNames=["t"])
    s.call("ShareGroupHeartbeat", until=assigned, GroupId="share", MemberId=MEMBER, SubscribedTopicNames=["t"])
    s.call("StreamsGroupHeartbeat", until=lambda r: r["ActiveTasks"], GroupId="streams", **STREAMS_JOIN)
    s.call("AlterShareGroupOffsets", until=fine, GroupId="idle", Topics=[{"TopicName": t.name, "Partitions": [{}]} for t in both])
    return {name: topic.id for name, topic in made.items()}


def variants(needs):
    """The name and the ACLs of each user. Whatever changes something comes last."""
    allowed = [(need, ALLOW) for need in needs]
    yield "no rights", []
    for need in needs:
        if len(needs) > 1:
            yield "without " + " ".join(need), [acl for acl in allowed if acl[0] != need]
        yield "denied " + " ".join(need), [*allowed, (need, DENY)]
    yield "allowed", allowed


def grant(s, acls):
    creations = [{"ResourceType": RESOURCES[kind], "ResourceName": name, "ResourcePatternType": 3, "Principal": f"User:{user}", "Host": "*",
                  "Operation": OPERATIONS[operation], "PermissionType": effect} for user, ((operation, kind, name), effect) in acls]
    assert fine(s.call("CreateAcls", Creations=creations))
    everything = {"ResourceTypeFilter": 1, "ResourceNameFilter": None, "PatternTypeFilter": 1, "PrincipalFilter": None, "HostFilter": None, "Operation": 1,
                  "PermissionType": 1}
    s.call("DescribeAcls", until=lambda r: sum(len(resource["Acls"]) for resource in r["Resources"]) == len(creations), **everything)


def record(broker, controller):
    s = Recorder(broker, ("admin", password_of("admin")))
    s.script = "setup"
    runs = [(case, *variant) for case in cases(prepare(s)) for variant in variants(case.needs)]
    runs = list(zip(USERS[1:len(runs) + 1], runs, strict=True))
    grant(s, [(user, acl) for user, (_, _, acls) in runs for acl in acls])
    for user, (case, variant, _) in runs:
        s.connect(controller if case.controller else broker, (user, password_of(user)))
        s.script = case.label
        request = {field: user if value == "$user" else value for field, value in case.request.items()}
        for version in (v for v in s.versions(case.api) if v in case.versions):
            response = s.call(case.api, version, case.until if variant == "allowed" else lambda _: True, **request)
            if case.api == "CreateTopics":  # Kafka draws an id also when it only validates
                response["Topics"] = [{**topic, "TopicId": NO_ID} for topic in response["Topics"]]
            if case.api == "ListConfigResources":  # Weir creates its own topics when it needs them
                response["ConfigResources"] = [r for r in response["ConfigResources"] if not r["ResourceName"].startswith("__weir_")]
            if case.opaque and variant == "allowed":
                response = {"Denials": list(error_codes(response) & DENIALS), "Closed": "Closed" in response}
            s.note(variant, case.api, version, response)
    s.connect(broker, ("admin", password_of("admin")))
    for script in SECURITY_SCRIPTS:
        s.script = script.__name__
        script(s)
    return s.facts


def record_kafka():
    with RealKafka(KAFKA) as kafka:
        host, port = kafka.bootstrap.split(":")
        return record(kafka.bootstrap, f"{host}:{int(port) + 1}")


def record_weir():
    with SecuredCluster(1, settings=WEIR, users=(), peer="weir") as weir:
        return record(weir.listener("CLIENT"), weir.listener("CONTROLLER"))


def differential_acls_test():
    with open(os.path.join(HERE, "../../broker/api/handlers.def")) as rows:
        served = set(re.findall(r"(?m)^HANDLER\((?!Weir|Sasl|\w+DelegationToken)(\w+)", rows.read()))
    without_case = served - {case.api for case in cases(dict.fromkeys(("t", "secret", "doomed")))}
    assert not without_case, f"add cases to differential/acl_cases.py: {without_case}"
    kafka = load(RECORDING) if "--recorded" in sys.argv else record_kafka()
    if "--record" in sys.argv:
        save(kafka, RECORDING)
    compare(kafka, record_weir(), INTENDED_WITH_ACLS)


if __name__ == "__main__":
    main([differential_acls_test])
