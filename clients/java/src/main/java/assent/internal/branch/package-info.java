/** Branches on the application's own connections (docs/internals/protocols.md 5). */
package assent.internal.branch;
