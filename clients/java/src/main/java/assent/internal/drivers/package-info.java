/** What is specific to JDBC drivers: their extensions and their errors. */
package assent.internal.drivers;
