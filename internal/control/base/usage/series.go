package usage

import (
	"math"
	"time"

	"github.com/pleiad/pleiad/internal/model"
)

// sample holds thousandths of a CPU, bytes of memory and bytes of disk.
type sample [3]int64

// unknown is the value of something that was not measured.
const unknown = -1

var gap = sample{unknown, unknown, unknown}

// plus adds the known values of two samples.
func (s sample) plus(o sample) sample {
	for i, v := range o {
		if v != unknown {
			s[i] = max(s[i], 0) + v
		}
	}
	return s
}

// level is a value on a logarithmic scale, which reaches 2^54 with an error of 0.03%. Zero is unknown.
type level uint16

const levelsPerDoubling = 1200

func levelOf(v float64) level {
	return level(min(1+math.Round(math.Log2(v+1)*levelsPerDoubling), math.MaxUint16))
}

func (l level) value() float64 { return math.Exp2(float64(l-1)/levelsPerDoubling) - 1 }

// ring holds the mean of the samples in each of its latest steps. The fields are exported for gob.
type ring struct {
	Step   time.Duration
	Levels [][3]level
	// Last is the number of the newest step since the Unix epoch, and Counts its number of values.
	Last   int64
	Counts [3]uint16
}

func newRing(span, step time.Duration) ring {
	return ring{Step: step, Levels: make([][3]level, span/step)}
}

func (r *ring) stepOf(t time.Time) int64 { return t.UnixNano() / int64(r.Step) }

// slot returns the values of a step, or nil if the ring does not cover it.
func (r *ring) slot(step int64) *[3]level {
	size := int64(len(r.Levels))
	if step > r.Last || step <= r.Last-size {
		return nil
	}
	return &r.Levels[step%size]
}

// add records a sample. If the clock has gone back, the sample replaces the values of its step.
func (r *ring) add(at time.Time, s sample) {
	step := r.stepOf(at)
	for r.Last = max(r.Last, step-int64(len(r.Levels))); r.Last < step; {
		r.Last++
		*r.slot(r.Last), r.Counts = [3]level{}, [3]uint16{}
	}
	slot := r.slot(step)
	for i, v := range s {
		if slot == nil || v == unknown {
			continue
		}
		mean := float64(v)
		if step == r.Last {
			earlier := float64(r.Counts[i])
			mean = (earlier*slot[i].value() + mean) / (earlier + 1)
			r.Counts[i]++
		}
		slot[i] = levelOf(mean)
	}
}

// read returns the steps up to the one that contains end.
func (r *ring) read(end time.Time) model.UsageSeries {
	first := r.stepOf(end) - int64(len(r.Levels)) + 1
	column := func(i int) []*int64 {
		values := make([]*int64, len(r.Levels))
		for n := range values {
			if slot := r.slot(first + int64(n)); slot != nil && slot[i] != 0 {
				values[n] = new(int64(math.Round(slot[i].value())))
			}
		}
		return values
	}
	return model.UsageSeries{
		StartTime: first * r.Step.Milliseconds(), StepSeconds: int64(r.Step.Seconds()),
		MilliCPU: column(0), Memory: column(1), Disk: column(2),
	}
}

// series is the usage of one object. It takes about 1.5 kB.
type series struct {
	Hour, Day ring

	latest *sample // nil before the first measurement
	// cpuTime is a VM's counter at cpuRead.
	cpuTime time.Duration
	cpuRead time.Time
}

func newSeries() *series {
	return &series{Hour: newRing(time.Hour, Interval), Day: newRing(24*time.Hour, 15*time.Minute)}
}

func (s *series) add(at time.Time, v sample) {
	s.latest = &v
	s.Hour.add(at, v)
	s.Day.add(at, v)
}

// rate converts a counter of CPU time to thousandths of a CPU since the previous call.
func (s *series) rate(cpuTime time.Duration, read time.Time) int64 {
	used, elapsed := cpuTime-s.cpuTime, read.Sub(s.cpuRead)
	s.cpuTime, s.cpuRead = cpuTime, read
	if used < 0 || elapsed <= 0 || elapsed > 3*Interval { // a restart, or the first reading after a gap
		return unknown
	}
	return int64(1000 * used.Seconds() / elapsed.Seconds())
}
