package installer

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"time"
)

// inventoryLabel marks the ConfigMaps with inventories. Its value is the add-on's name.
const inventoryLabel = "pleiad.io/inventory"

// inventory records what an add-on has installed. It is stored in the cluster, where the next
// leader finds it.
type inventory struct {
	// Objects are deleted with the add-on. They are listed before they are created.
	Objects []ref
	// Applied has the digests of the objects that need not be applied again. Even an unchanged
	// definition of a type is expensive for the API server.
	Applied []string

	created time.Time
}

func inventoryRef(name string) ref {
	return ref{"v1", "ConfigMap", "kube-system", "pleiad-add-on-" + name}
}

// inventories returns the inventories by add-on.
func (a *API) inventories(ctx context.Context) (map[string]inventory, error) {
	var list struct {
		Items []struct {
			Metadata struct {
				Name              string
				CreationTimestamp time.Time
				Labels            map[string]string
			}
			Data struct{ Inventory string }
		}
	}
	if err := a.do(ctx, http.MethodGet, "/api/v1/namespaces/kube-system/configmaps?labelSelector="+inventoryLabel, nil, &list); err != nil {
		return nil, fmt.Errorf("list the installed add-ons: %w", err)
	}
	all := map[string]inventory{}
	for _, item := range list.Items {
		name := item.Metadata.Labels[inventoryLabel]
		if item.Metadata.Name != inventoryRef(name).Name { // a user's copy
			continue
		}
		var inv inventory
		if json.Unmarshal([]byte(item.Data.Inventory), &inv) != nil {
			inv = inventory{} // someone has damaged it, and the next run writes it again
		}
		inv.created = item.Metadata.CreationTimestamp
		all[name] = inv
	}
	return all, nil
}

// saveInventory writes an inventory over the existing ConfigMap, which is nil if there is none.
func (a *API) saveInventory(ctx context.Context, name string, inv inventory, existing *live) (*live, error) {
	text, err := json.Marshal(inv)
	if err != nil {
		return nil, err
	}
	r := inventoryRef(name)
	return a.applyOver(ctx, r, document{
		"apiVersion": r.APIVersion, "kind": r.Kind,
		"metadata": map[string]any{"name": r.Name, "labels": map[string]string{inventoryLabel: name, ownerLabel: name}},
		"data":     map[string]string{"inventory": string(text)},
	}, existing)
}
