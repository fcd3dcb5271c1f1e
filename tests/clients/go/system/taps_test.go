package system

import (
	"bytes"
	"context"
	"io"
	"net"
	"net/http"
	"os"
	"path"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"testing"

	"assent.example/assent.git/clients/go/assent"
	pb "assent.example/assent.git/clients/go/assentv1"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// tap records requests by name, and runs a test's hooks before a request or its reply is passed on. A hook
// returns false to lose the message.
type tap struct {
	mu            sync.Mutex
	requests      []string
	before, after map[string]func() bool
}

func lose() bool { return false }

// firstTime applies a hook once.
func firstTime(hook func() bool) func() bool {
	var first sync.Once
	return func() bool {
		passes := true
		first.Do(func() { passes = hook() })
		return passes
	}
}

func (p *tap) hook(before, after map[string]func() bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.before, p.after = before, after
}

func (p *tap) passes(name string, isReply bool) bool {
	p.mu.Lock()
	hook := p.after[name]
	if !isReply {
		hook, p.requests = p.before[name], append(p.requests, name)
	}
	p.mu.Unlock()
	return hook == nil || hook()
}

func (p *tap) take() string {
	p.mu.Lock()
	defer p.mu.Unlock()
	names := strings.Join(p.requests, " ")
	p.requests = nil
	return names
}

// tappedClient's tap sees the unary calls to coordinators and agents, except health probes.
func tappedClient(t *testing.T, config assent.Config) (*assent.Client, *tap) {
	p := &tap{}
	config.DialOptions = append(config.DialOptions, grpc.WithUnaryInterceptor(func(ctx context.Context, method string,
		request, reply any, conn *grpc.ClientConn, invoke grpc.UnaryInvoker, options ...grpc.CallOption) error {
		name := path.Base(method)
		if commit, ok := request.(*pb.CommitRequest); ok && commit.LocalCommit != 0 {
			name += "(" + strings.TrimPrefix(commit.LocalCommit.String(), "LOCAL_COMMIT_") + ")"
		} else if commit.GetSealOnly() {
			name = "Seal"
		}
		lost := status.Error(codes.DeadlineExceeded, "the test has lost the message")
		if name != "Check" && !p.passes(name, false) {
			return lost
		}
		err := invoke(ctx, method, request, reply, conn, options...)
		if !p.passes(name, true) {
			return lost
		}
		return err
	}))
	return newClient(t, config), p
}

// The first text that a request to a database contains gives it its name.
var requestNames = [][2]string{
	{"ONE PHASE", "commit"}, {"@assent_writes", "end"}, // Those of a local XA commit contain several other texts.
	{"PREPARE TRANSACTION", "prepare"}, {"XA PREPARE", "prepare"},
	{"COMMIT PREPARED", "commit"}, {"XA COMMIT", "commit"}, {"; COMMIT", "local-commit"},
	{"pg_current_xact_id", "check"}, {"ROLLBACK", "rollback"}, {"RELEASE", "release"}, {"BEGIN", "begin"},
	{"XA START", "begin"}, {"timestamptz_send", "promote"},
	{"XA END", "end"}, {"INSERT", "insert"}, {"assent.mark", "mark"}, {"assent_mark", "mark"},
	{"not the primary", "primary"}, {"assent.probe", "probe"}, {"assent.gid", "check"}, {"-- ping", ""},
	{"", "other"}}

// tapDatabase relays TCP to a database. A lost message closes the connection.
func tapDatabase(t *testing.T, resource string) (address string, p *tap) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	t.Cleanup(func() { listener.Close() })
	p = &tap{}
	go func() {
		for {
			client, err := listener.Accept()
			if err != nil {
				return
			}
			if server, err := net.Dial("tcp", addresses[resource]); err == nil {
				pending := make(chan string, 16)
				go p.relay(client, server, pending, false)
				go p.relay(server, client, pending, true)
			}
		}
	}()
	return listener.Addr().String(), p
}

func (p *tap) relay(from, to net.Conn, pending chan string, isReply bool) {
	defer from.Close()
	defer to.Close()
	for buffer := make([]byte, 1<<16); ; {
		size, err := from.Read(buffer)
		name := ""
		if isReply {
			select {
			case name = <-pending:
			default:
			}
		} else if size > 5 { // Not a disconnect message.
			for _, known := range requestNames {
				if bytes.Contains(buffer[:size], []byte(known[0])) {
					name = known[1]
					break
				}
			}
			pending <- name
		}
		if err != nil || name != "" && !p.passes(name, isReply) {
			return
		}
		if _, err := to.Write(buffer[:size]); err != nil {
			return
		}
	}
}

// metric sums the coordinator's series that have this label value.
func metric(t *testing.T, name, label string) (sum int) {
	response, err := http.Get("http://" + os.Getenv("GO_TEST_METRICS") + "/metrics")
	must(t, err)
	defer response.Body.Close()
	page, err := io.ReadAll(response.Body)
	must(t, err)
	for _, match := range regexp.MustCompile(`(?m)^`+name+`{.*"`+label+`".*} (\d+)$`).FindAllSubmatch(page, -1) {
		value, _ := strconv.Atoi(string(match[1]))
		sum += value
	}
	return sum
}
