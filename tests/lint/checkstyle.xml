<?xml version="1.0"?>
<!DOCTYPE module PUBLIC "-//Checkstyle//DTD Checkstyle Configuration 1.3//EN" "configuration_1_3.dtd">
<!-- Only checks of the text: Debian 12's Checkstyle can't parse Java 17. javac's warnings cover the code. -->
<module name="Checker">
  <module name="FileTabCharacter"/>
  <module name="NewlineAtEndOfFile"/>
  <module name="FileLength">
    <property name="max" value="500"/>
  </module>
  <module name="LineLength">
    <property name="max" value="100"/>
    <property name="ignorePattern" value="^import "/>
  </module>
  <module name="RegexpSingleline">
    <property name="format" value="\s$"/>
    <property name="message" value="Trailing space."/>
  </module>
  <module name="RegexpSingleline">
    <property name="format" value="^import .*\*;"/>
    <property name="message" value="Import each name."/>
  </module>
  <module name="RegexpSingleline">
    <property name="format" value="^\s*(if|for|while) \(.*\) (return|throw|break|continue)\b"/>
    <property name="message" value="Use braces."/>
  </module>
</module>
