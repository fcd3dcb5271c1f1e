// Package methodtest lets tests find the methods that a type has only through an embedded nil interface.
package methodtest

import "reflect"

// Missing calls every method of the interface I with zero values, and returns the names of those that panic.
func Missing[I any](implementation I) (names []string) {
	value := reflect.ValueOf(&implementation).Elem()
	for i := 0; i < value.NumMethod(); i++ {
		if panics(value.Method(i)) {
			names = append(names, value.Type().Method(i).Name)
		}
	}
	return names
}

func panics(method reflect.Value) (panicked bool) {
	args := make([]reflect.Value, method.Type().NumIn())
	for i := range args {
		args[i] = reflect.Zero(method.Type().In(i))
	}
	if method.Type().IsVariadic() {
		args = args[:len(args)-1]
	}
	defer func() { panicked = recover() != nil }()
	method.Call(args)
	return false
}
