/** Driver-specific code: the extensions and errors of JDBC drivers. */
package assent.internal.drivers;
