package kubesettings

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"

	"github.com/pleiad/pleiad/internal/input"
	"github.com/pleiad/pleiad/internal/kind/quantity"
	"github.com/pleiad/pleiad/internal/model"
)

// DefaultMaxPods is the kubelet's own limit.
const DefaultMaxPods = 110

// Kubelet has the fields of a KubeletConfiguration that users have chosen.
type Kubelet struct {
	MaxPods          int               `json:"maxPods,omitempty"`
	SystemReserved   map[string]string `json:"systemReserved,omitempty"`
	KubeReserved     map[string]string `json:"kubeReserved,omitempty"`
	EvictionHard     map[string]string `json:"evictionHard,omitempty"`
	CPUManagerPolicy string            `json:"cpuManagerPolicy,omitempty"`
	FeatureGates     map[string]bool   `json:"featureGates,omitempty"`
}

var (
	reservable = []string{"cpu", "memory", "ephemeral-storage", "pid"}
	signals    = []string{"memory.available", "nodefs.available", "nodefs.inodesFree", "imagefs.available", "imagefs.inodesFree", "pid.available"}
	// signalOf has the signals that keep a part of a resource from pods.
	signalOf = map[string]string{"memory": "memory.available", "ephemeral-storage": "nodefs.available"}
)

func readMaxPods(s *Settings, text string) (err error) {
	s.Kubelet.MaxPods, err = strconv.Atoi(text)
	return err
}

func readCPUPolicy(s *Settings, text string) error {
	s.Kubelet.CPUManagerPolicy = text
	return nil
}

func readSystemReserved(s *Settings, text string) (err error) {
	s.Kubelet.SystemReserved, err = readAmounts(text, "cpu=200m,memory=1Gi", reservable)
	return err
}

func readKubeReserved(s *Settings, text string) (err error) {
	s.Kubelet.KubeReserved, err = readAmounts(text, "cpu=200m,memory=1Gi", reservable)
	return err
}

func readEvictionHard(s *Settings, text string) (err error) {
	s.Kubelet.EvictionHard, err = readAmounts(text, "memory.available=500Mi", signals)
	return err
}

func readAmounts(text, example string, keys []string) (map[string]string, error) {
	pairs, err := readPairs(text, example)
	if err != nil {
		return nil, err
	}
	amounts := map[string]string{}
	for _, p := range pairs {
		key, err := input.Keyword(p.Key, keys...)
		if err != nil {
			return nil, fmt.Errorf("has an unknown key: %w", err)
		}
		if err := checkAmount(key, p.Value); err != nil {
			return nil, fmt.Errorf("has a wrong value: %s %w", key, err)
		}
		amounts[key] = p.Value
	}
	return amounts, nil
}

func checkAmount(key, text string) error {
	isSignal := strings.Contains(key, ".")
	if _, isShare := share(text); isShare && isSignal {
		return nil
	}
	amount, err := quantity.Milli(text)
	// 500m of memory is half a byte.
	inBytes := key != "cpu" && !strings.HasPrefix(key, "pid") && !strings.HasSuffix(key, "inodesFree")
	if tiny := amount > 0 && amount < 1e6*1000; err == nil && inBytes && tiny {
		return fmt.Errorf("is less than a megabyte (was %q); write a size such as 500Mi", model.Clip(text))
	}
	return err
}

// share reads a percentage below 100.
func share(text string) (fraction float64, ok bool) {
	number, isPercentage := strings.CutSuffix(text, "%")
	percent, err := strconv.ParseFloat(number, 64)
	return percent / 100, isPercentage && err == nil && percent >= 0 && percent < 100
}

// Withheld returns how much of a resource the kubelet keeps from pods, in thousandths like capacity.
// defaults has the node's own values for what users have not chosen.
func (k Kubelet) Withheld(resource string, capacity int64, defaults Kubelet) (sum int64) {
	signal := signalOf[resource]
	for _, text := range []string{
		cmp.Or(k.SystemReserved[resource], defaults.SystemReserved[resource]), k.KubeReserved[resource],
		cmp.Or(k.EvictionHard[signal], defaults.EvictionHard[signal]),
	} {
		if fraction, ok := share(text); ok {
			sum += int64(fraction * float64(capacity))
		} else if amount, err := quantity.Milli(text); err == nil {
			sum += amount
		}
	}
	return sum
}
