package model

// UsageSeries is what a host, a VM or a cluster has used, at regular intervals.
type UsageSeries struct {
	StartTime   int64    `json:"startTime" doc:"Time of the first values, in milliseconds since the Unix epoch."`
	StepSeconds int64    `json:"stepSeconds"`
	MilliCPU    []*int64 `json:"milliCpu" doc:"Thousandths of a CPU. Null where nothing was measured."`
	Memory      []*int64 `json:"memory" doc:"Bytes."`
	Disk        []*int64 `json:"disk" doc:"Bytes."`
	Capacity    Capacity `json:"capacity" doc:"The current size of the host, the VM, or all nodes of the cluster."`
}

// QuotaUse divides a limit into its used, reserved and free parts.
type QuotaUse struct {
	Key       string  `json:"key"`
	Unit      Unit    `json:"unit"`
	Limit     float64 `json:"limit"`
	Used      float64 `json:"used"`
	Reserved  float64 `json:"reserved" doc:"In a project, the cost of VMs that are being created. In a ticket, what projects have but do not use."`
	Free      float64 `json:"free"`
	Requested float64 `json:"requested,omitempty" doc:"Only in a preview. It is not subtracted from free."`
}

// AddressCount counts the addresses that Pleiad can assign in a subnet.
type AddressCount struct {
	Total int `json:"total"`
	Free  int `json:"free"`
}
