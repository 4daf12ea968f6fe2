package ledger

import (
	"errors"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/quota"
	"github.com/pleiad/pleiad/internal/store"
)

// ReserveQuota takes a cost out of a project's quota. The caller stores the project.
func ReserveQuota(p *model.Project, cost quota.Set) error {
	limits, err := quota.Parse("project limits", p.ResourceTicket.Limits)
	if err != nil {
		return err
	}
	usage, err := quota.Parse("project usage", p.ResourceTicket.Usage)
	if err != nil {
		return err
	}
	usage, err = quota.Reserve(limits, usage, cost)
	if err != nil {
		return quota.Within(err, "project "+p.Name+", on resource ticket "+p.ResourceTicket.TenantTicketName)
	}
	p.ResourceTicket.Usage = usage.Lines()
	return nil
}

// CheckQuota returns the error that ReserveQuota would return, and reserves nothing.
func CheckQuota(p *model.Project, cost quota.Set) error {
	copied := *p
	return ReserveQuota(&copied, cost)
}

// ReturnQuota gives a cost back to a project's quota. The caller stores the project.
func (l *Ledger) ReturnQuota(p *model.Project, cost []model.QuotaLineItem) error {
	return l.Return(p.ResourceTicket.Limits, &p.ResourceTicket.Usage, cost, p.ID)
}

// Return subtracts lines from usage. Returning more than was used must not prevent a
// deletion: it is logged, since it means that the ledger was wrong.
func (l *Ledger) Return(limitLines []model.QuotaLineItem, usageLines *[]model.QuotaLineItem, lines []model.QuotaLineItem, holder string) error {
	limits, err := quota.Parse("limits", limitLines)
	if err != nil {
		return err
	}
	usage, err := quota.Parse("usage", *usageLines)
	if err != nil {
		return err
	}
	amount, err := quota.Parse("reserved", lines)
	if err != nil {
		return err
	}
	rest, err := quota.Return(limits, usage, amount)
	if errors.Is(err, quota.ErrReturnedTooMuch) {
		l.Log.Error("more quota was returned than was used", "holder", holder, "error", err)
	}
	*usageLines = rest.Lines()
	return nil
}

// Sum adds two costs.
func Sum(a, b []model.QuotaLineItem) ([]model.QuotaLineItem, error) {
	x, err1 := quota.Parse("reserved", a)
	y, err2 := quota.Parse("reserved", b)
	if err := errors.Join(err1, err2); err != nil {
		return nil, err
	}
	sum, err := x.Add(y)
	return sum.Lines(), err
}

// TakeImage charges an image to the quota of its project. The caller stores the image.
func TakeImage(tx *store.Tx, img *model.Image) error {
	p, err := store.Projects.Get(tx, img.ProjectID)
	if err != nil {
		return err
	}
	cost := quota.ImageCost(img.Size)
	img.Cost = cost.Lines()
	if err := ReserveQuota(p, cost); err != nil {
		return err
	}

	return store.Projects.Put(tx, p)
}

// ReturnImage releases the quota that an image uses, if any. The caller stores the image.
func (l *Ledger) ReturnImage(tx *store.Tx, img *model.Image) error {
	if len(img.Cost) == 0 {
		return nil
	}
	p, err := store.Projects.Get(tx, img.ProjectID)
	if err != nil {
		return err
	}
	err = l.ReturnQuota(p, img.Cost)
	img.Cost = nil
	return errors.Join(err, store.Projects.Put(tx, p))
}

// ReturnVM releases the project quota that a VM uses.
func (l *Ledger) ReturnVM(tx *store.Tx, v *model.VM) error {
	if !v.IsStandalone() {
		return l.returnNode(tx, v)
	}
	p, err := store.Projects.Get(tx, v.ProjectID)
	if err != nil {
		return store.IgnoreNotFound(err) // a held orphan belongs to no project
	}
	if err := l.ReturnQuota(p, v.Cost); err != nil {
		return err
	}

	return store.Projects.Put(tx, p)
}

// returnNode releases the quota of a cluster node. If the cluster is being deleted, it releases
// all of its quota at once after the last node is gone.
func (l *Ledger) returnNode(tx *store.Tx, v *model.VM) error {
	cl, err := store.Clusters.Get(tx, v.ClusterID)
	if err != nil || cl.State == model.ClusterPendingDelete {
		return store.IgnoreNotFound(err)
	}
	p, err := store.Projects.Get(tx, cl.ProjectID)
	if err != nil {
		return err
	}
	if err := l.Return(nil, &cl.Reserved, v.Cost, cl.ID); err != nil {
		return err
	}
	if err := l.ReturnQuota(p, v.Cost); err != nil {
		return err
	}

	return errors.Join(store.Projects.Put(tx, p), store.Clusters.Put(tx, cl))
}
