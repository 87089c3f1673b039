<?xml version="1.0" encoding="UTF-8"?>
<!-- Lists the jars of Error Prone and NullAway for .ci/error-prone, which passes the versions of pom.xml. That file is not the
     parent, because its managed dependencies would replace those of Error Prone. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>io.castellan</groupId>
  <artifactId>error-prone-jars</artifactId>
  <version>1</version>
  <packaging>pom</packaging>

  <dependencies>
    <dependency>
      <groupId>com.google.errorprone</groupId>
      <artifactId>error_prone_core</artifactId>
      <version>${error-prone.version}</version>
    </dependency>
    <dependency>
      <groupId>com.uber.nullaway</groupId>
      <artifactId>nullaway</artifactId>
      <version>${nullaway.version}</version>
    </dependency>
  </dependencies>

  <build>
    <defaultGoal>org.apache.maven.plugins:maven-dependency-plugin:3.11.0:build-classpath</defaultGoal>
  </build>
</project>
