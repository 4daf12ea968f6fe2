package model

// These steps follow the replacement of the nodes in an upgrade that converts the data. StepLastBackup comes between them.
const (
	StepRehearse = "REHEARSE_CONVERSION"
	StepConvert  = "CONVERT_DATA"
)

// CodeNotConverted ends an upgrade whose data cannot be converted. The cluster keeps working with its previous version.
const CodeNotConverted Code = "NotConverted"

// ConversionStage is how far a conversion has come.
type ConversionStage string

// Values of ConversionStage, in their order.
const (
	// ConversionWaiting lasts until all nodes have the new image.
	ConversionWaiting    ConversionStage = "WAITING"
	ConversionRehearsing ConversionStage = "REHEARSING"
	ConversionBackingUp  ConversionStage = "BACKING_UP"
	// ConversionConverting is the stage in which the cluster is down.
	ConversionConverting ConversionStage = "CONVERTING"
	// ConversionCopying lasts until all nodes have the converted data.
	ConversionCopying ConversionStage = "COPYING"
)

// RunningConversion brings a cluster's data to the version of its image.
type RunningConversion struct {
	Stage ConversionStage `json:"stage"`
	Since int64           `json:"since" doc:"Start of the stage, in milliseconds since the Unix epoch."`
}

// Is reports whether a conversion, which may be nil, is in a stage.
func (r *RunningConversion) Is(stage ConversionStage) bool { return r != nil && r.Stage == stage }

// HasBegun reports whether a conversion, which may be nil, can have changed the data.
func (r *RunningConversion) HasBegun() bool {
	return r.Is(ConversionConverting) || r.Is(ConversionCopying)
}

// ActiveConversion returns the cluster's conversion, unless a restore, a recovery or the undo of a deletion comes first.
func (c *Cluster) ActiveConversion() *RunningConversion {
	isComingBack := c.State == ClusterCreating || c.Endpoint == "" || c.Founders != nil
	if c.Restore != nil || c.Recovery != nil || isComingBack {
		return nil
	}
	return c.Conversion
}
