<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.castellan</groupId>
    <artifactId>castellan-modules</artifactId>
    <version>0.6.0</version>
  </parent>

  <artifactId>castellan-amqp</artifactId>
  <name>Castellan: the AMQP server</name>

  <dependencies>
    <dependency>
      <groupId>io.castellan</groupId>
      <artifactId>castellan-common</artifactId>
      <version>${project.version}</version>
    </dependency>
    <dependency>
      <groupId>io.castellan</groupId>
      <artifactId>castellan-clients</artifactId>
      <version>${project.version}</version>
    </dependency>
    <dependency>
      <groupId>io.castellan</groupId>
      <artifactId>castellan-amqp-protocol</artifactId>
      <version>${project.version}</version>
    </dependency>
    <dependency>
      <groupId>io.netty</groupId>
      <artifactId>netty-codec-haproxy</artifactId>
    </dependency>
    <dependency>
      <groupId>com.fasterxml.jackson.core</groupId>
      <artifactId>jackson-databind</artifactId>
    </dependency>
    <dependency>
      <groupId>io.castellan</groupId>
      <artifactId>castellan-common</artifactId>
      <version>${project.version}</version>
      <type>test-jar</type>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>com.rabbitmq</groupId>
      <artifactId>amqp-client</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>
</project>
