/**
 * The implementation; not a stable API. Each subpackage uses only those before it: rpc, sql,
 * branch, tx, jdbc.
 */
package assent.internal;
