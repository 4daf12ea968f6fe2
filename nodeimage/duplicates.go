package nodeimage

import (
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
)

// duplicateSize is the minimum size, in bytes, of duplicates that are worth linking.
const duplicateSize = 1 << 20

// linkDuplicates turns large files with the same content into hard links to one
// file. A node has the same programs in its own file system and in container
// images; the kernel keeps one copy of them in memory only if they are one file.
func linkDuplicates(root string) error {
	type attributes struct {
		size     int64
		mode     fs.FileMode
		uid, gid uint32
	}
	type file struct {
		name  string
		inode uint64
		sum   string
	}
	seen := map[attributes][]*file{}
	return filepath.WalkDir(root, func(name string, d fs.DirEntry, err error) error {
		if err != nil || !d.Type().IsRegular() {
			return err
		}
		info, err := d.Info()
		if err != nil || info.Size() < duplicateSize {
			return err
		}
		st := info.Sys().(*syscall.Stat_t)
		a := attributes{info.Size(), info.Mode(), st.Uid, st.Gid}
		f := &file{name: name, inode: st.Ino}
		for _, other := range seen[a] {
			if other.inode == f.inode {
				return nil
			}
			for _, x := range []*file{f, other} {
				if x.sum == "" {
					if x.sum, err = fileSum(x.name); err != nil {
						return err
					}
				}
			}
			if other.sum == f.sum {
				if err := os.Remove(name); err != nil {
					return err
				}
				return os.Link(other.name, name)
			}
		}
		seen[a] = append(seen[a], f)
		return nil
	})
}
