/** JTA and servlets for the jakarta APIs. The build generates both packages from one source. */
package assent.jakarta;
