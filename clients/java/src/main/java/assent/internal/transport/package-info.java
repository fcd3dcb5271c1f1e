/** Calls to coordinators and agents: transports, routing and retries. */
package assent.internal.transport;
