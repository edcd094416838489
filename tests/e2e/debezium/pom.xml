<?xml version="1.0" encoding="UTF-8"?>
<!-- Debezium's connector for PostgreSQL, for debezium_test.py; tools/setup copies the class path to the cache. -->
<project>
  <modelVersion>4.0.0</modelVersion>
  <groupId>weir</groupId>
  <artifactId>e2e-debezium</artifactId>
  <version>1</version>
  <packaging>pom</packaging>
  <dependencies>
    <dependency><groupId>io.debezium</groupId><artifactId>debezium-connector-postgres</artifactId><version>3.8.0.Final</version></dependency>
  </dependencies>
</project>
