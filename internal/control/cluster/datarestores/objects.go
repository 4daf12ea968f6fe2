package datarestores

import (
	"bufio"
	"compress/gzip"
	"context"
	"encoding/json"
	"errors"
	"io"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/control/cluster/backups"
	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/kind/kubeobjects"
	"github.com/pleiad/pleiad/internal/kind/kubernetes"
	"github.com/pleiad/pleiad/internal/model"
)

// maxEntry limits a line in a cluster's backup. etcd's values are smaller, but a node has written the file.
const maxEntry = 8 << 20

// objects returns those of the namespace that is being restored, if any.
func (j volumeJob) objects(ctx context.Context) ([]kubeobjects.Object, error) {
	if j.r.Namespace == "" {
		return nil, nil
	}

	origin, err := backups.OriginOf(j.Store, j.r.BackupID)
	if err != nil {
		return nil, err
	}

	extract := &kubeobjects.Extract{From: j.r.Namespace, To: j.r.NewNamespace, SecretsKeys: kubernetes.SecretsKeys(origin)}
	extract.Copy = j.r.Copy || j.r.ClusterID != j.r.OwnerID

	err = hypervisor.Pipe(func(w io.Writer) error { return j.ClusterFiles.Export(ctx, j.r.BackupID, w) },
		func(r io.Reader) error { return readEntries(r, extract) })
	if err != nil {
		return nil, err
	}

	objects := extract.Objects()
	if len(objects) == 0 {
		return nil, model.Errorf(model.CodeInvalidEntity, "the backup has no namespace %s", j.r.Namespace).WithAction("check the name, or choose another backup")
	}

	if len(extract.Skipped) > 0 {
		err = j.warn(ctx, model.Errorf(model.CodeUnsupported, "some objects are left out: %s", some(extract.Skipped)).
			WithAction("create them again, or restore the backup into a new cluster"))
	}
	return objects, err
}

func some(names []string) string {
	return model.ClipBytes(model.Printable(strings.Join(names, ", ")), 1000)
}

func readEntries(compressed io.Reader, into *kubeobjects.Extract) error {
	damaged := func(err error) error {
		return model.Errorf(model.CodeBackupDamaged, "the backup's objects cannot be read: %.200s", err).WithAction("choose another backup")
	}

	plain, err := gzip.NewReader(compressed)
	if err != nil {
		return damaged(err)
	}

	lines := bufio.NewScanner(plain)
	lines.Buffer(nil, maxEntry)
	for lines.Scan() {
		var entry struct {
			Key   string
			Value []byte
		}
		if err := json.Unmarshal(lines.Bytes(), &entry); err != nil {
			return damaged(err)
		}
		if err := into.Add(entry.Key, entry.Value); err != nil {
			return err
		}
	}

	if err := lines.Err(); err != nil {
		return damaged(err)
	}
	return nil
}

// createObjects gives the new disks their claims, and applies the objects of a namespace. It changes no claim that exists.
func (j volumeJob) createObjects(ctx context.Context, saved []kubeobjects.Object) error {
	survey, err := j.cluster.Survey(ctx)
	if err != nil {
		return err
	}

	var first []kubeobjects.Object
	if len(saved) > 0 {
		first, saved = saved[:1:1], saved[1:]
	}

	for _, p := range j.r.Parts {
		if _, exists := survey.Claims[p.Target]; exists || p.FilledID == "" || p.Replaces != "" {
			continue
		}

		namespace, _, _ := strings.Cut(p.Target, "/")
		if _, exists := survey.Namespaces[namespace]; !exists && j.r.Namespace == "" {
			first = append(first, kubeobjects.Namespace(namespace))
		}
		first = append(first, kubeobjects.Bind(p, saved)...)
	}

	if err := j.cluster.Apply(ctx, first...); err != nil {
		return err
	}
	if err := j.resumePods(ctx); err != nil {
		return err
	}

	return j.applyRest(ctx, kubeobjects.WithoutClaims(saved, func(claim string) bool {
		_, exists := survey.Claims[claim]
		return exists || slices.Contains(targetsOf(j.r.Parts), claim)
	}))
}

// applyRest only warns of objects that the cluster refuses, because kubectl has applied the others.
func (j volumeJob) applyRest(ctx context.Context, objects []kubeobjects.Object) error {
	if empty := kubeobjects.Claims(objects); len(empty) > 0 {
		warning := model.Errorf(model.CodeVolumesGone, "the backup does not have the contents of these claims, which start without data: %s", some(empty)).
			WithAction("if 'pleiad deleted list' or 'pleiad disk backup list' shows their volumes, restore those")
		if err := j.warn(ctx, warning); err != nil {
			return err
		}
	}

	err := j.cluster.Apply(ctx, objects...)
	if refusal, ok := errors.AsType[*model.Error](err); ok && refusal.Code == model.CodeNodeStepFailed {
		return j.warn(ctx, model.Errorf(refusal.Code, "the cluster has refused some objects: %s", refusal.Message).
			WithAction("delete them, or install what they need, and restore the namespace again"))
	}
	return err
}
