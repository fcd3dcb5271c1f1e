/** Code for frameworks that is the same for both generations of the Jakarta APIs. */
package assent.internal.integrations;
