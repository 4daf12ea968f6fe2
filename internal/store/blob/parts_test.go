package blob

import "testing"

func TestPartsHoldTheExpectedFile(t *testing.T) {
	for _, size := range []int64{0, 1 << 20, 78 << 30, 79 << 30, 1 << 40, 6 << 40} {
		encrypted := size + size/2048 + 32
		got := new(Bucket).ForFilesOf(size).partSize
		if got*maxParts < encrypted || got > max(defaultPart, size/9000) {
			t.Errorf("%d bytes: got parts of %d, want the smallest that hold them", size, got)
		}
	}
}
