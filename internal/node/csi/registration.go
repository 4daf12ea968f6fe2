package csi

import (
	"context"

	"google.golang.org/grpc"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/types/known/emptypb"
)

// registration is the service that kubelet calls on each socket in its plugins_registry. It is
// written by hand because the module with its generated code, k8s.io/kubelet, requires client-go.
var registration = grpc.ServiceDesc{
	ServiceName: "pluginregistration.Registration",
	Methods: []grpc.MethodDesc{
		// The fields are type, name, endpoint and supported_versions. Without an endpoint,
		// kubelet sends its CSI calls to the same socket.
		{MethodName: "GetInfo", Handler: answerWith("CSIPlugin", driverName, "", "1.0.0")},
		// kubelet logs a failed registration and retries it.
		{MethodName: "NotifyRegistrationStatus", Handler: answerWith()},
	},
}

// answerWith returns a handler whose answer has these string fields, numbered from 1.
func answerWith(fields ...string) grpc.MethodHandler {
	var encoded []byte
	for i, value := range fields {
		encoded = protowire.AppendTag(encoded, protowire.Number(i+1), protowire.BytesType)
		encoded = protowire.AppendString(encoded, value)
	}
	answer := &emptypb.Empty{}
	answer.ProtoReflect().SetUnknown(encoded)
	return func(_ any, _ context.Context, decode func(any) error, _ grpc.UnaryServerInterceptor) (any, error) {
		return answer, decode(&emptypb.Empty{})
	}
}
