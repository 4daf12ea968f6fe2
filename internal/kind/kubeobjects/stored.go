package kubeobjects

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"golang.org/x/crypto/nacl/secretbox"
	appsv1 "k8s.io/api/apps/v1"
	autoscalingv1 "k8s.io/api/autoscaling/v1"
	autoscalingv2 "k8s.io/api/autoscaling/v2"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	policyv1 "k8s.io/api/policy/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	"k8s.io/apimachinery/pkg/runtime"
)

// What the values in etcd begin with, unless they are JSON.
const (
	protobufPrefix  = "k8s\x00"
	encryptedPrefix = "k8s:enc:secretbox:v1:pleiad:"
)

type message interface{ Unmarshal([]byte) error }

func newMessage[T any, P interface {
	*T
	message
}]() message {
	return P(new(T))
}

// messages has the built-in types that users put into namespaces, by their API version and kind.
var messages = map[string]func() message{
	"v1 ConfigMap":                             newMessage[corev1.ConfigMap],
	"v1 LimitRange":                            newMessage[corev1.LimitRange],
	"v1 Namespace":                             newMessage[corev1.Namespace],
	"v1 PersistentVolumeClaim":                 newMessage[corev1.PersistentVolumeClaim],
	"v1 Pod":                                   newMessage[corev1.Pod],
	"v1 PodTemplate":                           newMessage[corev1.PodTemplate],
	"v1 ReplicationController":                 newMessage[corev1.ReplicationController],
	"v1 ResourceQuota":                         newMessage[corev1.ResourceQuota],
	"v1 Secret":                                newMessage[corev1.Secret],
	"v1 Service":                               newMessage[corev1.Service],
	"v1 ServiceAccount":                        newMessage[corev1.ServiceAccount],
	"apps/v1 DaemonSet":                        newMessage[appsv1.DaemonSet],
	"apps/v1 Deployment":                       newMessage[appsv1.Deployment],
	"apps/v1 ReplicaSet":                       newMessage[appsv1.ReplicaSet],
	"apps/v1 StatefulSet":                      newMessage[appsv1.StatefulSet],
	"autoscaling/v1 HorizontalPodAutoscaler":   newMessage[autoscalingv1.HorizontalPodAutoscaler],
	"autoscaling/v2 HorizontalPodAutoscaler":   newMessage[autoscalingv2.HorizontalPodAutoscaler],
	"batch/v1 CronJob":                         newMessage[batchv1.CronJob],
	"batch/v1 Job":                             newMessage[batchv1.Job],
	"networking.k8s.io/v1 Ingress":             newMessage[networkingv1.Ingress],
	"networking.k8s.io/v1 NetworkPolicy":       newMessage[networkingv1.NetworkPolicy],
	"policy/v1 PodDisruptionBudget":            newMessage[policyv1.PodDisruptionBudget],
	"rbac.authorization.k8s.io/v1 Role":        newMessage[rbacv1.Role],
	"rbac.authorization.k8s.io/v1 RoleBinding": newMessage[rbacv1.RoleBinding],
}

// derived are the kinds that controllers create again.
var derived = []string{"ControllerRevision", "CSIStorageCapacity", "Endpoints", "EndpointSlice", "Event", "Lease", "VolumeSnapshot"}

// decrypt tries each key, because the values of a cluster do not name theirs.
func decrypt(sealed []byte, keys [][32]byte) ([]byte, error) {
	const nonceSize = 24
	for i := 0; i < len(keys) && len(sealed) > nonceSize; i++ {
		if value, opened := secretbox.Open(nil, sealed[nonceSize:], (*[nonceSize]byte)(sealed), &keys[i]); opened {
			return value, nil
		}
	}
	return nil, errors.New("it cannot be decrypted")
}

// decode returns the object in a value of etcd. It is nil for a derived one. secretsKeys decrypt Secrets.
func decode(value []byte, secretsKeys [][32]byte) (o Object, _ error) {
	if sealed, encrypted := bytes.CutPrefix(value, []byte(encryptedPrefix)); encrypted {
		var err error
		if value, err = decrypt(sealed, secretsKeys); err != nil {
			return nil, err
		}
	}

	var envelope runtime.Unknown
	if encoded, isProtobuf := bytes.CutPrefix(value, []byte(protobufPrefix)); isProtobuf {
		if err := envelope.Unmarshal(encoded); err != nil || slices.Contains(derived, envelope.Kind) {
			return nil, err
		}

		var err error
		if value, err = toJSON(envelope); err != nil {
			return nil, err
		}
	}

	decoder := json.NewDecoder(bytes.NewReader(value))
	decoder.UseNumber() // a float would round large integers
	if err := decoder.Decode(&o); err != nil || o == nil || slices.Contains(derived, o.text("kind")) {
		return nil, err
	}

	if envelope.Kind != "" {
		o["apiVersion"], o["kind"] = envelope.APIVersion, envelope.Kind
	}
	return o, nil
}

func toJSON(envelope runtime.Unknown) ([]byte, error) {
	create, known := messages[envelope.APIVersion+" "+envelope.Kind]
	if !known {
		return nil, fmt.Errorf("its kind %.60s cannot be restored alone", envelope.Kind)
	}

	typed := create()
	if err := typed.Unmarshal(envelope.Raw); err != nil {
		return nil, err
	}
	return json.Marshal(typed)
}
