/** The Spring Boot starter: one transaction manager for all data sources and persistence units. */
package assent.spring;
