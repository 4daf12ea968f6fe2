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

// UsageHours is how much of a quota key a project has held in a month.
type UsageHours struct {
	Month       string  `json:"month" example:"2027-01" doc:"In UTC."`
	TenantID    string  `json:"tenantId"`
	TenantName  string  `json:"tenantName"`
	ProjectID   string  `json:"projectId"`
	ProjectName string  `json:"projectName"`
	Key         string  `json:"key" example:"vm.memory"`
	Unit        Unit    `json:"unit" enum:"GB,COUNT"`
	Hours       float64 `json:"hours" doc:"The amount times the hours for which it was held: 4 GB for half an hour are 2."`
}

// UsageQuery selects UsageHours. An empty field selects all.
type UsageQuery struct {
	TenantID  string `json:"tenantId,omitempty"`
	ProjectID string `json:"projectId,omitempty"`
	// From and To are the first and the last month, such as 2027-01.
	From string `json:"from,omitempty"`
	To   string `json:"to,omitempty"`
	Key  string `json:"key,omitempty"`
}
