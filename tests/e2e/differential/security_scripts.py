"""What a super user sends to the APIs for ACLs, SCRAM credentials and quotas, with good and bad input. The recorder's `call` repeats a
description until it shows the change: Kafka's broker learns of it after the response."""
from scripts import fine


def acls(s):
    acl = {"ResourceType": 2, "ResourceName": "acl", "ResourcePatternType": 3, "Principal": "User:x", "Host": "*", "Operation": 3, "PermissionType": 3}
    good = [acl, acl, {**acl, "ResourceName": "ac", "ResourcePatternType": 4}, {**acl, "ResourceName": "*", "Operation": 2, "PermissionType": 2},
            {**acl, "ResourceType": 3, "Host": "10.0.0.1"}, {**acl, "ResourceType": 7, "Operation": 14}]
    s.ask_all("good", "CreateAcls", Creations=good)
    for label, changes in {"any type": {"ResourceType": 1}, "unknown type": {"ResourceType": 0}, "no such type": {"ResourceType": 99},
                           "match": {"ResourcePatternType": 2}, "any operation": {"Operation": 1}, "unknown operation": {"Operation": 0},
                           "any permission": {"PermissionType": 1}, "no name": {"ResourceName": ""}, "other cluster": {"ResourceType": 4},
                           "no colon": {"Principal": "x"}, "group": {"Principal": "Group:x"}, "no host": {"Principal": "User:y", "Host": ""}}.items():
        s.ask(label, "CreateAcls", Creations=[{**acl, **changes}, acl])
    for host in "10.0.0.0/8", "10.1.2.3/8", "0.0.0.0/0", "2001:db8::/32", "10.0.0.0/33", "10.0.0.0/", "10/8", "::/129", "::ffff:10.0.0.0/104":
        s.ask(f"range {host}", "CreateAcls", Creations=[{**acl, "Principal": "User:y", "Host": host}, acl])
    s.ask("nothing", "CreateAcls")

    of_x = {"ResourceTypeFilter": 1, "ResourceNameFilter": None, "PatternTypeFilter": 1, "PrincipalFilter": "User:x", "HostFilter": None,
            "Operation": 1, "PermissionType": 1}
    s.call("DescribeAcls", until=lambda r: len(r["Resources"]) == 5, **of_x)
    s.ask_all("all", "DescribeAcls", **of_x)
    bad = {"unknown type": {"ResourceTypeFilter": 0}, "unknown pattern": {"PatternTypeFilter": 0}, "unknown operation": {"Operation": 0},
           "no such permission": {"PermissionType": 9}}
    for label, changes in {"by name": {"ResourceNameFilter": "acl"}, "match": {"ResourceNameFilter": "acl", "PatternTypeFilter": 2},
                           "match all": {"PatternTypeFilter": 2}, "prefixed": {"PatternTypeFilter": 4}, "by host": {"HostFilter": "*"},
                           "by operation": {"Operation": 3}, "denials": {"PermissionType": 2}, "empty name": {"ResourceNameFilter": ""}, **bad}.items():
        s.ask(label, "DescribeAcls", **{**of_x, **changes})
    for label, changes in bad.items():
        s.ask(label, "DeleteAcls", Filters=[{**of_x, **changes}])
    s.ask("overlapping", "DeleteAcls", Filters=[{**of_x, "ResourceTypeFilter": 3}, {**of_x, "HostFilter": "10.0.0.1"}])
    s.ask_all("all", "DeleteAcls", Filters=[of_x])


