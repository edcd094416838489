"""`weir mirror check`, and what follows a mirror's source besides the records. Each side is one node."""
import json

import wire
from harness import WEIR, Cluster, main, run, wait_for
from registry_test import call, schema

TOKEN = "token-of-the-catalog-test"
SECURED = {"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users": "User:ANONYMOUS",
           "weir.http.token": TOKEN, "offsets.topic.num.partitions": 2, "share.coordinator.state.topic.num.partitions": 1}


def weir(cluster, words, **options):
    return run([WEIR, *words.split(), "-b", cluster.bootstrap], **options)


def json_of(done):
    return json.loads(next(line for line in done.stdout.splitlines() if line.startswith("{")))


def commit(cluster, group, topic, offset, metadata=""):
    body = wire.W().str(group).i32(-1).str("").i64(-1).i32(1).str(topic).i32(1).i32(0).i64(offset).str(metadata).done()
    with wire.Conn(cluster.bootstrap) as c:
        wire.find_coordinator(c, group)
        wait_for("the commit", 60, lambda: c.call(wire.OFFSET_COMMIT, 2, body).d.endswith(b"\0\0"))


def committed(cluster, group, topic):
    with wire.Conn(cluster.bootstrap) as c:
        r = c.call(wire.OFFSET_FETCH, 1, wire.W().str(group).i32(1).str(topic).i32(1).i32(0).done())
        *_, offset, metadata, error = r.i32(), r.str(), r.i32(), r.i32(), r.i64(), r.str(), r.i16()
        return None if error else (offset, metadata or "")


def registry(cluster, path, method="GET", body=None):
    login = {"Authorization": f"Bearer {TOKEN}"}
    return wait_for("the registry", 60, lambda: (reply := call(cluster.http(1) + path, method, body, login))[0] != 503 and reply)[1]


def shows(cluster, words, *texts, without=()):
    def poll():
        done = weir(cluster, words, check=False)
        return all(text in done.stdout for text in texts) and not any(text in done.stdout for text in without)
    wait_for(f"`weir {words}` with {texts}, without {without}", 60, poll, every=0.2)


def acl_topics(cluster, user):
    acls = json.loads(weir(cluster, "acl ls --json").stdout)
    return sorted(acl["resource_name"] for acl in acls if acl["principal"] == f"User:{user}")


def fill(source, local):
    for topic in ("a", "b", "gone", "taken"):
        weir(source, f"topic create {topic} -p 1")
        weir(source, f"produce {topic}", input="x\n" * 10)
    weir(local, "topic create taken")
    for group, topic, offset in (("reset", "a", 7), ("reader", "a", 2), ("beyond", "a", 99), ("deleted", "a", 1), ("kept", "gone", 4)):
        commit(source, group, topic, offset, "stream time")
    for cluster, user in ((source, "alice"), (local, "carol")):
        weir(cluster, f"acl allow {user} -t a -o Read")
        weir(cluster, f"quota set --user {user} --produce 1MiB")
    for words in ("acl allow dave -t * -o Read", "acl allow erin --cluster -o Alter"):
        weir(source, words)
    weir(source, "config set group reset consumer.session.timeout.ms=50001")
    registry(source, "/subjects/part/versions", "POST", schema(1))
    registry(source, "/config/a-value", "PUT", {"compatibility": "NONE"})
    registry(source, "/subjects/a-value/versions", "POST", schema(2))
    registry(source, "/subjects/a-value/versions", "POST",
             {"schema": '{"type":"array","items":"F"}', "references": [{"name": "F", "subject": "part", "version": 1}]})
    registry(source, "/subjects/a-value/versions/1", "DELETE")


def check_first(source, local):
    done = weir(local, f"mirror check --from {source.bootstrap} --json", check=False)
    report = json_of(done)
    assert done.returncode == 1 and [n["subject"] for n in report["notes"] if n["level"] == "blocks"] == ["taken"], report
    assert (len(report["groups"]), report["acls"], report["quotas"], report["schemas"]) == (5, 3, 1, 3), report
    alone = weir(source, f"mirror check --from {source.bootstrap} --topics a*,typo").stdout
    assert "retention.ms=-1" in alone and "`typo` matches no topic" in alone, alone
    assert "typo" not in weir(source, "topic ls").stdout


