// Package assentv1 holds the generated gRPC stubs of the coordinators and agents.
package assentv1
