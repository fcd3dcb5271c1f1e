package assent

import (
	"context"
	"strings"
	"time"

	pb "assent.example/assent.git/clients/go/assentv1"
	"assent.example/assent.git/clients/go/internal/transport"
	"assent.example/assent.git/clients/go/internal/values/timing"
	"google.golang.org/grpc/codes"
)

const defaultAskTimeout = 10 * time.Second

// AskOptions correspond to the flags of `assentctl ask`.
type AskOptions struct {
	// Resources are names or patterns. Empty means all.
	Resources []string
	// Reduce combines the rows: "union" (the default), "sum", "min", "max", "count" or "top:N".
	Reduce string
	// Consistent shows each transaction in all databases or in none.
	Consistent bool
	// Timeout applies to each database. The default is 10 s.
	Timeout time.Duration
}

// Ask runs one read-only query on several databases, outside any transaction. If one of them does not
// answer, it returns ErrIncomplete and no rows.
func (c *Client) Ask(ctx context.Context, query string, options AskOptions) (*Result, error) {
	if err := firstError(checkText("the query", query, 1<<20), checkText("Reduce", options.Reduce, 256),
		checkResources(options.Resources...), checkDuration("Timeout", options.Timeout, 10*time.Minute)); err != nil {
		return nil, err
	}
	if options.Timeout == 0 {
		options.Timeout = defaultAskTimeout
	}
	if options.Consistent {
		c.reports.SendAll(ctx) // The commit barrier waits for unreported branches.
	}
	var reply pb.AskReply
	if failure := c.coordinators.Do(ctx, transport.Call{Method: "AdminService/Ask", Reply: &reply, Group: transport.FirstGroup,
		Request: &pb.AskRequest{Sql: query, Resources: options.Resources, Reduce: options.Reduce,
			LimitMs: timing.ToMs(options.Timeout), Consistent: options.Consistent},
		RetryFor: c.config.Timeouts.Begin, RetryIf: transport.Transient, ServerWait: options.Timeout}); failure != nil {
		err := callError("", failure)
		if failure.Code == codes.FailedPrecondition && failure.Answered { // A stuck branch prevents the barrier.
			err.Kind = ErrUnavailable
		}
		return nil, err
	}
	var missing []string
	for _, unasked := range reply.Unasked {
		missing = append(missing, unasked.Resource+" did not answer: "+unasked.Reason)
	}
	if len(missing) == 0 && len(reply.Resources) == 0 {
		missing = []string{"no database answered"}
	}
	if len(missing) > 0 {
		return nil, &Error{Kind: ErrIncomplete, Message: strings.Join(missing, "; ")}
	}
	return newResult(&pb.StatementResult{Columns: reply.Columns, Rows: reply.Rows}), nil
}
