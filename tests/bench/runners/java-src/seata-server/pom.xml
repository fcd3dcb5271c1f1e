<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>org.springframework.boot</groupId>
    <artifactId>spring-boot-starter-parent</artifactId>
    <version>2.7.17</version>
    <relativePath/>
  </parent>
  <groupId>assent.tests</groupId>
  <artifactId>seata-server</artifactId>
  <version>0</version>
  <description>Seata's server, on the Spring Boot that it was released with</description>

  <properties>
    <!-- LoopbackListener needs an extension point that Seata's own version of Netty lacks. -->
    <netty.version>4.1.128.Final</netty.version>
    <maven-dependency-plugin.version>3.11.0</maven-dependency-plugin.version>
  </properties>

  <dependencies>
    <!-- Without the clients of other registries, stores and log collectors. -->
    <dependency>
      <groupId>io.seata</groupId>
      <artifactId>seata-server</artifactId>
      <version>2.0.0</version>
      <exclusions>
        <exclusion><groupId>io.seata</groupId><artifactId>seata-config-all</artifactId></exclusion>
        <exclusion><groupId>io.seata</groupId><artifactId>seata-discovery-all</artifactId></exclusion>
        <exclusion><groupId>io.seata</groupId><artifactId>seata-serializer-all</artifactId></exclusion>
        <exclusion><groupId>io.seata</groupId><artifactId>seata-compressor-all</artifactId></exclusion>
        <exclusion><groupId>com.dameng</groupId><artifactId>*</artifactId></exclusion>
        <exclusion><groupId>com.h2database</groupId><artifactId>*</artifactId></exclusion>
        <exclusion><groupId>mysql</groupId><artifactId>*</artifactId></exclusion>
        <exclusion><groupId>org.postgresql</groupId><artifactId>*</artifactId></exclusion>
        <exclusion><groupId>org.rocksdb</groupId><artifactId>*</artifactId></exclusion>
        <exclusion><groupId>net.logstash.logback</groupId><artifactId>*</artifactId></exclusion>
        <exclusion><groupId>com.github.danielwegener</groupId><artifactId>*</artifactId></exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>io.seata</groupId>
      <artifactId>seata-serializer-seata</artifactId>
      <version>2.0.0</version>
    </dependency>
  </dependencies>
</project>
