"""Where Weir's responses differ from those of Kafka 4.4.0: a pattern for "API script: label vN path", and the reason."""
INTENDED = [
    # What Weir does not have (docs/reference/compatibility.md).
    (r"^DescribeConfigs .*Configs\[remote\.copy\.[a-z.]+\]$", "Records are uploaded as soon as they fill an object."),
    (r"^DescribeConfigs .*Configs\[\w+\.assignment\.interval\.ms\]$", "Assignments are computed at once."),
    (r"^DescribeConfigs .*Configs\[streams\.(assignor\.name|rack\.aware\.assignment\.tags)\]$", "There is one assignor of tasks, and it ignores racks."),
    (r"^DescribeConfigs .*Configs\[max\.decompressed\.message\.bytes\]$", "The limit is fixed."),
    (r"^DescribeConfigs .*Synonyms\[(log\.(flush|preallocate)|compression\.lz4)", "These broker keys have no effect."),
    (r"^ApiVersions .*ApiKeys\[9[34]\]$", "No descriptions of topologies, and controllers do not register."),
    (r"^StreamsGroupHeartbeat streams_groups: static ", "No static members in streams groups."),
    (r"^StreamsGroupHeartbeat .* AcceptableRecoveryLag$", "No warm-up tasks."),
    # Weir's own settings and defaults.
    (r"^DescribeConfigs .*Configs\[weir\.", "Weir's own keys."),
    (r"^ApiVersions .*Features\[weir\.version\]", "Weir's own feature."),
    (r"^DescribeConfigs .*\[min\.insync\.replicas\]\.(Config)?Source$", "Kafka copies it to the metadata for eligible leader replicas; Weir's work without that."),
    # Invalid requests, which fail either way, or which Weir understands.
    (r"^(IncrementalAlterConfigs configs: bad operation|Produce records: unknown codec) .*ErrorCode$", "Kafka says UNKNOWN_SERVER_ERROR."),
    (r"^Produce records: (cut off|magic 1) .*ErrorCode$", "Weir's errors are more specific than INVALID_RECORD."),
    (r"^Produce topic_rules: append time ", "A producer must not claim that the broker set the time."),
    (r"^Fetch topic_rules: zstd v9 ", "KIP-110: the client could not decompress the records that Kafka sends."),
    (r"^Metadata topics: by id v1[01] ", "These versions have the field, but Kafka serves it only from version 12."),
    (r"^DescribeQuorum cluster: other topic ", "The error is the response's rather than the partition's."),
    (r"^(DeleteTopics topics|ListOffsets records): twice .*\+\]$", "What is named twice gets its error twice."),
    (r"^ShareAcknowledge share_groups: again .*ErrorCode$", "Records that were never delivered are not held: INVALID_RECORD_STATE."),
    # Values that clients do not rely on.
    (r"^Produce records: (too large|bad checksum|cut off|magic 1) .*LogStartOffset$", "Weir adds it to every error of the log."),
    (r"^Produce topic_rules: duplicate .*LogAppendTimeMs$", "The topic has CreateTime, so there is no such time."),
    (r"^Fetch records: no (topic|partition) .*AbortedTransactions$", "Null, as with any other error."),
    (r"^(Consumer|Share|Streams)Group(Heartbeat|Describe) .*\b(Member|Group|Assignment)Epoch$", "Epochs start at 1 instead of 2."),
    (r"^ShareFetch share_isolation: .*(Records|FirstOffset)$", "Weir skips a marker before the first record; Kafka leaves that to the client."),
    (r"^DescribeShareGroupOffsets .*LeaderEpoch$", "No leader has read the offset yet."),
]

# The same for differential_acls_test.py, where the pattern is for "API case: user vN path".
INTENDED_WITH_ACLS = [
    (r"^AlterShareGroupOffsets .* Responses\[(secret|t),(id of \w+|no id)\]$", "Kafka gives the id of a denied topic, which shows that it exists."),
    # Differences that do not depend on the ACLs.
    (r"^Fetch .* v1[3-9] Responses\[b.*AbortedTransactions$", "For an unknown topic id: null, as with other errors."),
    (r"^AlterConfigs .*Responses\[4,\]\.ErrorCode$", "Kafka needs a min.insync.replicas for the whole cluster."),
    (r"^DescribeConfigs secret: .*(ReadOnly|Synonyms\[ssl\.key\.password\+\])$", "The key is read-only, and its default is listed."),
    (r"^CreateTopics .*Configs\[(remote\.(log|copy)\.|max\.decompressed\.|weir\.|min\.insync\.replicas\]\.ConfigSource)", "As in DescribeConfigs above."),
    (r"^(Consumer|Share|Streams)Group(Heartbeat|Describe) .*\b(Member|Group|Assignment)Epoch$", "Epochs start at 1 instead of 2."),
    (r"^DescribeShareGroupOffsets .*LeaderEpoch$", "No leader has read the offset yet."),
    (r"^StreamsGroupHeartbeat .* AcceptableRecoveryLag$", "No warm-up tasks."),
    (r"^ApiVersions .*ApiKeys\[9[34]\]$", "As above."),
    (r"^CreateAcls acls: no host ", "Like Kafka 4.3, Weir takes an empty host, so that such ACLs can be mirrored and restored."),
    # Invalid requests, for which Weir has a clear error.
    (r"^(Create|Describe|Delete)Acls acls: unknown ", "Kafka closes the connection."),
    (r"^CreateAcls acls: (any \w+|match) .*ErrorCode$", "Kafka fails the whole request with UNKNOWN_SERVER_ERROR."),
    (r"^DescribeAcls acls: no such permission .*ErrorCode$", "Kafka finds nothing."),
    (r"^AlterUserScramCredentials scram: no password .*ErrorCode$", "Kafka says UNKNOWN_SERVER_ERROR."),
]
