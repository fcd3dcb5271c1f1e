// Package values holds the errors that all layers return.
package values

import (
	"errors"
	"fmt"
)

// These are exported by package assent.
var (
	ErrInvalid = errors.New("assent: invalid call")
	ErrTxDone  = errors.New("assent: the transaction has ended and accepts no more work")
)

// Invalid returns an error that matches ErrInvalid.
func Invalid(format string, arguments ...any) error {
	return fmt.Errorf("%w: %s", ErrInvalid, fmt.Sprintf(format, arguments...))
}
