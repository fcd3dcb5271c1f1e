/** Settings, SQL text and values. Nothing here does I/O. */
package assent.internal.values;
