package kvm

import (
	"encoding/json"
	"maps"
	"strings"
	"testing"
)

// nodeProbe is a pod that sees the node's processes and its network settings.
const nodeProbe = `
apiVersion: v1
kind: Pod
metadata: {name: probe, namespace: kube-system}
spec:
  hostPID: true
  hostNetwork: true
  containers: [{name: main, image: "pleiad.local/busybox:1.35.0", command: [sleep, 1d]}]`

const kubectlPrelude = `kubectl="root/usr/bin/kubectl --kubeconfig kubeconfig --cache-dir cache"; `

// pidPrelude defines pid, which prints the oldest process of a program. BusyBox lists it last.
const pidPrelude = `pid() { all=$(pidof "$1"); echo "${all##* }"; }; `

// testDefaults checks the settings that a node has only in a VM.
func testDefaults(t *testing.T, in *installation) {
	checkKubeletConfiguration(t, in)
	in.shell(t, kubectlPrelude+`echo "$1" | $kubectl apply --validate=false -f -
		$kubectl --namespace kube-system wait --for condition=Ready --timeout 15m pod/probe`, nodeProbe)
	for command, want := range map[string]string{
		"ulimit -Hn":                                                      "1048576",
		"cat /proc/$(pid kubelet)/oom_score_adj":                          "-999",
		"cat /proc/$(pid containerd)/oom_score_adj":                       "-999",
		"cat /proc/$(pid etcd)/oom_score_adj":                             "-997",
		"cat /proc/$(pid pleiad-agent)/oom_score_adj":                     "-900",
		"grep -c 'cri-containerd-.*[.]scope' /proc/$(pid etcd)/cgroup":    "1",
		"cat /proc/sys/net/netfilter/nf_conntrack_max":                    "131072",
		"cat /proc/sys/net/netfilter/nf_conntrack_tcp_timeout_close_wait": "3600",
		"cat /proc/sys/fs/inotify/max_user_instances":                     "8192",
	} {
		if got := in.shell(t, kubectlPrelude+`$kubectl --namespace kube-system exec probe -- sh -c "$1"`, pidPrelude+command); got != want {
			t.Errorf("%s: got %s, want %s", command, got, want)
		}
	}
	in.shell(t, kubectlPrelude+"$kubectl --namespace kube-system delete pod probe --now")
	pressure := in.shell(t, kubectlPrelude+`$kubectl get nodes -o 'jsonpath={.items[0].status.conditions[?(@.status=="True")].type}'`)
	if strings.Contains(pressure, "Pressure") {
		t.Errorf("got the conditions %s, want a new node without pressure", pressure)
	}
}

func checkKubeletConfiguration(t *testing.T, in *installation) {
	var answer struct {
		Config struct {
			CgroupDriver                string            `json:"cgroupDriver"`
			ImageGCHighThresholdPercent int               `json:"imageGCHighThresholdPercent"`
			EvictionHard                map[string]string `json:"evictionHard"`
		} `json:"kubeletconfig"`
	}
	out := in.shell(t, kubectlPrelude+`node=$($kubectl get nodes -o 'jsonpath={.items[0].metadata.name}')
		$kubectl get --raw "/api/v1/nodes/$node/proxy/configz"`)
	if err := json.Unmarshal([]byte(out), &answer); err != nil {
		t.Fatal(err)
	}
	got := answer.Config
	if got.CgroupDriver != "systemd" || got.ImageGCHighThresholdPercent != 85 {
		t.Errorf("got %+v, want the driver systemd and image collection at 85%%", got)
	}
	want := map[string]string{
		"memory.available": "100Mi", "nodefs.available": "10%", "nodefs.inodesFree": "5%",
		"imagefs.available": "15%", "imagefs.inodesFree": "5%",
	}
	if !maps.Equal(got.EvictionHard, want) {
		t.Errorf("got eviction thresholds %v, want %v", got.EvictionHard, want)
	}
}
