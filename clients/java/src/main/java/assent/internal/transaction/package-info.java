/** Transactions and joins, from their start to their outcome. */
package assent.internal.transaction;