def follow_changes(source, local):
    weir(local, "acl rm dave --yes")
    local.kill(1)
    local.start(1)
    commit(local, "reader", "a", 6)
    commit(source, "reader", "a", 3)
    for words in ("topic delete gone --yes", "group delete deleted --yes", "topic create another", "topic add-partitions b --to 2 --yes",
                  "config set topic a max.message.bytes=54321", "acl rm alice --yes"):
        weir(source, words)
    commit(source, "reset", "a", 1)
    assert registry(local, "/subjects/own/versions", "POST", schema(8))["id"] > 1000
    registry(source, "/subjects/b-value/versions", "POST", schema(9))
    wait_for("the groups", 60, lambda: [committed(local, group, "a") for group in ("reset", "deleted")] == [(1, ""), (-1, "")])
    assert (committed(local, "reader", "a")[0], committed(local, "kept", "gone")[0]) == (6, 4)
    wait_for("the new schema", 60, lambda: registry(local, "/schemas/ids/4") == schema(9))
    shows(local, "config describe topic a --json", "54321")
    shows(local, "topic ls", "another", "gone")
    shows(local, "topic describe b", "2 partitions")
    shows(local, "acl ls", "carol", without=["alice"])
    assert acl_topics(local, "dave") == ["another"], "a removal was undone, or a later topic lacks its ACL"
    shows(local, "mirror status m --json", "has read the copy", "The source has deleted gone", '"problems":[]', '"ready":false')


def test_the_catalog_follows():
    with Cluster(1, settings={**SECURED, "log.retention.hours": -1}) as source, Cluster(1, settings=SECURED) as local:
        fill(source, local)
        check_first(source, local)
        said = weir(local, f"mirror start m --from {source.bootstrap} --topics a*,b,gone").stdout
        assert all(name in said for name in ("User:dave", "User:erin", "user=alice")), said
        assert [acl_topics(local, user) for user in ("alice", "dave", "erin")] == [["a"], ["a", "b", "gone"], []]
        for group, topic, offset in (("reset", "a", 7), ("beyond", "a", 10), ("deleted", "a", 1), ("kept", "gone", 4)):
            wait_for(group, 60, lambda g=group, t=topic, o=offset: committed(local, g, t) == (o, "stream time"))
        for path in ("/schemas", "/schemas?deleted=true", "/config/a-value", "/mode/a-value"):
            wait_for(path, 60, lambda path=path: registry(local, path) == registry(source, path))
        shows(local, "quota ls", "carol", without=["alice"])
        shows(local, "config describe group reset --json", "50001")
        shows(local, "config describe topic a --json", "retention.ms", '"-1"')
        follow_changes(source, local)

        both = json_of(weir(local, "mirror cutover m --json --dry-run", check=False))["objections"]
        assert [objection["option"] for objection in both] == ["", "--accept contested-groups"], both
        for options in ("--dry-run", "--quiet-for 200ms", "--quiet-for 200ms"):
            refused = weir(local, f"mirror cutover m --topics a --json {options}", check=False)
            assert [objection["option"] for objection in json_of(refused)["objections"]] == ["--accept contested-groups"], refused.stdout
        weir(local, "group delete reader --yes")
        assert "Make these topics writable here" in weir(local, "mirror cutover m --topics a --dry-run").stdout
        shows(local, "config describe topic a --json", "mirror:m")
        weir(local, "mirror cutover m --topics a --quiet-for 1s")
        assert committed(local, "reader", "a")[0] == 3
        weir(source, "config set topic a max.message.bytes=65432")
        weir(source, "config set topic b max.message.bytes=65432")
        commit(source, "reset", "a", 9)
        commit(source, "reset", "b", 9)
        wait_for("another round", 60, lambda: committed(local, "reset", "b") == (9, ""))
        shows(local, "config describe topic b --json", "65432")
        assert committed(local, "reset", "a")[0] == 1
        shows(local, "mirror status m --json", "Group reset has committed offset 9 of a-0 at the source")
        assert "Group reset" in weir(local, "mirror verify m --topics a", check=False).stdout
        assert "54321" in weir(local, "config describe topic a --json").stdout
        assert "id" in registry(local, "/subjects/a-value/versions", "POST", schema(10))

        weir(local, "topic create a-new -p 1")
        weir(source, "acl allow * -t a- --prefix -o Read")
        refused = weir(local, "mirror back m --topics a-new --quiet-for 200ms", check=False)
        assert refused.returncode == 1 and "--allow-public" in refused.stdout and "a-new" not in weir(source, "topic ls").stdout, refused.stdout


if __name__ == "__main__":
    main([test_the_catalog_follows])
