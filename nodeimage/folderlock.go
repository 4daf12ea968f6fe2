package nodeimage

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path"
	"path/filepath"
	"sync/atomic"

	"golang.org/x/sync/errgroup"

	"github.com/pleiad/pleiad/nodeimage/internal/kindrecipe"
	"github.com/pleiad/pleiad/nodeimage/internal/source"
)

// installLock writes all files of a lock below tree. The source takes the version of a conda package with its name.
func (x fetcher) installLock(ctx context.Context, s kindrecipe.Source, tree, work string, step *step) (own source.Info, _ error) {
	files, err := x.lockedFiles(ctx, s.Locked, work, step)
	if err != nil {
		return own, s.Origin.Errorf("%w", err)
	}

	step.phase("unpacking")
	for i, l := range s.Locked {
		var info source.Info
		if s.Conda != "" {
			info, err = source.InstallConda(ctx, files[i], x.arch, s.Install[""], tree)
		} else {
			_, err = source.Unpack(ctx, files[i], map[string]string{"": path.Join(s.Install[""], l.FileName())}, x.arch, tree)
		}
		if err != nil {
			return own, s.Origin.Errorf("%s: %w", l.FileName(), err)
		}

		if l.Package.Name == s.Name {
			own = info
		}
	}

	return own, nil
}

// lockedFiles returns the paths of verified copies. An interrupted build keeps those that it has downloaded.
func (x fetcher) lockedFiles(ctx context.Context, locked []kindrecipe.Locked, work string, step *step) ([]string, error) {
	files := make([]string, len(locked))
	var done atomic.Int32

	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(downloaders)
	for i, l := range locked {
		group.Go(func() (err error) {
			if files[i], err = x.lockedFile(ctx, l, work); err == nil {
				step.progress(fmt.Sprintf("downloaded %d of %d files", done.Add(1), len(locked)))
			}
			return err
		})
	}

	return files, group.Wait()
}

func (x fetcher) lockedFile(ctx context.Context, l kindrecipe.Locked, work string) (file string, err error) {
	downloads := source.Downloads{Dir: x.downloads, Client: http.DefaultClient}

	switch mirror, isFile := x.store.Mirrors.Find(l.Address); {
	case mirror == "":
		file, err = downloads.Get(ctx, l.URL, l.SHA256, nil)
		return file, withAdvice(err, "check the address, or pass --upstream-mirror "+hostOf(l.Address)+"=URL")
	case isFile:
		file = filepath.Join(work, l.FileName())
		err = copyVerified(mirror, file, l.SHA256)
	default:
		file, err = downloads.Get(ctx, mirror, l.SHA256, nil)
	}

	return file, withAdvice(err, "add "+l.URL+" to the mirror, or correct --upstream-mirror")
}

// withAdvice leaves a wrong checksum alone, which has advice of its own.
func withAdvice(err error, advice string) error {
	if _, isWrong := errors.AsType[*source.ChecksumError](err); err == nil || isWrong {
		return err
	}

	return fmt.Errorf("%w; %s", err, advice)
}

func copyVerified(from, to, sum string) error {
	f, err := os.Open(from)
	if err != nil {
		return err
	}
	defer f.Close()

	return source.Save(to, f, from, sum)
}

// locked returns the files in the locks of a kind's folder, or of an operator's additions to Kubernetes.
func (rel *release) locked() []kindrecipe.Locked {
	if f := cmp.Or(rel.recipe.folder, rel.additions); f != nil {
		return f.Locked()
	}

	return nil
}
