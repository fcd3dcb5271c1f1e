/** Settings, SQL text and values. */
package assent.internal.values;