def scram(s):
    user = {"Name": "x", "Mechanism": 1, "Iterations": 4096, "Salt": b"salt", "SaltedPassword": b"p" * 32}
    s.ask("good", "AlterUserScramCredentials", Upsertions=[user, {**user, "Name": "y", "Mechanism": 2, "Iterations": 16384}])
    for label, changes in {"no name": {"Name": ""}, "no mechanism": {"Mechanism": 0}, "no such mechanism": {"Mechanism": 3},
                           "few iterations": {"Iterations": 4095}, "many iterations": {"Iterations": 16385}, "no salt": {"Salt": b""},
                           "no password": {"SaltedPassword": b""}}.items():
        s.ask(label, "AlterUserScramCredentials", Upsertions=[{**user, "Name": label, **changes}, user])
    deletion = {"Name": "x", "Mechanism": 1}
    s.ask("twice", "AlterUserScramCredentials", Upsertions=[user, user])
    s.ask("both mechanisms", "AlterUserScramCredentials", Upsertions=[{**user, "Name": "z"}, {**user, "Name": "z", "Mechanism": 2}])
    s.ask("set and delete", "AlterUserScramCredentials", Upsertions=[user], Deletions=[deletion])
    for label, changes in {"other mechanism": {"Mechanism": 2}, "no such mechanism": {"Mechanism": 3}, "no name": {"Name": ""}}.items():
        s.ask("delete " + label, "AlterUserScramCredentials", Deletions=[{**deletion, **changes}])
    s.ask("both", "DescribeUserScramCredentials", until=fine, Users=[{"Name": "x"}, {"Name": "y"}])
    s.ask("bad", "DescribeUserScramCredentials", Users=[{"Name": name} for name in ("x", "x", "none", "")])
    s.ask("delete", "AlterUserScramCredentials", Deletions=[deletion])
    s.ask("deleted", "DescribeUserScramCredentials", until=lambda r: not fine(r), Users=[{"Name": "x"}])


def quotas(s):
    def entry(entity, *ops):
        return {"Entity": [{"EntityType": kind, "EntityName": name} for kind, name in entity],
                "Ops": [{"Key": key, "Value": value or 0.0, "Remove": value is None} for key, value in ops]}

    x, address, rate = [("user", "x")], [("ip", "192.0.2.1")], ("producer_byte_rate", 1e9)
    s.ask_all("good", "AlterClientQuotas", Entries=[
        entry(x, rate, ("request_percentage", 12.5), ("controller_mutation_rate", 0.5)), entry([("user", None)], rate),
        entry([*x, ("client-id", None)], ("consumer_byte_rate", 1e9)), entry([("client-id", "c")], rate), entry(address, ("connection_creation_rate", 5))])
    for label, entries in {
            "no entity": [entry([], rate)], "other type": [entry([("group", "g")], rate)], "empty name": [entry([("user", "")], rate)],
            "type twice": [entry([*x, ("user", "y")], rate)], "entity twice": [entry(x, rate), entry(x, rate)], "key twice": [entry(x, rate, rate)],
            "address and user": [entry([*x, *address], rate)], "bad address": [entry([("ip", "a b")], ("connection_creation_rate", 5))],
            "key of a user": [entry(address, rate)], "key of an address": [entry(x, ("connection_creation_rate", 5))], "other key": [entry(x, ("k", 1))],
            "remove other key": [entry(x, ("k", None))], "negative": [entry(x, (rate[0], -1))], "zero": [entry(x, (rate[0], 0))],
            "fraction": [entry(x, (rate[0], 1.5))], "too large": [entry(x, (rate[0], 1e20))], "no change": [entry(x)]}.items():
        s.ask(label, "AlterClientQuotas", Entries=entries, ValidateOnly=True)
    s.call("DescribeClientQuotas", until=lambda r: len(r["Entries"]) == 5)
    for label, components in {
            "all": [], "user": [("user", 0, "x")], "default user": [("user", 1, None)], "any user": [("user", 2, None)], "address": [("ip", 2, None)],
            "pair": [("user", 0, "x"), ("client-id", 1, None)], "type twice": [("user", 2, None)] * 2, "other type": [("group", 2, None)],
            "no type": [("", 2, None)], "no name": [("user", 0, None)], "needless name": [("user", 1, "x")], "bad match": [("user", 9, None)],
            "address and user": [("user", 2, None), ("ip", 2, None)]}.items():
        for strict in False, True:
            s.ask(f"{label}{', strict' * strict}", "DescribeClientQuotas", Strict=strict,
                  Components=[dict(zip(("EntityType", "MatchType", "Match"), c, strict=True)) for c in components])
    s.ask("remove", "AlterClientQuotas", Entries=[entry([("user", None)], (rate[0], None))])
    s.ask("removed", "DescribeClientQuotas", until=lambda r: len(r["Entries"]) == 4)


SECURITY_SCRIPTS = [acls, scram, quotas]
