/** The JDBC objects that applications receive. They route each call to the thread's branch. */
package assent.internal.api;
