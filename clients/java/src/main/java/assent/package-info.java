/** The Assent client. Start at {@link assent.AssentClient} and {@link assent.AssentDataSource}. */
package assent;
