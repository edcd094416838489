"""Reading files from SeaweedFS, a real S3 server."""
from backup_s3_test import s3, seaweed
from file_reads_test import files, written_files_read_back
from harness import Cluster, main
from sql_steps import select, weir


def file_reads_in_s3():
    with seaweed(), Cluster(1) as cluster:
        written_files_read_back(cluster, "s3://vault/lake")
        for name in ("one.csv", "one.csv.old"):
            assert s3("PUT", "/" + name, "-H", "Content-Type: text/csv", "--data-binary", "1") is not None
        assert select(cluster, files("t", "n INT", "s3a://vault/one.csv", "csv") + "SELECT * FROM t") == [{"n": 1}]
        said = weir(cluster, "sql", "-e", files("t", "n INT", "s3://vault/one", "csv") + "SELECT * FROM t", check=False).stdout
        assert "no such object" in said, said


if __name__ == "__main__":
    main([file_reads_in_s3])
