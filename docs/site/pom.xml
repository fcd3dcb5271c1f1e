<?xml version="1.0" encoding="UTF-8"?>
<!-- One Javadoc for the client and the starter. Neither is installed. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>assent</groupId>
  <artifactId>assent-site</artifactId>
  <version>0</version>
  <packaging>pom</packaging>

  <modules>
    <module>../../clients/java</module>
    <module>../../clients/java/spring-boot-starter</module>
  </modules>

  <build>
    <directory>${assent.target}</directory>
    <plugins>
      <plugin>
        <artifactId>maven-javadoc-plugin</artifactId>
        <version>3.12.0</version>
        <configuration>
          <doctitle>Assent Java API</doctitle>
          <windowtitle>Assent Java API</windowtitle>
          <bottom>Apache License 2.0</bottom>
          <encoding>UTF-8</encoding>
          <excludePackageNames>assent.internal:assent.internal.*:assent.v1</excludePackageNames>
          <doclint>none</doclint>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>
