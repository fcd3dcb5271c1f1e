// Package vectors reads the test vectors that all clients share.
package vectors

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
)

// Decode reads a file of tests/clients/vectors. It skips the test if the module is outside its repository.
func Decode[T any](t *testing.T, name string) (content T) {
	t.Helper()
	data, err := os.ReadFile(filepath.Join(clientTests(t), "vectors", name))
	if err == nil {
		err = json.Unmarshal(data, &content)
	}
	if err != nil {
		t.Fatalf("%s: %v", name, err)
	}
	return content
}

// Read is Decode for a list, which must not be empty.
func Read[T any](t *testing.T, name string) []T {
	t.Helper()
	all := Decode[[]T](t, name)
	if len(all) == 0 {
		t.Fatalf("%s has no vectors", name)
	}
	return all
}

func clientTests(t *testing.T) string {
	directory, err := os.Getwd()
	if err != nil {
		t.Fatal(err)
	}
	for ; directory != filepath.Dir(directory); directory = filepath.Dir(directory) {
		path := filepath.Join(directory, "tests", "clients")
		if _, err := os.Stat(path); err == nil {
			return path
		}
	}
	t.Skip("the vectors are not distributed with the module")
	return ""
}

// DatabaseError is an error in a vector.
type DatabaseError struct{ Code, Message string }

// OfDriver returns the error in the shape of its database's driver.
func (e DatabaseError) OfDriver() error {
	errno, state, both := strings.Cut(e.Code, "/")
	if number, err := strconv.ParseUint(errno, 10, 16); err == nil && number > 0 && (both || len(errno) == 4) {
		mysql := &MySQLError{error: errors.New(e.Message), Number: uint16(number)}
		copy(mysql.SQLState[:], state)
		return mysql
	}
	return stateError{errors.New(e.Message), e.Code}
}

// MySQLError has the name and the code fields of go-sql-driver's error.
type MySQLError struct {
	error
	Number   uint16
	SQLState [5]byte
}

type stateError struct {
	error
	state string
}

func (e stateError) SQLState() string { return e.state }
