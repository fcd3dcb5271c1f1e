/** JTA for the jakarta.transaction API. The build derives the other API's package from these files. */
package assent.jakarta;
