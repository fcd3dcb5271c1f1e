<?xml version="1.0" encoding="UTF-8"?>
<beans xmlns="http://www.springframework.org/schema/beans"
    xmlns:context="http://www.springframework.org/schema/context"
    xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
    xsi:schemaLocation="
      http://www.springframework.org/schema/beans http://www.springframework.org/schema/beans/spring-beans.xsd
      http://www.springframework.org/schema/context http://www.springframework.org/schema/context/spring-context.xsd">
  <!-- Makes Spring read the class file of each bean. -->
  <context:annotation-config/>

  <!-- The order is reversed, so Spring must find the parameters' names. -->
  <bean class="assent.AssentClient">
    <constructor-arg name="agents" value="#{systemEnvironment.CLOSED_ADDRESS}"/>
    <constructor-arg name="coordinators" value="#{systemEnvironment.ASSENT_COORDINATORS}"/>
  </bean>
</beans>
