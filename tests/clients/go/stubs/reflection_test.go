//lint:file-ignore SA1019 Servers built with gRPC 1.51 offer only v1alpha of the reflection service.

package stubs

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc"
	health "google.golang.org/grpc/health/grpc_health_v1"
	reflection "google.golang.org/grpc/reflection/grpc_reflection_v1alpha"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/descriptorpb"
	"google.golang.org/protobuf/types/dynamicpb"
)

// stranger has no .proto file: it obtains a server's schema by reflection, as grpcurl does.
type stranger struct {
	*testing.T
	conn *grpc.ClientConn
}

func (s stranger) ask(request *reflection.ServerReflectionRequest) *reflection.ServerReflectionResponse {
	stream, err := reflection.NewServerReflectionClient(s.conn).ServerReflectionInfo(
		context.Background(), grpc.WaitForReady(true))
	if err != nil {
		s.Fatal(err)
	}
	defer stream.CloseSend()
	if err := stream.Send(request); err != nil {
		s.Fatal(err)
	}
	response, err := stream.Recv()
	if err != nil {
		s.Fatal(err)
	}
	return response
}

func (s stranger) services() (names []string) {
	list := &reflection.ServerReflectionRequest_ListServices{}
	for _, one := range s.ask(&reflection.ServerReflectionRequest{MessageRequest: list}).GetListServicesResponse().GetService() {
		names = append(names, one.Name)
	}
	return names
}

// call invokes a method with a JSON request, and returns the reply as JSON.
func (s stranger) call(service, name, request string) (reply map[string]any) {
	symbol := &reflection.ServerReflectionRequest_FileContainingSymbol{FileContainingSymbol: service}
	set := &descriptorpb.FileDescriptorSet{}
	for _, bytes := range s.ask(&reflection.ServerReflectionRequest{MessageRequest: symbol}).GetFileDescriptorResponse().GetFileDescriptorProto() {
		file := &descriptorpb.FileDescriptorProto{}
		if err := proto.Unmarshal(bytes, file); err != nil {
			s.Fatal(err)
		}
		set.File = append(set.File, file)
	}
	files, err := protodesc.NewFiles(set)
	if err != nil {
		s.Fatal(err)
	}
	found, err := files.FindDescriptorByName(protoreflect.FullName(service))
	if err != nil {
		s.Fatal(err)
	}
	method := found.(protoreflect.ServiceDescriptor).Methods().ByName(protoreflect.Name(name))
	asked, answer := dynamicpb.NewMessage(method.Input()), dynamicpb.NewMessage(method.Output())
	if err := protojson.Unmarshal([]byte(request), asked); err != nil {
		s.Fatal(err)
	}
	if err := s.conn.Invoke(context.Background(), "/"+service+"/"+name, asked, answer); err != nil {
		s.Fatal(err)
	}
	if err := json.Unmarshal([]byte(protojson.Format(answer)), &reply); err != nil {
		s.Fatal(err)
	}
	return reply
}

func (s stranger) serves() bool {
	reply, err := health.NewHealthClient(s.conn).Check(
		context.Background(), &health.HealthCheckRequest{}, grpc.WaitForReady(true))
	if err != nil {
		s.Fatal(err)
	}
	return reply.Status == health.HealthCheckResponse_SERVING
}

// Only the leader among the coordinators is serving.
func findLeader(t *testing.T) stranger {
	for {
		for address := range strings.SplitSeq(os.Getenv("ASSENT_COORDINATORS"), ",") {
			if s := (stranger{t, dial(address)}); s.serves() {
				return s
			}
		}
		time.Sleep(10 * time.Millisecond)
	}
}

func TestOnlyTheLeaderServes(t *testing.T) {
	// Retries if the leader changes between two replies.
	serving := 0
	for end := time.Now().Add(time.Minute); serving != 1 && time.Now().Before(end); {
		findLeader(t)
		serving = 0
		for address := range strings.SplitSeq(os.Getenv("ASSENT_COORDINATORS"), ",") {
			if (stranger{t, dial(address)}).serves() {
				serving++
			}
		}
	}
	if serving != 1 {
		t.Errorf("%d coordinators serve", serving)
	}
}

func TestReflectionClientCanListAndCall(t *testing.T) {
	const transactions, branches = "assent.v1.TransactionService", "assent.v1.BranchService"
	_, agents := cluster()
	leader, agent := findLeader(t), stranger{t, dial(agents[0])}
	if !agent.serves() {
		t.Error("the agent does not serve")
	}
	listed := strings.Join(append(leader.services(), agent.services()...), " ")
	if !strings.Contains(listed, transactions) || !strings.Contains(listed, branches) {
		t.Error(listed)
	}

	gtrid := leader.call(transactions, "Begin", `{"label": "by hand"}`)["gtrid"]
	opened := agent.call(branches, "Open", fmt.Sprintf(
		`{"gtrid": %q, "resource": "bank_pg", "openId": "1", "statements": [{"sql": "SELECT 40 + 2"}]}`, gtrid))
	if !strings.Contains(fmt.Sprint(opened["results"]), "42") {
		t.Error(opened)
	}
	ended := leader.call(transactions, "Commit", fmt.Sprintf(`{"gtrid": %q}`, gtrid))
	if ended["outcome"] != "OUTCOME_COMMITTED" {
		t.Error(ended)
	}
}
