"""Sends requests to one broker, and keeps the responses in a form in which those of two brokers can be compared."""
import struct
import time

from schemas import NO_ID, Codec, schema
from wire import API_VERSIONS, Closed, Conn, R, W, api_versions

# A broker that is starting, creating a topic or loading a coordinator says so; the request is then repeated.
TRANSIENT = {5, 6, 14, 15, 16, 51}
# Fields whose values are up to the broker: only whether they are set is compared.
FREE = {"ClusterId", "Port", "ProducerId", "SessionId", "LogAppendTimeMs", "TransactionStartTimeMs", "LastTimestamp", "TotalBytes",
        "UsableBytes", "LogDir", "Documentation", "FinalizedFeaturesEpoch", "EndpointInformationEpoch", "LastFetchTimestamp",
        "LastCaughtUpTimestamp"}
# Prose is not compared.
PROSE = {"ErrorMessage", "BatchIndexErrorMessage", "AcknowledgeErrorMessage", "PartitionErrorMessage", "StatusDetail"}
# The fields by which the elements of a list are matched, since the order of most lists has no meaning.
KEYS = ("Name", "Topic", "TopicName", "TopicId", "ResourceType", "ResourceName", "GroupId", "TransactionalId", "Key", "ApiKey",
        "SubtopologyId", "MemberId", "PartitionIndex", "Partition", "PartitionId", "Index", "Feature", "StatusCode", "PatternType", "Principal",
        "Operation", "User", "Mechanism", "EntityType")


def error_codes(value):
    if isinstance(value, list):
        return {code for item in value for code in error_codes(item)}
    if not isinstance(value, dict):
        return set()
    return {v for k, v in value.items() if k.endswith("ErrorCode")} | error_codes(list(value.values()))


def batch_headers(records):
    """Base offset, attributes, last offset delta, producer epoch, base sequence and record count of each batch."""
    headers, at = [], 0
    while at + 61 <= len(records):
        headers.append(struct.unpack_from(">q13xhi24xhii", records, at))
        at += 12 + struct.unpack_from(">i", records, at + 8)[0]
    return str(headers)


class Recorder:
    def __init__(self, address, login=None):
        self.connection = None
        self.connect(address, login)
        self.ranges = api_versions(self.connection)[1]
        self.facts = {}  # (API, label, version, path): value
        self.aliases = {NO_ID: "no id"}
        self.script = ""

    def connect(self, address, login=None):
        """`login`: a user and a password, for SASL/PLAIN."""
        if self.connection:
            self.connection.s.close()
        self.address, self.login, self.connection = address, login, Conn(address, 60)
        if login:
            assert self.send("SaslHandshake", 1, {"Mechanism": "PLAIN"})["ErrorCode"] == 0
            assert self.send("SaslAuthenticate", 2, {"AuthBytes": "\0".join(("", *login)).encode()})["ErrorCode"] == 0

    def versions(self, api, low=0):
        """The stable versions of Kafka's schema."""
        request = schema(api + "Request")
        first, _, last = request["validVersions"].partition("-")
        return range(max(low, int(first)), int(last or first) + 1 - bool(request.get("latestVersionUnstable")))

    def alias(self, value, name):
        """Stands for an id that each broker chooses for itself."""
        self.aliases.setdefault(value, name)
        return value

    def send(self, api, version, request):
        codec, key = Codec(api + "Request", version), schema(api + "Request")["apiKey"]
        frame = W().i16(key).i16(version).i32(1).str("differential").raw(b"\0" * codec.flexible).raw(codec.encode(request)).done()
        try:
            self.connection.s.sendall(struct.pack(">i", len(frame)) + frame)
            reader = R(self.connection.recv()[1], codec.flexible)
        except Closed:
            self.connect(self.address, self.login)
            return {"Closed": True}
        if key != API_VERSIONS:
            reader.tags()
        return Codec(api + "Response", version).decode(reader)

    def call(self, api, version=None, until=None, **request):
        """The response, after repeating the request for up to 20 s until it is final and `until` accepts it."""
        deadline = time.monotonic() + 20
        while True:
            response = self.send(api, self.versions(api)[-1] if version is None else version, request)
            if time.monotonic() > deadline or (until(response) if until else not error_codes(response) & TRANSIENT):
                return response
            time.sleep(0.05)

    def ask(self, label, api, version=None, until=None, **request):
        """call() and note()."""
        return self.note(label, api, version, self.call(api, version, until, **request))

    def ask_all(self, label, api, low=0, **request):
        """ask() in every version from `low` on."""
        for version in self.versions(api, low):
            self.ask(label, api, version, **request)

    def note(self, label, api, version, response):
        place = api, f"{self.script}: {label}", self.versions(api)[-1] if version is None else version
        self.facts.update({(*place, path): value for path, value in self.flatten("", response)})
        return response

    def flatten(self, path, value):
        name = path.rpartition(".")[2]
        if name in PROSE:
            return
        if isinstance(value, dict):
            for field, inner in value.items():
                yield from self.flatten(f"{path}.{field}".lstrip("."), inner)
        elif value and isinstance(value, list) and isinstance(value[0], dict):
            seen = []
            for item in value:
                key = ",".join(str(self.aliases.get(item[k], item[k])) for k in KEYS if k in item)
                key += ",".join(sorted(f"{part['EntityType']}={part['EntityName']}" for part in item.get("Entity", [])))
                element = f"{path}[{key}{'+' * seen.count(key)}]"
                seen.append(key)
                yield element, "present"
                yield from self.flatten(element, item)
        elif name in FREE:
            yield path, value if value in (None, -1, "") or (name == "SessionId" and value == 0) else "set"
        elif name == "Records" and value:
            yield path, batch_headers(value)
        else:
            yield path, sorted(value) if isinstance(value, list) else self.aliases.get(value, value)
