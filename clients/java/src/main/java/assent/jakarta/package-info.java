/**
 * JTA for the jakarta.transaction API. The build generates both JTA packages from one source.
 */
package assent.jakarta;
