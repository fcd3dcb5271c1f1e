/** The implementation; not a stable API. Each subpackage is a layer; see LayersTest. */
package assent.internal;
